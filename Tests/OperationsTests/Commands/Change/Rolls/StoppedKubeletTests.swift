import Bootstrap
import ClusterModel
import Foundation
import Planning
import SimulatedCloud
import Synchronization
import TestSupport
import Testing

@testable import Operations

/// Commands on a cluster in which a kubelet has just stopped, so that its node and pods still show as ready. The harness's monitor fails
/// a test in which a command takes an application's last pod.
@Suite struct StoppedKubeletTests {
    private static let first = Harness.worker
    private static let second = "demo-nodes-a-2"
    private static let unit = "/etc/systemd/system/kubelet.service"
    private static let cluster = CreatedCluster(Fixtures.cluster(workers: 2)) { harness in
        harness.simulator.network(try await harness.uid) { $0.pods = [] }
    }

    private func deploy(_ workload: Simulator.Workload, on nodes: [String] = [], in harness: Harness) async throws {
        harness.simulator.network(try await harness.uid) { $0.deploy(workload, on: nodes) }
    }

    private func deleteKubeletUnit(on node: String, in harness: Harness) {
        harness.simulator.machine(node) { machine in
            machine.files[Self.unit] = nil
            machine.damagedFiles = [Self.unit]
            machine.services[.kubelet] = nil
            machine.seemsReadyUntil = harness.clock.now.addingTimeInterval(90)
        }
    }

    /// Stops a node's kubelet right after the first change that starts with `trigger`.
    private func stopKubelet(on node: String, after trigger: String, in harness: Harness) {
        let isStopped = Mutex(false)
        harness.simulator.fail { [simulator = harness.simulator, clock = harness.clock] call, isDone in
            guard isDone, call.hasPrefix(trigger), !isStopped.withLock({ $0 }) else { return nil }
            isStopped.withLock { $0 = true }
            simulator.machine(node) { machine in
                machine.services[.kubelet] = .inactive
                machine.seemsReadyUntil = clock.now.addingTimeInterval(90)
            }
            return nil
        }
    }

    private func resize(_ harness: Harness, isInPlace: Bool, selection: RollSelection = .differing) async throws {
        var spec = Fixtures.cluster(workers: 2)
        spec.spec.pools[0].instanceType = "local.medium"
        if isInPlace { spec.spec.pools[0].update.strategy = .inPlace }
        _ = try await RollCluster(harness.context)("demo", spec: spec, options: .init(selection: selection), yes: true) { _ in }
    }

    private func resizedCount(_ harness: Harness) -> Int {
        harness.simulator.with { $0.machines.values.count { $0.record.role == .worker && $0.record.instanceType == "local.medium" } }
    }

    private static func readyPods(_ simulator: Simulator) -> [String] {
        simulator.with { $0.networks.values.flatMap(\.pods) }.filter(\.isServing).map(\.name)
    }

    // MARK: Health

    @Test func trafficSummaryNamesTheNodeThatWasNotChecked() async throws {
        try await Self.cluster.copy { harness in
            deleteKubeletUnit(on: Self.first, in: harness)
            let report = try await ValidateCluster(harness.context)("demo")
            let traffic = report.conditions.first { $0.name == .traffic }
            #expect(traffic?.summary == "2 of 3 nodes reachable; not checked: \(Self.first)")
            #expect(traffic?.passed == true)
            #expect(!report.isHealthy)
        }
    }

    // MARK: Updates

