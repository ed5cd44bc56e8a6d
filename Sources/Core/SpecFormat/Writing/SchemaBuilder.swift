import ClusterModel

/// Builders for the subset of JSON Schema (draft 7) that Slipway's schemas use.
enum SchemaBuilder {
    static let rangePattern = "^([0-9]{1,3}\\.){3}[0-9]{1,3}/[0-9]{1,2}$"
    static let addressPattern = "^([0-9]{1,3}\\.){3}[0-9]{1,3}$"

    static let draft = JSONValue.string("http://json-schema.org/draft-07/schema#")

    /// Returns an object that requires all `fields` except the optional ones, and allows no others.
    static func object(_ fields: [String: JSONValue], optional: Set<String> = [], _ description: String? = nil) -> JSONValue {
        var schema: [String: JSONValue] = [
            "type": .string("object"), "additionalProperties": .bool(false), "properties": .object(fields),
        ]
        let required = fields.keys.filter { !optional.contains($0) }.sorted()
        if !required.isEmpty { schema["required"] = .array(required.map(JSONValue.string)) }
        if let description { schema["description"] = .string(description) }
        return .object(schema)
    }

    static func map(of values: JSONValue, _ description: String) -> JSONValue {
        .object(["type": .string("object"), "additionalProperties": values, "description": .string(description)])
    }

    static func list(of items: JSONValue, _ description: String) -> JSONValue {
        .object(["type": .string("array"), "items": items, "description": .string(description)])
    }

    static func text(_ description: String, pattern: String? = nil) -> JSONValue {
        var schema: [String: JSONValue] = ["type": .string("string"), "description": .string(description)]
        if let pattern { schema["pattern"] = .string(pattern) }
        return .object(schema)
    }

    static func number(_ description: String) -> JSONValue {
        .object(["type": .string("integer"), "description": .string(description)])
    }

    static func flag(_ description: String) -> JSONValue {
        .object(["type": .string("boolean"), "description": .string(description)])
    }

    /// Returns a string that also accepts numbers and booleans, because YAML infers those types for some words.
    static func scalar(_ description: String) -> JSONValue {
        .object(["type": .array(["string", "number", "boolean"].map(JSONValue.string)), "description": .string(description)])
    }

    /// Returns a name that becomes part of a host name.
    static func name(_ description: String) -> JSONValue {
        let rules: [String: JSONValue] = [
            "pattern": .string("^[a-z]([a-z0-9-]*[a-z0-9])?$"), "maxLength": .int(SpecName.maximumLength),
        ]
        return .object(scalar(description).members.merging(rules) { first, _ in first })
    }

    static func integer(_ description: String, minimum: Int) -> JSONValue {
        .object(["type": .string("integer"), "description": .string(description), "minimum": .int(minimum)])
    }

    static func countOrPercent(_ description: String) -> JSONValue {
        .object([
            "description": .string(description),
            "anyOf": .array([
                .object(["type": .string("integer"), "minimum": .int(0)]),
                .object(["type": .string("string"), "pattern": .string("^[0-9]+%?$")]),
            ]),
        ])
    }

    static func list(of items: JSONValue) -> JSONValue { .object(["type": .string("array"), "items": items]) }

    /// Returns the schema of a mapping in a spec.
    static func mapping(_ fields: [FieldOutline]) -> JSONValue {
        let required = fields.filter { $0.remedy != nil }.map(\.key)
        let properties = fields.map { ($0.key, $0.remedy == nil ? nullable($0.schema) : $0.schema) }
        var schema: [String: JSONValue] = [
            "type": .string("object"), "additionalProperties": .bool(false),
            "properties": .object(Dictionary(properties, uniquingKeysWith: { first, _ in first })),
        ]
        if !required.isEmpty { schema["required"] = .array(required.map(JSONValue.string)) }
        return .object(schema)
    }

    /// Allows null, because a key without a value counts as absent.
    private static func nullable(_ schema: JSONValue) -> JSONValue {
        guard case .object(var members) = schema else { return schema }
        if let type = members["type"] { members["type"] = .array((type.text.map { [.string($0)] } ?? type.elements) + [.string("null")]) }
        if let choices = members["enum"] { members["enum"] = .array(choices.elements + [.null]) }
        if let any = members["anyOf"] { members["anyOf"] = .array(any.elements + [.object(["type": .string("null")])]) }
        return .object(members)
    }

    static func choice(_ values: [String], _ description: String) -> JSONValue {
        .object(["enum": .array(values.map(JSONValue.string)), "description": .string(description)])
    }

    static func constant(_ value: JSONValue) -> JSONValue { .object(["const": value]) }

    /// Returns an enum with associated values: each case is an object with a single member named after it.
    static func cases(_ cases: [String: JSONValue], _ description: String) -> JSONValue {
        .object([
            "description": .string(description),
            "oneOf": .array(cases.sorted { $0.key < $1.key }.map { object([$0.key: $0.value]) }),
        ])
    }

    static func document(_ schema: JSONValue, title: String) -> JSONValue {
        .object(schema.members.merging(["$schema": draft, "title": .string(title)]) { first, _ in first })
    }
}
