package import ClusterModel

extension JSONValue {
    /// Returns the paths of the scalars that differ from those of another version of the object.
    package func changedPaths(since old: JSONValue) -> Set<String> {
        guard self != old else { return [] }
        let left = old.leaves
        let right = leaves
        return Set(left.keys).union(right.keys).filter { left[$0] != right[$0] }
    }

    /// Returns the paths of what only the earlier version has, and what would therefore stay if this one were merged into it.
    package func removedPaths(since old: JSONValue) -> [String] {
        let own = leaves
        let scalars = old.leaves.filter { $0.value != .null && own[$0.key] == nil }.map(\.key)
        return scalars.isEmpty ? removedListItems(since: old, at: "") : scalars
    }

    /// Identifies items as Kubernetes does. A port with a new number, for example, is another port.
    private func removedListItems(since old: JSONValue, at path: String) -> [String] {
        if case .object(let members) = old {
            return members.flatMap { self[$0.key]?.removedListItems(since: $0.value, at: "\(path).\($0.key)") ?? [] }
        }
        return old.elements.enumerated().flatMap { index, item -> [String] in
            guard let key = Self.itemKeys.first(where: { item[$0] != nil }) else { return [] }
            let place = "\(path)[\(index)]"
            return elements.first { $0[key] == item[key] }?.removedListItems(since: item, at: place) ?? [place]
        }
    }

    /// The merge keys of Kubernetes' own kinds. `name` is last, because ports and mounts have one too.
    private static let itemKeys = ["containerPort", "port", "mountPath", "devicePath", "ip", "topologyKey", "name"]

    /// Returns the JSON merge patch that turns an earlier version into this one.
    package func mergePatch(since old: JSONValue) -> JSONValue {
        guard case .object(let new) = self, case .object(let before) = old else { return self }
        var patch = before.filter { new[$0.key] == nil }.mapValues { _ in JSONValue.null }
        for (key, value) in new where value != before[key] { patch[key] = value.mergePatch(since: before[key] ?? .null) }
        return .object(patch)
    }

    /// The entries of a Secret's `data` that may be passwords or lasting keys. Charts renew a certificate and its key together with their
    /// users, and a salted hash is new each time.
    package var irreplaceableData: [String: JSONValue] {
        let data = (self["data"]?.members ?? [:]).filter { $0.value != "" }
        let texts = data.mapValues { $0.text?.base64Decoded ?? "" }
        let hasCertificate = texts.values.contains { $0.contains("-----BEGIN CERTIFICATE") }
        let marks = ["$2a$", "$2b$", "$2y$"] + (hasCertificate ? ["-----BEGIN "] : [])
        return data.filter { key, _ in !marks.contains { texts[key]?.contains($0) == true } }
    }

    /// Returns the versions and fields of a live CRD that this one lacks. The API server removes such fields from every object.
    package func removedFields(since live: JSONValue) -> [String] {
        let versions = self["spec"]?["versions"]?.elements ?? []
        let removed = (live["spec"]?["versions"]?.elements ?? []).flatMap { old -> [String] in
            guard let new = versions.first(where: { $0["name"] == old["name"] }) else {
                // A version that no object is stored in is only a view of them.
                let isStored = live["status"]?["storedVersions"]?.elements.contains { $0 == old["name"] } ?? true
                return isStored ? ["version \(old["name"]?.text ?? "")"] : []
            }
            return Self.fields(of: old["schema"]?["openAPIV3Schema"], missingIn: new["schema"]?["openAPIV3Schema"], at: "")
        }
        return Set(removed).sorted()
    }

    private static func fields(of old: JSONValue?, missingIn new: JSONValue?, at path: String) -> [String] {
        guard let old, let new, old != new else { return [] }
        let keepsUnknown = new["x-kubernetes-preserve-unknown-fields"] == true
        func missing(_ before: JSONValue?, _ after: JSONValue?, at path: String) -> [String] {
            before != nil && after == nil && !keepsUnknown ? [path] : fields(of: before, missingIn: after, at: path)
        }
        var found = missing(old["items"], new["items"], at: "\(path)[]")
        found += missing(old["additionalProperties"], new["additionalProperties"], at: "\(path).*")
        if old["x-kubernetes-preserve-unknown-fields"] == true, !keepsUnknown, new["additionalProperties"] == nil {
            found.append("\(path).*")
        }
        // The API server keeps these whatever the schema says.
        let own = path.isEmpty ? ["apiVersion", "kind", "metadata"] : []
        for (name, schema) in old["properties"]?.members ?? [:] where !own.contains(name) {
            found += missing(schema, new["properties"]?[name] ?? new["additionalProperties"], at: "\(path).\(name)")
        }
        return found
    }
}