    /// - Parameter isNoticed: whether Kubernetes marks the node as not ready while its files are repaired.
    @Test(arguments: [false, true]) func updateStartsKubeletWithoutWaitingForItsPods(isNoticed: Bool) async throws {
        try await Self.cluster.copy { harness in
            try await deploy(Simulator.Workload("web"), on: [Self.first, Self.second], in: harness)
            let before = Self.readyPods(harness.simulator)
            deleteKubeletUnit(on: Self.first, in: harness)
            harness.simulator.fail { [simulator = harness.simulator] call, isDone in
                if isNoticed, isDone, call.contains(Self.first) { simulator.machine(Self.first) { $0.seemsReadyUntil = nil } }
                return nil
            }
            let start = harness.clock.now
            try await harness.update()
            let seconds = harness.clock.now.timeIntervalSince(start)
            let kubelet: ServiceState? = harness.simulator.with { $0.machines[Self.first]?.services[.kubelet] }
            #expect(seconds < 30)
            #expect(kubelet == .active)
            if !isNoticed { #expect(Self.readyPods(harness.simulator) == before) }
        }
    }

    @Test func deletedFileIsNotJustCalledChanged() async throws {
        try await Self.cluster.copy { harness in
            deleteKubeletUnit(on: Self.first, in: harness)
            let unit = Self.unit
            let problems = try await harness.validate()["content"]
            let reasons: [String] = try await harness.update(yes: false).plan.steps.compactMap(\.reason.old)
            #expect(problems == ["host/\(Self.first): files are missing or were changed: \(unit)"])
            #expect(reasons.contains("missing or changed on the machine: \(unit)"))
        }
    }

    @Test func nodeDoesNotRestartTogetherWithTheOnlyOtherOne() async throws {
        try await Self.cluster.copy { harness in
            try await deploy(Simulator.Workload("web"), on: [Self.first, Self.second], in: harness)
            deleteKubeletUnit(on: Self.first, in: harness)
            harness.simulator.machine(Self.second) { $0.damagedFiles = [NodePaths.containerdConfiguration] }
            let installing = Mutex<Set<String>>([])
            let turns = Mutex<[String]>([])
            harness.events.watch { event in
                guard event.action == .installContent, let node = event.address?.name else { return }
                if event.kind == .stepStarted { installing.withLock { _ = $0.insert(node) } }
                if event.kind == .stepDone { installing.withLock { _ = $0.remove(node) } }
            }
            harness.simulator.fail { call, _ in
                let nodes: Set<String> = installing.withLock { $0 }
                guard !call.hasPrefix("api"), let node = nodes.first(where: { call.prefix(40).contains($0) }) else { return nil }
                turns.withLock { if $0.last != node { $0.append(node) } }
                return nil
            }
            try await harness.update()
            let order: [String] = turns.withLock { $0.sorted() }
            #expect(order == [Self.first, Self.second], "each node's changes are made in one go")
            #expect(Self.readyPods(harness.simulator).count == 2)
        }
    }

    // MARK: Rolling updates

    @Test(arguments: [false, true]) func lastPodStaysUntilItsReplacementIsReady(isInPlace: Bool) async throws {
        try await Self.cluster.copy { harness in
            var web = Simulator.Workload("web")
            web.startSeconds = 20
            try await deploy(web, on: [Self.first], in: harness)
            deleteKubeletUnit(on: Self.first, in: harness)
            let fewest = Mutex(2)
            harness.simulator.fail { [simulator = harness.simulator] call, isDone in
                guard isDone, call.hasPrefix("api evict") else { return nil }
                let count = Self.readyPods(simulator).count
                fewest.withLock { $0 = min($0, count) }
                return nil
            }
            try await resize(harness, isInPlace: isInPlace)
            let least: Int = fewest.withLock { $0 }
            #expect(least == 1)
            #expect(resizedCount(harness) == 2)
            #expect(Self.readyPods(harness.simulator).count == 2)
        }
    }

    @Test(arguments: [false, true]) func drainWaitsForReplacementsButNotForEvictedPods(isInPlace: Bool) async throws {
        try await Self.cluster.copy { harness in
            var web = Simulator.Workload("web")
            web.startSeconds = 15
            try await deploy(web, on: [Self.first, Self.second], in: harness)
            deleteKubeletUnit(on: Self.first, in: harness)
            try await resize(harness, isInPlace: isInPlace)
            let events: [RunEvent] = harness.events.all.filter { $0.action == .drainNode && $0.address?.name == Self.first }
            let seconds: Double = events.compactMap(\.duration).last ?? 0
            let lines: [String] = events.map(\.message)
            #expect(seconds >= 15 && seconds < 40)
            #expect(lines.contains("kubelet can't stop pods: not waiting for 1 pod to terminate"), "\(lines)")
            #expect(Self.readyPods(harness.simulator).count == 2)
        }
    }

    /// A database's pod there never terminates, so it can start elsewhere only once the machine is off and its node is deleted.
    @Test func machineWithoutContainerdIsStoppedBeforeItsNodeIsDeleted() async throws {
        try await Self.cluster.copy { harness in
            harness.simulator.machine(Self.first) { machine in
                machine.services[.containerd] = .inactive
                machine.seemsReadyUntil = harness.clock.now.addingTimeInterval(90)
            }
            try await resize(harness, isInPlace: false)
            let done = harness.events.all.filter { $0.kind == .stepDone && $0.address?.machine == Self.first }.compactMap(\.action)
            #expect(done.filter { [.startServices, .stopMachine, .deleteNode].contains($0) } == [.stopMachine, .deleteNode])
        }
    }

    /// The API shows its pods as they were before the stop, although none of them runs.
    @Test func workerThatFailsToStartIsDrainedWithoutWaitingForReplacements() async throws {
        try await Self.cluster.copy { harness in
            var web = Simulator.Workload("web")
            web.startSeconds = 100
            try await deploy(web, on: [Self.first, Self.first], in: harness)
            _ = try await StopCluster(harness.context)("demo", yes: true) { _ in }
            let uid = try await harness.uid
            // The monitor believes the API too.
            harness.simulator.monitor?.allow(.applicationsStayUp)
            harness.simulator.monitor?.allow(.podsRunAgain)
            harness.simulator.fail { [simulator = harness.simulator, clock = harness.clock] call, isDone in
                guard isDone, call.hasPrefix("run on \(Self.first)"), call.contains("systemctl enable"), call.contains("kubelet") else {
                    return nil
                }
                simulator.machine(Self.first) { machine in
                    machine.services[.kubelet] = .failed
                    machine.seemsReadyUntil = clock.now.addingTimeInterval(900)
                }
                simulator.network(uid) { network in
                    for index in network.pods.indices { network.pods[index].isReady = true }
                }
                return nil
            }
            try await resize(harness, isInPlace: false)
            let drain = harness.events.all.filter { $0.action == .drainNode && $0.address?.name == Self.first }
            #expect(harness.events.all.contains { $0.message.hasPrefix("going on without") })
            #expect(try #require(drain.compactMap(\.duration).last) < 60)
        }
    }

    /// The first plan only stops kubelet before it deletes the node, which would leave the old containers running.
    @Test func machineWhoseKubeletStopsDuringTheRollIsStoppedBeforeItsNodeIsDeleted() async throws {
        try await Self.cluster.copy { harness in
            try await deploy(Simulator.Workload("db", kind: .statefulSet), on: [Self.first, Self.second], in: harness)
            stopKubelet(on: Self.first, after: "createMachine", in: harness)
            harness.simulator.changes.clear()
            try await resize(harness, isInPlace: false)
            let expected = ["stopMachine \(Self.first)", "api delete node \(Self.first)", "api delete pod default/db-0"]
            let order: [String] = harness.simulator.changes.all.filter { expected.contains($0) }
            #expect(order == expected)
            #expect(resizedCount(harness) == 2)
            #expect(Self.readyPods(harness.simulator).count == 2)
        }
    }

    @Test func podWhoseKubeletStopsDuringTheRollDoesNotLetTheOtherOneGo() async throws {
        try await Self.cluster.copy { harness in
            try await deploy(Simulator.Workload("web"), on: [Self.first, Self.second], in: harness)
            stopKubelet(on: Self.second, after: "api patch node \(Self.first)", in: harness)
            harness.simulator.changes.clear()
            try await resize(harness, isInPlace: true)
            let resizes: [String] = harness.simulator.changes.all("resizeMachine")
            #expect(resizes == ["resizeMachine \(Self.second)", "resizeMachine \(Self.first)"])
            #expect(Self.readyPods(harness.simulator).count == 2)
        }
    }

    /// A StatefulSet replaces its pod only once the node is deleted, and the old containers must have stopped by then.
    @Test func replacementDoesNotWaitForAPodThatKubeletCannotStop() async throws {
        try await Self.cluster.copy { harness in
            try await deploy(Simulator.Workload("db", kind: .statefulSet), on: [Self.first, Self.second], in: harness)
            deleteKubeletUnit(on: Self.first, in: harness)
            harness.simulator.changes.clear()
            try await resize(harness, isInPlace: false)
            #expect(harness.simulator.changes.all.contains("stopMachine \(Self.first)"))
            #expect(resizedCount(harness) == 2)
            #expect(Self.readyPods(harness.simulator).count == 2)
        }
    }

    /// The healthy node can't be drained until the other one runs pods again.
    @Test func nodeWithoutKubeletIsChangedFirst() async throws {
        try await Self.cluster.copy { harness in
            try await deploy(Simulator.Workload("web"), on: [Self.first, Self.second], in: harness)
            try await deploy(Simulator.Workload("agent", kind: .daemonSet), in: harness)
            deleteKubeletUnit(on: Self.second, in: harness)
            harness.simulator.changes.clear()
            try await resize(harness, isInPlace: true)
            let stops: [String] = harness.simulator.changes.all.filter { $0.contains("systemctl stop kubelet.service") }
            #expect(stops.count == 1 && stops[0].hasPrefix("run on \(Self.first)"), "systemd can't stop a deleted unit: \(stops)")
            #expect(resizedCount(harness) == 2)
            #expect(Self.readyPods(harness.simulator).count == 4)
        }
    }

    @Test func machineWithTheLastPodOfADaemonSetRunsForAsLongAsThatServes() async throws {
        try await Self.cluster.copy { harness in
            var agent = Simulator.Workload("agent", kind: .daemonSet)
            agent.neverReady = 1
            try await deploy(agent, in: harness)
            deleteKubeletUnit(on: Self.first, in: harness)
            let start = harness.clock.now
            try await resize(harness, isInPlace: true, selection: .machine(Self.first))
            let seconds = harness.clock.now.timeIntervalSince(start)
            #expect(seconds >= 90 && seconds < 200)
            #expect(resizedCount(harness) == 1)
        }
    }
}
