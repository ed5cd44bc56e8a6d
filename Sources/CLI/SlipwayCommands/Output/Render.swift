import ArgumentParser
import ClusterModel
import Foundation
import Yams

enum OutputFormat: String, ExpressibleByArgument, CaseIterable, Sendable {
    case table, json, yaml
}

/// Renders all command output: as a table, or as the complete value in JSON or YAML.
enum Render {
    /// Adds `apiVersion` and `kind` to a JSON or YAML document, and completes the commands in its advice.
    struct Document<Content: Encodable>: Encodable {
        var apiVersion = "slipway.dev/v1alpha1"
        var kind: String
        var content: Content

        private enum Keys: String, CodingKey { case apiVersion, kind }

        func encode(to encoder: any Encoder) throws {
            var container = encoder.container(keyedBy: Keys.self)
            try container.encode(apiVersion, forKey: .apiVersion)
            try container.encode(kind, forKey: .kind)
            let completed = (content as? any Advising)?.completed() as? Content
            try (completed ?? content).encode(to: encoder)
        }
    }

    struct List<Item: Encodable & Sendable>: Encodable, Sendable {
        var items: [Item]
    }

    static func document(_ kind: String, _ value: some Encodable, as format: OutputFormat, table: () -> String) throws -> Rendered {
        let text =
            switch format {
            case .table: table()
            case .json: try json(Document(kind: kind, content: value))
            case .yaml: try yaml(Document(kind: kind, content: value))
            }
        return Rendered(text: text, format: format)
    }

    static func json(_ value: some Encodable) throws -> String {
        let encoder = JSONEncoder()
        encoder.outputFormatting = [.sortedKeys, .withoutEscapingSlashes]
        // In JSON Lines mode, the document must also fit on one line.
        if Console.current.json == nil { encoder.outputFormatting.insert(.prettyPrinted) }
        encoder.dateEncodingStrategy = .iso8601
        return TerminalText.sanitized(json: String(decoding: try encoder.encode(value), as: UTF8.self)) + "\n"
    }

    static func yaml(_ value: some Encodable) throws -> String {
        let encoder = YAMLEncoder()
        encoder.options.sortKeys = true
        return try encoder.encode(value)
    }
}
