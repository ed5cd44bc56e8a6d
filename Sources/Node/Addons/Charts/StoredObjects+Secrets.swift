public import ClusterModel

extension StoredObjects {
    /// The data of the entry's Secrets, and whatever the chart generated.
    public var secretTexts: Set<String> {
        var texts = Set(generated.values.joined())
        for object in outline where object["kind"] == "Secret" {
            for text in (object["data"]?.members ?? [:]).values.compactMap(\.text) { texts.insert(text.base64Decoded ?? text) }
            texts.formUnion(object["stringData"]?.scalarTexts ?? [])
        }
        return texts
    }
}
