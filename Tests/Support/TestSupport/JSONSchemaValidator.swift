public import ClusterModel
import Foundation

/// Validates values against the subset of JSON Schema that Slipway's schemas use. An unknown keyword is an error, so that no part of a
/// schema goes unchecked.
public final class JSONSchemaValidator {
    private let schema: JSONValue
    private var patterns: [String: NSRegularExpression] = [:]

    public init(_ schema: JSONValue) { self.schema = schema }

    /// Returns the path and reason of each violation, or an empty list if the value is valid.
    public func problems(_ value: JSONValue) -> [String] { problems(value, schema, at: "$") }

    private static let annotationKeywords: Set<String> = ["$schema", "title", "description"]

    private func problems(_ value: JSONValue, _ schema: JSONValue, at path: String) -> [String] {
        if case .bool(let allows) = schema { return allows ? [] : ["\(path): nothing is allowed here"] }
        var found: [String] = []
        for (word, rule) in schema.members where !Self.annotationKeywords.contains(word) {
            switch word {
            case "type":
                let types = rule.text.map { [$0] } ?? rule.elements.compactMap(\.text)
                if !types.contains(where: { Self.hasType(value, $0) }) {
                    found.append("\(path): is not \(types.joined(separator: " or "))")
                }
            case "enum": if !rule.elements.contains(value) { found.append("\(path): is not one of the allowed values") }
            case "const": if rule != value { found.append("\(path): does not equal the constant") }
            case "pattern": if let text = value.text, !matches(text, rule.text ?? "") { found.append("\(path): does not match") }
            case "maxLength": if let text = value.text, let most = rule.number, text.count > most { found.append("\(path): too long") }
            case "minimum": if let number = value.number, let least = rule.number, number < least { found.append("\(path): too small") }
            case "required":
                guard case .object(let members) = value else { continue }
                for key in rule.elements.compactMap(\.text) where members[key] == nil { found.append("\(path): lacks \(key)") }
            case "properties":
                for (key, member) in value.members { if let below = rule[key] { found += problems(member, below, at: "\(path).\(key)") } }
            case "additionalProperties":
                let known = schema["properties"]?.members ?? [:]
                for (key, member) in value.members where known[key] == nil { found += problems(member, rule, at: "\(path).\(key)") }
            case "items":
                for (index, element) in value.elements.enumerated() { found += problems(element, rule, at: "\(path)[\(index)]") }
            case "anyOf", "oneOf":
                let fitting = rule.elements.count { problems(value, $0, at: path).isEmpty }
                if word == "anyOf" ? fitting == 0 : fitting != 1 { found.append("\(path): matches \(fitting) of the alternatives") }
            default: found.append("\(path): unsupported schema keyword \(word)")
            }
        }
        return found
    }

    private static func hasType(_ value: JSONValue, _ type: String) -> Bool {
        switch (type, value) {
        case ("object", .object), ("array", .array), ("string", .string), ("boolean", .bool), ("null", .null), ("integer", .int),
            ("number", .int), ("number", .double):
            true
        default: false
        }
    }

    private func matches(_ text: String, _ pattern: String) -> Bool {
        if patterns[pattern] == nil { patterns[pattern] = try? NSRegularExpression(pattern: pattern) }
        return patterns[pattern]?.firstMatch(in: text, range: NSRange(text.startIndex..., in: text)) != nil
    }
}
