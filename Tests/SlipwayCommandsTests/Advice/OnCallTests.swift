import ClusterModel
import Foundation
import SimulatedCloud
import TestSupport
import Testing

@testable import Operations

@Suite struct OnCallTests {
    @Test func journalKeepsLinesOfOneMessageTogetherAndDropsControlCharacters() {
        let output = "cut off\n17.500000 etcd[9]: first\n          second\n18.000000 kubelet[3]: \u{1B}]0;title\u{7}\n-- cursor: s=1;i=2\n"
        let page = JournalQuery.page(from: output, of: "a")
        #expect(page.cursor == "s=1;i=2" && page.entries.map(\.time.timeIntervalSince1970) == [17.5, 18])
        #expect(page.entries.first?.text == "etcd[9]: first\n    second" && page.entries.last?.text.contains("\u{1B}") == false)
    }

    @Test func cursorFromAMachineStaysOneWord() {
        let script = JournalQuery(units: ["etcd"], since: Seconds(60)).script(after: "s=1; reboot").text
        #expect(script.contains("'--after-cursor=s=1; reboot'") && !script.contains("--since"), "\(script)")
    }

    @Test func rotationThatARecoveryReopensIsPreviewedAndEnded() async throws {
        try await Shell.withCluster { shell in
            try FileManager.default.copyItem(atPath: "\(shell.folder)/state", toPath: "\(shell.folder)/older")
            try await shell.require("rotate --encryption-key --yes")
            try shell.remove("state")
            try FileManager.default.moveItem(atPath: "\(shell.folder)/older", toPath: "\(shell.folder)/state")
            let recovery = await shell.run(Shell.arguments("update --recover"))
            #expect(recovery.messages.contains("a key rotation may be unfinished"), "\(recovery)")
            let preview = await shell.run(Shell.arguments("rotate"))
            #expect(preview.code == 0 && preview.messages.contains("--yes continues the rotation"), "\(preview)")
            try await shell.require("rotate --yes")
            #expect(await shell.run(Shell.arguments("rotate")).code == 64)
        }
    }

    @Test func logsRefuseBadInputAndReportAMachineThatIsDown() async throws {
        try await Shell.withCluster { shell in
            #expect(await shell.run("logs").code == 0)
            #expect(await shell.run("logs", "demo", "--machine", "nobody").code == 66)
            #expect(await shell.run("logs", "demo", "--unit", "a;b").code == 64)
            let worker = try #require(shell.machines(.worker).first).name
            shell.simulator.with { $0.machines[worker] = nil }
            let run = await shell.run("logs", "demo")
            #expect(run.code == 69 && run.messages.contains(worker), "\(run)")
            #expect(await shell.run("logs", "demo", "--machine", "control-plane").code == 0)
        }
    }

    @Test(arguments: [CloudProvider.local, .aws, .hosts]) func repairFailsIfTheServiceKeepsCrashing(on provider: CloudProvider) async throws
    {
        try await MatrixCluster(provider: provider, controlPlaneCount: 1).withCopy { shell in
            shell.simulator.machine(try #require(shell.machines(.worker).first).name) {
                ($0.services[.kubelet], $0.crashes) = (.activating, 0)
            }
            let run = await shell.run(Shell.arguments("update --yes"))
            #expect(run.code == 1 && run.messages.contains("it keeps crashing") && run.messages.contains("a line of the log"), "\(run)")
        }
    }

    @Test(arguments: [CloudProvider.local, .aws, .hetzner, .hosts]) func monitoringComesAndGoesWithItsSetting(on provider: CloudProvider)
        async throws
    {
        try await MatrixCluster(provider: provider, controlPlaneCount: 1).withCopy { shell in
            func digests() -> Set<String?> { shell.simulator.with { Set($0.machines.values.map(\.specDigest)) } }
            let before = digests()
            for isOn in [true, false] {
                try await shell.require("set monitoring.controlPlane=\(isOn)")
                try await shell.require("update --yes")
                let objects = shell.simulator.with { $0.networks.values.flatMap(\.objects.keys) }
                let services = objects.filter { $0.contains(/^Service.*-metrics$/) }
                #expect(services.count == (isOn ? 4 : 0) && (isOn ? digests().isDisjoint(with: before) : digests() == before))
            }
        }
    }

    @Test func monitoringNeedsTheHostsFirewall() async throws {
        try await MatrixCluster(provider: .hosts, controlPlaneCount: 1).withCopy { shell in
            let run = await shell.run("set", "cluster", "demo", "monitoring.controlPlane=true", "cloud.hosts.firewall=false")
            #expect(run.code == 65 && run.messages.contains("anyone could read the metrics"), "\(run)")
        }
    }
}
