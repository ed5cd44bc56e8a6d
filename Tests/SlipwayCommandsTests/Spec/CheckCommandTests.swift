import ClusterModel
import Foundation
import SimulatedCloud
import TestSupport
import Testing

@testable import SlipwayCommands

@Suite struct CheckCommandTests {
    private static let resize = "set pools.nodes.instanceType=local.medium"
    private static let local = MatrixCluster(provider: .local, controlPlaneCount: 1)

    private func run(_ command: String, timeout: Duration = .seconds(600)) async throws -> UserCheck.Result {
        try await CheckCommand(command: command, environment: ["PATH": "/usr/bin:/bin", "SLIPWAY_PASSPHRASE": "secret"])
            .run(UserCheck(cluster: "demo", machine: "demo-1", stage: .delete, timeout: timeout), kubeconfig: "kind: Config\n")
    }

    @Test func commandGetsTheKubeconfigButNotThePassphrase() async throws {
        let result = try await run(
            #"cat "$KUBECONFIG" "$KUBECONFIG" 3<&-; echo $SLIPWAY_MACHINE $SLIPWAY_STAGE $SLIPWAY_PASSPHRASE >&2; exit 3"#)
        #expect(result == .failed("exited with code 3", output: ["kind: Config", "kind: Config", "demo-1 delete"]))
    }

    @Test func hungCommandIsEnded() async throws {
        #expect(try await run("sleep 600", timeout: .milliseconds(200)) == .failed("was still running"))
    }

    @Test(arguments: ["rolling-update", "reconcile", "update", "upgrade", "patch", "rotate --authorities"])
    func failingCheckBlocksEveryDrain(command: String) async throws {
        // Local machines aren't patched.
        let cluster = command == "patch" ? MatrixCluster(provider: .aws, controlPlaneCount: 1) : Self.local
        try await cluster.withCopy { shell in
            if command == "update" { try await shell.require("set pools.nodes.count=2") }
            if ["rolling-update", "reconcile"].contains(command) { try await shell.require(Self.resize) }
            shell.offerUpgrades(["openssl"])
            let run = await shell.run(Shell.arguments("\(command) --yes --drain-timeout 6s --check") + ["echo degraded; false"])
            #expect(run.code == 77, "\(run.messages)")
            #expect(run.messages.contains("degraded"))
            #expect(shell.simulator.changes.all("api evict") + shell.simulator.changes.all("deleteMachine") == [])
        }
    }

    @Test func checkBeforeADeletionKeepsTheMachineInService() async throws {
        try await Self.local.withCopy { shell in
            try await shell.require(Self.resize)
            let roll = "rolling-update --yes --drain-timeout 30s --check"
            let run = await shell.run(Shell.arguments(roll) + ["test $SLIPWAY_STAGE = drain"])
            let nodes = shell.simulator.with { $0.networks.values.flatMap(\.nodes) }
            let serving = nodes.count(where: \.takesPods)
            #expect(run.code == 77)
            #expect(run.messages.contains("slipway set cluster demo pools.nodes.instanceType=local.small"), "\(run.messages)")
            #expect(serving == MatrixCluster.workerCount + 2)
            try await shell.require(roll, "true")
        }
    }

    @Test func deadMachineIsReplacedDespiteTheCheck() async throws {
        try await Self.local.withCopy { shell in
            shell.simulator.machine("demo-nodes-a-1") { $0.services[.kubelet] = .failed }
            try await shell.require("rolling-update --machine demo-nodes-a-1 --yes --drain-timeout 30s --check false")
            #expect(shell.simulator.changes.all("deleteMachine").count == 1)
        }
    }
}
