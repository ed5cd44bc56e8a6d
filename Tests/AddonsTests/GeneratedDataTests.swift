import ClusterModel
import Foundation
import TestSupport
import Testing

@testable import Addons

/// Keeping what a chart generated, for the shapes that real charts give it.
@Suite struct GeneratedDataTests {
    /// Renders a Secret twice. Each `@` or `^` in its data becomes a word that is unique to the rendering, and `<TEXT>` becomes Base64.
    private func stored(
        _ data: [String: String], seed: String, values: JSONValue = [:], after previous: StoredObjects? = nil
    ) throws -> StoredObjects {
        func secret(_ word: String) -> JSONValue {
            let encoded = data.mapValues { template -> JSONValue in
                let text = template.replacing("@", with: word).replacing("^", with: String(word.reversed()))
                return .string(text.replacing(/<(.*)>/) { String($0.1).base64Encoded }.base64Encoded)
            }
            return ["apiVersion": "v1", "kind": "Secret", "metadata": ["name": "a"], "data": .object(encoded)]
        }
        var rendered = RenderedObjects()
        (rendered.outline, rendered.secondOutline) = ([secret("\(seed)0first")], [secret("\(seed)0second")])
        var request = RenderRequest(namespace: nil)
        request.values = values
        let inputs = StoredObjects.Inputs(name: "shop", settings: ManifestSpec.Settings(), source: seed, request: request)
        return try GeneratedData(rendered, from: inputs, after: previous, certificateNames: { _ in nil }).objects()
    }

    private func data(_ objects: StoredObjects) -> [String: String] {
        (objects.outline.first?["data"]?.members ?? [:]).compactMapValues { $0.text?.base64Decoded }
    }

    @Test func onlyTheGeneratedPartOfAFieldIsKept() throws {
        let old = try stored(["config": "host=a\npassword=@\n", "given": "chosen"], seed: "old")
        let new = try stored(["config": "host=b\nport=1\npassword=@\n", "copy": "user-@", "given": "^"], seed: "new", after: old)
        #expect(data(new) == ["config": "host=b\nport=1\npassword=old0first\n", "copy": "user-old0first", "given": "chosen"])
    }

    @Test func aValueReplacesWhatWasGenerated() throws {
        let new = try stored(["password": "chosen"], seed: "new", after: try stored(["password": "@"], seed: "old"))
        #expect(data(new) == ["password": "chosen"] && new.generated.isEmpty)
    }

    @Test func aRandomOrderIsNotGeneratedData() {
        #expect(GeneratedField.all(in: ["args": ["--alpha=1", "--beta"]], comparedWith: ["args": ["--beta", "--alpha=1"]]).isEmpty)
    }

    @Test func aHashFollowsItsPassword() throws {
        let old = try stored(["hash": "me:$2a$10$@"], seed: "old", values: ["word": "one"])
        let changed = try stored(["hash": "me:$2a$10$@"], seed: "new", values: ["word": "two"], after: old)
        #expect(data(changed) == ["hash": "me:$2a$10$new0first"] && changed.warnings.isEmpty)
    }

    @Test(arguments: [false, true]) func aHexadecimalKeyIsDoubtedUnlessTheChartLooksItUp(usesLookup: Bool) throws {
        var gaps = StoredObjects.Gaps()
        gaps.usesLookup = usesLookup
        func rendering(_ digit: Character, after previous: StoredObjects?) throws -> StoredObjects {
            func secret(_ digit: Character) -> JSONValue {
                ["kind": "Secret", "metadata": ["name": "a"], "data": ["key": .string(String(repeating: digit, count: 64).base64Encoded)]]
            }
            var rendered = RenderedObjects()
            (rendered.outline, rendered.secondOutline, rendered.gaps) = ([secret(digit)], [secret("f")], gaps)
            let inputs = StoredObjects.Inputs(name: "hub", settings: .init(), source: "\(digit)", request: RenderRequest(namespace: nil))
            return try GeneratedData(rendered, from: inputs, after: previous, certificateNames: { _ in nil }).objects()
        }
        let new = try rendering("2", after: try rendering("1", after: nil))
        #expect(data(new)["key"]?.first == "1" && new.warnings.isEmpty == usesLookup)
    }

    @Test func aHashBesidePasswordsIsKeptWithAWarning() throws {
        let fields = ["hash": "me:$2a$10$@", "cookie": "^"]
        let old = try stored(fields, seed: "old", values: ["pass": "one"])
        let new = try stored(fields, seed: "new", values: ["pass": "one", "replicas": 2], after: old)
        #expect(data(new) == data(old) && new.warnings.count == 1 && new.warnings.joined().contains("Secret a .data.hash."))
        #expect(throws: SlipwayError.self) { try stored(fields, seed: "new", values: ["pass": "two"], after: old) }
    }

    @Test(arguments: ["HOST-^", "^.HOST", "HOST@", "{\"auth\":\"<HOST:@>\"}", "<HOST@>"])
    func valuesBesideGeneratedDataAreFollowed(_ template: String) throws {
        func fields(_ host: String) -> [String: String] { ["password": "@", "mixed": template.replacing("HOST", with: host)] }
        let new = try stored(fields("second"), seed: "new", after: try stored(fields("a"), seed: "old"))
        let expected = try stored(fields("second"), seed: "old")
        #expect(data(new) == data(expected) && new.warnings.isEmpty)
    }

    @Test func aNewFieldGetsTheKeptPasswordOrAWarning() throws {
        let old = try stored(["password": "@"], seed: "old")
        let new = try stored(["password": "@", "basic": "<m:@>", "other": "^"], seed: "new", after: old)
        #expect(data(new)["basic"] == "m:old0first".base64Encoded)
        #expect(new.warnings.count == 1 && new.warnings.joined().contains(": Secret a .data.other."))
    }

    @Test func aShortSecretIsGeneratedData() {
        func secret(_ pin: String) -> JSONValue { ["kind": "Secret", "data": ["pin": .string(pin.base64Encoded)]] }
        #expect(GeneratedField.all(in: secret("123"), comparedWith: secret("456"))[".data.pin"]?.tokens == ["123"])
    }

    /// A second certificate would be signed by a CA that is discarded, and two passwords can't be told apart.
    @Test(arguments: [
        (["ca": "-----BEGIN A-----\n@\n-----END A-----"], "more", "-----BEGIN B-----\nb@b\n-----END B-----"),
        (["config": "a=1@"], "config", "b=2@ a=1@"), (["password": "@1"], "hash", "$2a$10$@"),
    ]) func dataThatMayNotFitIsRefused(_ before: [String: String], _ key: String, _ added: String) throws {
        let old = try stored(before, seed: "old")
        let error = #expect(throws: SlipwayError.self) { try stored(before.merging([key: added]) { $1 }, seed: "new", after: old) }
        #expect(error?.code == .refused && error?.cause.hasSuffix("Secret a .data.\(key)") == true)
    }
}
