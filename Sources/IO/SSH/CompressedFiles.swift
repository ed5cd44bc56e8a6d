internal import CZstd
internal import ClusterModel
internal import Foundation
internal import HostFiles
internal import Synchronization

/// Compresses each local file once for all of its uploads, and each binary once for all runs.
///
/// Zstandard's fastest regular level shrinks Go binaries to less than a third, and takes less time than SSH needs to send the rest. It
/// therefore pays off on fast links too, which gzip doesn't.
final class CompressedFiles: Sendable {
    final class File: Sendable {
        let originalSize: Int
        private let descriptor: Descriptor
        /// The cache, if an earlier run stored this copy there.
        private let source: CompressionCache?
        private let damageCheck = Mutex<Task<Bool, Never>?>(nil)

        fileprivate init(_ descriptor: Descriptor, originalSize: Int, foundIn source: CompressionCache? = nil) {
            self.descriptor = descriptor
            self.originalSize = originalSize
            self.source = source
        }

        /// Opening this path gives each reader its own position.
        var path: String { descriptor.openPath }

        /// Removes the copy from the cache if it was damaged there. A host's failure doesn't prove that, because its apt may not know
        /// the format or its disk may be full, so the copy is decompressed here, once for all hosts.
        /// - Returns: Whether the copy is damaged.
        func discardIfDamaged() async -> Bool {
            guard let source else { return false }
            return await damageCheck.withLock { check in
                let task = check ?? Task { await self.checkCopy(in: source) }
                check = task
                return task
            }.value
        }

        private func checkCopy(in cache: CompressionCache) async -> Bool {
            let isDamaged = try? await BlockingWork.run { () -> Bool in
                guard CompressedFiles.decompressedSize(of: self.descriptor) != self.originalSize else { return false }
                cache.remove()
                return true
            }
            return isDamaged == true
        }
    }

    /// Smaller files aren't worth another process on the host.
    private static let minimumSize = 1 << 20
    private static let chunkSize = 8 << 20
    private static let level: Int32 = 1

    private let files = Mutex<[String: Task<File?, Never>]>([:])
    private let cacheFolder: String?

    init(cacheFolder: String?) { self.cacheFolder = cacheFolder }

    /// Returns the compressed file, or nil if the original should be sent: it is small, compressed already or unreadable, or there is no
    /// room for a copy.
    func file(for content: HostFileContent) async -> File? {
        switch content {
        case .bytes: nil
        // Images and backups aren't cached, because they can be very large or secret.
        case .file(let path, let sha256): await file(at: path, sha256: sha256, cachedIn: nil)
        case .verifiedFile(let path, let sha256): await file(at: path, sha256: sha256, cachedIn: cacheFolder)
        }
    }

    func removeAll() { files.withLock { $0 = [:] } }

    private func file(at path: String, sha256: String, cachedIn folder: String?) async -> File? {
        await files.withLock { files in
            let task = files[sha256] ?? Task { await Self.copyOnOwnThread(of: path, sha256: sha256, cachedIn: folder) }
            files[sha256] = task
            return task
        }.value
    }

    private static func copyOnOwnThread(of path: String, sha256: String, cachedIn folder: String?) async -> File? {
        await withCheckedContinuation { continuation in
            Thread.detachNewThread { continuation.resume(returning: makeCopy(of: path, sha256: sha256, cachedIn: folder)) }
        }
    }

    private static func makeCopy(of path: String, sha256: String, cachedIn folder: String?) -> File? {
        guard let status = try? FileStatus(at: path, followsLinks: true), status.kind == .file, status.size >= minimumSize else {
            return nil
        }
        if let folder {
            let cache = CompressionCache(in: folder, original: path, status: status, sha256: sha256)
            if let copy = cache.find() { return File(copy, originalSize: status.size, foundIn: cache) }
            if let copy = cache.store({ compress(path, to: $0) }) { return File(copy, originalSize: status.size) }
        }
        guard let copy = try? Descriptor.temporary(), compress(path, to: copy) else { return nil }
        return File(copy, originalSize: status.size)
    }

    /// Writes one frame with a checksum for each chunk. Decoders read consecutive frames as a single stream.
    /// - Returns: Whether the copy is complete and worth sending.
    private static func compress(_ path: String, to copy: Descriptor) -> Bool {
        guard let source = try? Descriptor(reading: path), let context = ZSTD_createCCtx() else { return false }
        defer { ZSTD_freeCCtx(context) }
        guard ZSTD_isError(ZSTD_CCtx_setParameter(context, ZSTD_c_compressionLevel, level)) == 0,
            ZSTD_isError(ZSTD_CCtx_setParameter(context, ZSTD_c_checksumFlag, 1)) == 0
        else { return false }
        let input = UnsafeMutableRawBufferPointer.allocate(byteCount: chunkSize, alignment: 16)
        let output = UnsafeMutableRawBufferPointer.allocate(byteCount: ZSTD_compressBound(chunkSize), alignment: 16)
        defer {
            withExtendedLifetime(source) {}
            input.deallocate()
            output.deallocate()
        }
        var original = 0
        var compressed = 0
        while true {
            let count = read(source.number, input.baseAddress, input.count)
            guard count > 0 else { return count == 0 }
            let size = ZSTD_compress2(context, output.baseAddress, output.count, input.baseAddress, count)
            guard ZSTD_isError(size) == 0 else { return false }
            original += count
            compressed += size
            guard compressed < original / 10 * 9, write(copy.number, output.baseAddress, size) == size else { return false }
        }
    }

    /// Returns the size of a copy's content, or nil if a frame is incomplete or fails its checksum.
    private static func decompressedSize(of copy: Descriptor) -> Int? {
        guard let context = ZSTD_createDCtx() else { return nil }
        let input = UnsafeMutableRawBufferPointer.allocate(byteCount: ZSTD_DStreamInSize(), alignment: 16)
        let output = UnsafeMutableRawBufferPointer.allocate(byteCount: ZSTD_DStreamOutSize(), alignment: 16)
        defer {
            withExtendedLifetime(copy) {}
            ZSTD_freeDCtx(context)
            input.deallocate()
            output.deallocate()
        }
        var offset = 0
        var size = 0
        var isInFrame = false
        while true {
            let count = pread(copy.number, input.baseAddress, input.count, off_t(offset))
            guard count > 0 else { return count == 0 && !isInFrame ? size : nil }
            offset += count
            var piece = ZSTD_inBuffer(src: input.baseAddress, size: count, pos: 0)
            while piece.pos < piece.size {
                var target = ZSTD_outBuffer(dst: output.baseAddress, size: output.count, pos: 0)
                let result = ZSTD_decompressStream(context, &target, &piece)
                guard ZSTD_isError(result) == 0 else { return nil }
                size += target.pos
                isInFrame = result != 0
            }
        }
    }
}
