import Bootstrap
import ClusterModel
import Foundation
import SimulatedCloud
import StateStore
import Synchronization
import TestSupport
import Testing

/// Commands on a simulated cloud with Hetzner's traits: a floating address, a proxy on each worker, and a limit on requests.
@Suite struct FloatingAddressCloudTests {
    private static let three = MatrixCluster(provider: .hetzner, controlPlaneCount: 3)
    private static let one = MatrixCluster(provider: .hetzner, controlPlaneCount: 1)

    /// Records each change after which the address wasn't on a running API server, or its holder had rebooted.
    private final class AddressWatch: Sendable {
        private let seen = Mutex((boots: [String: Int](), outages: [String]()))
        var outages: [String] { seen.withLock { $0.outages } }

        func check(_ simulator: Simulator, after call: String) {
            let contents = simulator.with { $0 }
            let holder = contents.networks.values.first?.addressHolder.flatMap { contents.machines[$0] }
            seen.withLock { seen in
                let hasRebooted = holder.map { seen.boots[$0.record.name] ?? $0.boots != $0.boots } ?? false
                if holder?.services[.apiserver] != .active || hasRebooted { seen.outages.append(call) }
                seen.boots = contents.machines.mapValues(\.boots)
            }
        }
    }

    private func holder(in shell: Shell) -> String? { shell.simulator.with { $0.networks.values.first?.addressHolder } }

    /// Makes the holder stop responding, and returns its name.
    private func hangHolder(in shell: Shell) throws -> String {
        let name = try #require(holder(in: shell))
        shell.simulator.machine(name) { machine in
            machine.hangs = true
            for service in [NodeService.kubelet, .apiserver, .etcd] { machine.healthyAt[service] = .distantFuture }
        }
        return name
    }

    private func expectNoOutage(in shell: Shell, during line: String) async throws {
        let watch = AddressWatch()
        shell.simulator.fail { [simulator = shell.simulator] call, isDone in
            if isDone { watch.check(simulator, after: call) }
            return nil
        }
        defer { shell.simulator.fail(nil) }
        try await shell.require(line)
        #expect(watch.outages == [])
        #expect(!shell.simulator.changes.all("moveAddress").isEmpty)
    }

    @Test func rollOfTheControlPlaneKeepsUsersAndWorkersConnected() async throws {
        try await Self.three.withCopy { shell in
            try #require(await shell.run("replace", "-f", try shell.write(Self.three.spec(.controlPlaneSize), to: "larger.yaml")).code == 0)
            try await expectNoOutage(in: shell, during: "rolling-update --yes")
            let store = FileStateStore(root: "\(shell.folder)/state", keyFile: KeyFile(path: "\(shell.folder)/key"))
            let state = try #require(try await store.readState("demo"))
            // The last machine to leave was still in the state when the list was sent, so only its beginning may differ.
            let current = APIServerList.text(of: state)
            for worker in shell.machines(.worker) {
                let list = shell.simulator.with { $0.machines[worker.name]?.files[APIServerList.path]?.text } ?? ""
                #expect(list.hasSuffix(current), "\(worker.name): \(list)")
            }
        }
    }

    @Test func patchMovesTheAddressBeforeAReboot() async throws {
        try await Self.three.withCopy { shell in
            shell.offerUpgrades(["linux-image-amd64"])
            try await expectNoOutage(in: shell, during: "patch --pool control-plane --yes")
        }
    }

    @Test func upgradeKeepsTheAddressOnARunningServer() async throws {
        try await Self.three.withCopy { shell in
            try await expectNoOutage(in: shell, during: "upgrade --yes")
            let machines = await shell.run("get", "machines", "demo").output
            #expect(machines.contains("\(MatrixCluster.releases[1])") && !machines.contains("\(MatrixCluster.releases[0])"), "\(machines)")
            try await shell.require("validate")
        }
    }

    @Test func validateReportsAnUnassignedAddressAndUpdateAssignsIt() async throws {
        try await Self.one.withCopy { shell in
            shell.simulator.network(try shell.uid) { $0.addressHolder = nil }
            let report = await shell.run(Shell.arguments("validate -o json"))
            #expect(report.code == 2)
            #expect(report.output.contains("the address in kubeconfigs"), "\(report.output)")
            try await shell.require("update --yes")
            try await shell.require("validate")
        }
    }

    @Test func updateMovesTheAddressOffADeadMachine() async throws {
        try await Self.three.withCopy { shell in
            let dead = try hangHolder(in: shell)
            _ = await shell.run(Shell.arguments("update --yes"))
            #expect(try #require(holder(in: shell)) != dead)
        }
    }

    @Test func keeperMovesTheAddressInItsFirstRound() async throws {
        try await Self.three.withCopy { shell in
            let dead = try hangHolder(in: shell)
            _ = await shell.runKeeper(rounds: 1)
            #expect(try #require(holder(in: shell)) != dead)
        }
    }

