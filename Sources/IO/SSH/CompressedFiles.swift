internal import CZstd
internal import ClusterModel
internal import Foundation
internal import HostFiles
internal import Synchronization

/// Compresses each local file once for all of its uploads.
///
/// Zstandard's fastest regular level shrinks Go binaries to less than a third, and takes less time than SSH needs to send the rest. It
/// therefore pays off on fast links too, which gzip doesn't.
final class CompressedFiles: Sendable {
    struct File: Sendable {
        fileprivate let descriptor: Descriptor
        let originalSize: Int

        /// Opening this path gives each reader its own position.
        var path: String { descriptor.openPath }
    }

    /// Smaller files aren't worth another process on the host.
    private static let minimumSize = 1 << 20
    private static let chunkSize = 8 << 20
    private static let level: Int32 = 1

    private let files = Mutex<[String: Task<File?, Never>]>([:])

    /// Returns the compressed file, or nil if the original should be sent: it is small, compressed already or unreadable, or there is no
    /// room for a copy.
    func file(for content: HostFileContent) async -> File? {
        switch content {
        case .bytes: nil
        case .file(let path, let sha256), .verifiedFile(let path, let sha256):
            await files.withLock { files in
                let task = files[sha256] ?? Task { await Self.compressOnOwnThread(path) }
                files[sha256] = task
                return task
            }.value
        }
    }

    func removeAll() { files.withLock { $0 = [:] } }

    private static func compressOnOwnThread(_ path: String) async -> File? {
        await withCheckedContinuation { continuation in
            Thread.detachNewThread { continuation.resume(returning: compress(path)) }
        }
    }

    /// Writes one frame with a checksum for each chunk. Decoders read consecutive frames as a single stream.
    private static func compress(_ path: String) -> File? {
        guard let status = try? FileStatus(at: path, followsLinks: true), status.kind == .file, status.size >= minimumSize,
            let source = try? Descriptor(reading: path), let copy = try? Descriptor.temporary(), let context = ZSTD_createCCtx()
        else { return nil }
        defer { ZSTD_freeCCtx(context) }
        guard ZSTD_isError(ZSTD_CCtx_setParameter(context, ZSTD_c_compressionLevel, level)) == 0,
            ZSTD_isError(ZSTD_CCtx_setParameter(context, ZSTD_c_checksumFlag, 1)) == 0
        else { return nil }
        let input = UnsafeMutableRawBufferPointer.allocate(byteCount: chunkSize, alignment: 16)
        let output = UnsafeMutableRawBufferPointer.allocate(byteCount: ZSTD_compressBound(chunkSize), alignment: 16)
        defer {
            withExtendedLifetime(source) {}
            input.deallocate()
            output.deallocate()
        }
        var (original, compressed) = (0, 0)
        while true {
            let count = read(source.number, input.baseAddress, input.count)
            guard count > 0 else { return count == 0 ? File(descriptor: copy, originalSize: status.size) : nil }
            let size = ZSTD_compress2(context, output.baseAddress, output.count, input.baseAddress, count)
            guard ZSTD_isError(size) == 0 else { return nil }
            original += count
            compressed += size
            guard compressed < original / 10 * 9, write(copy.number, output.baseAddress, size) == size else { return nil }
        }
    }
}
