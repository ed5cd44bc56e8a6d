import ClusterModel
import TestSupport
import Testing

@testable import Addons

/// Checks that Slipway parses YAML as kubectl does. The expected values come from kubectl.
@Suite struct KubernetesTextTests {
    private func read(_ text: String) throws -> JSONValue { try #require(try JSONValue.documents(yaml: text).first) }

    private func expect(_ text: String, _ value: JSONValue) throws {
        #expect(try read("a: \(text)") == ["a": value])
        #expect(try read("[\(text.isEmpty ? "~" : text)]") == [value])
    }

    @Test(arguments: [
        "12e4567", "8:30", "2222:22", "00:11:22:33:44:55", "10:20:30:40:50:55", "1:30.5", "0x1p3", "._5", ".5_", ".5__5", "_5", "+", "-1-",
        ".", "0x",
        "1.2.3",
        "2001-01-01", "2001-12-14t21:59:43.10-05:00", ".Inf1", "yEs", "nULL", "1e999", "0b12", "10.0.0.1",
    ])
    func nonNumbersStayStrings(_ text: String) throws {
        try expect(text, .string(text))
        try expect("'\(text)'", .string(text))
    }

    @Test(arguments: [
        ("12", 12), ("+5", 5), ("-0", 0), ("1_000", 1000), ("0o14", 12), ("014", 12), ("0_7", 7), ("0xFF", 255), ("+0x1F", 31),
        ("-0xF", -15),
        ("0b101", 5), ("-0b101", -5), ("9223372036854775807", Int.max), ("-9223372036854775808", Int.min),
    ])
    func integersMatchKubectl(_ text: String, _ number: Int) throws { try expect(text, .int(number)) }

    @Test(arguments: [
        ("1e3", 1000.0), ("1E+5", 100_000), ("019", 19), (".5", 0.5), (".7_6", 0.76), ("1.", 1), ("685_230.15", 685_230.15),
        ("!!float 3", 3),
        ("18446744073709551615", 18_446_744_073_709_551_616), ("18446744073709551616", 18_446_744_073_709_551_616),
        ("-9223372036854775809", -9_223_372_036_854_775_808),
    ])
    func floatsMatchKubectl(_ text: String, _ number: Double) throws {
        let value = try read("a: \(text)")["a"]
        #expect(value == .double(number) || value == .int(Int(exactly: number) ?? 0))
    }

    @Test(arguments: [
        ("y", true), ("Yes", true), ("ON", true), ("true", true), ("n", false), ("No", false), ("off", false), ("FALSE", false),
    ])
    func booleansFollowYAML11(_ text: String, _ flag: Bool) throws { try expect(text, .bool(flag)) }

    @Test func tagsAndNullsMatchKubectl() throws {
        for text in ["~", "", "Null", "!!null x"] { try expect(text, .null) }
        for (text, value) in [("!!str 12", "12"), ("!other 12", "12"), ("!!binary aGVsbG8=", "hello"), ("\"12\"", "12")] {
            try expect(text, .string(value))
        }
    }

    @Test(arguments: [
        ("1", "1"), ("1.20", "1.2"), ("on", "true"), ("0x10", "16"), ("2001-01-01", "2001-01-01"), ("'1.20'", "1.20"),
        ("123456.5", "123456.5"),
        ("1000000.0", "1e+06"), ("1234567.0", "1.234567e+06"), ("0.0001", "0.0001"), ("0.00001", "1e-05"), ("1e20", "1e+20"),
        ("8:30", "8:30"),
        ("-1.50", "-1.5"),
    ])
    func keysAreStringifiedLikeKubectl(_ key: String, _ text: String) throws {
        #expect(try read("{\(key) : x}") == .object([text: "x"]))
    }

    @Test func mergeKeysApplyInTextOrder() throws {
        let base = "base: &base {k: 1, j: 2}\nother: &other {k: 5, l: 6}\n"
        func merged(_ text: String) throws -> JSONValue? { try read(base + "merged: \(text)")["merged"] }
        #expect(try merged("{<<: *base, j: 3}") == ["k": 1, "j": 3])
        #expect(try merged("{j: 3, <<: *base}") == ["k": 1, "j": 2])
        #expect(try merged("{<<: [*base, *other]}") == ["k": 1, "j": 2, "l": 6])
        #expect(try merged("{<<: *other, <<: *base}") == ["k": 1, "j": 2, "l": 6], "two merge keys")
        #expect(try merged("{'<<': 1}") == ["<<": 1], "quotes make it a key")
        #expect(throws: YAMLProblem.self) { try read("{<<: 1}") }
    }

    @Test func lastDuplicateKeyWins() throws {
        #expect(try read("a: 1\nb: {c: 1, c: 2}\na: 3\n") == ["a": 3, "b": ["c": 2]])
        let many = (0..<60).map { "---\na: \($0)\na: b\n" }.joined()
        #expect(try JSONValue.documents(yaml: many).count == 60)
    }

    /// Covers the output of `json.dump`, `jq -a` and concatenated `kubectl get -o json` calls.
    @Test func jsonIsRead() throws {
        let text = #"{"a": "\ud83d\ude80 \/ \\ud83d \" }", "b": [1.0, {}]}"#
        let value: JSONValue = ["a": #"🚀 / \ud83d " }"#, "b": [.double(1), [:]]]
        #expect(try read(text) == value)
        #expect(
            try JSONValue.documents(yaml: "\(text)\n\(text)\(text)\n---\n\(text)\n---\na: 1\n") == [value, value, value, value, ["a": 1]])
        #expect(try read(#"{"a": "\ud83d"}"#) == ["a": "\u{FFFD}"])
    }

    @Test(arguments: [
        ("a: 1\n---\nb: 1\nc: [\n", 5), ("a: 1\n---\n\n\nb: .nan\n", 5), ("a: 1\n--- # b\n{a: 1}}\n", 3),
        ("{\"a\": 1}\n\n{\"a\": .inf}\n", 3),
        ("a: 1\nb: {[a]: 1}", 2), ("a:\n  b: 'x\n  c: 1\n", 2),
    ])
    func errorReportsItsLine(_ text: String, _ line: Int) {
        let problem = #expect(throws: YAMLProblem.self) { try JSONValue.documents(yaml: text) }
        #expect(problem?.line == line, "\(String(describing: problem))")
    }

    @Test func directivesAndCrossDocumentAliasesWork() throws {
        #expect(try JSONValue.documents(yaml: "%YAML 1.1\n---\na: 1\n") == [["a": 1]])
        #expect(try JSONValue.documents(yaml: "a: &a 1\n---\nb: *a\n") == [["a": 1], ["b": 1]])
    }

    @Test func aliasExpansionIsLimited() throws {
        // A large application uses aliases like these in every Deployment.
        let labels = (0..<40).map { "d\($0): {labels: &web {app: web}, match: *web, also: *web}\n" }.joined()
        #expect(try read(labels)["d39"]?["also"] == ["app": "web"])
        // This text only resembles anchors and aliases.
        let program = (0..<200).map { "    x = &host\($0 % 3); *host\($0 % 3) = 1 // ${a}: b\n" }.joined()
        #expect(try read("main.c: |\n" + program)["main.c"]?.text?.count == program.count - 4 * 200)
        let bomb = "a0: &a0 [x, x]\n" + (1..<40).map { "a\($0): &a\($0) [*a\($0 - 1), *a\($0 - 1)]\n" }.joined()
        #expect(throws: YAMLProblem.self) { try read(bomb) }
        #expect(throws: YAMLProblem.self) { try read(bomb + "? *a39\n: 1\n") }
    }

    /// Corrupted input must yield values or an error, never a crash, and every value must be valid in JSON.
    @Test func corruptedInputParsesOrThrows() throws {
        let parts = [
            "1e999", "-.inf", "0x", "<<: ", "&a ", "*a", "? ", "---\n", "{", "}", "[", "]", "\"", "\\ud83d", "\\", "!!int ", "!!binary ",
            "~: ", "\r\n", ": ",
            "| \n", "08", "\t", "- ", "\u{FEFF}", "é",
        ].map { Array($0.utf8) }
        let text = Array(
            "{\"a\": \"\\ud83d\\ude80\", \"b\": [1, 2.5]}\n---\na: &a {b: 1}\nc: {<<: *a, d: 12e4567}\ne:\n  - f: |\n      g\n".utf8)
        var read = 0
        for seed in UInt64(0)..<1500 {
            var generator = SeededGenerator(seed: seed)
            let damaged = String(decoding: Mutation.bytes(text, parts: parts, &generator), as: UTF8.self)
            do {
                for value in try JSONValue.documents(yaml: damaged) { #expect(value.isFinite, "seed \(seed)") }
                read += 1
            } catch {
                #expect(error is YAMLProblem, "seed \(seed): \(error)")
            }
        }
        #expect(read > 200, "too few corrupted inputs were readable")
    }
}

extension JSONValue {
    fileprivate var isFinite: Bool {
        switch self {
        case .double(let number): number.isFinite
        case .array(let elements): elements.allSatisfy(\.isFinite)
        case .object(let members): members.values.allSatisfy(\.isFinite)
        default: true
        }
    }
}
