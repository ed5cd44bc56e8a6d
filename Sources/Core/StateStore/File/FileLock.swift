import ClusterModel
import Glibc
import HostFiles

/// A kernel lock on a cluster's `lock` file, which is released however the process ends. The owner file next to it is only informational.
///
/// Between runs, the lock file also reserves disk space. A run on a full disk reclaims it for its records, because that run may be the
/// delete that frees space.
final class FileLock: Sendable {
    /// The reserved space in bytes: enough for a large state document and its journal.
    private static let reserve: UInt64 = 256 << 10

    let owner: LockInfo
    /// The contents of the owner file while it names this lock's owner.
    let ownerBytes: [UInt8]
    private let file: Descriptor

    private init(owner: LockInfo, file: Descriptor) throws {
        self.owner = owner
        ownerBytes = try StateCoding.encode(owner) + [UInt8(ascii: "\n")]
        self.file = file
    }

    /// Tries to take the lock without blocking. Returns nil if it is held, including by this process.
    static func attempt(_ folder: ClusterFolder, as owner: LockInfo, _ files: FileSystem) throws -> FileLock? {
        // Retry a bounded number of times if the folder or lock file is removed between steps.
        for _ in 0..<100 {
            try files.createFolder(folder.path)
            guard let file = try files.open(folder.lock, O_RDWR | O_CREAT) else { continue }
            guard try files.tryLock(file) else { return nil }
            guard try files.isCurrent(file) else { continue }
            let lock = try FileLock(owner: owner, file: file)
            if let free = files.freeBytes(folder.path), free < Self.reserve { ftruncate(file.number, 0) }
            try lock.writeOwner(folder, files)
            return lock
        }
        throw SlipwayError(.failed, doing: "locking \(folder.lock)", cause: "the lock file keeps being removed", retry: .transient)
    }

    /// Writes the owner file. The lock is valid without it, as on a full disk, but a previous owner's file is then removed so that it isn't
    /// mistaken for the current one.
    private func writeOwner(_ folder: ClusterFolder, _ files: FileSystem) throws {
        do { try files.replace(folder.owner, ownerBytes) } catch { try files.remove(folder.owner) }
    }

    /// - Parameter ignored: Contents to return nil for, which saves decoding them.
    static func readOwner(_ folder: ClusterFolder, _ files: FileSystem, unless ignored: [UInt8]? = nil) -> LockInfo? {
        guard let bytes = try? files.read(folder.owner), bytes != ignored else { return nil }
        return try? StateCoding.decode(LockInfo.self, bytes)
    }

    /// Returns the holder, or nil if the lock is free, even if a killed process left its owner file behind.
    static func holder(_ folder: ClusterFolder, _ files: FileSystem) throws -> LockInfo? {
        guard let owner = readOwner(folder, files), !owner.isHolderDead, let file = try files.open(folder.lock, O_RDONLY) else {
            return nil
        }
        // Only the kernel can tell for a process on another host or a reused PID. The probe fails while the lock is held, so it never
        // disturbs a holder.
        guard flock(file.number, LOCK_SH | LOCK_NB) == 0 else { return owner }
        file.unlock()
        return nil
    }

    /// Releases the lock, even if other references to the open file remain.
    func unlock() {
        // Reserve as much as is available, including root's reserved blocks, because the next run may be the delete.
        var room = off_t(Self.reserve)
        while room > 0, FileSystem().exists(file.path), posix_fallocate(file.number, 0, room) != 0 { room -= 4096 }
        file.unlock()
    }
}
