import ClusterModel

/// The single definition of a spec field's name, type and description. Reading, writing, diffing, the JSON Schema and the names in messages
/// all derive from it.
struct SpecField<Root: Sendable>: Sendable {
    let outline: FieldOutline
    let read: @Sendable (inout SpecReader, SpecReader.Entry, inout Root) -> Void
    /// Returns the field's output, or nil to omit the field.
    let write: @Sendable (Root, CloudProvider) -> SpecValue.Entry?

    var key: String { outline.key }
}

/// The parts of a field's definition that don't depend on its containing type.
struct FieldOutline: Sendable {
    var key: String
    /// The suggestion to show if the field is missing, or nil if it is optional.
    var remedy: Advice?
    /// The JSON Schema of the value, for editors.
    var schema: JSONValue
    /// The fields of its mapping, or of each mapping in its list.
    var fields: [FieldOutline] = []
    var isList = false
}

extension SpecField {
    /// Creates a field that always has a value.
    /// - Parameter remedy: the suggestion to show if the field is missing, or nil if it has a default.
    /// - Parameter isWritten: whether to include the field in the output.
    init<Value: Sendable>(
        _ key: String, _ path: any WritableKeyPath<Root, Value> & Sendable, _ form: SpecValueFormat<Value>, required remedy: Advice? = nil,
        where isWritten: @escaping @Sendable (Value, CloudProvider) -> Bool = { _, _ in true }, _ description: String
    ) {
        outline = FieldOutline(key: key, remedy: remedy, schema: form.schema(description))
        read = { reader, entry, root in
            guard let value = form.read(&reader, entry) else { return }
            root[keyPath: path] = value
            reader.record(valueAt: entry.path)
        }
        write = { root, cloud in
            let value = root[keyPath: path]
            return isWritten(value, cloud) ? SpecValue.Entry(key: key, value: form.write(value)) : nil
        }
    }

    /// Creates an optional field.
    /// - Parameter placeholderComment: a comment to write in place of a missing value. If nil, the field is omitted.
    /// - Parameter isKept: whether the resolved value is kept when a later spec omits the field.
    init<Value: Sendable>(
        _ key: String, _ path: any WritableKeyPath<Root, Value?> & Sendable, _ form: SpecValueFormat<Value>,
        without placeholderComment: String? = nil,
        isKept: Bool = false, _ description: String
    ) {
        outline = FieldOutline(key: key, schema: form.schema(description))
        read = { reader, entry, root in
            guard let value = form.read(&reader, entry) else { return }
            root[keyPath: path] = value
            reader.record(valueAt: entry.path)
        }
        write = { root, _ in
            if let value = root[keyPath: path] { return SpecValue.Entry(key: key, value: form.write(value)) }
            return placeholderComment.map { SpecValue.Entry(key: key, placeholderComment: $0, isKept: isKept) }
        }
    }

    /// Creates a mapping field.
    init<Part>(
        _ key: String, _ path: any WritableKeyPath<Root, Part> & Sendable, _ fields: [SpecField<Part>], required remedy: Advice? = nil,
        example: Advice
    ) {
        outline = FieldOutline(
            key: key, remedy: remedy, schema: SchemaBuilder.mapping(fields.map(\.outline)), fields: fields.map(\.outline))
        read = { reader, entry, root in _ = reader.read(fields, of: entry, example: example, into: &root[keyPath: path]) }
        write = { root, cloud in
            let entries = fields.compactMap { $0.write(root[keyPath: path], cloud) }
            return entries.isEmpty ? nil : SpecValue.Entry(key: key, value: .fields(entries))
        }
    }

    /// Creates an optional mapping field.
    /// - Parameter blank: the initial value, before any field is read.
    init<Part>(
        _ key: String, _ path: any WritableKeyPath<Root, Part?> & Sendable, blank: Part, _ fields: [SpecField<Part>], example: Advice
    ) {
        outline = FieldOutline(key: key, schema: SchemaBuilder.mapping(fields.map(\.outline)), fields: fields.map(\.outline))
        read = { reader, entry, root in
            var part = root[keyPath: path] ?? blank
            if reader.read(fields, of: entry, example: example, into: &part) { root[keyPath: path] = part }
        }
        write = { root, cloud in
            root[keyPath: path].map { part in SpecValue.Entry(key: key, value: .fields(fields.compactMap { $0.write(part, cloud) })) }
        }
    }

    /// Creates a list of mappings that are identified by name.
    /// - Parameter blank: the initial value of each item, before any field is read.
    /// - Parameter summary: returns a short summary of an item.
    init<Item>(
        _ key: String, listOf path: any WritableKeyPath<Root, [Item]> & Sendable, blank: Item, _ fields: [SpecField<Item>],
        name: any KeyPath<Item, String> & Sendable, summary: @escaping @Sendable (Item) -> String, example: Advice
    ) {
        outline = .list(key, fields.map(\.outline))
        read = { reader, entry, root in
            guard let items = reader.items(fields, of: entry, blank: blank, example: example) else { return }
            root[keyPath: path] = items
        }
        write = { root, cloud in
            let items = root[keyPath: path].map { item in
                (name: item[keyPath: name], summary: summary(item), fields: fields.compactMap { $0.write(item, cloud) })
            }
            return SpecValue.Entry(key: key, value: .named(items))
        }
    }

