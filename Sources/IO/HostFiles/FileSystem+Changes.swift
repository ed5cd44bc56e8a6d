import ClusterModel
import Foundation
import Glibc

extension FileSystem {
    /// Creates a folder and any missing parents. An existing folder is left unchanged.
    public func createFolder(_ path: String, mode: UInt16 = 0o700) throws {
        try OutputPath.check(path)
        if let there = status(path, followsLinks: true) {
            guard there.isFolder else {
                throw SlipwayError(.failed, doing: "creating the folder \(path)", cause: "the path exists and is not a folder")
            }
            return
        }
        let parent = parent(path)
        if parent != path { try createFolder(parent, mode: mode) }
        try before(.createFolder, path)
        do {
            let folder = try OutputPath(URL(fileURLWithPath: path, isDirectory: true).path, followsLink: false, for: sudoUser)
            if try !folder.createFolder(mode: mode) {
                try OutputPath.check(path)
            } else if mode & 0o077 != 0 {
                // The umask may have cleared the group and other permissions.
                let created = try folder.open(O_RDONLY | O_DIRECTORY)
                try SystemError.check(path) { fchmod(created.number, mode_t(mode)) }
            }
        } catch let error as SystemError {
            throw failure("creating the folder", error)
        }
        if syncsNewFolders { try syncFolder(parent) }
    }

    // MARK: Whole files

    /// Atomically and durably replaces the file at `path`. `keep` is called after the new file is on disk and before the rename.
    /// - Returns: The new file, open for appending.
    @discardableResult
    public func replace(_ path: String, _ bytes: [UInt8], keep: () throws -> Void = {}) throws -> Descriptor {
        let file = try createTemporary(beside: path, bytes)
        do {
            try keep()
            try rename(file.path, path)
        } catch {
            unlink(file.path)
            throw error
        }
        try syncFolder(parent(path))
        return file
    }

    /// Durably creates a file unless it exists. Returns true if this call created it.
    public func createOnce(_ path: String, _ bytes: [UInt8]) throws -> Bool {
        let temporary = try createTemporary(beside: path, bytes).path
        defer { unlink(temporary) }
        let created = try link(temporary, path)
        try syncFolder(parent(path))
        return created
    }

    /// Creates or overwrites a file, not atomically. Use it only in a folder that has no readers yet and that the caller syncs.
    public func create(_ path: String, _ bytes: [UInt8], mode: UInt16 = 0o600) throws {
        unlink(path)
        let file = try make(path)
        if mode != 0o600 { try setMode(path, mode) }
        try fill(file, path, bytes)
    }

    package static let temporarySuffix = ".tmp"

    private func createTemporary(beside path: String, _ bytes: [UInt8]) throws -> Descriptor {
        var generator = SystemRandomNumberGenerator()
        let temporary = "\(path).\(String(UInt32.random(in: .min ... .max, using: &generator), radix: 16))\(Self.temporarySuffix)"
        let file = try make(temporary)
        try fill(file, temporary, bytes)
        return file
    }

    private func make(_ path: String) throws -> Descriptor {
        guard let file = try open(path, O_WRONLY | O_CREAT | O_EXCL | O_APPEND) else {
            throw failure("creating", SystemError(path, ENOENT))
        }
        return file
    }

    /// Writes and syncs the file, and removes it on failure.
    private func fill(_ file: Descriptor, _ path: String, _ bytes: [UInt8]) throws {
        do {
            try write(bytes, to: file, path)
            try sync(file, path)
        } catch {
            unlink(path)
            throw error
        }
    }

    // MARK: Parts of files

    /// - Parameter path: The file's current path.
    public func write(_ bytes: [UInt8], to file: Descriptor, _ path: String) throws {
        try before(.write, path)
        try explained("writing") { () throws(SystemError) in try file.write(bytes) }
    }

    /// Flushes the file's content and size to disk.
    public func sync(_ file: Descriptor, _ path: String) throws {
        try before(.sync, path)
        guard fdatasync(file.number) == 0 else { throw failure("syncing", SystemError(path)) }
    }

    /// Writes to an existing kernel file, such as one under /proc.
    public func set(_ path: String, to text: String) throws {
        guard let file = try open(path, O_WRONLY) else { throw failure("opening", SystemError(path, ENOENT)) }
        try write(Array(text.utf8), to: file, path)
    }

    // MARK: Names

    /// Flushes the folder's entries to disk.
    public func syncFolder(_ path: String) throws {
        guard let folder = try open(path, O_RDONLY | O_DIRECTORY) else { throw failure("opening", SystemError(path, ENOENT)) }
        try before(.sync, path)
        // Some network file systems can't sync folders and offer no alternative.
        guard fsync(folder.number) == 0 || errno == EINVAL else { throw failure("syncing", SystemError(path)) }
    }

    /// Creates a hard link. Returns false if `other` already exists.
    public func link(_ path: String, _ other: String) throws -> Bool {
        try before(.link, other)
        if createLink(path, other) == 0 { return true }
        if errno == EEXIST { return false }
        // Shared folders of virtual machines don't support hard links.
        if [EPERM, EOPNOTSUPP, ENOSYS].contains(errno) { return try copy(path, other) }
        throw failure("creating", SystemError(other))
    }

    private func copy(_ path: String, _ other: String) throws -> Bool {
        guard let bytes = try read(path) else { throw failure("opening", SystemError(path, ENOENT)) }
        let file: Descriptor
        do {
            file = try OutputPath(other, followsLink: false, for: sudoUser).open(O_WRONLY | O_CREAT | O_EXCL)
        } catch let error as SystemError {
            if error.number == EEXIST { return false }
            throw failure("creating", error)
        }
        try fill(file, other, bytes)
        return true
    }

    public func rename(_ path: String, _ other: String) throws {
        try before(.rename, other)
        guard Glibc.rename(path, other) == 0 else { throw failure("moving \(path) to", SystemError(other)) }
    }

    public func setMode(_ path: String, _ mode: UInt16) throws {
        guard chmod(path, mode_t(mode)) == 0 else { throw failure("setting the mode of", SystemError(path)) }
    }

    /// Sets the owner without following symbolic links.
    public func setOwner(_ path: String, _ owner: UInt32, group: UInt32) throws {
        guard lchown(path, owner, group) == 0 else { throw failure("setting the owner of", SystemError(path)) }
    }

    /// Removes a file. A missing file is not an error.
    public func remove(_ path: String) throws {
        try before(.remove, path)
        guard unlink(path) != 0 else { return }
        let error = SystemError(path)
        guard error.isMissing else { throw failure("removing", error) }
    }

    /// Removes an empty folder. Returns false if it isn't empty. A missing folder is not an error.
    @discardableResult
    public func removeEmptyFolder(_ path: String) throws -> Bool {
        try before(.remove, path)
        if rmdir(path) == 0 || errno == ENOENT { return true }
        if errno == ENOTEMPTY || errno == EEXIST { return false }
        throw failure("removing", SystemError(path))
    }

    private func parent(_ path: String) -> String { URL(fileURLWithPath: path).deletingLastPathComponent().path }
}
