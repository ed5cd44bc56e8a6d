import ClusterModel
import CoreFoundation
import Foundation
import Glibc
import HostFiles

/// Changes a text file that others change, too. Our own editors take turns, in this process and in others, and the file is
/// readable by its owner only. A symbolic link stays one: what it leads to is changed. All of it blocks.
struct ExclusiveEdit {
    /// What the path leads to in the end.
    private let path: String
    private let doing: String

    /// - Parameter change: gets the text, nil when there is no file, and gives the new one, nil for none. Called again when
    ///   someone who does not know our lock changed the file meanwhile.
    static func run(_ path: String, doing: String, _ change: (String?) throws -> String?) throws {
        do {
            try ExclusiveEdit(path: UserFile.target(of: path), doing: doing).run(change)
        } catch let problem as UserFile.Problem {
            throw SlipwayError(.failed, doing: doing, cause: "\(path): \(problem)", hint: hint)
        } catch let error as SystemError {
            throw SlipwayError(.failed, doing: doing, cause: "\(path): \(error.reason)", hint: hint)
        }
    }

    private static let hint = "set $KUBECONFIG to another file"

    private func run(_ change: (String?) throws -> String?) throws {
        try createFolder()
        let lock = try lock()
        defer {
            // While it is still ours: whoever waits for this very file sees that it is gone and makes another.
            if lock.isOwnFile { unlink(lockPath) }
            lock.file.unlock()
        }
        while try !finish(change) {}
    }

    /// False when somebody else changed the file meanwhile.
    private func finish(_ change: (String?) throws -> String?) throws -> Bool {
        let before = status()
        let old = try read()
        let new = try change(old)
        guard new != old else { return true }
        guard let new else {
            guard status() == before else { return false }
            // What cannot be taken away is emptied.
            if unlink(path) != 0 { try UserFile.write([], to: path) }
            return true
        }
        let draft = try UserFile.Draft(Array(new.utf8), for: path, mode: 0o600, tag: "new")
        // kubectl and others do not know our lock: what they wrote meanwhile is not written over.
        guard status() == before else {
            draft.discard()
            return false
        }
        try draft.commit()
        return true
    }

    // MARK: Lock

    private var lockPath: String { path + ".slipway-lock" }

    private struct Lock {
        let file: Descriptor
        /// False for the edited file itself.
        let isOwnFile: Bool
    }

    private func lock() throws -> Lock {
        while true {
            let lock = try openLock()
            try lock.file.lock()
            // A lock on a file that another editor removed protects nothing.
            if try !lock.isOwnFile || lock.file.isCurrent() { return lock }
        }
    }

    /// In a folder where no lock file can be made the file itself is locked: nobody replaces it there. So is a device.
    private func openLock() throws -> Lock {
        if isPlain {
            do throws(SystemError) {
                let file = try Descriptor(lockPath, O_CREAT | O_RDWR | O_NOFOLLOW)
                SudoUser.current?.adopt(lockPath)
                return Lock(file: file, isOwnFile: true)
            } catch {
                guard [EACCES, EPERM, EROFS].contains(error.number), status() != nil else { throw error }
            }
        }
        return Lock(file: Descriptor(taking: try UserFile.open(path, O_RDONLY), path), isOwnFile: false)
    }

    // MARK: File

    private func createFolder() throws {
        let folder = (path as NSString).deletingLastPathComponent
        do {
            try Folders.create(folder, mode: 0o700)
        } catch {
            throw SlipwayError(.failed, doing: doing, cause: "the folder \(folder) cannot be created", hint: Self.hint)
        }
    }

    /// True when there is no file yet, too; false for a device, as /dev/null.
    private var isPlain: Bool { status().map { $0.kind == .file } ?? true }

    /// Nil when there is no file. Another one after each change.
    private func status() -> FileStatus? { FileSystem().status(path, followsLinks: true) }

    private func read() throws -> String? {
        guard status() != nil else { return nil }
        guard let text = String(validating: try UserFile.read(path), as: UTF8.self) else {
            throw SlipwayError(.failed, doing: doing, cause: "\(path) cannot be read as text", hint: Self.hint)
        }
        return text
    }
}
