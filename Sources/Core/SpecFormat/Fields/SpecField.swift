import ClusterModel

/// A field of a mapping in a spec: the one place that says its name, its form and its meaning. How it is read, written and compared,
/// its part of the JSON Schema and the names in messages all follow.
struct SpecField<Root: Sendable>: Sendable {
    let outline: FieldOutline
    let read: @Sendable (inout SpecReader, SpecReader.Entry, inout Root) -> Void
    /// Nil: nothing is written of it.
    let write: @Sendable (Root, CloudProvider) -> SpecValue.Entry?

    var key: String { outline.key }
}

/// What is said of a field whatever it is a part of.
struct FieldOutline: Sendable {
    var key: String
    /// What to write where it is missing; nil for a field that may be.
    var remedy: String?
    /// What editors are told of its value.
    var schema: JSONValue
    /// Of its mapping, or of each mapping in its list.
    var fields: [FieldOutline] = []
    var isList = false
}

extension SpecField {
    /// A field that always has a value.
    /// - Parameters:
    ///   - remedy: what to write where it is missing; nil where Slipway has a value for it.
    ///   - isWritten: where it is worth a line.
    init<Value: Sendable>(
        _ key: String, _ path: any WritableKeyPath<Root, Value> & Sendable, _ form: SpecForm<Value>, required remedy: String? = nil,
        where isWritten: @escaping @Sendable (Value, CloudProvider) -> Bool = { _, _ in true }, _ description: String
    ) {
        outline = FieldOutline(key: key, remedy: remedy, schema: form.schema(description))
        read = { reader, entry, root in
            guard let value = form.read(&reader, entry) else { return }
            root[keyPath: path] = value
            reader.note(valueAt: entry.path)
        }
        write = { root, cloud in
            let value = root[keyPath: path]
            return isWritten(value, cloud) ? SpecValue.Entry(key: key, value: form.write(value)) : nil
        }
    }

    /// A field that may have no value.
    /// - Parameters:
    ///   - remark: what there is without one; nil: nothing is written then.
    ///   - isKept: whether what was chosen for it stays when a later spec leaves it open.
    init<Value: Sendable>(
        _ key: String, _ path: any WritableKeyPath<Root, Value?> & Sendable, _ form: SpecForm<Value>, without remark: String? = nil,
        isKept: Bool = false, _ description: String
    ) {
        outline = FieldOutline(key: key, schema: form.schema(description))
        read = { reader, entry, root in
            guard let value = form.read(&reader, entry) else { return }
            root[keyPath: path] = value
            reader.note(valueAt: entry.path)
        }
        write = { root, _ in
            if let value = root[keyPath: path] { return SpecValue.Entry(key: key, value: form.write(value)) }
            return remark.map { SpecValue.Entry(key: key, remark: $0, isKept: isKept) }
        }
    }

    /// A mapping.
    init<Part>(
        _ key: String, _ path: any WritableKeyPath<Root, Part> & Sendable, _ fields: [SpecField<Part>], required remedy: String? = nil,
        example: String
    ) {
        outline = FieldOutline(
            key: key, remedy: remedy, schema: SchemaPiece.mapping(fields.map(\.outline)), fields: fields.map(\.outline))
        read = { reader, entry, root in _ = reader.read(fields, of: entry, example: example, into: &root[keyPath: path]) }
        write = { root, cloud in
            let entries = fields.compactMap { $0.write(root[keyPath: path], cloud) }
            return entries.isEmpty ? nil : SpecValue.Entry(key: key, value: .fields(entries))
        }
    }

    /// A mapping that may be missing.
    /// - Parameter blank: what it is before anything is said in it.
    init<Part>(
        _ key: String, _ path: any WritableKeyPath<Root, Part?> & Sendable, blank: Part, _ fields: [SpecField<Part>], example: String
    ) {
        outline = FieldOutline(key: key, schema: SchemaPiece.mapping(fields.map(\.outline)), fields: fields.map(\.outline))
        read = { reader, entry, root in
            var part = root[keyPath: path] ?? blank
            if reader.read(fields, of: entry, example: example, into: &part) { root[keyPath: path] = part }
        }
        write = { root, cloud in
            root[keyPath: path].map { part in SpecValue.Entry(key: key, value: .fields(fields.compactMap { $0.write(part, cloud) })) }
        }
    }

