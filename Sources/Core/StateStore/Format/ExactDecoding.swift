import ClusterModel
import Foundation

extension StateCoding {
    /// The input has fields that the decoded value lacks, and that would be lost if it were written back.
    struct UnknownFieldsError: Error, Equatable {}

    /// Decodes a value, and throws if that loses any data. Plain decoding would silently drop fields added by a newer version, and the next
    /// write would make the loss permanent.
    static func decodeLosslessly<Value: Codable>(_ type: Value.Type, _ bytes: some Sequence<UInt8>) throws -> Value {
        let bytes = Data(bytes)
        let value = try decode(type, bytes)
        let again = try encoder().encode(value)
        // Data written by this version round-trips byte for byte. Anything else needs a structural comparison.
        if again == bytes { return value }
        let before = try decode(JSONValue.self, bytes)
        guard try decode(JSONValue.self, again).contains(before) else { throw UnknownFieldsError() }
        return value
    }
}

extension JSONValue {
    /// Returns whether this value includes everything in `other`. Objects may have additional members.
    fileprivate func contains(_ other: JSONValue) -> Bool {
        switch (self, other) {
        case (.object(let mine), .object(let theirs)):
            theirs.allSatisfy { key, value in mine[key]?.contains(value) ?? false }
        case (.array(let mine), .array(let theirs)):
            mine.count == theirs.count && zip(mine, theirs).allSatisfy { $0.contains($1) }
        default: self == other
        }
    }
}
