import ArgumentParser
import ClusterModel
import Foundation
import SimulatedCloud
import TestSupport
import Testing

@testable import SlipwayCommands

@Suite struct UsageTests {
    @Test(arguments: [
        ["frobnicate"], ["create", "clutser", "demo"], ["update", "cluster"], ["update", "cluster", "demo", "--nope"],
        ["create", "cluster", "demo", "--cloud", "local", "--lock-timeout", "soon"],
        ["create", "cluster", "demo", "--cloud", "local", "--lock-timeout", "5"],
        ["create", "cluster", "demo", "--cloud", "local", "--admin-ttl", "1m1h"],
        ["create", "cluster", "demo", "--cloud", "local", "--node-count", "three"],
        ["create", "cluster", "demo", "--cloud", "local", "--parallelism", "0"],
        ["create", "cluster", "demo", "--cloud", "local", "--yes", "--detailed-exit-code"],
        ["validate", "cluster", "demo", "--wait", "a while"], ["get", "machines", "demo", "-o", "xml"],
        ["delete", "cluster", "demo", "--cloud", "nimbus"], ["get", "clusters", "--state", "ftp://somewhere/else"],
        ["get", "clusters", "--state", ""],
    ])
    func wrongCommandLinesExitWith64(_ arguments: [String]) async throws {
        try await Shell.with { shell in
            let run = await shell.run(arguments)
            #expect(run.code == 64, "\(run)")
            #expect(run.output.isEmpty)
            #expect(!run.messages.isEmpty)
            #expect(shell.simulator.changes.all.isEmpty)
        }
    }

    @Test(arguments: [
        ["--cloud", "local"], ["--zones", "local-a"], ["--control-plane-count", "1"], ["--control-plane-size", "local.small"],
        ["--node-count", "2"], ["--node-size", "local.small"], ["--kubernetes-version", "1.20.2"], ["--access", "10.0.0.0/8"],
        ["--local-cidr", "100.96.9.0/24"], ["--pod-cidr", "10.1.0.0/16"], ["--service-cidr", "10.2.0.0/16"],
    ])
    func fileAndFlagsTogetherAreRefused(_ flags: [String]) async throws {
        try await Shell.with { shell in
            let path = try shell.write(UsageTests.spec, to: "demo.yaml")
            let run = await shell.run(["create", "cluster", "demo", "-f", path] + flags)
            #expect(run.code == 64, "\(run)")
            #expect(run.messages.contains("-f can't be combined with flags"))
            #expect(!shell.exists("state"))
        }
    }

    @Test func assetsFlagIsAllowedWithAFile() async throws {
        try await Shell.with { shell in
            let path = try shell.write(UsageTests.spec, to: "demo.yaml")
            let run = await shell.run("create", "cluster", "demo", "-f", path, "--assets", "/mirror", "--dry-run")
            #expect(run.code == 0)
            #expect(run.output.contains("source: /mirror"))
        }
    }

    @Test func repeatedListOptionsAreMerged() async throws {
        try await Shell.with { shell in
            let create = ["create", "cluster", "demo", "--cloud", "local", "--dry-run"]
            let together = await shell.run(create + ["--zones", "local-a,local-b,local-c", "--access", "10.0.0.0/8,192.168.0.0/16"])
            #expect(together.code == 0 && together.output.contains("local-c") && together.output.contains("192.168.0.0/16"))
            let apart = await shell.run(
                create + ["--zones", "local-a", "--access", "10.0.0.0/8", "--zones=local-b,local-c", "--access", "192.168.0.0/16"])
            #expect(apart.output == together.output, "\(apart)")
        }
    }

    @Test(arguments: [
        (["create", "cluster", "demo", "--node-count", "1", "--node-count", "3"], "--node-count is given 2 times: 1, 3"),
        (["get", "clusters", "-o", "json", "--output=yaml"], "--output is given 2 times: json, yaml"),
        (["get", "clusters", "-o", "json", "-o", "yaml"], "--output is given 2 times: json, yaml"),
    ]) func otherRepeatedOptionsAreRefused(_ arguments: [String], _ words: String) async throws {
        try await Shell.with { shell in
            let run = await shell.run(arguments)
            #expect(run.code == 64 && run.messages.contains(words), "\(run)")
            #expect(!shell.exists("state"))
        }
    }

    @Test func repeatedIdenticalValueIsAccepted() async throws {
        try await Shell.with { shell in
            let run = await shell.run("get", "clusters", "-o", "json", "--output", "json")
            #expect(run.code == 0 && run.output.contains("ClusterList"), "\(run)")
            let others = try RepeatedOptions.joined(["ssh", "demo", "m", "--", "x", "--state", "a", "--state", "b"])
            #expect(others.count == 9)
        }
    }

    static let spec = """
        apiVersion: slipway.dev/v1alpha1
        kind: Cluster
        metadata: {name: demo}
        spec:
          cloud: {provider: local, local: {cidr: 100.96.9.0/24}}
          kubernetesVersion: 1.20.2
          access: {api: [10.0.0.0/8], ssh: [10.0.0.0/8]}
          controlPlane: {count: 1, zones: [local-a, local-b], instanceType: local.small}
          pools: [{name: nodes, zones: [local-a, local-b], count: 3, instanceType: local.small}]
          network: {podCIDR: 10.1.0.0/16, serviceCIDR: 10.2.0.0/16}
          assets: {source: /mirror}

        """

