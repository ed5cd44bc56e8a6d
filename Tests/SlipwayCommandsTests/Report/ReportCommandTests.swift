import ClusterModel
import Foundation
import Operations
import Planning
import SimulatedCloud
import StateStore
import TestSupport
import Testing

@testable import SlipwayCommands

@Suite struct ReportCommandTests {
    private let controlPlane = "demo-control-plane-a-1"
    private let worker = "demo-nodes-a-1"

    @Test func collectsEverythingWhileTheClusterIsLocked() async throws {
        try await Shell.withCluster { shell in
            let owner = LockInfo.current(operation: "update cluster demo", version: SlipwayVersion.text, context: shell.clock.context)
            let report = try await shell.stateStore.withLock("demo", as: owner) { _ in try await shell.report("-o", "json") }
            let runs = try await shell.stateStore.runs("demo").map { "runs/\($0).jsonl" }
            let fixed = ["report.html", "summary.txt", "spec.yaml", "state.json", "observation.json", "validation.txt", "validation.json"]
            #expect(Set(report.files.keys) == Set(fixed + runs + ["journals/\(controlPlane).log", "journals/\(worker).log"]))
            #expect(shell.simulator.changes.all.isEmpty)

            // Nothing in a cluster without secrets in its spec or logs should be redacted.
            #expect(await shell.run("get", "spec", "demo").output == report.files["spec.yaml"])
            #expect(await shell.run("state", "pull", "demo").output == report.files["state.json"])
            let log = try #require(runs.first)
            let stored = try String(contentsOfFile: "\(shell.folder)/state/demo/\(log)", encoding: .utf8)
            // The archive leaves out the run's owner, which the first stored line has.
            let withoutOwner = stored.replacing(/,"(host|lock|user)":"[^"]*"/, with: "", maxReplacements: 3)
            #expect(try withoutOwner == report.text(log))
            #expect(try !report.text("observation.json").contains("[redacted]"))
            #expect(try report.text("validation.txt").contains("cluster demo is healthy"))

            let summary = try JSONDecoder().decode(JSONValue.self, from: Data(report.run.output.utf8))
            #expect(summary["kind"] == "Report" && summary["notCollected"] == [] && summary["files"]?.elements.count == report.files.count)
        }
    }

    @Test func writesAPrivateFileWithADefaultName() async throws {
        try await Program.with { program in
            let run = try await program.run("create --yes >/dev/null 2>&1 && umask 0 && stat -c '%a %n' \"$(slipway report demo)\"")
            #expect(run.output.wholeMatch(of: /600 slipway-report-demo-\d{8}T\d{6}Z\.tar\.gz\n/) != nil, "\(run)")
        }
    }

