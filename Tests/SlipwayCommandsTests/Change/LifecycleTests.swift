import ClusterModel
import Foundation
import SimulatedCloud
import StateStore
import TestSupport
import Testing

@testable import SlipwayCommands

/// Runs complete command lines against an in-memory simulator, from the first preview to a delete that finds nothing.
@Suite struct LifecycleTests {
    static let create = ["create", "cluster", "demo", "--cloud", "local", "--assets", "/mirror"]

    @Test func previewCreateAndDelete() async throws {
        try await Shell.with { shell in
            let preview = await shell.run(LifecycleTests.create)
            #expect(preview.code == 0)
            #expect(preview.messages.contains("no network-policy-enforcer: it needs Kubernetes 1.33\n"))
            #expect(preview.messages.hasSuffix("This was a preview. To apply it, run the same command with --yes\n"))
            #expect(shell.simulator.isEmpty && !shell.exists("kube/config"))

            let made = await shell.run(LifecycleTests.create + ["--yes"])
            #expect(made.code == 0, "\(made.messages)")
            #expect(made.output.isEmpty, "progress goes to stderr")
            #expect(made.messages.contains("Plan to create cluster demo"))
            #expect(made.messages.contains("created the key \(shell.folder)/key"))
            #expect(made.messages.contains("kubectl context demo in \(shell.folder)/kube/config, valid for 18h"))

            let again = await shell.run(LifecycleTests.create + ["--yes"])
            #expect(again.code == 0)
            #expect(again.messages.contains("no changes: cluster demo matches its spec"))

            let other = await shell.run(LifecycleTests.create + ["--node-count", "3", "--yes"])
            #expect(other.code == 73)
            #expect(other.messages.contains("spec.pools[nodes].count: 1 -> 3"))

            let gone = await shell.run("delete", "cluster", "demo", "--yes")
            #expect(gone.code == 0, "\(gone.messages)")
            #expect(gone.messages.contains("removed cluster demo from \(shell.folder)/kube/config"))
            #expect(shell.simulator.isEmpty)
            #expect(!shell.exists("kube/config"), "it held nothing else")
            #expect(!shell.exists("kube/config.slipway-lock"))
            #expect(await shell.run("delete", "cluster", "demo", "--yes").code == 66)
        }
    }

    @Test func createTakesTheNameFromTheFile() async throws {
        try await Shell.with { shell in
            let spec = await shell.run(LifecycleTests.create + ["--dry-run", "-o", "yaml"])
            try Data(spec.output.utf8).write(to: URL(filePath: "\(shell.folder)/demo.yaml"))
            let made = await shell.run("create", "cluster", "-f", "\(shell.folder)/demo.yaml", "--yes")
            #expect(made.code == 0, "\(made.messages)")
            #expect(shell.simulator.with { $0.machines.keys.contains("demo-nodes-a-1") })
            let other = await shell.run("create", "cluster", "other", "-f", "\(shell.folder)/demo.yaml", "--yes")
            #expect(other.code == 65, "the name must match the file's")
            let nothing = await shell.run("create", "cluster", "--yes")
            #expect(nothing.code == 64 && nothing.messages.contains("no cluster was specified"))
        }
    }

