import ClusterModel
import Foundation

extension JSONValue {
    private static let secretFields: Set<String> = ["apiVersion", "kind", "metadata", "type", "immutable", "data", "stringData"]

    /// What is wrong with this Secret. The API server would write a malformed one to its log, and Slipway wouldn't recognize its data.
    /// A key is named only once it is known to be one, because a comma or a wrong indentation turns a password into a key.
    var secretProblem: (message: String, suggestion: Advice)? {
        guard self["kind"] == "Secret", self["apiVersion"] == "v1" else { return nil }
        guard Self.secretFields.isSuperset(of: members.keys) else {
            return ("has a field that Secrets don't have", "put its entries under data or stringData, and indent them")
        }
        for field in ["data", "stringData"] {
            guard let entries = self[field], entries != .null else { continue }
            guard entries == .object(entries.members) else { return ("has no mapping in \(field)", "write each entry as KEY: VALUE") }
            for (key, value) in entries.members.sorted(by: { $0.key < $1.key }) {
                guard key.wholeMatch(of: /[\-._a-zA-Z0-9]+/) != nil else {
                    return ("has an invalid key in \(field)", "write each entry as KEY: VALUE, and put quotes around the value")
                }
                guard value != .null else { continue }
                guard let text = value.text else { return ("has no string in \(field).\(key)", "put quotes around the value") }
                if field == "data", Data(base64Encoded: Data(text.utf8.filter { $0 != 0x0A && $0 != 0x0D })) == nil {
                    return ("has no Base64 in data.\(key)", "encode the value, or move it to stringData")
                }
            }
        }
        return nil
    }
}
