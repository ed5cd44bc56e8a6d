import ClusterModel
import Crypto
import Glibc
import HostFiles

/// A file of the cache while it is written: under a temporary name beside its own, locked, digested on the way.
/// It begins with what an earlier try, perhaps of another process, left under the temporary name. All calls block.
struct CacheFile: Sendable {
    let path: String
    /// Under the temporary name. Let go of with the lock, also when a child process has it open for a moment.
    private let file: Descriptor
    private var hash = SHA256()
    private(set) var size = 0

    private var part: String { "\(path).part" }

    /// Nil when another process (or another part of this one) is writing the same file.
    init?(replacing path: String) throws {
        self.path = path
        let part = "\(path).part"
        try Folders.create(String(path[..<(path.lastIndex(of: "/") ?? path.startIndex)]), mode: 0o755)
        file = try Descriptor(part, O_RDWR | O_CREAT, mode: 0o644)
        SudoUser.current?.adopt(part)
        guard try file.tryLock() else { return nil }
        do {
            // The name may have gone to another file, or to none, before the lock was ours.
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

    /// Digests what is there, to write on behind it.
    private mutating func takeOver() throws {
        var piece = [UInt8](repeating: 0, count: 1 << 20)
        while true {
            let count = try file.read(&piece)
            if count == 0 { return }
            hash.update(data: piece[..<count])
            size += count
        }
    }

    /// Throws away what was written so far.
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

    /// Gives the file its name, durably, and closes it. Throws `.failed` when its digest is another.
    func finish(expecting expected: String) throws -> AssetFile {
        let digest = digest
        guard digest == expected else {
            throw SlipwayError(.failed, doing: "keeping \(path)", cause: "its SHA-256 is \(digest), not \(expected)")
        }
        try SystemError.check(part) { fsync(file.number) }
        try SystemError.check(path) { rename(part, path) }
        file.unlock()
        return AssetFile(path: path, sha256: digest, size: size)
    }

    /// Lets go of the name. What was written stays for the next try, or is removed.
    func abandon(keeping: Bool) {
        if !keeping || (try? file.status().size) ?? 0 == 0 { unlink(part) }
        file.unlock()
    }

    /// Throws `.failed` when the disk has no room for so many bytes more.
    func checkRoom(for more: Int) throws {
        var disk = statvfs()
        guard fstatvfs(file.number, &disk) == 0 else { return }
        let free = UInt64(disk.f_bavail) * UInt64(disk.f_frsize)
        guard free < UInt64(max(0, more)) else { return }
        throw SlipwayError(
            .failed, doing: "keeping a file in the cache",
            cause: "\(path) takes \(Self.size(more)) more, and there are \(Self.size(Int(free))) free",
            hint: AssetCache.roomHint)
    }

    private static func size(_ bytes: Int) -> String { bytes < 10_000_000 ? "\(bytes / 1000) kB" : "\(bytes / 1_000_000) MB" }
}
