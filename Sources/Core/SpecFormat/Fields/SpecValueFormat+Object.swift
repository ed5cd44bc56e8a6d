import Addons
import ClusterModel
import Yams

/// Mappings whose fields another program defines, such as kubelet's configuration.
extension SpecValueFormat where Value == [String: JSONValue] {
    static let object = SpecValueFormat(
        read: { reader, entry in reader.map(entry) { $0.anyValue($1, depth: 1) } }, write: { SpecValue(members: $0) },
        schema: { .object(["type": "object", "description": .string($0)]) })

    /// Like `object`, but null is a value, with which Helm removes one of the chart's defaults.
    static let chartValues = SpecValueFormat(
        read: { reader, entry in reader.map(entry) { $0.chartValue($1, depth: 1) } }, write: object.write, schema: object.schema)
}

extension SpecReader {
    /// No field of `KubeletConfiguration` is nested nearly this deep.
    private static let maximumDepth = 8
    /// A chart's values can hold whole objects.
    private static let maximumChartDepth = 50

    /// Reads a value with the types that Kubernetes would infer. Returns nil for null.
    fileprivate mutating func anyValue(_ entry: Entry, depth: Int) -> JSONValue? {
        guard depth <= Self.maximumDepth else {
            report(entry.path, "the value is nested more than \(Self.maximumDepth) levels deep")
            return nil
        }
        if entry.node.mapping != nil { return map(entry) { $0.anyValue($1, depth: depth + 1) }.map(JSONValue.object) }
        if entry.node.sequence != nil { return .array((list(entry) ?? []).compactMap { anyValue($0, depth: depth + 1) }) }
        guard !Self.isNull(entry.node), let text = text(entry) else { return nil }
        guard entry.node.scalar?.style == .plain, let value = KubernetesScalar.value(text) else { return .string(text) }
        // The state stores 1.0 as 1, and must read back the same value.
        if case .double(let number) = value, let whole = Int(exactly: number) { return .int(whole) }
        return value
    }

    fileprivate mutating func chartValue(_ entry: Entry, depth: Int) -> JSONValue? {
        guard depth <= Self.maximumChartDepth else {
            report(entry.path, "the value is nested more than \(Self.maximumChartDepth) levels deep")
            return nil
        }
        guard entry.path.components.last != .key("<<") else {
            report(entry.path, "merge keys are not supported", suggestion: "write the fields out, or use valuesFiles")
            return nil
        }
        if entry.node.mapping != nil { return map(entry) { $0.chartValue($1, depth: depth + 1) }.map(JSONValue.object) }
        if entry.node.sequence != nil { return .array((list(entry) ?? []).compactMap { chartValue($0, depth: depth + 1) }) }
        return Self.isNull(entry.node) ? JSONValue.null : anyValue(entry, depth: 1)
    }
}

extension SpecValue {
    /// Creates a mapping with one entry per member, so that a diff names the members that changed.
    init(members: [String: JSONValue]) {
        self = .fields(
            members.sorted { $0.key < $1.key }.map { key, value in
                let written: SpecValue =
                    if case .object(let inner) = value { SpecValue(members: inner) } else {
                        .plain(value.text.map(YAMLText.scalar) ?? Self.flowText(value))
                    }
                return Entry(key: YAMLText.scalar(key), value: written, member: (key, value))
            })
    }

    /// Returns the value in YAML's one-line form.
    private static func flowText(_ value: JSONValue) -> String {
        switch value {
        case .null: "null"
        case .bool(let flag): "\(flag)"
        case .int(let number): "\(number)"
        case .double(let number): "\(number)"
        case .string(let text): "\"\(YAMLText.escaped(text))\""
        case .array(let elements): "[\(elements.map(flowText).joined(separator: ", "))]"
        case .object(let members):
            "{\(members.sorted { $0.key < $1.key }.map { "\(flowText(.string($0.key))): \(flowText($0.value))" }.joined(separator: ", "))}"
        }
    }
}
