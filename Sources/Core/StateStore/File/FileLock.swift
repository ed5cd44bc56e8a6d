import ClusterModel
import Glibc
import HostFiles

/// The kernel's lock on a cluster's `lock` file: it ends with its process, however that ends.
/// The owner's text beside it only says who it is.
///
/// The file also keeps room on the disk between runs. A run gets it for its records when the disk is full: it may be the delete that
/// makes room.
final class FileLock: Sendable {
    /// In bytes: enough for a large state document and the journal beside it.
    private static let reserve: UInt64 = 256 << 10

    let owner: LockInfo
    private let file: Descriptor

    private init(owner: LockInfo, file: Descriptor) {
        self.owner = owner
        self.file = file
    }

    /// One try, which blocks on nothing. Nil when somebody else has it, also within this process.
    static func attempt(_ folder: ClusterFolder, as owner: LockInfo, _ files: FileSystem) throws -> FileLock? {
        // A folder or lock file that is removed between the steps is re-created; that cannot go on for ever.
        for _ in 0..<100 {
            try files.createFolder(folder.path)
            guard let file = try files.open(folder.lock, O_RDWR | O_CREAT) else { continue }
            guard try files.tryLock(file) else { return nil }
            guard try files.isCurrent(file) else { continue }
            let lock = FileLock(owner: owner, file: file)
            if let free = files.freeBytes(folder.path), free < Self.reserve { ftruncate(file.number, 0) }
            try lock.noteOwner(folder, files)
            return lock
        }
        throw SlipwayError(.failed, doing: "locking \(folder.lock)", cause: "the lock file keeps being removed", retry: .transient)
    }

    /// A lock that was taken is good without it, on a full disk. Only an earlier owner's must not stay: it would count as whose the lock is.
    private func noteOwner(_ folder: ClusterFolder, _ files: FileSystem) throws {
        let note = try StateCoding.encode(owner) + [UInt8(ascii: "\n")]
        do { try files.replace(folder.owner, note) } catch { try files.remove(folder.owner) }
    }

    static func readOwner(_ folder: ClusterFolder, _ files: FileSystem) -> LockInfo? {
        guard let bytes = try? files.read(folder.owner) else { return nil }
        return try? StateCoding.decode(LockInfo.self, bytes)
    }

    /// Nil if the lock is free, even if a killed process has left its owner's note behind.
    static func holder(_ folder: ClusterFolder, _ files: FileSystem) throws -> LockInfo? {
        guard let owner = readOwner(folder, files), !owner.isOfDeadProcess, let file = try files.open(folder.lock, O_RDONLY) else {
            return nil
        }
        // Only the kernel knows about another host's process, or one whose id was reused. The probe fails while the lock is held, so
        // it never gets in the way of a holder.
        guard flock(file.number, LOCK_SH | LOCK_NB) == 0 else { return owner }
        file.unlock()
        return nil
    }

    /// Other references to the open file do not keep it locked.
    func unlock() {
        // As much as there is, root's own part of the disk included: the next run may be the delete.
        var room = off_t(Self.reserve)
        while room > 0, FileSystem().exists(file.path), posix_fallocate(file.number, 0, room) != 0 { room -= 4096 }
        file.unlock()
    }
}
