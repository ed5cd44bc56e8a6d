public import ClusterModel

extension StoredObjects {
    /// The texts that must not appear in messages about the entry: every value, and the `secretTexts`.
    public var hiddenTexts: Set<String> {
        inputs.request.values.scalarTexts.subtracting(outline.flatMap(\.identifyingTexts)).union(secretTexts)
    }

    /// The texts that must not appear anywhere in a report: the data of Secrets, whatever the chart generated, and values that are named
    /// like credentials. Short ones are left out, because they are also ordinary words.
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
    fileprivate var credentials: Set<String> {
        var found: Set<String> = []
        for (path, leaf) in values.leaves {
            let key = path.split(separator: ".").last?.lowercased() ?? ""
            guard let text = leaf.text, text.utf8.count >= 8, !key.hasPrefix("existing"), !key.hasSuffix("name") else { continue }
            if ["pass", "pw", "secret", "token", "key"].contains(where: { key.contains($0) }) { found.insert(text) }
        }
        return found
    }
}
