import ClusterModel
import CoreFoundation
import Foundation
import Glibc
import HostFiles

/// Edits a text file that other programs also edit. Slipway's edits are serialized within and across processes, and the result is readable
/// only by its owner. Symbolic links are preserved and their target is edited. All methods block.
struct ExclusiveEdit {
    private let target: OutputPath
    private let doing: String

    /// - Parameter change: Maps the old text to the new text; nil means no file. Called again if a program that ignores the lock changes
    ///   the file in the meantime.
    static func run(_ path: String, doing: String, _ change: (String?) throws -> String?) throws {
        do {
            let target = try OutputPath(path, creatingFolders: 0o700)
            guard !target.isStream else {
                throw SlipwayError(.failed, doing: doing, cause: "\(path) is not a file", hint: "to print a kubeconfig, use --kubeconfig -")
            }
            try ExclusiveEdit(target: target, doing: doing).run(change)
        } catch let problem as UserFile.Problem {
            throw SlipwayError(.failed, doing: doing, cause: "\(path): \(problem)", hint: hint)
        } catch let error as SystemError {
            throw SlipwayError(.failed, doing: doing, cause: "\(path): \(error.reason)", hint: hint)
        }
    }

    private static let hint: Advice = "set $KUBECONFIG to another file"

    private func run(_ change: (String?) throws -> String?) throws {
        let lock = try lock()
        defer {
            // Unlink before unlocking, so that a waiter sees that its lock file was removed and creates a new one.
            if lock.isSeparateFile { lockPath.remove() }
            lock.file.unlock()
        }
        while try !finish(change) {}
    }

    /// Attempts the edit. Returns false if another process changed the file in the meantime.
    private func finish(_ change: (String?) throws -> String?) throws -> Bool {
        let before = try target.status()
        let old = try read()
        let new = try change(old)
        guard new != old else { return true }
        guard let new else {
            guard try target.status() == before else { return false }
            // If the file can't be removed, empty it.
            if !target.remove() { try UserFile.Draft([], for: target, mode: nil, tag: "new").commit() }
            return true
        }
        let draft = try UserFile.Draft(Array(new.utf8), for: target, mode: 0o600, tag: "new")
        // kubectl and other tools ignore the lock, so don't overwrite what they wrote in the meantime.
        guard (try? target.status()) == before else {
            draft.discard()
            return false
        }
        try draft.commit()
        return true
    }

    // MARK: Lock

    private var lockPath: OutputPath { target.appending(".slipway-lock") }

    private struct Lock {
        let file: Descriptor
        /// True for a separate lock file; false if the edited file itself is locked.
        let isSeparateFile: Bool
    }

    private func lock() throws -> Lock {
        while true {
            let lock = try openLock()
            try lock.file.lock()
            // A lock on a file that another editor removed protects nothing.
            if try !lock.isSeparateFile || lock.file.isCurrent() { return lock }
        }
    }

    /// Opens the lock file. Falls back to the edited file if that is a device, or if the folder is read-only and so the file can't be
    /// replaced.
    private func openLock() throws -> Lock {
        let status = try target.status()
        if status == nil || status?.kind == .file {
            do {
                return Lock(file: try lockPath.open(O_CREAT | O_RDWR), isSeparateFile: true)
            } catch let error as SystemError {
                guard [EACCES, EPERM, EROFS].contains(error.number), status != nil else { throw error }
            }
        }
        return Lock(file: try target.open(O_RDONLY), isSeparateFile: false)
    }

    // MARK: File

    private func read() throws -> String? {
        guard try target.status() != nil else { return nil }
        guard let text = String(validating: try target.open(O_RDONLY).readAll(limit: .document), as: UTF8.self) else {
            throw SlipwayError(.failed, doing: doing, cause: "\(target.path) cannot be read as text", hint: Self.hint)
        }
        return text
    }
}