    @Test func neverReplacesAFile() async throws {
        try await Shell.withCluster { shell in
            let existing = try shell.write("mine", to: "existing")
            try FileManager.default.createSymbolicLink(atPath: "\(shell.folder)/link", withDestinationPath: "target")
            for path in [existing, "\(shell.folder)/link"] { #expect(await shell.run("report", "demo", "--out", path).code == 73) }
            #expect(shell.simulator.scripts.all.isEmpty, "it should fail before collecting anything")

            let racing = shell.answeringJournals { _, _ in HostResult(printing: try shell.write("mine", to: "late")) }
            #expect(await racing.run("report", "demo", "--out", "\(shell.folder)/late", "--max-journals", "1").code == 73)
            for name in ["existing", "late"] { #expect(try String(contentsOfFile: "\(shell.folder)/\(name)", encoding: .utf8) == "mine") }
            #expect(!shell.exists("target"))
        }
    }

    @Test func rejectsBadArguments() async throws {
        try await Shell.withCluster { shell in
            let out = "\(shell.folder)/out"
            #expect(await shell.run("report", "other", "--out", out).code == 66)
            #expect(await shell.run("report", "demo", "--out", "\(out)/missing/x").code == 1)
            #expect(await shell.run("report", "demo", "--out", out, "--max-journals", "501").code == 64)
            #expect(await shell.run("report", "demo", "--out", "-").code == 64)
            #expect(!shell.exists("out"))
        }
    }

    @Test func deadMachineDoesNotHideTheOthers() async throws {
        try await Shell.withCluster { shell in
            shell.simulator.machine(controlPlane) { machine in
                machine.hangs = true
                machine.services[.apiserver] = .failed
            }
            let report = try await shell.report()
            #expect(report.journals == ["journals/\(worker).log"])
            #expect(report.run.messages.contains("not collected: journal of \(controlPlane): connecting: no answer"))
            #expect(try report.text("report.html").contains("1 unhealthy, 1 unknown"))
            try Golden.expect(report.text("summary.txt").replacing(SlipwayVersion.text, with: "VERSION"), equals: "report/summary.txt")
        }
    }

    @Test func doesNotContactStoppedMachines() async throws {
        try await Shell.withCluster { shell in
            await shell.expectSuccess("stop", "cluster", "demo", "--yes")
            shell.simulator.scripts.clear()
            let report = try await shell.report()
            #expect(shell.simulator.scripts.all.isEmpty)
            #expect(try report.text("summary.txt").contains("journals of 2 machines: not running"))
            #expect(try report.text("report.html").contains("2 stopped"))
        }
    }

    @Test func worksWithoutTheKey() async throws {
        try await Shell.withCluster { shell in
            try shell.remove("key")
            let report = try await shell.report()
            #expect(report.journals.isEmpty && report.files["validation.txt"] == nil && !shell.exists("key"))
            #expect(try report.text("summary.txt").contains(/validation and journals: .*key/))
            #expect(try report.text("observation.json").contains("running"))
            #expect(try report.text("spec.yaml").contains("name: demo"))
            #expect(try report.text("report.html").contains("2 unknown"))
        }
    }

    @Test func readsJournalsWhenTheCloudIsUnreachable() async throws {
        try await Shell.withCluster { shell in
            let cloud = FakeCloud { $0.observe = { _ in throw SlipwayError(.unreachable, doing: "listing machines", cause: "no route") } }
            let report = try await collect(shell, cloud: cloud)
            #expect(report.validation == nil && report.omissions.map(\.item) == ["validation"])
            #expect(report.omissions.first?.reason == "listing machines: no route")
            #expect(report.journals.map(\.machine) == [controlPlane, worker])
        }
    }

    @Test func keepsRunLogsWhenTheStateIsDamaged() async throws {
        try await Shell.withCluster { shell in
            _ = try shell.write("{", to: "state/demo/state.json")
            let report = try await shell.report()
            #expect(try report.text("summary.txt").contains("spec, state, validation and journals: "))
            #expect(report.files.keys.contains { $0.hasPrefix("runs/") })
        }
    }

    @Test func includesOnlyTheNewestRuns() async throws {
        try await Shell.withCluster { shell in
            for number in 10..<22 { try shell.writeRunLog("3000\(number)-update", [RunEvent(.runStarted, at: 0)]) }
            let runs = try await shell.report().files.keys.filter { $0.hasPrefix("runs/") }.sorted()
            #expect(runs == (12..<22).map { "runs/3000\($0)-update.jsonl" })
        }
    }

    @Test func prefersTheJournalsOfUnhealthyMachines() async throws {
        try await Shell.withCluster { shell in
            shell.simulator.machine(worker) { $0.services[.kubelet] = .failed }
            let report = try await shell.report("--max-journals", "1")
            #expect(report.journals == ["journals/\(worker).log"])
            #expect(report.run.messages.contains("journal of \(controlPlane): over the limit of 1"))
        }
    }

    @Test func readsJournalsConcurrently() async throws {
        try await Shell.withCluster { shell in
            let (controlPlaneAsked, workerAsked) = (Interrupt(), Interrupt())
            let waiting = shell.answeringJournals { machine, _ in
                (machine == worker ? workerAsked : controlPlaneAsked).request()
                await (machine == worker ? controlPlaneAsked : workerAsked).wait()
                try Task.checkCancellation()
                return HostResult(printing: "ok")
            }
            let report = try await collect(waiting)
            #expect(report.journals.count == 2)
        }
    }

    @Test func givesUpOnASlowJournal() async throws {
        try await Shell.withCluster { shell in
            let slow = shell.answeringJournals { _, _ in
                try await Task.sleep(for: .seconds(3600))
                return HostResult(printing: "late")
            }
            let report = try await collect(slow, journalTime: .milliseconds(20))
            #expect(report.validation?.isHealthy == true)
            #expect(report.omissions.count { $0.reason.contains("timed out") } == 2)
        }
    }

    @Test func savesWhatItHasWhenInterrupted() async throws {
        try await Shell.withCluster { shell in
            let interrupting = shell.answeringJournals { _, _ in
                Interrupt.current?.request()
                throw CancellationError()
            }
            let report = try await interrupting.report(exitCode: 75)
            #expect(try report.text("summary.txt").contains("interrupted"))
            #expect(try report.text("validation.txt").contains("is healthy"))
        }
    }

    @Test func containsNoSecret() async throws {
        try await Shell.withCluster { original in
            var shell = original
            let (manifestValue, password, credential) = ("plum-pudding-for-two", "marzipan-and-nougat", "kXv2mQ8rTz5wLb9nPc4hJd7g")
            let secret = "{apiVersion: v1, kind: Secret, metadata: {name: db, namespace: default}, stringData: {dsn: \(manifestValue)}}"
            let file = try shell.write(password, to: "password")
            chmod(file, 0o600)
            await shell.expectSuccess(
                "login", "registry", "demo", "registry.example", "--username", "bob", "--password-file", file, "--yes")
            shell.environment["AWS_SECRET_ACCESS_KEY"] = credential
            // The commands reject a spec with secret data, but a report must not depend on that.
            let owner = LockInfo.current(operation: "a test", version: SlipwayVersion.text, context: shell.clock.context)
            try await shell.stateStore.withLock("demo", as: owner) { session in
                var cluster = try #require(await session.state).desired
                cluster.spec.manifests = [ManifestSpec(name: "shop", content: secret)]
                try await session.record(.desired(cluster))
            }

            let stored = try #require(try await shell.stateStore.readSecrets("demo")).filter { $0.key != "id" && !$0.key.hasSuffix(".crt") }
            let values = stored.values.map { $0.revealText() }.filter { $0.count > 8 } + [manifestValue, password, credential]
            #expect(values.count >= 11)
            let sanitized = "client-key=, client-cert-auth = true --client-cert-auth=true end"
            let leak = (values + values.map { Data($0.utf8).base64EncodedString() } + [sanitized]).joined(separator: "\n")
            try shell.writeRunLog("3000-update", [RunEvent(.stepStarted, "m", at: 0), RunEvent(.stepFailed, "m", at: 1, message: leak)])
            shell.simulator.machine("demo-nodes-a-1") { $0.services[.kubelet] = ServiceState(rawValue: manifestValue) }
            let leaking = shell.answeringJournals { machine, _ in
                guard machine == "demo-nodes-a-1" else { throw SlipwayError(.failed, doing: "connecting", cause: leak) }
                return HostResult(printing: leak)
            }

            let report = try await leaking.report()
            let needles = values.flatMap { $0.contains("\n") ? SecretEncodings.inLines($0) : SecretEncodings.of(Array($0.utf8)) }
            for (path, text) in report.files.merging(["the terminal": report.run.messages], uniquingKeysWith: { $1 }) {
                #expect(!needles.contains { Data(text.utf8).range(of: $0) != nil }, "\(path) has a secret")
            }
            for path in ["journals/demo-nodes-a-1.log", "runs/3000-update.jsonl", "summary.txt", "report.html"] {
                #expect(try report.text(path).contains(sanitized), "\(path)")
            }
            for path in ["spec.yaml", "state.json", "observation.json", "validation.json"] {
                #expect(try report.text(path).contains("[redacted]"), "\(path)")
            }
        }
    }

    private func collect(_ shell: Shell, cloud: (any Cloud)? = nil, journalTime: Duration = .seconds(120)) async throws -> ClusterReport {
        let simulator = shell.simulator
        let infrastructure = Infrastructure(
            cloud: cloud ?? simulator, hosts: shell.hosts ?? simulator, assets: { _, _ in simulator.assets },
            connect: { simulator.connect($0) })
        var limits = CollectReport.Limits()
        limits.journalTime = journalTime
        let context = OperationContext(run: shell.clock.context, store: shell.stateStore, infrastructure: { _ in infrastructure })
        return try await CollectReport(context, limits: limits)("demo")
    }
}
