import ClusterModel
import SpecFormat
import TestSupport
import Testing

/// Tests how `set` reads its values.
@Suite struct AssignmentTests {
    private func spec(_ assignments: String..., file: String = "") throws -> ClusterSpec {
        let cluster = try Specs.cluster("pools: [{name: nodes, setupScript: old, files: [{path: /etc/a.conf, content: a}]}]")
        return try Specs.decode(SpecEdit.apply(assignments, to: cluster) { _ in Array(file.utf8) }).get().cluster.spec
    }

    @Test(arguments: [
        "#!/bin/bash\nrm -rf /var/cache/app\nchown 1000 /data", "set -e\ndate\n", "#!/bin/sh", "echo a #b", "echo a: b",
        "[ -d /a ] || mkdir /a", "\"$A\" --b", "# 'a'\n'b'", "a\n---\nb",
    ])
    func scriptIsTakenAsItIs(_ script: String) throws {
        #expect(try spec("pools.nodes.setupScript=\(script)").pools[0].setupScript == script)
    }

    @Test(
        arguments: [
            ("", nil), ("null", nil), ("date", "date"), (#""a\nb""#, "a\nb"), ("'@a'", "@a"), ("|\n  a\n  b\n", "a\nb\n"),
        ] as [(String, String?)])
    func valuesWrittenAsYAMLKeepTheirMeaning(_ value: String, _ script: String?) throws {
        #expect(try spec("pools.nodes.setupScript=\(value)").pools[0].setupScript == script)
    }

    @Test(arguments: [
        "pools.nodes.files=[{path: /a, content: \"a\nb\"}]", "access.sshPublicKeys=[a\nb]", "pools.nodes.setupScript='a\nb'",
        "components.apiServer.flags.oidc-required-claim=a\nb",
    ])
    func linesAreNeverJoined(_ assignment: String) {
        let error = #expect(throws: SlipwayError.self) { try spec(assignment) }
        #expect(error?.cause.contains("line break") == true)
    }

    @Test func fileIsTextForAScriptAndYAMLForOtherFields() throws {
        var generator = SeededGenerator(seed: 1)
        for text in ["\u{FEFF}a", "\u{FEFF}\u{FEFF}a\nb\n", "null"] + (0..<10).map({ _ in DeclaredSpecs.awkwardText(&generator) }) {
            let pool = try spec("pools.nodes.setupScript=@f", "pools.nodes.files[/etc/a.conf].content=@f", file: text).pools[0]
            #expect([pool.setupScript, pool.files?.first?.content].allSatisfy { $0?.utf8.elementsEqual(text.utf8) == true }, "\([text])")
        }
        #expect(try spec("pools.nodes.kubelet=@f", file: "# More pods\nmaxPods: 200\n").pools[0].kubelet == ["maxPods": 200])
        #expect(try spec("pools.nodes.labels={a: b,\n  c: d}").pools[0].labels == ["a": "b", "c": "d"])
    }

    @Test func pathsOfADiffAreAccepted() throws {
        let pool = try spec(
            "spec.pools[nodes].files[/etc/b].content=b", "pools.nodes.files[/etc/b].mode=0600", "pools.nodes.files[/etc/a.conf]=",
            "pools.nodes.kubelet.evictionHard.memory.available=1Gi"
        ).pools[0]
        #expect(pool.files == [FileSpec(path: "/etc/b", content: "b", mode: "0600")])
        #expect(pool.kubelet == ["evictionHard": ["memory.available": "1Gi"]])
    }

    @Test func byteOrderMarkSurvivesTheSpec() throws {
        let cluster = try Specs.cluster(#"pools: [{name: nodes, files: [{path: /a, content: &a "\uFEFFa\nb"}]}]"#)
        #expect(cluster.spec.pools[0].files?.first?.content.utf8.starts(with: [0xEF, 0xBB, 0xBF, 0x61]) == true)
        #expect(try Specs.decode(SpecEncoder.yaml(cluster)).get().cluster == cluster)
    }
}
