/// A typed fact beside the text of a stored value. It is neither encoded nor compared, so adding one changes no format, and a value still
/// equals the one that an earlier release saved.
@propertyWrapper public struct Transient<Value: Sendable>: Sendable, Hashable, Codable {
    public var wrappedValue: Value?

    public init(wrappedValue: Value?) { self.wrappedValue = wrappedValue }

    public init(from decoder: any Decoder) {}

    public func encode(to encoder: any Encoder) {}

    public static func == (left: Self, right: Self) -> Bool { true }

    public func hash(into hasher: inout Hasher) {}
}

extension KeyedEncodingContainer {
    public mutating func encode<Value>(_ value: Transient<Value>, forKey key: Key) {}
}

extension KeyedDecodingContainer {
    public func decode<Value>(_ type: Transient<Value>.Type, forKey key: Key) -> Transient<Value> { Transient(wrappedValue: nil) }
}