    static let flags = [
        "--cloud", "local", "--zones", "local-a, local-b", "--control-plane-count", "1", "--node-count", "3", "--kubernetes-version",
        "1.20.2",
        "--access", "10.0.0.0/8", "--local-cidr", "100.96.9.0/24", "--pod-cidr", "10.1.0.0/16", "--service-cidr", "10.2.0.0/16",
        "--assets", "/mirror",
    ]

    @Test func flagsAndAFileGiveTheSameSpec() async throws {
        try await Shell.with { shell in
            let path = try shell.write(UsageTests.spec, to: "demo.yaml")
            for output in ["yaml", "json"] {
                let file = await shell.run("create", "cluster", "demo", "-f", path, "--dry-run", "-o", output)
                let flags = await shell.run(["create", "cluster", "demo"] + UsageTests.flags + ["--dry-run", "-o", output])
                #expect(file.code == 0 && flags.code == 0, "\(flags.messages)")
                #expect(file.output == flags.output)
            }
        }
    }

    @Test func environmentSetsTheAssetSource() async throws {
        try await Shell.with { shell in
            var shell = shell
            shell.environment["SLIPWAY_ASSETS"] = "/other"
            let run = await shell.run("create", "cluster", "demo", "--cloud", "local", "--dry-run")
            #expect(run.output.contains("source: /other"))
            let flag = await shell.run("create", "cluster", "demo", "--cloud", "local", "--assets", "/mirror", "--dry-run")
            #expect(flag.output.contains("source: /mirror"))
            // A file's source overrides the variable, but the file may omit it.
            let silent = UsageTests.spec.replacing("  assets: {source: /mirror}\n", with: "")
            for (text, source) in [(UsageTests.spec, "/mirror"), (silent, "/other")] {
                let path = try shell.write(text, to: "demo.yaml")
                let file = await shell.run("create", "cluster", "demo", "-f", path, "--dry-run")
                #expect(file.output.contains("source: \(source)"), "\(file.messages)")
            }
        }
    }

    @Test func dryRunOutputRoundTrips() async throws {
        try await Shell.with { shell in
            let dry = await shell.run(["create", "cluster", "demo"] + UsageTests.flags + ["--dry-run", "-o", "yaml"])
            #expect(dry.code == 0)
            #expect(!shell.exists("state"), "nothing is stored")
            let path = try shell.write(dry.output, to: "dry.yaml")
            let valid = await shell.run("validate", "spec", "-f", path)
            #expect(valid.code == 0, "\(valid.messages)")
            #expect(valid.output.isEmpty)
            let again = await shell.run("create", "cluster", "demo", "-f", path, "--dry-run", "-o", "yaml")
            #expect(again.output == dry.output)
            let json = await shell.run("create", "cluster", "demo", "-f", path, "--dry-run", "-o", "json")
            let fromJSON = await shell.run("validate", "spec", "-f", "-", input: json.output)
            #expect(fromJSON.code == 0, "JSON is YAML: \(fromJSON.messages)")
        }
    }

    @Test func allSpecErrorsAreReportedAtOnce() async throws {
        try await Shell.with { shell in
            let text = """
                apiVersion: slipway.dev/v1alpha1
                kind: Cluster
                metadata: {name: Demo!}
                spec:
                  cloud: {provider: local}
                  kuberntesVersion: 1.20.2
                  controlPlane: {count: 2}
                  pools: [{name: nodes, count: "3", zones: [local-a, local-a]}]
                """
            let path = try shell.write(text, to: "bad.yaml")
            let run = await shell.run("validate", "spec", "-f", path)
            #expect(run.code == 65)
            #expect(run.output.isEmpty)
            try Golden.expect(shell.stable(run.messages), equals: "diagnostics.txt")
            let create = await shell.run("create", "cluster", "demo", "-f", path)
            #expect(create.code == 65)
            #expect(!shell.exists("state"))
        }
    }

    @Test func specOfAnotherClusterIsRefused() async throws {
        try await Shell.with { shell in
            let path = try shell.write(UsageTests.spec, to: "demo.yaml")
            let run = await shell.run("create", "cluster", "other", "-f", path)
            #expect(run.code == 65)
            #expect(run.messages.contains("'demo'") && run.messages.contains("'other'"))
        }
    }

    @Test(arguments: [["validate", "spec", "-f"], ["create", "cluster", "demo", "-f"], ["replace", "-f"]])
    func missingFileExitsWith66(_ arguments: [String]) async throws {
        try await Shell.with { shell in
            let run = await shell.run(arguments + ["\(shell.folder)/none.yaml"])
            #expect(run.code == 66)
            #expect(run.messages.contains("there is no such file"))
        }
    }

    @Test func argumentsAfterDoubleDashAreTheRemoteCommand() throws {
        let parsed = try Slipway.parseAsRoot(["ssh", "demo", "demo-nodes-a-1", "--", "journalctl", "-u", "kubelet", "--yes"])
        let command = try #require(parsed as? SSHCommand)
        #expect(command.name == "demo" && command.machine == "demo-nodes-a-1")
        #expect(command.command == ["journalctl", "-u", "kubelet", "--yes"])
    }
}
