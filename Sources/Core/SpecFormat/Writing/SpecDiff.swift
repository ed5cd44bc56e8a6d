public import ClusterModel

/// Compares two specs field by field.
public enum SpecDiff {
    /// Returns the differences in the order of the spec's fields. Named items are matched by name, as in `spec.pools[nodes].count`.
    ///
    /// A Kubernetes version or a machine range that `new` omits is not a difference, because the value resolved for `old` is kept.
    public static func differences(old: Cluster, new: Cluster) -> [Reason] {
        let before = Listing(old)
        let after = Listing(new)
        var differences: [Reason] = []
        for field in before.fields {
            let value = after.values[field.path]
            guard value != field.value else { continue }
            if value == nil, after.omits(field.path) || after.lacksItem(field, of: before) { continue }
            differences.append(
                Reason(field.path, old: field.summary ?? shown(field.value), new: value.map { shown($0, besides: field.value) }))
        }
        for field in after.fields where before.values[field.path] == nil && !before.lacksItem(field, of: after) {
            differences.append(Reason(field.path, new: field.summary ?? shown(field.value)))
        }
        return differences + reorderings(before, after)
    }

    /// Returns the host lists that were reordered. The order determines which hosts are spares.
    private static func reorderings(_ before: Listing, _ after: Listing) -> [Reason] {
        var differences: [Reason] = []
        for (path, new) in after.hosts.sorted(by: { $0.key < $1.key }) {
            guard let old = before.hosts[path] else { continue }
            let both = Set(old).intersection(new)
            guard old.filter({ both.contains($0) }) != new.filter({ both.contains($0) }) else { continue }
            differences.append(Reason(path, old: "[\(old.joined(separator: ", "))]", new: "[\(new.joined(separator: ", "))]"))
        }
        return differences
    }

    /// Returns the value, or its line count if it has several lines, which would clutter a diff.
    private static func shown(_ value: String, besides old: String? = nil) -> String {
        guard value.utf8.contains(0x0A) else { return value }
        guard let old else { return YAMLText.lineCount(value) }
        // A CRLF is a single character, so split the bytes.
        let known = Set(Array(old.utf8).split(separator: 0x0A))
        let new = Array(value.utf8).split(separator: 0x0A).count { !known.contains($0) }
        return "\(YAMLText.lineCount(value)), \(new) of them new"
    }

    private struct Field {
        var path: String
        var value: String
        /// A short summary, if the field is a list item.
        var summary: String?
        /// The path of the list item that contains the field.
        var item: String?
    }

    /// A spec flattened into one entry per field.
    private struct Listing {
        private(set) var fields: [Field] = []
        private(set) var values: [String: String] = [:]
        /// The addresses of each list of hosts, by its path.
        private(set) var hosts: [String: [String]] = [:]
        /// The fields that the user omitted, and whose resolved values are kept.
        private var left: [String] = []

        init(_ cluster: Cluster) {
            add("\(FieldPath.name)", cluster.name, item: nil)
            add(cluster.spec.written, at: "\(FieldPath.spec)", item: nil)
        }

        func omits(_ path: String) -> Bool { left.contains { path == $0 || path.hasPrefix("\($0)[") } }

        /// Whether the field belongs to an item that only `other` has. The diff then shows the item instead of its fields.
        func lacksItem(_ field: Field, of other: Listing) -> Bool {
            field.item.map { values[$0] == nil && other.values[$0] != nil } ?? false
        }

        private mutating func add(_ path: String, _ value: String, summary: String? = nil, item: String?) {
            fields.append(Field(path: path, value: value, summary: summary, item: item))
            values[path] = value
        }

        private mutating func add(_ entries: [SpecValue.Entry], at parent: String, item: String?) {
            for entry in entries {
                let path = "\(parent).\(entry.key)"
                switch entry.value {
                case nil: if entry.isKept { left.append(path) }
                case .text(let text), .plain(let text): add(path, text, item: item)
                case .list(let items): add(path, "[\(items.joined(separator: ", "))]", item: item)
                case .map(let members):
                    for (key, value) in members.sorted(by: { $0.key < $1.key }) {
                        add("\(path)[\(TerminalText.clean(key))]", value, item: item)
                    }
                case .fields(let fields): add(fields, at: path, item: item)
                case .named(let items):
                    for item in items {
                        let own = "\(path)[\(item.name)]"
                        add(own, "present", summary: item.summary, item: nil)
                        add(item.fields.filter { $0.key != "name" }, at: own, item: own)
                    }
                case .hosts(let items):
                    hosts[path] = items.map(\.address)
                    for host in items {
                        let own = "\(path)[\(host.address)]"
                        add(own, "present", summary: "listed", item: nil)
                        add(host.fields, at: own, item: own)
                    }
                case .items(let items), .route(let items):
                    add(path, "[\(items.map(\.summary).joined(separator: ", "))]", item: item)
                }
            }
        }
    }
}
