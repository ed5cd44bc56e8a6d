/// A type with one value that stored documents leave out.
public protocol HasStoredDefault: Codable, Sendable, Equatable {
    static var storedDefault: Self { get }
}

extension Bool: HasStoredDefault {
    public static var storedDefault: Bool { false }
}

/// A field that older documents lack. Its default is still left out when encoding, so that their text and digests stay the same.
@propertyWrapper public struct OmittedIfDefault<Value: HasStoredDefault>: Codable, Sendable, Equatable {
    public var wrappedValue: Value

    public init(wrappedValue: Value) { self.wrappedValue = wrappedValue }
}

// A synthesized `Codable` calls these in place of the wrapper's own coding.
extension KeyedDecodingContainer {
    public func decode<Value>(_: OmittedIfDefault<Value>.Type, forKey key: Key) throws -> OmittedIfDefault<Value> {
        OmittedIfDefault(wrappedValue: try decodeIfPresent(Value.self, forKey: key) ?? .storedDefault)
    }
}

extension KeyedEncodingContainer {
    public mutating func encode<Value>(_ field: OmittedIfDefault<Value>, forKey key: Key) throws {
        if field.wrappedValue != .storedDefault { try encode(field.wrappedValue, forKey: key) }
    }
}
