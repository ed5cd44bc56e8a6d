import ClusterModel
import SimulatedCloud
import TestSupport
import TestTiers
import Testing

/// No command may take an API that only this computer can't reach for one that is down.
@Suite(.tier(.sampled)) struct BlockedAPITests {
    private static let diagnosis = "this computer can't reach the API"
    private static let clusters = (MatrixCluster.all + MatrixCluster.onHetzner).filter { $0.controlPlaneCount == 3 }

    private func text(of words: (Shell) throws -> [String], on cluster: MatrixCluster, isBlocked: Bool) async throws -> (Int32, String) {
        try await cluster.withCopy { original in
            var shell = original
            shell.isAPIBlocked = isBlocked
            shell.environment["EDITOR"] = "true"
            shell.width = 1000
            let run = await shell.run(try words(shell))
            return (run.code, run.output + run.messages)
        }
    }

    private func controlPlane(in shell: Shell) async throws -> [String] {
        let machines = try await shell.simulator.listMachines(ClusterIdentity(name: "demo", uid: try shell.uid))
        return machines.filter { $0.role == .controlPlane }.map(\.name)
    }

    /// Every command on AWS, and a sample on the other providers.
    private static let cases: [(SampleCommand, MatrixCluster)] = clusters.flatMap { cluster in
        let commands = SampleCommand.all.filter { $0.options["--state"] != nil }
        return TestDepth.sample(commands, oneIn: cluster.provider == .aws ? 1 : 6).map { ($0, cluster) }
    }

    @Test(arguments: cases) func commandThatFailsBecauseOfItSaysSo(_ command: SampleCommand, _ cluster: MatrixCluster) async throws {
        func words(in shell: Shell) throws -> [String] {
            _ = try shell.write(cluster.spec(.more), to: "demo.yaml")
            return command.words(with: [["--file", "FOLDER/demo.yaml"], ["--yes"]], in: shell)
        }
        let (code, output) = try await text(of: words, on: cluster, isBlocked: true)
        guard code != 0, !output.contains(Self.diagnosis) else { return }
        let (usualCode, _) = try await text(of: words, on: cluster, isBlocked: false)
        #expect(code == usualCode, "\(output)")
    }

    @Test(arguments: [[], ["--lose", "any"]]) func rehearsalIsRefused(options: [String]) async throws {
        let (code, output) = try await text(of: { _ in ["rehearse", "demo"] + options }, on: Self.clusters[0], isBlocked: true)
        #expect(code == 69 && output.contains(Self.diagnosis), "\(output)")
    }

    @Test(arguments: clusters) func deadMachineIsNotBlamed(_ cluster: MatrixCluster) async throws {
        try await cluster.withCopy { original in
            var shell = original
            shell.isAPIBlocked = true
            shell.width = 1000
            let dead = try #require(try await controlPlane(in: shell).last)
            shell.simulator.machine(dead) { $0.record.status = .stopped }
            let run = await shell.run("validate", "cluster", "demo")
            #expect(run.code == 2 && run.output.contains(Self.diagnosis) && run.output.contains(dead), "\(run)")
            #expect(run.output.firstMatch(of: /api +FAILED +caused by/) == nil, "\(run)")
            #expect(!run.output.contains("fix the API server"), "\(run)")
        }
    }

    @Test(arguments: clusters) func stoppedServersAreNotCalledBlocked(_ cluster: MatrixCluster) async throws {
        try await cluster.withCopy { shell in
            for name in try await controlPlane(in: shell) {
                shell.simulator.machine(name) { $0.services[.apiserver] = .failed }
            }
            let run = await shell.run("validate", "cluster", "demo")
            #expect(run.code == 2 && !run.output.contains("this computer"), "\(run)")
        }
    }

    @Test func firstApplyNamesTheAccessListAndShowsNoLog() async throws {
        let cluster = MatrixCluster(provider: .aws, controlPlaneCount: 1)
        try await Shell.with(simulator: Simulator(provider: .aws, versions: MatrixCluster.releases)) { original in
            var shell = original
            shell.isAPIBlocked = true
            shell.width = 1000
            let run = await shell.run("apply", "-f", try shell.write(cluster.spec(), to: "demo.yaml"), "--yes")
            #expect(run.code == 1 && run.messages.contains(Self.diagnosis) && run.messages.contains("spec.access.api"), "\(run)")
            #expect(!run.messages.contains("a line of the log") && !run.messages.contains("journalctl"), "\(run)")
        }
    }
}
