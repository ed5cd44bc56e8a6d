import ClusterModel
import Yams

extension SpecField {
    /// Creates a list field whose items are mappings, or just the value of their first field. An empty list differs from a missing one.
    /// - Parameter example: an example of the first field's value.
    static func addresses<Item: Sendable>(
        _ key: String, _ path: any WritableKeyPath<Root, [Item]?> & Sendable, blank: Item, _ fields: [SpecField<Item>], example: Advice,
        written: @escaping @Sendable ([Item]) -> SpecValue
    ) -> SpecField<Root> {
        let outlines = fields.map(\.outline)
        var item = SchemaBuilder.mapping(outlines).members
        item["type"] = JSONValue.array([.string("string"), .string("object")])
        return SpecField<Root>(
            outline: FieldOutline(key: key, schema: SchemaBuilder.list(of: .object(item)), fields: outlines, isList: true),
            read: { reader, entry, root in
                guard let entries = reader.list(entry, example: "\(key): [\(example)]") else { return }
                reader.record(valueAt: entry.path)
                root[keyPath: path] = entries.map { line in
                    // An unreadable item stays blank, so that the other items keep their indices.
                    var value = blank
                    if line.node.scalar != nil, let first = fields.first {
                        first.read(&reader, line, &value)
                    } else {
                        _ = reader.read(fields, of: line, example: "{address: \(example)}", into: &value)
                    }
                    return value
                }
            },
            write: { root, _ in
                guard let items = root[keyPath: path] else { return nil }
                return SpecValue.Entry(key: key, value: written(items))
            })
    }
}
