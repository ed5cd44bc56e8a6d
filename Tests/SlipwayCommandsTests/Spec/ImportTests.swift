import ClusterModel
import Foundation
import Testing

@Suite struct ImportTests {
    private static let cluster = """
        apiVersion: kops.k8s.io/v1alpha2
        kind: Cluster
        metadata: {name: old.example.com}
        spec:
          isolateMasters: true
          subnets: [{name: a, zone: us-east-1a, type: Public}]

        """
    private static let master = """
        apiVersion: kops.k8s.io/v1alpha2
        kind: InstanceGroup
        metadata: {name: master}
        spec: {role: Master}

        """
    private static let all = "\(cluster)---\n\(master)"

    @Test func specGoesToStdoutAndReportToStderr() async throws {
        try await Shell.with { shell in
            let run = await shell.run("import", "kops", "-", "--name", "demo", input: Self.all)
            #expect(run.code == 0, "\(run.messages)")
            #expect(run.messages.contains("lost     spec.isolateMasters\n         -> the control plane can reach"))
            #expect(run.messages.contains("carried  master:spec.role\n"))
            #expect(run.messages.hasSuffix("1 field carried, 16 changed, 1 lost, 5 ignored\n"))
            expectFits(run.messages, 80)
            let checked = await shell.run("validate", "spec", "-f", "-", input: run.output)
            #expect(checked.code == 0, "\(checked.messages)")
            #expect(!shell.exists("state"))
        }
    }

    @Test func objectsWithoutASeparatorAreRefused() async throws {
        try await Shell.with { shell in
            let run = await shell.run("import", "kops", "-", input: Self.all + Self.master.replacing("master", with: "second"))
            #expect(run.code == 65 && run.messages.contains("standard input:8") && run.messages.contains("---"), "\(run)")
        }
    }

    @Test func severalFilesAndFoldersAreOneInput() async throws {
        try await Shell.with { shell in
            try FileManager.default.createDirectory(atPath: "\(shell.folder)/git/groups", withIntermediateDirectories: true)
            let cluster = try shell.write(Self.cluster, to: "git/cluster.yaml")
            _ = try shell.write(Self.master, to: "git/groups/master.yaml")
            _ = try shell.write("resources: []\n", to: "git/kustomization.yaml")
            func spec(_ run: Shell.Run) -> [Substring] { run.output.split(separator: "\n").filter { !$0.hasPrefix("#") } }
            let joined = await shell.run("import", "kops", "-", input: Self.all)
            for paths in [[cluster, "\(shell.folder)/git/groups"], ["\(shell.folder)/git"]] {
                let run = await shell.run(["import", "kops"] + paths)
                #expect(run.code == 0 && spec(run) == spec(joined), "\(run)")
                #expect(run.messages.contains("kustomization.yaml") == (paths.count == 1))
            }
        }
    }

    @Test func jsonPrintsOnlyTheReportAndStrictFailsOnLoss() async throws {
        try await Shell.with { shell in
            let run = await shell.run("import", "kops", "-", "-o", "json", "--strict", input: Self.all)
            #expect(run.code == 2)
            #expect(run.messages.isEmpty)
            let report = try JSONDecoder().decode(JSONValue.self, from: Data(run.output.utf8))
            let keys = ["apiVersion", "carried", "changed", "from", "ignored", "kind", "lost", "name", "notes"]
            #expect(report.members.keys.sorted() == keys)
            let lost: JSONValue = report["lost"]?.elements.first ?? JSONValue.null
            #expect(lost.members.keys.sorted() == ["field", "note", "object"])
            let whole = await shell.run("import", "kops", "-", "--strict", input: Self.all.replacing("true", with: "false"))
            #expect(whole.code == 0)
        }
    }

    @Test func onlySpecsAndPublicKeysAreReadFromAStateStore() async throws {
        try await Shell.with { shell in
            for folder in ["instancegroup", "pki/ssh/public/admin", "pki/private", "secrets"] {
                try FileManager.default.createDirectory(atPath: "\(shell.folder)/old/\(folder)", withIntermediateDirectories: true)
            }
            let key = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIHjSgs3AXXuhGkI7XFYbauyIoKw07u+p5rJiR1+DjMmq me"
            _ = try shell.write(Self.cluster, to: "old/config")
            _ = try shell.write(Self.master, to: "old/instancegroup/master")
            _ = try shell.write(key + "\n", to: "old/pki/ssh/public/admin/0a1b")
            // Reading any of these would fail the import.
            for name in ["pki/private/ca", "secrets/admin", "cluster-completed.spec", "instancegroup/.DS_Store"] {
                _ = try shell.write("a: [", to: "old/\(name)")
            }
            let run = await shell.run("import", "kops", "\(shell.folder)/old")
            #expect(run.code == 0, "\(run.messages)")
            #expect(run.output.contains(key))
            for path in [shell.folder, "\(shell.folder)/none"] {
                let wrong = await shell.run("import", "kops", path)
                #expect(wrong.code == 66)
            }
        }
    }

    @Test func refusedImportPrintsNoSpec() async throws {
        try await Shell.with { shell in
            let run = await shell.run("import", "kops", "-", input: Self.cluster)
            #expect(run.code == 77)
            #expect(run.output.isEmpty)
        }
    }

    @Test func createSuggestsImportForKopsFiles() async throws {
        try await Shell.with { shell in
            for text in [Self.cluster, Self.all] {
                let run = await shell.run("create", "cluster", "demo", "-f", "-", input: text)
                #expect(run.code == 65)
                #expect(run.messages.contains("slipway import kops -"), "\(run.messages)")
            }
        }
    }
}
