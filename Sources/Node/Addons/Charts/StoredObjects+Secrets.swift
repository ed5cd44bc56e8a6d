public import ClusterModel

extension StoredObjects {
    /// The texts that must not appear in messages: the data of Secrets, whatever the chart generated, and values that are named like
    /// credentials. Short ones are left out, because they are also ordinary words.
    public var secretTexts: Set<String> {
        var texts = Set(generated.values.joined()).union(inputs.request.credentials)
        for object in outline where object["kind"] == "Secret" {
            for text in (object["data"]?.members ?? [:]).values.compactMap(\.text) { texts.formUnion([text, text.base64Decoded ?? text]) }
        }
        return texts.filter { $0.utf8.count >= 8 }
    }
}

extension RenderRequest {
    /// The values whose keys suggest a credential, as opposed to the name of a Secret that has one.
    public var credentials: Set<String> {
        var found: Set<String> = []
        for (path, leaf) in values.leaves {
            let key = path.split(separator: ".").last?.lowercased() ?? ""
            guard let text = leaf.text, text.utf8.count >= 8, !key.hasPrefix("existing"), !key.hasSuffix("name") else { continue }
            if ["pass", "pw", "secret", "token", "key"].contains(where: { key.contains($0) }) { found.insert(text) }
        }
        return found
    }
}

extension String {
    /// Returns the text without the secrets. The longest go first, because they may contain the others.
    public func hiding(_ secrets: Set<String>) -> String {
        secrets.sorted { $0.utf8.count > $1.utf8.count }.reduce(self) { $0.replacing($1, with: "<secret>") }
    }
}
