import ClusterModel
import Foundation
import Testing
import Yams

@testable import SpecFormat

/// Tests that the JSON schema for editors agrees with the decoder.
@Suite struct SpecJSONSchemaTests {
    private let schema = SpecJSONSchema.document

    private func at(_ path: String...) -> JSONValue? {
        path.reduce(schema as JSONValue?) { place, key in
            place.flatMap { $0["properties"]?[key] ?? $0["items"]?["properties"]?[key] }
        }
    }

    @Test func everyFieldIsDescribed() {
        func check(_ schema: JSONValue, at path: String) {
            let inner = schema["items"] ?? schema
            guard let properties = inner["properties"]?.members else {
                #expect(inner["description"]?.text?.isEmpty == false || inner["const"] != nil, "\(path) is not described")
                return
            }
            #expect(inner["additionalProperties"] == .bool(false), "\(path)")
            for (key, field) in properties { check(field, at: "\(path).\(key)") }
        }
        check(schema, at: "")
    }

    @Test func schemaAndDecoderRequireTheSameFields() {
        let required = Set(at("spec")?["required"]?.elements.compactMap(\.text) ?? [])
        for key in ClusterSpec.fields.map(\.key) {
            let text = Specs.text().replacing("cloud: {provider: local}", with: key == "cloud" ? "pools: []" : "cloud: {provider: local}")
            let misses = Specs.findings(text).contains { $0.severity == .error && $0.message.contains("'spec.\(key)' is missing") }
            #expect(misses == required.contains(key), "\(key)")
        }
    }

    @Test func schemaMatchesGoldenFile() throws {
        let encoder = JSONEncoder()
        encoder.outputFormatting = [.prettyPrinted, .sortedKeys, .withoutEscapingSlashes]
        try Golden.expect(String(decoding: try encoder.encode(schema), as: UTF8.self) + "\n", equals: "schema.json")
    }
}
