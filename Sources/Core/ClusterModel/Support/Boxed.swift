/// Stores a large value on the heap, and keeps its value semantics.
///
/// The compiler emits code that copies and destroys a struct field by field, in every module that uses it. A box reduces that to one
/// reference, which makes builds faster and copies cheaper.
///
/// Every change copies the whole value and the collection that it changes, so don't box anything that grows with the cluster.
@propertyWrapper public struct Boxed<Value> {
    fileprivate enum Storage {
        indirect case value(Value)
    }

    private var storage: Storage

    public init(wrappedValue: Value) { storage = .value(wrappedValue) }

    public var wrappedValue: Value {
        get {
            switch storage {
            case .value(let value): value
            }
        }
        set { storage = .value(newValue) }
    }
}

extension Boxed: Sendable where Value: Sendable {}
extension Boxed.Storage: Sendable where Value: Sendable {}

extension Boxed: Equatable where Value: Equatable {
    public static func == (left: Self, right: Self) -> Bool { left.wrappedValue == right.wrappedValue }
}

extension Boxed: Encodable where Value: Encodable {
    public func encode(to encoder: any Encoder) throws { try wrappedValue.encode(to: encoder) }
}

extension Boxed: Decodable where Value: Decodable {
    public init(from decoder: any Decoder) throws { self.init(wrappedValue: try Value(from: decoder)) }
}

// A synthesized `Codable` doesn't see that a boxed property is optional. Without these, it would require the key and write `null`.
extension KeyedDecodingContainer {
    public func decode<Value: Decodable>(_: Boxed<Value?>.Type, forKey key: Key) throws -> Boxed<Value?> {
        Boxed(wrappedValue: try decodeIfPresent(Value.self, forKey: key))
    }
}

extension KeyedEncodingContainer {
    public mutating func encode<Value: Encodable>(_ boxed: Boxed<Value?>, forKey key: Key) throws {
        try encodeIfPresent(boxed.wrappedValue, forKey: key)
    }
}
