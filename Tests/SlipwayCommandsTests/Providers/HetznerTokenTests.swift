import ClusterModel
import Foundation
import SimulatedCloud
import StateStore
import TestSupport
import Testing

/// The path of Hetzner's token from the environment to the add-ons that need it.
@Suite struct HetznerTokenTests {
    private static let first = "kQ7vN2xLp9RtY4bW8cZm3HdJ6sFgA1eU5oTiXrMwBy0nCqVhKzE2jDlSaP7uGf4I"
    private static let second = "Zr8mT3wKq5NyB1cX6vHj9LdP2sGfE7aU4oRiYtMxCb0nDqWhJzF5kAlSeV3uQg6O"
    private static let controllers = ["hcloud-cloud-controller-manager", "hcloud-csi-controller"]

    private static let spec = """
        apiVersion: \(Cluster.apiVersion)
        kind: Cluster
        metadata: {name: demo}
        spec:
          kubernetesVersion: \(MatrixCluster.releases[1])
          cloud: {provider: hetzner}
          access: {api: [192.0.2.0/24], ssh: [192.0.2.0/24]}
          assets: {source: /mirror}
          addons: [{name: load-balancer}, {name: storage}]
          controlPlane: {count: 1, zones: [fsn1], instanceType: cpx22}
          pools: [{name: nodes, count: 1, zones: [fsn1], instanceType: cpx22}]
        """

    private static let created = Task { try await create() }

    private static func create() async throws -> (simulator: Simulator, files: FolderCopy, printed: String) {
        try await Shell.with(simulator: Simulator(provider: .hetzner, versions: MatrixCluster.releases)) { shell in
            let file = try shell.write(spec, to: "demo.yaml")
            let run = await shell.using(first).run("create", "cluster", "demo", "-f", file, "--yes", "--log-level", "debug")
            try #require(run.code == 0, "\(run.messages)")
            return (Simulator(copying: shell.simulator), try FolderCopy(of: shell.folder), run.output + run.messages)
        }
    }

    private func withCluster(_ body: (Shell) async throws -> Void) async throws {
        let created = try await Self.created.value
        try await Shell.with(simulator: created.simulator) { shell in
            try created.files.write(to: shell.folder)
            // Each test clock counts its random values from one, so the create's revisions would come up again.
            for _ in 0..<100 { _ = shell.clock.context.randomHex(1) }
            try await body(shell)
        }
    }

    private func objects(_ kind: String, in shell: Shell) -> [JSONValue] {
        let all: [String: JSONValue] = shell.simulator.with { $0.networks.values.first?.objects ?? [:] }
        return Self.controllers.compactMap { all["\(kind)/kube-system/\($0)"] }
    }

    private func tokens(in shell: Shell) -> [String] {
        let encoded: [String] = objects("Secret", in: shell).compactMap { $0["data"]?["token"]?.text }
        return encoded.map { String(decoding: Data(base64Encoded: $0) ?? Data(), as: UTF8.self) }
    }

    /// Kubernetes replaces a DaemonSet's pods when its template changes.
    private func templates(in shell: Shell) -> Set<JSONValue> {
        Set(objects("DaemonSet", in: shell).compactMap { $0["spec"]?["template"] })
    }

    private func expectNoToken(in data: Data, _ place: String) {
        let patterns: [Data] = [Self.first, Self.second].flatMap { SecretEncodings.of(Array($0.utf8)) }
        let isFound = patterns.contains { data.range(of: $0) != nil }
        #expect(!isFound, "\(place) has a token")
    }

    @Test func sameTokenRestartsNothing() async throws {
        try await withCluster { shell in
            #expect(tokens(in: shell) == [Self.first, Self.first])
            let preview = await shell.using(Self.first + "\n").run("update", "cluster", "demo", "--detailed-exit-code")
            #expect(preview.code == 0, "\(preview.output)\(preview.messages)")
            let before = templates(in: shell)
            let uid = try #require(shell.simulator.with { $0.networks.keys.first })
            shell.simulator.network(uid) { $0.objects["StorageClass/hcloud-volumes"] = nil }
            try await shell.using(Self.first).require("update --yes")
            #expect(shell.simulator.changes.all.contains("api apply StorageClass/hcloud-volumes"))
            #expect(templates(in: shell) == before && tokens(in: shell) == [Self.first, Self.first])
        }
    }