    @Test func failedRunReportsTheErrorAndResumes() async throws {
        try await Shell.with { shell in
            shell.simulator.fail { what, _ in
                what == "createMachine demo-nodes-a-1"
                    ? SlipwayError(.failed, doing: "creating the machine", cause: "no space left", hint: "free up space") : nil
            }
            let failed = await shell.run(LifecycleTests.create + ["--yes"])
            #expect(failed.code == 1)
            #expect(failed.messages.contains("failed  create-machine machine/demo-nodes-a-1: no space left\n"))
            #expect(
                failed.messages.contains("error: machine/demo-nodes-a-1: creating the machine: no space left\n  try: free up space\n")
                    && failed.messages.contains("steps were skipped"), "\(failed.messages)")
            #expect(shell.exists("kube/config"), "the API is up")
            shell.simulator.fail(nil)
            #expect(await shell.run(LifecycleTests.create + ["--yes"]).code == 0)
            #expect(await shell.run("validate", "cluster", "demo").code == 0)
        }
    }

    @Test func kubeconfigIsWrittenEvenIfAnAddonFails() async throws {
        try await Shell.with { shell in
            shell.simulator.fail { what, _ in
                what.contains("slipway-addon-dns") ? SlipwayError(.failed, doing: "installing it", cause: "no pod is ready") : nil
            }
            let failed = await shell.run(LifecycleTests.create + ["--yes"])
            #expect(failed.code == 1 && failed.messages.contains("no pod is ready"), "\(failed.messages)")
            #expect(shell.exists("kube/config"))
        }
    }

    @Test func lockExitsWith75AndRefusalWith77() async throws {
        try await Shell.withCluster { shell in
            let store = FileStateStore(root: "\(shell.folder)/state", keyFile: KeyFile(path: "\(shell.folder)/key"))
            let session = try await store.lock(
                "demo", as: .current(operation: "update cluster demo", version: "0"), timeout: .zero, waiting: { _ in })
            let locked = await shell.run("update", "cluster", "demo", "--yes")
            #expect(locked.code == 75 && locked.messages.contains("update cluster demo"))
            #expect(await shell.run("validate", "cluster", "demo").code == 0, "reading needs no lock")
            await session.release()
            shell.simulator.with { $0.machines["demo-control-plane-a-1"] = nil }
            let refused = await shell.run("update", "cluster", "demo", "--yes")
            #expect(refused.code == 77 && refused.messages.contains("demo-control-plane-a-1"))
        }
    }

    @Test func stdoutHasOnlyThePlanInJSONMode() async throws {
        try await Shell.with { shell in
            let made = await shell.run(LifecycleTests.create + ["--yes", "-o", "json"])
            #expect(made.code == 0)
            #expect(throws: Never.self) { try JSONDecoder().decode(Plan.self, from: Data(made.output.utf8)) }
            let lines = made.messages.split(separator: "\n").filter { $0.hasPrefix("{") }
            let decoder = JSONDecoder()
            decoder.dateDecodingStrategy = .iso8601
            let events = try lines.map { try decoder.decode(RunEvent.self, from: Data($0.utf8)) }
            #expect(events.contains { $0.kind == .runFinished } && events.contains { $0.kind == .stepDone })
        }
    }

    /// Programs must be able to parse every line, whether the run succeeds or fails.
    @Test func everyOutputLineIsAnObjectInJSONMode() async throws {
        try await Shell.with { shell in
            func objects(_ run: Shell.Run) throws -> [[String: Any]] {
                try (run.output + run.messages).split(separator: "\n").map { line in
                    try #require(try? JSONSerialization.jsonObject(with: Data(line.utf8)) as? [String: Any], "no JSON: \(line)")
                }
            }
            let json = ["--yes", "-o", "json"]
            let bad = try shell.write(UsageTests.spec.replacing("count: 3", with: "count: three"), to: "bad.yaml")
            let invalid = try objects(await shell.run(["create", "cluster", "demo", "-f", bad] + json))
            let problem = try #require(invalid.first { $0["kind"] as? String == "error" })
            #expect(problem["code"] as? String == "invalidSpec" && problem["exitCode"] as? Int == 65 && problem["line"] as? Int == 9)
            let usage = try objects(await shell.run(["update", "cluster", "demo", "--nope"] + json))
            #expect(usage.count == 1 && (usage[0]["message"] as? String)?.contains("--nope") == true, "\(usage)")

            shell.simulator.fail { what, _ in
                what == "createMachine demo-nodes-a-1"
                    ? SlipwayError(.failed, doing: "creating the machine", cause: "no \u{1B}[31mspace", hint: "free up space") : nil
            }
            let failed = try objects(await shell.run(LifecycleTests.create + json))
            let error = try #require(failed.first { $0["kind"] as? String == "error" })
            #expect(error["address"] as? String == "machine/demo-nodes-a-1" && error["exitCode"] as? Int == 1)
            #expect(error["cause"] as? String == "no \u{1B}[31mspace" && error["hint"] as? String == "free up space", "nothing is lost")
            shell.simulator.fail(nil)
            let made = try objects(await shell.run(LifecycleTests.create + json))
            #expect(made.contains { ($0["message"] as? String)?.hasPrefix("kubectl context demo in ") == true })
            for verb in ["reconcile", "stop", "start", "delete"] {
                let run = await shell.run([verb, "cluster", "demo"] + json)
                #expect(try run.code == 0 && !objects(run).isEmpty, "\(verb): \(run)")
            }
        }
    }

    @Test func tablesMatchGoldenFile() async throws {
        try await Shell.with { shell in
            #expect(await shell.run("get", "clusters").output == "no clusters\n")
            _ = await shell.run(LifecycleTests.create)
            var text = ""
            func add(_ arguments: String...) async {
                let run = await shell.run(arguments)
                #expect(run.code == 0 && run.messages.isEmpty, "\(arguments): \(run.messages)")
                text += "$ slipway \(arguments.joined(separator: " "))\n\(run.output)\n"
            }
            await add("get", "clusters")
            await add("get", "runs", "demo")
            await add("get", "instance-types")
            try await Shell.withCluster { made in
                for noun in ["clusters", "cluster demo", "pools demo", "machines demo", "addons demo", "runs demo", "spec demo"] {
                    let words = noun.split(separator: " ").map(String.init)
                    let run = await made.run(["get"] + words)
                    text += "$ slipway get \(noun)\n\(run.output)\n"
                }
                made.simulator.machine("demo-nodes-a-1") { $0.record.status = .stopped }
                made.simulator.with { $0.machines["demo-control-plane-a-1"] = nil }
                text += "$ slipway get machines demo\n\(await made.run("get", "machines", "demo").output)"
            }
            try Golden.expect(shell.stable(text), equals: "tables.txt")
        }
    }

    @Test func jsonAndYAMLOutputHaveAKind() async throws {
        try await Shell.withCluster { shell in
            var text = ""
            for (noun, kind) in [
                ("clusters", "ClusterList"), ("cluster demo", "Cluster"), ("pools demo", "PoolList"), ("machines demo", "MachineList"),
                ("addons demo", "AddonList"),
                ("runs demo", "RunList"), ("instance-types", "InstanceTypeList"),
            ] {
                let words = noun.split(separator: " ").map(String.init)
                let json = await shell.run(["get"] + words + ["-o", "json"])
                let yaml = await shell.run(["get"] + words + ["-o", "yaml"])
                #expect(json.output.contains("\"kind\" : \"\(kind)\"") && yaml.output.contains("kind: \(kind)"))
                text += "$ slipway get \(noun) -o json\n\(json.output)\n"
            }
            try Golden.expect(shell.stable(text), equals: "data.json.txt")
            let run = try #require(await shell.run("get", "runs", "demo").output.firstMatch(of: /\S+-create/).map { String($0.0) })
            let events = await shell.run("get", "runs", "demo", run)
            #expect(events.code == 0 && events.output.contains("ok      ensure-secrets secrets/demo"))
            #expect(await shell.run("get", "runs", "demo", "none").code == 66)
        }
    }

    @Test(arguments: [
        ["get", "cluster", "none"], ["get", "machines", "none"], ["get", "pools", "none"], ["get", "spec", "none"],
        ["update", "cluster", "none"], ["stop", "cluster", "none"], ["set", "cluster", "none", "deletionProtection=true"],
        ["edit", "cluster", "none"], ["start", "cluster", "none"], ["plan", "cluster", "none"], ["delete", "cluster", "none"],
        ["validate", "cluster", "none"],
        ["export", "kubeconfig", "none"], ["ssh", "none", "machine"],
    ])
    func unknownClusterExitsWith66(_ arguments: [String]) async throws {
        try await Shell.with { shell in
            let run = await shell.run(arguments)
            #expect(run.code == 66, "\(run.messages)")
            #expect(run.output.isEmpty && run.messages.hasPrefix("error: cluster/none: "))
        }
    }

    @Test func replaceStoresTheSpecAndPrintsTheDiff() async throws {
        try await Shell.with { shell in
            let spec = UsageTests.spec
            #expect(await shell.run("create", "cluster", "demo", "-f", "-", input: spec).code == 0)
            let same = await shell.run("replace", "-f", "-", input: spec)
            #expect(same.code == 0 && same.messages.contains("no changes"))
            let other = await shell.run("replace", "-f", "-", input: spec.replacing("count: 3", with: "count: 4"))
            #expect(other.code == 0)
            #expect(
                other.messages.hasSuffix(
                    "  spec.pools[nodes].count: 3 -> 4\nstored the spec of cluster demo; next: slipway update cluster demo\n"))
            #expect(await shell.run("get", "spec", "demo").output.contains("count: 4"))
            #expect(await shell.run("replace", "-f", "-", input: spec.replacing("name: demo", with: "name: none")).code == 66)
        }
    }

    @Test func exportIssuesAFreshCertificate() async throws {
        try await Shell.with { shell in
            _ = await shell.run(LifecycleTests.create)
            let early = await shell.run("export", "kubeconfig", "demo")
            #expect(early.code == 1 && early.messages.replacing(/\s+/, with: " ").contains("not been created yet"))
        }
        try await Shell.withCluster { shell in
            let before = try String(contentsOfFile: "\(shell.folder)/kube/config", encoding: .utf8)
            let run = await shell.run("export", "kubeconfig", "demo", "--admin-ttl", "30m")
            #expect(run.code == 0 && run.messages.contains("valid for 30m"))
            #expect(try String(contentsOfFile: "\(shell.folder)/kube/config", encoding: .utf8) != before)
        }
    }

    /// The plugin command must find the store and key from any working directory, and print the format that kubectl expects.
    @Test func authPluginPrintsAFreshCertificate() async throws {
        try await Shell.withCluster { shell in
            let run = await shell.run("export", "kubeconfig", "demo", "--auth-plugin")
            #expect(run.code == 0 && run.messages.contains("for anyone with the state store and its key"))
            let text = try String(contentsOfFile: "\(shell.folder)/kube/config", encoding: .utf8)
            let program = try FileManager.default.destinationOfSymbolicLink(atPath: "/proc/self/exe")
            #expect(!text.contains("client-key-data") && text.contains("command: \"\(program)\""))
            let arguments = try #require(text.components(separatedBy: "args:\n").dropFirst().first)
                .split(separator: "\n").prefix { $0.contains("  - ") }
                .map { $0.split(separator: "- ", maxSplits: 1)[1].trimmingCharacters(in: ["\""]) }
            #expect(arguments.prefix(4) == ["export", "credential", "demo", "--state"] && arguments[4].hasPrefix("/"))
            let printed = await shell.run(arguments)
            let credential = try #require(try JSONSerialization.jsonObject(with: Data(printed.output.utf8)) as? [String: Any])
            #expect(credential["apiVersion"] as? String == "client.authentication.k8s.io/v1beta1")
            #expect(credential["kind"] as? String == "ExecCredential")
            let status = try #require(credential["status"] as? [String: String])
            #expect(status["clientKeyData"]?.hasPrefix("-----BEGIN PRIVATE KEY-----\n") == true)
            #expect(status["clientCertificateData"]?.hasPrefix("-----BEGIN CERTIFICATE-----\n") == true)
            #expect(status["expirationTimestamp"]?.hasSuffix("Z") == true)
            #expect(await shell.run("export", "credential", "demo", "--as", "nobody").code == 66)
            #expect(await shell.run("export", "kubeconfig", "demo", "--auth-plugin", "--oidc").code == 64)
        }
    }
}