    /// A list of mappings that are told apart by their names.
    /// - Parameters:
    ///   - blank: what each is before anything is said in it.
    ///   - words: one whole in a few words.
    init<Item>(
        _ key: String, listOf path: any WritableKeyPath<Root, [Item]> & Sendable, blank: Item, _ fields: [SpecField<Item>],
        name: any KeyPath<Item, String> & Sendable, words: @escaping @Sendable (Item) -> String, example: String
    ) {
        outline = .list(key, fields.map(\.outline))
        read = { reader, entry, root in
            guard let items = reader.items(fields, of: entry, blank: blank, example: example) else { return }
            root[keyPath: path] = items
        }
        write = { root, cloud in
            let items = root[keyPath: path].map { item in
                (name: item[keyPath: name], words: words(item), fields: fields.compactMap { $0.write(item, cloud) })
            }
            return SpecValue.Entry(key: key, value: .named(items))
        }
    }

    /// The same where its user may leave the list to Slipway.
    /// - Parameter remark: what there is then; nil where it goes without saying.
    init<Item>(
        _ key: String, listOf path: any WritableKeyPath<Root, [Item]?> & Sendable, blank: Item, _ fields: [SpecField<Item>],
        name: any KeyPath<Item, String> & Sendable, words: @escaping @Sendable (Item) -> String, example: String, without remark: String?
    ) {
        let list = SpecField<ListBox<Item>>(key, listOf: \.items, blank: blank, fields, name: name, words: words, example: example)
        outline = list.outline
        read = { reader, entry, root in
            var box = ListBox<Item>()
            list.read(&reader, entry, &box)
            if reader.values.contains(entry.path) { root[keyPath: path] = box.items }
        }
        write = { root, cloud in
            guard let items = root[keyPath: path] else { return remark.map { SpecValue.Entry(key: key, remark: $0, isKept: true) } }
            return list.write(ListBox(items: items), cloud)
        }
    }

    /// A list of mappings without names.
    init<Item: CustomStringConvertible>(
        _ key: String, listOf path: any WritableKeyPath<Root, [Item]> & Sendable, blank: Item, _ fields: [SpecField<Item>], example: String
    ) {
        outline = .list(key, fields.map(\.outline))
        read = { reader, entry, root in
            guard let items = reader.items(fields, of: entry, blank: blank, example: example) else { return }
            root[keyPath: path] = items
        }
        write = { root, cloud in
            let items = root[keyPath: path].map { item in
                (words: item.description, fields: fields.compactMap { $0.write(item, cloud) })
            }
            return SpecValue.Entry(key: key, value: .items(items))
        }
    }
}

extension SpecField {
    /// The same field without a line of its own where its value follows from others.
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

/// A list that is there.
private struct ListBox<Item: Sendable>: Sendable {
    var items: [Item] = []
}

extension FieldOutline {
    fileprivate static func list(_ key: String, _ fields: [FieldOutline]) -> FieldOutline {
        FieldOutline(key: key, schema: SchemaPiece.list(of: SchemaPiece.mapping(fields)), fields: fields, isList: true)
    }
}

extension SpecReader {
    /// Reads what stands in a mapping into `root`. False when it is no mapping.
    mutating func read<Root>(_ fields: [SpecField<Root>], of entry: Entry, example: String?, into root: inout Root) -> Bool {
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

    /// The mappings of a list. One that cannot be read stays as a blank one, so that the others keep their places.
    fileprivate mutating func items<Item>(_ fields: [SpecField<Item>], of entry: Entry, blank: Item, example: String) -> [Item]? {
        guard let entries = list(entry, example: "\(entry.path.lastField ?? ""): [\(example)]") else { return nil }
        note(valueAt: entry.path)
        var items: [Item] = []
        for entry in entries {
            var item = blank
            _ = read(fields, of: entry, example: example, into: &item)
            items.append(item)
        }
        return items
    }
}
