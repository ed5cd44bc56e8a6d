import ClusterModel
import TestSupport
import Testing

@Suite struct QuotedValueTests {
    /// The messages are those of Kubernetes 1.34 and of Helm.
    @Test(arguments: [
        (".spec.env: expected list, got &{map[URL:postgres://app:pw@db/app]}", ".spec.env: expected list"),
        (
            ".env[name=\"PIN\"].value: expected string, got &value.valueUnstructured{Value:4711}",
            ".env[name=\"PIN\"].value: expected string"
        ),
        (#"patch: Invalid value: "{\"env\":\"pw\"}": json: cannot unmarshal"#, "patch: Invalid value: <secret>: json: cannot unmarshal"),
        (
            #"spec: Invalid value: core.Spec{Env:[]string{"a}: b"}}: field is immutable"#,
            "spec: Invalid value: <secret>: field is immutable"
        ),
        (
            #"[a: Invalid value: -1: too low, b: Duplicate value: "pw"]"#,
            "[a: Invalid value: <secret>: too low, b: Duplicate value: <secret>]"
        ),
        (
            "The order in patch list:\n[map[name:A value:pw] map[name:B]]\n differs",
            "The order in patch list:\n[<secret> <secret>]\n differs"
        ),
        (#"spec: Invalid value: {"password":"cut o ..."#, "spec: Invalid value: <secret>"),
    ])
    func valuesAreRemovedWhereGoPrintsThem(message: String, expected: String) {
        #expect(message.withoutValues([]) == expected)
    }

    @Test func knownValuesAreRemovedWhateverTheirKeyIs() {
        let values: JSONValue = [
            "url": "postgres://app:pw@db", "pin": 4711, "list": [["mode": "port"]], "file": "first line\nsecond line\n",
        ]
        let message = "postgres://app:pw@db, 4711, cG9zdGdyZXM6Ly9hcHA6cHdAZGI=, second line, port, but not supported or 47110"
        #expect(message.withoutValues(values.scalarTexts) == "<secret>, <secret>, <secret>, <secret>, <secret>, but not supported or 47110")
    }

    @Test func randomMessagesKeepNoKnownValue() {
        let pieces = [
            "Invalid value: ", "map[", "\"", "\\", "{", "}", "]", ": ", " ", ",", "\n", "expected list, got ", "planted-value", "é",
        ]
        var random = SeededGenerator(seed: 1)
        for _ in 1...500 {
            let message = (1...12).compactMap { _ in pieces.randomElement(using: &random) }.joined()
            #expect(!message.withoutValues(["planted-value"]).contains("planted"), "\(message)")
        }
    }
}
