public import struct Foundation.Date

/// A request value, independent of the service's wire format.
public indirect enum AWSField: Sendable, Equatable {
    case text(String)
    /// A number or Boolean, which JSON writes without quotes.
    case bare(String)
    case time(Date)
    case fields(AWSFields)
    /// A list. `item` is the element name, or nil for a flattened list.
    case list([AWSField], item: String?)
    case map([String: AWSField])
}

/// The ordered members of a request or a nested structure. Nil and empty values are omitted.
public struct AWSFields: Sendable, Equatable {
    public struct Member: Sendable, Equatable {
        public var name: String
        public var value: AWSField
    }

    public private(set) var members: [Member] = []
    /// The idempotency token shared by all attempts, used if the operation takes one and the caller didn't set it.
    public let token: String?

    public init(token: String? = nil) { self.token = token }

    public mutating func put(_ name: String, _ value: (some AWSEncodable)?) {
        if let value { members.append(Member(name: name, value: value.awsField)) }
    }

    public mutating func put(_ name: String, _ values: [some AWSEncodable], item: String?) {
        if !values.isEmpty { members.append(Member(name: name, value: .list(values.map(\.awsField), item: item))) }
    }

    public mutating func put(_ name: String, map: [String: some AWSEncodable]) {
        if !map.isEmpty { members.append(Member(name: name, value: .map(map.mapValues(\.awsField)))) }
    }
}

/// A type that can be a request member.
public protocol AWSEncodable: Sendable {
    var awsField: AWSField { get }
}

/// A nested structure in a request.
public protocol AWSEncodableShape: AWSEncodable {
    func encode(into fields: inout AWSFields)
}

extension AWSEncodableShape {
    public var awsField: AWSField {
        var fields = AWSFields()
        encode(into: &fields)
        return .fields(fields)
    }
}

extension String: AWSEncodable {
    public var awsField: AWSField { .text(self) }
}

extension Int: AWSEncodable {
    public var awsField: AWSField { .bare("\(self)") }
}

extension Bool: AWSEncodable {
    public var awsField: AWSField { .bare(self ? "true" : "false") }
}

extension Double: AWSEncodable {
    public var awsField: AWSField { .bare("\(self)") }
}

extension Date: AWSEncodable {
    public var awsField: AWSField { .time(self) }
}

/// Bytes are sent as Base64.
extension Array: AWSEncodable where Element == UInt8 {
    public var awsField: AWSField { .text(Base64.encode(self)) }
}
