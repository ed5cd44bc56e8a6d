import Addons
import ClusterModel
import SpecFormat
import Testing

/// An unquoted password that starts with `!` or `&` is a tag or an anchor to YAML, which would leave its key without a value.
@Suite struct LostValueTests {
    private static let values = ["!PLANTED", "&PLANTED", "!!PLANTED", "!PLANTED null", "!"]

    private func expectRefusal(_ result: Result<ValidatedSpec, SpecDiagnostics>, _ comment: Comment) throws {
        let found = try #require(throws: SpecDiagnostics.self, comment) { try result.get() }
        #expect(found.errors.map(\.message) == [YAMLNodes.lostValueProblem] && !found.render().contains("PLANTED"), comment)
    }

    @Test(arguments: values) func everyFieldRefusesIt(_ value: String) throws {
        for path in FieldDescription.paths(pools: nil) {
            let keys = ["spec"] + path.split(separator: ".").map(String.init)
            let nested = keys.enumerated().map { String(repeating: "  ", count: $0) + "\($1):" }.joined(separator: "\n")
            let overlay = SpecInput(name: "1.yaml", bytes: Array("\(nested) \(value)\n".utf8))
            let base = SpecInput(name: "0.yaml", bytes: Array(Specs.text().utf8))
            try expectRefusal(SpecDecoder.decode([base, overlay], files: { _, _, _ in [] }), "\(path)")
        }
    }

    @Test(arguments: values, ["password: VALUE", "passwords:\n- VALUE", "db: {password: VALUE , user: app}"])
    func valuesAndTheirFilesRefuseIt(_ value: String, _ form: String) throws {
        let values = form.replacing("VALUE", with: value)
        let indented = values.replacing("\n", with: "\n        ")
        let spec = Specs.text() + "\n  helmReleases:\n    - name: db\n      chart: db\n      values:\n        \(indented)\n"
        try expectRefusal(Specs.decode(spec), "\(spec)")

        let error = try #require(throws: SlipwayError.self) { try Manifests.values(yaml: "a: 1\n---\n\(values)\n") }
        #expect(error.cause.hasPrefix(YAMLNodes.lostValueProblem) && error.cause.contains(/on line [34]$/))
    }

    @Test(arguments: values + ["{a: !PLANTED }", "a: &PLANTED"]) func assignmentRefusesIt(_ value: String) throws {
        let error = try #require(throws: SlipwayError.self) { try SpecEdit.apply(["controlPlane.labels=\(value)"], to: Specs.cluster()) }
        #expect(error.cause.hasSuffix(YAMLNodes.lostValueProblem))
    }

    @Test func tagBeforeMoreTextIsRefusedInAValuesFile() throws {
        let error = try #require(throws: SlipwayError.self) { try Manifests.values(yaml: "password: !PLANTED rest") }
        #expect(error.cause.hasPrefix(YAMLNodes.lostValueProblem))
    }

    @Test func userWhoseNamespacesAreCommentedOutIsRefused() throws {
        let people = "\n  access:\n    people:\n      - name: bob\n        role: admin\n        namespaces:\n        # - shop\n"
        let found = try #require(throws: SpecDiagnostics.self) { try Specs.decode(Specs.text() + people).get() }
        #expect(found.errors.map(\.message) == ["the list is empty"])
    }

    @Test func deliberateNullsAndAnchorsStillWork() throws {
        let values = try Manifests.values(yaml: "a:\nb: null\nc: !!null\nd: &none null\ne: *none\nf: &name '!x'\ng: *name\n")
        #expect(values == [["a": .null, "b": .null, "c": .null, "d": .null, "e": .null, "f": "!x", "g": "!x"]])
    }
}