    /// Creates an optional list of mappings that are identified by name.
    /// - Parameter placeholderComment: a comment to write in place of a missing list. If nil, the field is omitted.
    init<Item>(
        _ key: String, listOf path: any WritableKeyPath<Root, [Item]?> & Sendable, blank: Item, _ fields: [SpecField<Item>],
        name: any KeyPath<Item, String> & Sendable, summary: @escaping @Sendable (Item) -> String, example: Advice,
        without placeholderComment: String?
    ) {
        let list = SpecField<ListBox<Item>>(key, listOf: \.items, blank: blank, fields, name: name, summary: summary, example: example)
        self.init(optional: list, at: path, without: placeholderComment)
    }

    /// Creates a list of mappings without names.
    init<Item: CustomStringConvertible>(
        _ key: String, listOf path: any WritableKeyPath<Root, [Item]> & Sendable, blank: Item, _ fields: [SpecField<Item>], example: Advice
    ) {
        outline = .list(key, fields.map(\.outline))
        read = { reader, entry, root in
            guard let items = reader.items(fields, of: entry, blank: blank, example: example) else { return }
            root[keyPath: path] = items
        }
        write = { root, cloud in
            let items = root[keyPath: path].map { item in
                (summary: item.description, fields: fields.compactMap { $0.write(item, cloud) })
            }
            return SpecValue.Entry(key: key, value: .items(items))
        }
    }

    /// Creates an optional list of mappings without names. An empty list differs from a missing one.
    init<Item: CustomStringConvertible>(
        _ key: String, listOf path: any WritableKeyPath<Root, [Item]?> & Sendable, blank: Item, _ fields: [SpecField<Item>], example: Advice
    ) {
        let list = SpecField<ListBox<Item>>(key, listOf: \.items, blank: blank, fields, example: example)
        self.init(optional: list, at: path, without: nil)
    }

    /// Makes a list field optional.
    private init<Item>(
        optional list: SpecField<ListBox<Item>>, at path: any WritableKeyPath<Root, [Item]?> & Sendable, without placeholderComment: String?
    ) {
        outline = list.outline
        read = { reader, entry, root in
            var box = ListBox<Item>()
            list.read(&reader, entry, &box)
            if reader.values.contains(entry.path) { root[keyPath: path] = box.items }
        }
        write = { root, cloud in
            guard let items = root[keyPath: path] else {
                return placeholderComment.map { SpecValue.Entry(key: list.key, placeholderComment: $0, isKept: true) }
            }
            return list.write(ListBox(items: items), cloud)
        }
    }
}

extension SpecField {
    /// Returns a copy of the field that is omitted from the output when its value follows from other fields.
    func implied(where follows: @escaping @Sendable (Root) -> Bool) -> SpecField<Root> {
        let whole = write
        return SpecField<Root>(
            outline: outline, read: read,
            write: { root, cloud in
                var entry = whole(root, cloud)
                entry?.isImplied = follows(root)
                return entry
            })
    }
}

/// A non-optional list, so that the optional initializers can reuse the required ones.
private struct ListBox<Item: Sendable>: Sendable {
    var items: [Item] = []
}

extension FieldOutline {
    fileprivate static func list(_ key: String, _ fields: [FieldOutline]) -> FieldOutline {
        FieldOutline(key: key, schema: SchemaBuilder.list(of: SchemaBuilder.mapping(fields)), fields: fields, isList: true)
    }
}

extension SpecReader {
    /// Reads a mapping's fields into `root`. Returns false if the entry is not a mapping.
    mutating func read<Root>(_ fields: [SpecField<Root>], of entry: Entry, example: Advice?, into root: inout Root) -> Bool {
        guard let found = mapping(entry, known: fields.map(\.key), example: example) else { return false }
        for field in fields {
            let value: Entry? =
                if let remedy = field.outline.remedy { required(found, field.key, in: entry, suggestion: remedy) } else {
                    found[field.key]
                }
            if let value { field.read(&self, value, &root) }
        }
        return true
    }

    /// Reads a list of mappings. An unreadable item stays blank, so that the other items keep their indices.
    fileprivate mutating func items<Item>(_ fields: [SpecField<Item>], of entry: Entry, blank: Item, example: Advice) -> [Item]? {
        guard let entries = list(entry, example: "\(entry.path.lastField ?? ""): [\(example)]") else { return nil }
        record(valueAt: entry.path)
        return entries.map { entry in
            var item = blank
            _ = read(fields, of: entry, example: example, into: &item)
            return item
        }
    }
}
