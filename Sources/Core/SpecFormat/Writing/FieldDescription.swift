import ClusterModel

/// A field of the spec, as its JSON Schema describes it.
public struct FieldDescription: Encodable, Sendable {
    public let name: String
    public let type: String
    public let summary: String?
    /// The allowed values, if there are only a few.
    public let choices: [String]?
    public let isRequired: Bool
    /// The fields of a mapping, or those of each item of a list.
    public let fields: [FieldDescription]

    private enum CodingKeys: String, CodingKey { case name, type, summary = "description", choices, isRequired = "required", fields }

    /// Whether a path may go on with an item's name or a key of the user's choice.
    private let hasItems: Bool

    private static let document = FieldDescription("", schema: SpecJSONSchema.document, isRequired: true)

    private init(_ name: String, schema: JSONValue, isRequired: Bool) {
        self.name = name
        self.isRequired = isRequired
        let forms = Self.forms(of: schema)
        let items = forms.compactMap { $0["items"] }.flatMap(Self.forms)
        let all = forms + items
        type = Self.typeText(of: schema)
        summary = all.lazy.compactMap { $0["description"]?.text }.first
        choices = all.lazy.compactMap { $0["enum"]?.elements ?? $0["const"].map { [$0] } }.first?.compactMap(\.text)
        let mapping = all.first { $0["properties"] != nil }
        let required = mapping?["required"]?.elements.compactMap(\.text) ?? []
        fields = (mapping?["properties"]?.members ?? [:]).sorted { $0.key < $1.key }.map {
            FieldDescription($0.key, schema: $0.value, isRequired: required.contains($0.key))
        }
        hasItems = !items.isEmpty || mapping == nil && Self.typeName(of: schema) == "object"
    }

    /// Finds a field by a path as `set` takes it. The names of items are optional.
    /// - Throws: `.usage` if there is no such field.
    public init(path: String) throws {
        var steps = try SpecEdit.components(path.replacing("[]", with: ""))
        if let first = steps.first, !FieldNames.document.contains(first) { steps.insert("spec", at: 0) }
        var field = Self.document
        var mayBeItem = false
        for (index, step) in steps.enumerated() {
            let names = field.fields.map(\.name)
            if let next = field.fields.first(where: { $0.name == step }) {
                field = next
                mayBeItem = next.hasItems
            } else if mayBeItem, index < steps.count - 1 || names.isEmpty || path.hasSuffix("]") {
                mayBeItem = false
            } else {
                let hint: Advice = names.isEmpty ? "end the path at \(field.name)" : "it has: \(names.joined(separator: ", "))"
                // Messages and the manual shorten cloud.aws.image to aws.image.
                let inCloud = field.fields.first { $0.name == "cloud" }?.fields.contains { $0.name == step } == true
                let below = field.fields.flatMap { $0.paths(endingIn: step) }.map {
                    (steps[..<index].dropFirst() + [$0]).joined(separator: ".")
                }
                var meant = below.isEmpty ? Suggestion.nearest(to: step, among: names) : Suggestion.choice(below)
                if inCloud { meant = "cloud.\(steps[index...].joined(separator: "."))" }
                throw SpecEdit.refuse(
                    "\(field.name) has no field \(TerminalText.quoted(step))",
                    meant.map { "did you mean \(TerminalText.clean($0))?" } ?? hint)
            }
        }
        self = field
    }

    /// Returns the paths of the fields of this name that are directly inside this one.
    private func paths(endingIn last: String) -> [String] { fields.filter { $0.name == last }.map { "\(name).\($0.name)" } }

    /// Returns the paths of all values below `spec`, for completion.
    /// - Parameter pools: the pools' names, for paths that can be set. With nil, paths lead through every list without naming an item.
    public static func paths(pools: [String]?) -> [String] {
        func leaves(of field: FieldDescription) -> [String] {
            let below = field.fields.flatMap(leaves)
            guard let pools, field.hasItems else { return below.isEmpty ? [field.name] : below.map { "\(field.name).\($0)" } }
            return field.name == "pools" ? pools.flatMap { pool in below.map { "pools.\(pool).\($0)" } } : [field.name]
        }
        return document.fields.filter { $0.name == "spec" }.flatMap(\.fields).flatMap(leaves)
    }

    private static func alternatives(in schema: JSONValue) -> [JSONValue] { (schema["anyOf"] ?? schema["oneOf"])?.elements ?? [] }
    private static func forms(of schema: JSONValue) -> [JSONValue] { [schema] + alternatives(in: schema) }

    /// Types after the first are null, or what YAML may take a string for.
    private static func typeName(of schema: JSONValue) -> String? { schema["type"].flatMap { $0.text ?? $0.elements.first?.text } }

    private static func typeText(of schema: JSONValue) -> String {
        let alternatives = alternatives(in: schema).filter { typeName(of: $0) != "null" }
        guard alternatives.isEmpty else { return Set(alternatives.map(Self.typeText(of:))).sorted().joined(separator: " or ") }
        switch typeName(of: schema) {
        case "array": return "list" + (schema["items"].map { " of \(Self.typeText(of: $0))" } ?? "")
        case "object": return "mapping"
        case let other: return other ?? "string"
        }
    }
}
