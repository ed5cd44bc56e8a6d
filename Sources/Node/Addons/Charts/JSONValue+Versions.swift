package import ClusterModel

extension JSONValue {
    /// The fields by which Kubernetes merges the items of its lists, in the order to try them in.
    private static let mergeKeys = ["mountPath", "devicePath", "containerPort", "port", "ip", "topologyKey", "name"]

    /// Returns what this live value has of the fields that any of the versions sets. Defaults and other managers' fields are left out.
    package func limited(to versions: [JSONValue]) -> JSONValue {
        if let first = versions.first, versions.allSatisfy({ $0 == first }) { return first }
        func limiting(_ live: JSONValue?, to parts: [JSONValue?]) -> JSONValue? {
            let given = parts.compactMap(\.self)
            // The API omits a value such as `false`.
            guard let live else { return given.count == parts.count && Set(given).count == 1 ? given.first : nil }
            guard !given.isEmpty else { return nil }
            // A version without the field may have removed a part of it, or have left it to its default.
            return live.limited(to: parts.map { $0 ?? .null })
        }
        switch self {
        case .object(let members):
            var result: [String: JSONValue] = [:]
            for key in Set(versions.flatMap(\.members.keys)) { result[key] = limiting(members[key], to: versions.map { $0[key] }) }
            return .object(result)
        case .array(let items):
            guard let key = Self.mergeKeys.first(where: { key in items.allSatisfy { $0[key] != nil } }) else { return self }
            return .array(items.compactMap { item in limiting(item, to: versions.map { $0.elements.first { $0[key] == item[key] } }) })
        default: return self
        }
    }

    /// A Secret with its text in `stringData`. A chart without `data` would otherwise make Helm remove other managers' keys too.
    package var withStringData: JSONValue {
        guard self["kind"] == "Secret", let data = self["data"]?.members else { return self }
        let texts = data.compactMapValues { $0.text?.base64Decoded.map(JSONValue.string) }
        let rest = data.filter { texts[$0.key] == nil }
        var result = members
        result["stringData"] = .object(texts)
        result["data"] = rest.isEmpty ? nil : .object(rest)
        return .object(result)
    }
}
