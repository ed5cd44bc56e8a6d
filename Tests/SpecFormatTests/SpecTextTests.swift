import ClusterModel
import SpecFormat
import TestSupport
import Testing

/// Tests files that are invalid before YAML parsing, and unusual files that are valid.
@Suite struct SpecTextTests {
    private func failure(_ bytes: [UInt8]) -> [Diagnostic] {
        guard case .failure(let failure) = SpecDecoder.decode(bytes, file: "demo.yaml") else { return [] }
        return failure.diagnostics
    }

    @Test func refusesBigFiles() {
        let text = Specs.text() + String(repeating: "# padding\n", count: 1_700_000)
        #expect(failure(Array(text.utf8)).map(\.message) == ["the file has \(text.utf8.count) bytes; a spec has at most 16 MiB"])
    }

    @Test func reportsPositionOfInvalidUTF8() throws {
        let diagnostic = try #require(failure(Array("apiVersion: x\nname: ä ".utf8) + [0xE4] + Array("b\n".utf8)).first)
        #expect(diagnostic.message.contains("not UTF-8"))
        #expect((diagnostic.line, diagnostic.column) == (2, 9))
        #expect(diagnostic.suggestion == "save it as UTF-8")
    }

    /// PowerShell writes redirected output this way.
    @Test func readsUTF16WithByteOrderMark() throws {
        let little: [UInt8] = Specs.text("# größe").utf16.reduce(into: [0xFF, 0xFE]) { $0 += [UInt8($1 & 0xFF), UInt8($1 >> 8)] }
        let big: [UInt8] = Specs.text("# größe").utf16.reduce(into: [0xFE, 0xFF]) { $0 += [UInt8($1 >> 8), UInt8($1 & 0xFF)] }
        for bytes in [little, big] { #expect(try SpecDecoder.decode(bytes, file: "demo.yaml").get().cluster == Specs.cluster()) }
        #expect(failure(little + [0]).first?.message.contains("not UTF-8") == true, "half a character is left")
    }

    @Test func reportsMarkdownCodeFences() throws {
        let found = failure(Array("```yaml\n\(Specs.text())```\n".utf8))
        #expect(found.map(\.line) == [1, Specs.text().split(separator: "\n", omittingEmptySubsequences: false).count + 1])
        #expect(found.allSatisfy { $0.suggestion == "remove it" })
    }

    @Test func readsYAMLBooleans() throws {
        for word in ["true", "True", "TRUE"] { #expect(try Specs.cluster("deletionProtection: \(word)").spec.deletionProtection) }
        #expect(!Specs.findings(Specs.text("deletionProtection: yes")).isEmpty)
    }

    @Test func readsByteOrderMarkAndAnyLineBreak() throws {
        let wanted = try Specs.cluster()
        for lineBreak in ["\n", "\r\n", "\r"] {
            let text = Specs.text().replacing("\n", with: lineBreak)
            #expect(try SpecDecoder.decode([0xEF, 0xBB, 0xBF] + Array(text.utf8), file: "demo.yaml").get().cluster == wanted)
        }
    }

    @Test func countsLinesAsYAMLDoes() throws {
        let text = Specs.text("# one\u{85}# two\u{2028}# three\ncontrolPlane: {count: x}").replacing("\n", with: "\r\n")
        let diagnostic = try #require(Specs.findings(text).first)
        #expect(diagnostic.line == 10)
        #expect(diagnostic.sourceLine == "  controlPlane: {count: x}")
    }

    @Test func readsJSON() throws {
        let text = """
            {"apiVersion": "slipway.dev/v1alpha1", "kind": "Cluster", "metadata": {"name": "demo"},
             "spec": {"cloud": {"provider": "local"}, "controlPlane": {"count": 1}}}
            """
        #expect(try Specs.decode(text).get().cluster == Specs.cluster())
    }

    @Test func allowsDocumentMarkers() throws {
        #expect(try Specs.decode("%YAML 1.1\n---\n" + Specs.text() + "...\n").get().cluster == Specs.cluster())
        #expect(try Specs.decode("# first\n---\n" + Specs.text() + "---\n").get().cluster == Specs.cluster())
    }

    @Test func followsManyAliasesWithinTheLimit() {
        let pools = (0..<150).map { "  - {name: p\($0), count: 0, zones: [*z]}\n" }.joined()
        #expect(Specs.findings(Specs.text("controlPlane: {zones: [&z local-a]}\npools:") + pools).filter { $0.severity == .error }.isEmpty)
    }

    /// An anchor may be redefined under the same name, and each redefinition doubles the size.
    @Test func boundsShadowedAliases() {
        var text = "a: &a [x, x]\n"
        for _ in 0..<30 { text += "a: &a [*a, *a]\n" }
        #expect(Specs.findings(text).map(\.message) == ["aliases expand the text to more than 16 MiB or 1000 levels"])
    }

    /// A manifest may embed source code that contains `&` and `*`.
    @Test func aliasSyntaxInsideStringsIsIgnored() throws {
        let program = (0..<200).map { "            x\($0) = &host; *host = \($0)\n" }.joined()
        let manifests = """
            manifests:
              - name: shop
                content: |
                  apiVersion: v1
                  kind: ConfigMap
                  metadata: {name: a}
                  data:
                    main.c: |

            """
        let cluster = try Specs.cluster(manifests + program)
        #expect(cluster.spec.manifests?.first?.content.contains("*host = 199") == true)
    }

    @Test func readsJSONEscapes() throws {
        let text =
            #"{"apiVersion": "slipway.dev/v1alpha1", "kind": "Cluster", "metadata": {"name": "demo"}, "spec": {"cloud": {"provider": "local"}, "#
        let more = #""assets": {"source": "\/srv\/\ud83d\ude80"}}}"#
        #expect(try Specs.decode(text + more).get().cluster.spec.assets.source == "/srv/🚀")
    }

    /// A tab is reported only where it causes the error, not inside a block scalar.
    @Test func reportsOnlyTabsThatCauseTheError() {
        let makefile = "manifests:\n  - name: shop\n    content: |\n      all:\n      \tmake\n"
        let broken = Specs.findings(Specs.text(makefile + "controlPlane: {zones: [local-a}"))
        #expect(broken.count == 1 && broken.first?.line == 12 && broken.first?.message.contains("tab") == false, "\(broken)")
        let tabs = Specs.findings(Specs.text(makefile + "controlPlane:\n\tcount: 1\n\tzones: [local-a]"))
        #expect(tabs.map(\.line) == [13, 14] && tabs.allSatisfy { $0.message == "a tab cannot indent YAML" }, "\(tabs)")
    }

    /// Neither parsing nor deallocating the nodes may overflow the stack.
    @Test(arguments: ["[", "{a: ", "- ", "? "]) func survivesNesting(_ opening: String) {
        for depth in [50, 990, 5000] {
            let text = Specs.text("pools:\n  ") + String(repeating: opening, count: depth)
            #expect(Specs.findings(text).contains { $0.severity == .error })
            let closed = "x: " + String(repeating: "[", count: depth) + String(repeating: "]", count: depth) + "\n"
            #expect(Specs.findings(closed).contains { $0.severity == .error })
        }
    }

    @Test func reportsDuplicatesBeyondTheLimit() {
        let text = Specs.text() + (0..<30).map { "  k\($0): 1\n  k\($0): 2\n" }.joined()
        let found = Specs.findings(text)
        #expect(found.contains { $0.message.contains("given twice") && $0.line != nil })
    }

    @Test(arguments: [
        ("\u{A0}controlPlane: {count: 1}", "column 3 holds U+00A0, no-break space"),
        ("controlPlane:\u{A0}{count: 1}", "column 16 holds U+00A0, no-break space"),
        ("controlPlane:\u{A0}\n  count: 1", "column 16 holds U+00A0, no-break space"),
        ("controlPlane: {count: 1,\u{2003}instanceType: local.small}", "U+2003, em space"),
        ("pools: [{name: “nodes”}]", "U+201C, left double quotation mark"),
        ("pools: [{name: no\u{200B}des}]", "U+200B, zero width space"),
        ("pools: [{name: my\u{2011}nodes}]", "U+2011, non-breaking hyphen"),
        ("pools:\n  – name: nodes", "U+2013, en dash"),
    ]) func reportsLookalikeCharactersFromWebPages(_ lines: String, _ advice: String) throws {
        let errors = Specs.findings(Specs.text(lines)).filter { $0.severity == .error }
        #expect(errors.contains { $0.suggestion?.contains(advice) == true }, "\(errors)")
    }

    /// In a comment, these characters are intentional.
    @Test func allowsLookalikeCharactersInComments() throws {
        let found = Specs.findings(Specs.text("controlPlane: {count: x} # “three”\u{A0}soon"))
        #expect(found.map(\.suggestion).allSatisfy { $0?.contains("U+") != true }, "\(found)")
        #expect(Specs.findings(Specs.text("# “three”\u{A0}soon")).isEmpty)
    }
}
