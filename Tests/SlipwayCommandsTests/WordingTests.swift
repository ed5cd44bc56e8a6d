import Foundation
import Testing

/// Messages use the words that users know from Kubernetes and the clouds.
@Suite struct WordingTests {
    /// What to write instead of each phrase.
    private static let replacements: [String: String] = [
        "anew": "again, re-create, renew", "mend": "fix", "mends": "fixes", "mended": "fixed", "cut short": "interrupted, truncated",
        "way out": "internet access, egress", "ways out": "egress", "carry out": "apply", "carries out": "applies",
        "carried out": "applied", "go on": "continue, resume", "goes on": "continues, resumes", "lead to": "point to, route to",
        "leads to": "points to, routes to",
    ]

    @Test func noPrivateWordIsInAStringLiteral() throws {
        let root = URL(fileURLWithPath: #filePath).deletingLastPathComponent().appendingPathComponent("../../Sources").standardized
        let files = try FileManager.default.subpathsOfDirectory(atPath: root.path).filter { path in
            // What only tests use, and generated code.
            path.hasSuffix(".swift") && !["SimulatedCloud", "TestSupport", "AWSRequests"].contains { path.hasPrefix($0) }
        }
        #expect(files.count > 100)
        for file in files {
            let found = Self.findings(in: try String(contentsOf: root.appendingPathComponent(file), encoding: .utf8))
            #expect(found.isEmpty, "\(file): \(found)")
        }
    }

    @Test func literalsAreSearchedAndCommentsAreNot() {
        #expect(Self.findings(in: "say(\"Mend it\")").count == 1)
        #expect(Self.findings(in: "let help = \"\"\"\n    it was cut \\\n    short\n    \"\"\"").count == 1)
        #expect(Self.findings(in: "// \"anew\"\nmend(\"recommend\")  // anew").isEmpty)
    }

    /// Searches multi-line literals, and other lines from their first quote to their last.
    private static func findings(in source: String) -> [String] {
        var words: [String] = []
        var isInLiteral = false
        for line in source.components(separatedBy: "\n") {
            var text = ""
            if line.contains("\"\"\"") {
                isInLiteral.toggle()
            } else if isInLiteral {
                text = line
            } else if let first = line.firstIndex(of: "\""), let last = line.lastIndex(of: "\""), !line[..<first].contains("//") {
                text = String(line[first...last])
            }
            words += text.lowercased().split(whereSeparator: { !$0.isLetter }).map { String($0) }
        }
        let all = " \(words.joined(separator: " ")) "
        return replacements.filter { all.contains(" \($0.key) ") }.map { "'\($0.key)': write \($0.value)" }
    }
}
