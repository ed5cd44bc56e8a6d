import ClusterModel

/// A Protocol Buffers message without a schema. Callers address its fields by number.
public typealias ProtobufMessage = [ProtobufField]

public struct ProtobufField: Sendable, Equatable {
    fileprivate enum Value: Sendable, Equatable {
        case varint(UInt64)
        case bytes([UInt8])
    }

    fileprivate var number: UInt64
    fileprivate var value: Value

    public static func int(_ number: UInt64, _ value: Int) -> ProtobufField {
        ProtobufField(number: number, value: .varint(UInt64(truncatingIfNeeded: value)))
    }

    public static func text(_ number: UInt64, _ value: String) -> ProtobufField {
        ProtobufField(number: number, value: .bytes([UInt8](value.utf8)))
    }

    public static func message(_ number: UInt64, _ value: ProtobufMessage) -> ProtobufField {
        ProtobufField(number: number, value: .bytes(value.encoded))
    }
}

extension Array where Element == ProtobufField {
    /// Decodes a message, skipping fixed-width fields, which no caller reads.
    /// - Throws: `.usage` if the bytes aren't a valid message.
    public init(decoding bytes: [UInt8]) throws {
        var reader = Reader(rest: bytes[...])
        var fields: [ProtobufField] = []
        while !reader.rest.isEmpty {
            let tag = try reader.varint()
            let number = tag >> 3
            guard number > 0, number < 1 << 29 else { throw Reader.malformed("a field has the number \(number)") }
            switch tag & 7 {
            case 0: fields.append(ProtobufField(number: number, value: .varint(try reader.varint())))
            case 1: _ = try reader.take(8)
            case 2:
                let length = try reader.varint()
                fields.append(ProtobufField(number: number, value: .bytes(try reader.take(length))))
            case 5: _ = try reader.take(4)
            default: throw Reader.malformed("field \(number) has the wire type \(tag & 7)")
            }
        }
        self = fields
    }

    public var encoded: [UInt8] {
        var bytes: [UInt8] = []
        func put(_ value: UInt64) {
            var rest = value
            while rest >= 0x80 {
                bytes.append(UInt8(truncatingIfNeeded: rest) | 0x80)
                rest >>= 7
            }
            bytes.append(UInt8(rest))
        }
        for field in self {
            switch field.value {
            case .varint(let value):
                put(field.number << 3)
                put(value)
            case .bytes(let value):
                put((field.number << 3) | 2)
                put(UInt64(value.count))
                bytes += value
            }
        }
        return bytes
    }

    /// Returns an int32 field. As protobuf specifies, the last occurrence wins and a missing field is 0.
    public func int32(_ number: UInt64) -> Int {
        guard let field = self.last(where: { $0.number == number }), case .varint(let value) = field.value else { return 0 }
        return Int(Int32(truncatingIfNeeded: value))
    }

    public func text(_ number: UInt64) -> String { String(decoding: contents(number).last ?? [], as: UTF8.self) }

    /// - Throws: `.usage` if a value isn't a valid message.
    public func messages(_ number: UInt64) throws -> [ProtobufMessage] { try contents(number).map { try ProtobufMessage(decoding: $0) } }

    private func contents(_ number: UInt64) -> [[UInt8]] {
        compactMap { field -> [UInt8]? in
            guard field.number == number, case .bytes(let bytes) = field.value else { return nil }
            return bytes
        }
    }
}

private struct Reader {
    var rest: ArraySlice<UInt8>

    static func malformed(_ cause: String) -> SlipwayError { SlipwayError(.usage, doing: "reading a protobuf message", cause: cause) }

    mutating func varint() throws -> UInt64 {
        var value: UInt64 = 0
        for shift in stride(from: 0, to: 64, by: 7) {
            guard let byte = rest.popFirst() else { throw Self.malformed("it ends within a number") }
            value |= UInt64(byte & 0x7F) << shift
            if byte < 0x80 { return value }
        }
        throw Self.malformed("a number has more than ten bytes")
    }

    mutating func take(_ length: UInt64) throws -> [UInt8] {
        guard length <= UInt64(rest.count) else { throw Self.malformed("it ends within a field") }
        defer { rest = rest.dropFirst(Int(length)) }
        return [UInt8](rest.prefix(Int(length)))
    }
}
