import ClusterModel
import Foundation
import SimulatedCloud
import TestSupport
import Testing

/// One of three control plane hosts dies, and its owner has no spare.
@Suite struct DeadHostTests {
    private static let cluster = MatrixCluster(provider: .hosts, controlPlaneCount: 3)
    private static let twoNodes = "the control plane has 2 nodes"
    private static let outage = "the API does not answer until it is back"

    /// Runs a command on the cluster, and returns all that it prints as one line.
    @discardableResult
    private func run(_ line: String, in shell: Shell, exits code: Int32 = 0) async throws -> String {
        let run = await shell.run(Shell.arguments(line))
        let text = (run.output + run.messages).replacing(/\s+/, with: " ")
        try #require(run.code == code, "\(line): \(text)")
        return text
    }

    private static func hosts(_ numbers: [Int]) -> String {
        let entries = zip(numbers, ["a", "b", "c"]).map { "{address: 192.0.2.\($0), zone: local-\($1)}" }
        return "controlPlane.hosts=[\(entries.joined(separator: ", "))]"
    }

    private func killLastControlPlaneHost(in shell: Shell) async throws -> String {
        let machine = try #require(shell.machines(.controlPlane).last).name
        try await MatrixSituation.controlPlaneHung.arrange(Self.cluster, machine: machine, in: shell)
        return machine
    }

    /// Edits the spec as the advice says. The real provider then reports the silent host's machine as gone.
    private func remove(_ machine: String, following advice: String, in shell: Shell) async throws {
        let edit = try #require(advice.firstMatch(of: /remove its line from the spec and set controlPlane.count to (\d)/), "\(advice)")
        let count = try #require(Int(edit.1))
        try await shell.require("set", Self.hosts(Array(1...count)), "controlPlane.count=\(count)")
        shell.simulator.with { $0.machines[machine] = nil }
    }

    private func voters(in shell: Shell) -> Int { shell.simulator.with { $0.networks.values.flatMap(\.etcd.voters).count } }

    @Test func clusterIsMaintainedOnTwoHostsUntilThereIsAThird() async throws {
        try await Self.cluster.withCopy { shell in
            let dead = try await killLastControlPlaneHost(in: shell)
            let start = shell.clock.now
            let failure = try await run("update --yes", in: shell, exits: 69)
            #expect(shell.clock.now.timeIntervalSince(start) < 60, "nothing waits for the host")
            let others = [
                try await run("update", in: shell), try await run("validate", in: shell, exits: 2),
                try await run("patch --yes", in: shell, exits: 77), try await run("rolling-update --all --yes", in: shell, exits: 69),
            ]
            let refusal = await shell.run("delete", "machine", "demo", dead).messages.replacing(/\s+/, with: " ")
            #expect(refusal.contains("remove its line from the spec and set controlPlane.count to 2"), "\(refusal)")
            for text in others { #expect(text.contains("remove its line from the spec and set controlPlane.count to 2"), "\(text)") }

            try await remove(dead, following: failure, in: shell)
            #expect(try await run("update --yes", in: shell).contains(Self.twoNodes))
            #expect(voters(in: shell) == 2)
            #expect(try await run("validate", in: shell).contains(Self.twoNodes))

            for machine in shell.machines(.controlPlane) { shell.simulator.machine(machine.name) { $0.upgrades = ["linux-image-amd64"] } }
            #expect(try await run("patch --yes", in: shell).contains(Self.outage))
            #expect(shell.simulator.with { $0.machines.values.allSatisfy { $0.upgrades == nil && $0.needsReboot != true } })
            #expect(try await run("upgrade --yes", in: shell).contains(Self.outage))
            let releases: [String] = shell.simulator.with { $0.machines.values.compactMap(\.kubeletRelease) }
            #expect(Set(releases) == ["\(MatrixCluster.releases[1])"])

            try await shell.require("set", Self.hosts([1, 2, 4]), "controlPlane.count=3")
            try await run("update --yes", in: shell)
            #expect(voters(in: shell) == 3)
            #expect(try await !run("validate", in: shell).contains(Self.twoNodes))
            #expect(shell.simulator.monitor?.violations == [])
        }
    }

    @Test(arguments: [MachineRole.controlPlane, .worker]) func lostHostIsNotBlamedOnACloud(role: MachineRole) async throws {
        try await Self.cluster.withCopy { shell in
            let machine = try #require(shell.machines(role).last).name
            shell.simulator.with { $0.machines[machine] = nil }
            let texts = [try await run("update -v", in: shell), try await run("validate", in: shell, exits: 2)]
            for text in texts { #expect(text.contains("its host is gone or was wiped") && !text.contains("its cloud"), "\(text)") }
        }
    }

    @Test func secondDeadHostTakesARestore() async throws {
        try await Self.cluster.withCopy { shell in
            let first = try await killLastControlPlaneHost(in: shell)
            try await remove(first, following: try await run("update", in: shell), in: shell)
            try await run("update --yes", in: shell)

            let second = try await killLastControlPlaneHost(in: shell)
            let advice = try await run("validate", in: shell, exits: 2)
            #expect(advice.contains("then restore a backup: slipway restore cluster demo"), "\(advice)")
            let start = shell.clock.now
            try await run("update --yes", in: shell, exits: 69)
            #expect(shell.clock.now.timeIntervalSince(start) < 60, "nothing waits for an API that has no quorum")

            try await remove(second, following: advice, in: shell)
            try await run("restore --yes", in: shell)
            try await run("validate --wait 2m", in: shell)
            #expect(voters(in: shell) == 1)
        }
    }

    @Test func newClusterOnTwoHostsIsRefusedAndNotStored() async throws {
        try await Shell.with(simulator: Simulator(provider: .hosts, versions: MatrixCluster.releases)) { shell in
            let file = try shell.write(MatrixCluster(provider: .hosts, controlPlaneCount: 2).spec(), to: "demo.yaml")
            let checked = await shell.run("validate", "spec", "-f", file)
            #expect(checked.code == 0 && checked.messages.contains("even number"), "\(checked)")
            let refused = await shell.run("create", "cluster", "demo", "-f", file, "--yes")
            #expect(refused.code == 65 && refused.messages.contains("even number"), "\(refused)")
            #expect(shell.machines(.controlPlane).isEmpty && !shell.exists("state/demo/state.json"))
        }
    }

    @Test func oneHostDoesNotGrowToTwo() async throws {
        try await MatrixCluster(provider: .hosts, controlPlaneCount: 1).withCopy { shell in
            let file = try shell.write(MatrixCluster(provider: .hosts, controlPlaneCount: 2).spec(), to: "two.yaml")
            for command in [["replace"], ["update", "cluster", "demo", "--yes"]] {
                let refused = await shell.run(command + ["-f", file])
                #expect(refused.code == 65 && refused.messages.contains("even number"), "\(refused)")
            }
            #expect(shell.machines(.controlPlane).count == 1)
        }
    }
}
