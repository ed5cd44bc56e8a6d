import ClusterModel
import Crypto
import Glibc
import HostFiles

/// A cache file that is being written. It has a temporary name, is locked, and is hashed as it grows. It starts with any partial content
/// from an earlier attempt, possibly by another process. All calls block.
struct CacheFile: Sendable {
    private let target: OutputPath
    /// The temporary file. It is unlocked explicitly, because a child process may briefly hold it open.
    private let file: Descriptor
    private var hash = SHA256()
    private(set) var size = 0

    var path: String { target.path }
    private var part: OutputPath { target.appending(".part") }

    /// Returns nil if this or another process is already writing the file.
    init?(replacing path: String) throws {
        target = try OutputPath(path, followsLink: false, creatingFolders: 0o755)
        let part = target.appending(".part")
        // The file is written in place, which through a link of either kind would change another file.
        if try part.status()?.kind == .link { part.remove() }
        file = try part.open(O_RDWR | O_CREAT, mode: 0o644)
        var found = stat()
        if fstat(file.number, &found) == 0, found.st_nlink > 1, part.remove() { return nil }
        guard found.st_nlink <= 1 else { throw SystemError(part.path, EMLINK) }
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
        try SystemError.check(file.path) { ftruncate(file.number, 0) }
        try SystemError.check(file.path) { lseek(file.number, 0, SEEK_SET) }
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
        try SystemError.check(file.path) { fsync(file.number) }
        try part.rename(to: target)
        file.unlock()
        return AssetFile(path: path, sha256: digest, size: size)
    }

    /// Releases the lock, and either keeps the partial content for the next attempt or removes it.
    func abandon(keeping: Bool) {
        if !keeping || (try? file.status().size) ?? 0 == 0 { part.remove() }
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
