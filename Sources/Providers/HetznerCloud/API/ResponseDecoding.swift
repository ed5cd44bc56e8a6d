import ClusterModel
import Foundation

/// A field that a deletion doesn't need. If Hetzner changes it, other commands fail, but the cluster's servers can still be deleted.
@propertyWrapper struct UnusedByDeletion<Value: HasPlaceholder & Sendable>: Decodable, Sendable {
    var wrappedValue: Value
}

protocol HasPlaceholder: Decodable {
    static var placeholder: Self { get }
}

extension KeyedDecodingContainer {
    func decode<Value>(_: UnusedByDeletion<Value>.Type, forKey key: Key) throws -> UnusedByDeletion<Value> {
        do {
            return UnusedByDeletion(wrappedValue: try decode(Value.self, forKey: key))
        } catch {
            let isForDeletion = try CodingUserInfoKey.isForDeletion.flatMap { try superDecoder(forKey: key).userInfo[$0] } as? Bool
            guard isForDeletion == true else { throw error }
            return UnusedByDeletion(wrappedValue: .placeholder)
        }
    }
}

extension CodingUserInfoKey {
    fileprivate static let isForDeletion = CodingUserInfoKey(rawValue: "isForDeletion")
}

extension JSONDecoder {
    convenience init(isForDeletion: Bool) {
        self.init()
        if let key = CodingUserInfoKey.isForDeletion { userInfo[key] = isForDeletion }
    }
}

extension DecodingError {
    /// Names the field at fault, as in `servers[0].status is missing`. Nil if the text isn't JSON.
    var fieldProblem: String? {
        func name(_ path: [any CodingKey]) -> String {
            String(path.map { key in key.intValue.map { "[\($0)]" } ?? ".\(key.stringValue)" }.joined().dropFirst())
        }
        switch self {
        case .keyNotFound(let key, let context): return "\(name(context.codingPath + [key])) is missing"
        case .valueNotFound(_, let context), .typeMismatch(_, let context), .dataCorrupted(let context):
            return context.codingPath.isEmpty ? nil : "\(name(context.codingPath)) has an unexpected value"
        @unknown default: return nil
        }
    }
}

extension String: HasPlaceholder { static var placeholder: String { "" } }
extension Double: HasPlaceholder { static var placeholder: Double { 0 } }
extension Array: HasPlaceholder where Element: Decodable { static var placeholder: [Element] { [] } }
extension IPv4CIDR: HasPlaceholder { static var placeholder: IPv4CIDR { .everywhere } }
extension Hetzner.Named: HasPlaceholder { static let placeholder = Self(name: "") }
extension Hetzner.Server.PublicNet: HasPlaceholder { static let placeholder = Self(floatingIPs: []) }
extension Hetzner.LoadBalancer.PublicNet: HasPlaceholder { static let placeholder = Self() }