    @Test func keeperMovesTheAddressWhileACommandHasTheLock() async throws {
        try await Self.three.withCopy { shell in
            let dead = try hangHolder(in: shell)
            let store = FileStateStore(root: "\(shell.folder)/state", keyFile: KeyFile(path: "\(shell.folder)/key"))
            let owner = LockInfo.current(operation: "rolling-update", version: SlipwayVersion.text, context: shell.clock.context)
            try await store.lock("demo", as: owner, timeout: .zero) { _ in }.releasing { _ = await shell.runKeeper(rounds: 1) }
            #expect(try #require(holder(in: shell)) != dead)
        }
    }

    @Test func idleKeeperObservesTheCloudEveryTwoMinutes() async throws {
        try await Self.three.withCopy { shell in
            _ = await shell.runKeeper(rounds: 24, every: .seconds(15))
            #expect(shell.simulator.calls[.observe] == 3)
            #expect(shell.simulator.changes.all == [])
        }
    }

    @Test func stoppedClusterStartsWithItsAddress() async throws {
        try await Self.one.withCopy { shell in
            try await shell.require("stop --yes")
            try await shell.require("start --yes")
            try await shell.require("validate")
            #expect(shell.simulator.changes.all("moveAddress") == [])
        }
    }

    @Test func machineWithoutItsPrivateAddressFailsBeforeAnythingIsInstalled() async throws {
        try await Self.one.withCopy { shell in
            var shell = shell
            shell.hosts = AlteredHosts(shell.simulator) { request, result in
                request.name == .checkAddress ? HostResult(exitStatus: 1, output: Array("enp7s0 DOWN".utf8), errorOutput: []) : result
            }
            try await shell.require("set pools.nodes.count=5")
            let run = await shell.run(Shell.arguments("update --yes"))
            #expect(
                run.code == 1 && run.messages.contains("no interface of the machine has") && run.messages.contains("enp7s0 DOWN"), "\(run)")
            #expect(!run.messages.contains(/ok +install-binaries/), "\(run)")
        }
    }

    @Test func soldOutTypeFailsUnlessThePoolListsAnother() async throws {
        try await Self.one.withCopy { shell in
            shell.simulator.sellOut(["cpx22"], in: "fsn1")
            let more = Self.one.spec(.more)
            let failed = await shell.run(Shell.arguments("update --yes -f") + [try shell.write(more, to: "more.yaml")])
            #expect(failed.code == 1)
            #expect(failed.messages.contains("no cpx22"), "\(failed.messages)")
            let fallback = more.replacing("{name: nodes, ", with: "{name: nodes, otherInstanceTypes: [cpx32], ")
            try await shell.require("update --yes -f", try shell.write(fallback, to: "fallback.yaml"))
            #expect(shell.machines(.worker).map(\.instanceType).sorted() == ["cpx22", "cpx22", "cpx22", "cpx32"])
            try await shell.require("validate")
        }
    }

    @Test func updateRepairsAWorkerThatMissedTheListOfAPIServers() async throws {
        try await Self.one.withCopy { shell in
            let worker = try #require(shell.machines(.worker).first).name
            let current = shell.simulator.with { $0.machines[worker]?.files[APIServerList.path] }
            shell.simulator.machine(worker) { $0.files[APIServerList.path] = SimulatedFile("10.244.9.0/24 10.240.0.99 control-plane\n") }
            let report = await shell.run(Shell.arguments("validate -o json"))
            #expect(report.code == 2 && report.output.contains("its list of API servers is outdated"), "\(report.output)")
            try await shell.require("update --yes")
            #expect(shell.simulator.with { $0.machines[worker]?.files[APIServerList.path] } == current)
            try await shell.require("update --detailed-exit-code")
        }
    }

    @Test func updateMakesTheControlPlaneAnswerOnAnotherAddress() async throws {
        try await Self.three.withCopy { shell in
            let names = shell.machines(.controlPlane).map(\.name)
            func files(_ path: String) -> [String] {
                names.map { name in shell.simulator.with { $0.machines[name]?.files[path]?.text } ?? "" }
            }
            let before = files("/etc/kubernetes/pki/apiserver.crt")
            shell.simulator.network(try shell.uid) { network in
                network.record.accessAddress = "203.0.113.99"
                network.addressHolder = nil
            }
            try await shell.require("update --yes")
            #expect(files(FloatingAddressUnit.path).allSatisfy { $0.contains(" 203.0.113.99/32 ") })
            #expect(Set(files("/etc/kubernetes/pki/apiserver.crt")).isDisjoint(with: before))
            try await shell.require("validate")
            try await shell.require("update --detailed-exit-code")
        }
    }

    @Test func waitingValidationObservesTheCloudThreeTimesAMinute() async throws {
        try await Self.one.withCopy { shell in
            shell.simulator.network(try shell.uid) { $0.addressHolder = nil }
            #expect(await shell.run(Shell.arguments("validate --wait 2m")).code == 2)
            let count: Int = shell.simulator.calls[.observe] ?? 0
            #expect((2...8).contains(count))
        }
    }
}
