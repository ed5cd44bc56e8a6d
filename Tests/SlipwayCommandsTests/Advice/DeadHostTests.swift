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
            #expect(advice.contains("then restore it from the remaining data: slipway restore cluster demo"), "\(advice)")
            let start = shell.clock.now
            try await run("update --yes", in: shell, exits: 69)
            #expect(shell.clock.now.timeIntervalSince(start) < 60, "nothing waits for an API that has no quorum")

            try await remove(second, following: advice, in: shell)
            try await run("restore --yes", in: shell)
            try await run("validate --wait 2m", in: shell)
            #expect(voters(in: shell) == 1)
        }
    }

    private func set(_ condition: HostCondition, of machines: [String], in shell: Shell) throws {
        shell.simulator.network(try shell.uid) { $0.hostConditions = Dictionary(uniqueKeysWithValues: machines.map { ($0, condition) }) }
    }

    /// Removes the last control plane host while it is down, and returns the name of its machine.
    private func removeDeadHost(in shell: Shell) async throws -> String {
        let dead = try await killLastControlPlaneHost(in: shell)
        try await remove(dead, following: try await run("update", in: shell), in: shell)
        try set(.silent, of: [dead], in: shell)
        let text = try await run("update --yes", in: shell)
        #expect(text.contains(Self.keys) && text.contains("its host stays as it is"), "\(text)")
        return dead
    }

    private static let keys = "192.0.2.3 was removed while it didn't answer, and still has the cluster's keys"

    private func clean(_ arguments: String..., in shell: Shell) async -> Int32 {
        await shell.run(["clean", "host", "demo"] + arguments).code
    }

    @Test(arguments: [true, false]) func removedHostThatReturnsFailsValidationUntilItIsCleaned(byUpdate: Bool) async throws {
        try await Self.cluster.withCopy { shell in
            let dead = try await removeDeadHost(in: shell)
            #expect(try await run("validate", in: shell).contains(Self.keys))
            #expect(await clean("192.0.2.3", "--yes", in: shell) == 69)
            #expect(await clean("192.0.2.1", "--yes", in: shell) == 77)
            #expect(await clean("192.0.2.9", "--yes", in: shell) == 66)

            try set(.running, of: [dead], in: shell)
            #expect(await clean("192.0.2.3", in: shell) == 0)
            #expect(await clean("192.0.2.3", "--forget", "--yes", in: shell) == 77)
            #expect(try await run("validate", in: shell, exits: 2).contains("slipway clean host demo 192.0.2.3 --yes"))
            if !byUpdate {
                try await shell.require("set", "pools.nodes.count=1")
                #expect(await clean("192.0.2.3", "--yes", in: shell) == 0)
                #expect(shell.machines(.worker).count == MatrixCluster.workerCount, "the stored change stays pending")
                #expect(await shell.run("get", "hosts", "demo").output.contains(/192.0.2.3 +cleaned/))
                try await shell.require("set", "pools.nodes.count=\(MatrixCluster.workerCount)")
            }
            try await run("update --yes", in: shell)
            #expect(try await !run("validate", in: shell).contains("removed"))
            #expect(await shell.run("get", "hosts", "demo").output.contains(/192.0.2.3 +cleaned/))
        }
    }

    @Test func warningAboutKeysLastsUntilAllOfThemAreRotated() async throws {
        try await Self.cluster.withCopy { shell in
            _ = try await removeDeadHost(in: shell)
            try await run("rotate --encryption-key --yes", in: shell)
            let flags = "--authorities --service-account-key --yes"
            #expect(try await run("validate", in: shell).contains("slipway rotate cluster demo \(flags)"))
            try await run("rotate \(flags)", in: shell)
            #expect(try await !run("validate", in: shell).contains(Self.keys))
        }
    }

    @Test func removedHostOutlastsTheStateUntilItIsForgotten() async throws {
        try await Self.cluster.withCopy { shell in
            _ = try await removeDeadHost(in: shell)
            let file = try shell.write(await shell.run("get", "spec", "demo").output, to: "current.yaml")
            for forgets in [false, true] {
                if forgets { #expect(await clean("192.0.2.3", "--forget", "--yes", in: shell) == 0) }
                try FileManager.default.removeItem(atPath: "\(shell.folder)/state/demo/state.json")
                #expect(try await run("update --recover -f \(file)", in: shell).contains(Self.keys) != forgets)
            }
        }
    }

    @Test func deleteNamesARemovedHostAndStopsAtASilentOne() async throws {
        try await Self.cluster.withCopy { shell in
            _ = try await removeDeadHost(in: shell)
            _ = try await killLastControlPlaneHost(in: shell)
            #expect(try await run("delete", in: shell).contains("192.0.2.3 was removed earlier"))
            let count = shell.simulator.with { $0.machines.count }
            #expect(try await run("delete --yes", in: shell, exits: 69).contains("--forget-machines"))
            #expect(shell.simulator.with { $0.machines.count } == count)
        }
    }

    @Test func twoDeadHostsGetOneAdviceAndARestoreWithTheFile() async throws {
        try await Self.cluster.withCopy { shell in
            let dead = shell.machines(.controlPlane).dropFirst().map(\.name)
            for machine in dead { try await MatrixSituation.controlPlaneHung.arrange(Self.cluster, machine: machine, in: shell) }
            let advice = "if 192.0.2.2 and 192.0.2.3 are gone for good, remove their lines from the spec and set controlPlane.count to 1"
            for (line, code) in [("validate", Int32(2)), ("update --yes", 69), ("restore", 69)] {
                let text = try await run(line, in: shell, exits: code)
                #expect(text.contains(advice) && text.contains("slipway restore cluster demo"), "\(text)")
                #expect(!text.contains("count to 2"), "\(text)")
            }

            let file = try shell.write(MatrixCluster(provider: .hosts, controlPlaneCount: 1).spec(), to: "one.yaml")
            shell.simulator.with { contents in for machine in dead { contents.machines[machine] = nil } }
            try set(.silent, of: dead, in: shell)
            #expect(try await run("update -f \(file) --yes", in: shell, exits: 77).contains("slipway restore cluster demo -f \(file)"))
            #expect(try await run("restore -f \(file) --yes", in: shell).contains("as a second cluster"))
            try await run("validate --wait 2m", in: shell)
            #expect(voters(in: shell) == 1)
        }
    }

    @Test func newClusterClosesItsPortsAndKeepsTheSetting() async throws {
        try await Self.cluster.withCopy { shell in
            let file = try shell.write(Self.cluster.spec(), to: "demo.yaml")
            #expect(try await !run("update -f \(file) --yes", in: shell).contains("firewall"))
            #expect(await shell.run("get", "spec", "demo").output.contains("firewall: true"))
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
