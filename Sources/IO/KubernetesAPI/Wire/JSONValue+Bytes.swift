import ClusterModel
import Foundation

extension JSONValue {
    /// Encodes the value as deterministic JSON.
    func canonicalBytes() throws -> [UInt8] {
        let encoder = JSONEncoder()
        encoder.outputFormatting = [.sortedKeys, .withoutEscapingSlashes]
        do {
            return Array(try encoder.encode(self))
        } catch {
            throw KubernetesAPIError.impossible("the object contains a number that JSON cannot represent")
        }
    }
}
