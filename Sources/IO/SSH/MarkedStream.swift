internal import CLibSSH2

/// One of a script's two output streams. It accumulates bytes and keeps those between the markers.
struct MarkedStream {
    struct LimitExceeded: Error {}

    /// The output so far, without the markers and anything before the `begin` marker.
    private(set) var bytes: [UInt8] = []
    /// The PID of the script's process group leader, from the `begin` marker.
    private(set) var leader: Int32?
    /// The script's exit status, once the `end` marker has arrived.
    private(set) var status: Int32?

    private let begin: [UInt8]
    private let end: [UInt8]
    private let limit: Int
    /// No marker begins before this index.
    private var scanned = 0

    init(_ markers: ScriptMarkers, limit: Int) {
        begin = Array(markers.beginPrefix.utf8)
        end = Array(markers.endPrefix.utf8)
        self.limit = limit
    }

    /// - Throws: `LimitExceeded`. The bytes received so far are kept.
    mutating func append(_ new: UnsafeRawBufferPointer) throws {
        guard status == nil else { return }
        bytes.append(contentsOf: new)
        if leader == nil, let (range, number) = findLine(begin) {
            leader = number
            bytes.removeSubrange(..<range.upperBound)
            scanned = 0
        }
        if leader != nil, let (range, number) = findLine(end) {
            status = number
            bytes.removeSubrange(range.lowerBound...)
        }
        if bytes.count > limit { throw LimitExceeded() }
    }

    /// Finds a marker followed by a number and a newline. The marker may start in the middle of a line.
    private mutating func findLine(_ marker: [UInt8]) -> (Range<Int>, Int32)? {
        while let start = Self.find(marker, in: bytes, from: scanned) {
            scanned = start
            let numberStart = start + marker.count
            guard let newline = bytes[numberStart...].firstIndex(of: UInt8(ascii: "\n")) else { return nil }
            if let number = Int32(String(decoding: bytes[numberStart..<newline], as: UTF8.self)) {
                return (start..<newline + 1, number)
            }
            scanned = numberStart
        }
        scanned = max(scanned, bytes.count - marker.count + 1)
        return nil
    }

    private static func find(_ marker: [UInt8], in bytes: [UInt8], from start: Int) -> Int? {
        bytes.withUnsafeBytes { haystack in
            marker.withUnsafeBytes { needle in
                guard start < haystack.count, let base = haystack.baseAddress, let sought = needle.baseAddress,
                    let found = memmem(base + start, haystack.count - start, sought, needle.count)
                else { return nil }
                return UnsafeRawPointer(found) - base
            }
        }
    }
}
