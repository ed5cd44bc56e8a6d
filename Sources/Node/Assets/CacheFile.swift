import ClusterModel
import Crypto
import Glibc
import HostFiles

/// A cache file that is being written. It has a temporary name, is locked, and is hashed as it grows. It starts with any partial content
/// from an earlier attempt, possibly by another process. All calls block.
struct CacheFile: Sendable {
    let path: String
    /// The temporary file. It is unlocked explicitly, because a child process may briefly hold it open.
    private let file: Descriptor
    private var hash = SHA256()
    private(set) var size = 0

    private var part: String { "\(path).part" }

    /// Returns nil if this or another process is already writing the file.
    init?(replacing path: String) throws {
        self.path = path
        let part = "\(path).part"
        try Folders.create(String(path[..<(path.lastIndex(of: "/") ?? path.startIndex)]), mode: 0o755)
        file = try Descriptor(part, O_RDWR | O_CREAT, mode: 0o644)
        SudoUser.current?.adopt(part)
        guard try file.tryLock() else { return nil }
        do {
            // The file may have been renamed or replaced before the lock was acquired.
            guard try file.isCurrent() else {
                file.unlock()
                return nil
            }
            try takeOver()
        } catch {
            file.unlock()
            throw error
        }
    }

    /// Hashes the existing content, so that writing can resume after it.
    private mutating func takeOver() throws {
        var piece = [UInt8](repeating: 0, count: 1 << 20)
        while true {
            let count = try file.read(&piece)
            if count == 0 { return }
            hash.update(data: piece[..<count])
            size += count
        }
    }

    /// Discards the content written so far.
    mutating func clear() throws {
        hash = SHA256()
        size = 0
        try SystemError.check(part) { ftruncate(file.number, 0) }
        try SystemError.check(part) { lseek(file.number, 0, SEEK_SET) }
    }

    mutating func append(_ bytes: [UInt8]) throws {
        hash.update(data: bytes)
        size += bytes.count
        try file.write(bytes)
    }

    var digest: String { hash.finalize().hexadecimal }

    /// Syncs the file, renames it to its final path and unlocks it. Throws `.failed` if the digest doesn't match.
    func finish(expecting expected: String) throws -> AssetFile {
        let digest = digest
        guard digest == expected else {
            throw SlipwayError(.failed, doing: "storing \(path)", cause: "its SHA-256 is \(digest), not \(expected)")
        }
        try SystemError.check(part) { fsync(file.number) }
        try SystemError.check(path) { rename(part, path) }
        file.unlock()
        return AssetFile(path: path, sha256: digest, size: size)
    }

    /// Releases the lock, and either keeps the partial content for the next attempt or removes it.
    func abandon(keeping: Bool) {
        if !keeping || (try? file.status().size) ?? 0 == 0 { unlink(part) }
        file.unlock()
    }

    /// Throws `.failed` if the disk has no room for `more` bytes.
    func checkRoom(for more: Int) throws {
        var disk = statvfs()
        guard fstatvfs(file.number, &disk) == 0 else { return }
        let free = UInt64(disk.f_bavail) * UInt64(disk.f_frsize)
        guard free < UInt64(max(0, more)) else { return }
        throw SlipwayError(
            .failed, doing: "storing a file in the cache",
            cause: "\(path) needs \(Self.size(more)) more, but only \(Self.size(Int(free))) are free",
            hint: AssetCache.diskSpaceHint)
    }

    private static func size(_ bytes: Int) -> String { bytes < 10_000_000 ? "\(bytes / 1000) kB" : "\(bytes / 1_000_000) MB" }
}
