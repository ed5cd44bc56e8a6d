import ClusterModel

import struct Foundation.Date

/// One journal record: a state change or a mark.
///
/// On disk it is one line, `{"sum":"<16 hex digits>","record":<JSON>}`. The sum is a prefix of the SHA-256 of the record's exact bytes.
struct JournalRecord: Codable, Sendable, Equatable {
    /// The record's number, which increases by one over the cluster's entire lifetime.
    var sequence: Int
    var lineage: String
    /// The state's serial with this record applied.
    var serial: Int
    var time: Date
    /// Exactly one of `change` and `mark` is set.
    var change: StateChange?
    var mark: JournalMark?

    private static let head = Array(#"{"sum":""#.utf8)
    private static let middle = Array(#"","record":"#.utf8)
    private static let end = Array("}".utf8)
    private static let sumBytes = 8

    static let newline = UInt8(ascii: "\n")

    /// Encodes the record as a line, including the newline.
    func line() throws -> [UInt8] {
        let record = try StateCoding.encode(self)
        let sum = Array(StateCoding.checksum(record, bytes: Self.sumBytes).utf8)
        return Self.head + sum + Self.middle + record + Self.end + [Self.newline]
    }

    /// Returns the record's bytes from a line without its newline, or nil if the line is incomplete or corrupt.
    static func content(of line: ArraySlice<UInt8>) -> ArraySlice<UInt8>? {
        var rest = line
        func take(_ expected: [UInt8]) -> Bool {
            guard rest.begins(with: expected) else { return false }
            rest = rest.dropFirst(expected.count)
            return true
        }
        guard take(head) else { return nil }
        let sum = rest.prefix(sumBytes * 2)
        rest = rest.dropFirst(sumBytes * 2)
        guard take(middle), rest.last == end[0] else { return nil }
        rest = rest.dropLast()
        guard String(decoding: sum, as: UTF8.self) == StateCoding.checksum(rest, bytes: sumBytes) else { return nil }
        return rest
    }
}
