import CZlib
import ClusterModel

/// Compresses data in the gzip format.
enum Gzip {
    static func compress(_ bytes: [UInt8]) throws -> [UInt8] {
        // zlib keeps a pointer to the stream, so its address must not change between calls.
        var storage = z_stream()
        return try withUnsafeMutablePointer(to: &storage) { stream in
            // Adding 16 to the window size selects the gzip header. The memory level is zlib's default.
            let (windowBits, memoryLevel): (Int32, Int32) = (MAX_WBITS + 16, 8)
            let status = deflateInit2_(
                stream, Z_DEFAULT_COMPRESSION, Z_DEFLATED, windowBits, memoryLevel, Z_DEFAULT_STRATEGY, ZLIB_VERSION,
                Int32(MemoryLayout<z_stream>.size))
            guard status == Z_OK else { throw failure(status) }
            defer { deflateEnd(stream) }

            let capacity = Int(deflateBound(stream, uLong(bytes.count)))
            guard capacity <= uInt.max else { throw failure(Z_BUF_ERROR) }
            return try bytes.withUnsafeBufferPointer { input in
                try [UInt8](unsafeUninitializedCapacity: capacity) { output, count in
                    stream.pointee.next_in = UnsafeMutablePointer(mutating: input.baseAddress)
                    stream.pointee.avail_in = uInt(input.count)
                    stream.pointee.next_out = output.baseAddress
                    stream.pointee.avail_out = uInt(capacity)
                    let status = deflate(stream, Z_FINISH)
                    guard status == Z_STREAM_END else { throw failure(status) }
                    count = Int(stream.pointee.total_out)
                }
            }
        }
    }

    private static func failure(_ status: Int32) -> SlipwayError {
        SlipwayError(.failed, doing: "compressing the archive", cause: "zlib returned error \(status)")
    }
}