    @Test func newTokenReachesThePodsAndIsWrittenNowhereElse() async throws {
        try await withCluster { shell in
            let (shell, before) = (shell.using(Self.second), templates(in: shell))
            var printed = try await Self.created.value.printed
            let lines = ["update", "update -o json", "plan --out \(shell.folder)/saved.plan", "update --yes --log-level debug"]
            for line in lines {
                let run = await shell.run(Shell.arguments(line))
                #expect(run.code == 0, "\(line): \(run.messages)")
                printed += run.output + run.messages
            }
            #expect(printed.contains("with another cloud token"))
            #expect(tokens(in: shell) == [Self.second, Self.second])
            #expect(templates(in: shell).count == 2 && templates(in: shell).isDisjoint(with: before))
            #expect(await shell.run("update", "cluster", "demo", "--detailed-exit-code").code == 0)

            // The report is unpacked in the folder, so the search below includes it.
            let report = try await shell.answeringJournals { _, _ in HostResult(printing: "refused \(Self.second)\n") }.report()
            #expect(report.files.values.contains { $0.contains("refused ") })
            expectNoToken(in: Data(printed.utf8), "the output")
            expectNoToken(in: Data(shell.simulator.scripts.all.joined().utf8), "a script")
            let paths = try FileManager.default.subpathsOfDirectory(atPath: shell.folder)
            #expect(paths.contains("saved.plan") && paths.contains { $0.hasPrefix("state/demo/runs/") })
            for path in paths { expectNoToken(in: FileManager.default.contents(atPath: "\(shell.folder)/\(path)") ?? Data(), path) }
            let secrets = try #require(try await shell.stateStore.readSecrets("demo"))
            for (name, secret) in secrets { expectNoToken(in: Data(secret.reveal()), name) }
        }
    }

    @Test func podsAreReplacedAfterAFailureThatFollowsTheSecretsChange() async throws {
        try await withCluster { shell in
            let (shell, before) = (shell.using(Self.second), templates(in: shell))
            let cause = "rejected \(Self.second) \(Data(Self.second.utf8).base64EncodedString())"
            shell.simulator.fail { call, isDone in
                guard !isDone, call.hasPrefix("api apply DaemonSet/hcloud-") else { return nil }
                return SlipwayError(.failed, doing: "applying", cause: cause)
            }
            let failed = await shell.run("update", "cluster", "demo", "--yes")
            #expect(failed.code == 1 && failed.messages.contains("<secret>"), "\(failed.messages)")
            expectNoToken(in: Data((failed.output + failed.messages).utf8), "the error")
            #expect(tokens(in: shell).contains(Self.second) && templates(in: shell) == before)

            shell.simulator.fail(nil)
            try await shell.require("update --yes")
            #expect(tokens(in: shell) == [Self.second, Self.second] && templates(in: shell).isDisjoint(with: before))
        }
    }

    @Test func readOnlyTokenDoesNotReplaceOneThatWorks() async throws {
        try await withCluster { shell in
            shell.simulator.fail { call, isDone in
                guard !isDone, call.hasPrefix("tagNetwork") else { return nil }
                return SlipwayError(.failed, doing: "labelling the network", cause: "token_readonly")
            }
            let run = await shell.using(Self.second).run("update", "cluster", "demo", "--yes")
            #expect(run.code == 1 && run.messages.contains("token_readonly"), "\(run.messages)")
            #expect(tokens(in: shell) == [Self.first, Self.first])
            shell.simulator.fail(nil)
            #expect(await shell.using(Self.first).run("update", "cluster", "demo", "--detailed-exit-code").code == 0)
        }
    }
}

extension Shell {
    fileprivate func using(_ token: String) -> Shell {
        var shell = self
        shell.environment["HCLOUD_TOKEN"] = token
        return shell
    }
}
