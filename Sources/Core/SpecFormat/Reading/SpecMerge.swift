import ClusterModel
import Yams

/// Merges a later spec file into the earlier ones. It works on YAML nodes, so that every value keeps its position, and so that defaults
/// and rules apply only to the result.
struct SpecMerge {
    private(set) var findings: [Finding] = []

    /// Kustomize's key for taking an item out of a list.
    private static let directive = "$patch"

    /// The fields of a list's items that exclude each other, by list. Setting one discards the others.
    private static let alternatives: [String: Set<String>] = [
        "manifests": ["files", "content", "chart"], "files": ["content", "source", "secretVersion"],
    ]

    private static let documentFields = [
        FieldOutline(key: "metadata", schema: .null, fields: FieldNames.metadata.map { FieldOutline(key: $0, schema: .null) }),
        FieldOutline(key: "spec", schema: .null, fields: ClusterSpec.fields.map(\.outline)),
    ]

    /// A file that isn't a mapping becomes the result, so that the reader reports it.
    mutating func document(_ earlier: Node, _ later: Node) -> Node {
        guard let base = earlier.mapping else { return earlier }
        guard let changes = later.mapping else { return later }
        return mapping(base, changes, fields: Self.documentFields)
    }

    private mutating func value(_ earlier: Node?, _ later: Node, of field: FieldOutline?) -> Node {
        if field?.key == "values" { return chartValues(earlier, later) }
        if field?.key == "valuesFiles", let old = earlier?.sequence, let new = later.sequence, !new.isEmpty {
            return .sequence(Node.Sequence(Array(old) + Array(new), new.tag, new.style, new.mark))
        }
        if let changes = later.mapping { return mapping(earlier?.mapping, changes, fields: field?.fields ?? []) }
        guard let items = later.sequence, !items.isEmpty, let field, let key = Self.identifyingKey(of: field) else { return later }
        return list(earlier?.sequence, items, of: field, by: key)
    }

    /// Merges as Helm does. A null stays, because it removes a value of the chart or of a values file.
    private func chartValues(_ earlier: Node?, _ later: Node) -> Node {
        guard let old = earlier?.mapping, let new = later.mapping else { return later }
        let before = Dictionary(old.map { ($0.key.scalar?.string, $0.value) }, uniquingKeysWith: { $1 })
        let names = Set(new.map { $0.key.scalar?.string })
        let kept: [(Node, Node)] = old.filter { !names.contains($0.key.scalar?.string) }.map { ($0.key, $0.value) }
        let changed: [(Node, Node)] = new.map { ($0.key, chartValues(before[$0.key.scalar?.string], $0.value)) }
        return .mapping(Node.Mapping(kept + changed, new.tag, new.style, new.mark))
    }

    /// - Parameter fields: empty if the user defines the keys.
    private mutating func mapping(
        _ earlier: Node.Mapping?, _ later: Node.Mapping, fields: [FieldOutline], alternatives: Set<String> = []
    ) -> Node {
        let chosen = alternatives.intersection(later.compactMap { SpecReader.isNull($0.value) ? nil : $0.key.scalar?.string })
        let discarded = chosen.isEmpty ? [] : alternatives.subtracting(chosen)
        var pairs: [(Node, Node)?] = []
        var positions: [String: Int] = [:]
        for (key, value) in earlier ?? Node.Mapping([]) {
            if let name = key.scalar?.string {
                guard !discarded.contains(name) else { continue }
                positions[name] = pairs.count
            }
            pairs.append((key, value))
        }
        for (key, new) in later {
            let name = key.scalar?.string
            let position = name.flatMap { positions[$0] }
            let old = position.flatMap { pairs[$0]?.1 }
            let isBlank = SpecReader.isNull(new) && new.scalar?.string == ""
            // A key whose contents were commented out must not take all pools away.
            if isBlank, let old, !SpecReader.isNull(old) {
                report(key, "\(TerminalText.quoted(name ?? "")) has no value", "leave it out to keep the earlier value, or write null")
                continue
            }
            // The reader takes a field that is null as absent, and still reports a misspelled name.
            let isRemoved = SpecReader.isNull(new) && !isBlank && fields.isEmpty
            let pair: (Node, Node)? = isRemoved ? nil : (key, value(old, new, of: fields.first { $0.key == name }))
            if let position { pairs[position] = pair } else { pairs.append(pair) }
        }
        return .mapping(Node.Mapping(pairs.compactMap { $0 }, later.tag, later.style, later.mark))
    }

    private mutating func list(_ earlier: Node.Sequence?, _ later: Node.Sequence, of field: FieldOutline, by key: String) -> Node {
        func name(of item: Node) -> String? {
            guard let fields = item.mapping else { return nil }
            return Self.value(key, in: fields)?.scalar?.string ?? (field.key == "pools" ? SpecDefaults.poolName : nil)
        }
        var items: [Node?] = []
        var positions: [String: Int] = [:]
        for item in earlier ?? Node.Sequence([]) {
            if let name = name(of: item) { positions[name] = items.count }
            items.append(item)
        }
        for item in later {
            // An earlier item is matched only once, so the rules still find a name that one file lists twice.
            let position = name(of: item).flatMap { positions.removeValue(forKey: $0) }
            guard let changes = item.mapping else {
                items.append(item)
                continue
            }
            if let directive = Self.value(Self.directive, in: changes) {
                if directive.scalar?.string != "delete" {
                    report(directive, "this value of \(Self.directive) is not supported", "\(Self.directive): delete")
                } else if let position, Self.value(key, in: changes) != nil {
                    items[position] = nil
                } else {
                    report(item, "no earlier file has an item with this \(key) in \(field.key)", "give the \(key) of an earlier item")
                }
                continue
            }
            let old = position.flatMap { items[$0]?.mapping }
            let merged = mapping(old, changes, fields: field.fields, alternatives: Self.alternatives[field.key] ?? [])
            if let position { items[position] = merged } else { items.append(merged) }
        }
        return .sequence(Node.Sequence(items.compactMap { $0 }, later.tag, later.style, later.mark))
    }

    /// Returns the field by which a list's items are matched, or nil if the list is replaced as a whole. Hosts are replaced, because their
    /// order determines which of them are spares.
    private static func identifyingKey(of field: FieldOutline) -> String? {
        let keys = field.fields.map(\.key)
        return field.isList && !keys.contains("address") ? ["name", "path"].first(where: keys.contains) : nil
    }

    private static func value(_ key: String, in mapping: Node.Mapping) -> Node? {
        mapping.first { $0.key.scalar?.string == key }?.value
    }

    private mutating func report(_ node: Node, _ message: String, _ suggestion: Advice) {
        findings.append(Finding(path: .root, mark: SpecReader.mark(node), message: message, suggestion: suggestion))
    }
}
