import CZlib
import ClusterModel

/// Compresses data in the gzip format.
package enum Gzip {
    package static func compress(_ bytes: [UInt8]) throws -> [UInt8] {
        // zlib keeps a pointer to the stream, so its address must not change between calls.
        var storage = z_stream()
        return try withUnsafeMutablePointer(to: &storage) { stream in
            // Adding 16 to the window size selects the gzip header. The memory level is zlib's default.
            let windowBits: Int32 = MAX_WBITS + 16
            let memoryLevel: Int32 = 8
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

    /// Returns nil unless the bytes are one complete gzip member.
    package static func decompress(_ bytes: [UInt8]) -> [UInt8]? {
        // The last four bytes have the original size. Deflate never shrinks data to less than about a thousandth.
        let size = bytes.suffix(4).reversed().reduce(0) { $0 << 8 | Int($1) }
        guard size <= bytes.count * 1100, bytes.count <= uInt.max else { return nil }
        var storage = z_stream()
        return withUnsafeMutablePointer(to: &storage) { stream -> [UInt8]? in
            guard inflateInit2_(stream, MAX_WBITS + 16, ZLIB_VERSION, Int32(MemoryLayout<z_stream>.size)) == Z_OK else { return nil }
            defer { inflateEnd(stream) }
            var status = Z_OK
            let result = bytes.withUnsafeBufferPointer { input in
                [UInt8](unsafeUninitializedCapacity: size) { output, count in
                    stream.pointee.next_in = UnsafeMutablePointer(mutating: input.baseAddress)
                    stream.pointee.avail_in = uInt(input.count)
                    stream.pointee.next_out = output.baseAddress
                    stream.pointee.avail_out = uInt(size)
                    status = inflate(stream, Z_FINISH)
                    count = Int(stream.pointee.total_out)
                }
            }
            return status == Z_STREAM_END ? result : nil
        }
    }

    private static func failure(_ status: Int32) -> SlipwayError {
        SlipwayError(.failed, doing: "compressing data", cause: "zlib returned error \(status)")
    }
}
