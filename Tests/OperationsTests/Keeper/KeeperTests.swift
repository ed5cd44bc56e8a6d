import ClusterModel
import Foundation
import Planning
import SimulatedCloud
import StateStore
import Synchronization
import TestSupport
import TestTiers
import Testing

@testable import Operations

/// The keeper's loop, run one round at a time on the test clock.
@Suite(.tier(.sampled)) struct KeeperTests {
    private static let created = CreatedCluster(Fixtures.cluster(workers: 3))
    private static let successor = "demo-nodes-a-4"

    private func withCluster(_ body: (Harness) async throws -> Void) async throws {
        try await Self.created.copy { harness in
            // Advance the clock so that later runs sort after the create.
            try await harness.pass(3600)
            try await body(harness)
        }
    }

    @Test func lostWorkerIsReplacedInSecondRound() async throws {
        try await withCluster { harness throws in
            let keeper = harness.keeper()
            #expect(try await Inspect(harness.context).cluster("demo").keeper == nil)
            harness.remove(Harness.worker)
            #expect(try await harness.runRound(keeper) == .waiting)
            #expect(harness.simulator.changes.all.isEmpty)
            #expect(try await harness.runRound(keeper) == .watching, "\(keeper.status.detail)")
            #expect(try await harness.workers == ["demo-nodes-a-2", "demo-nodes-a-3", Self.successor])
            #expect(try await harness.validate() == [:])
            #expect(try await Inspect(harness.context).cluster("demo").keeper?.phase == "watching")
            let uid = try await harness.uid
            let objects: [JSONValue] = harness.simulator.with { $0.networks[uid].map { Array($0.objects.values) } ?? [] }
            let told = objects.filter { $0["kind"]?.text == "Event" }.compactMap { $0["involvedObject"]?["name"]?.text }
            #expect(told.sorted() == [Harness.worker, Self.successor])
        }
    }

    @Test func keeperOnlyReportsWithoutYes() async throws {
        try await withCluster { harness throws in
            let keeper = harness.keeper(acts: false)
            harness.remove(Harness.worker)
            #expect(try await harness.runRound(keeper, times: 2) == .wouldRepair)
            #expect(keeper.status.detail == "replace \(Harness.worker) (gone)")
            #expect(harness.simulator.changes.all.isEmpty)
            #expect(try await harness.store.keepers.list("demo").allSatisfy(NotesFile.paths(of: "demo").contains))
        }
    }

    @Test func stoppedWorkerIsStarted() async throws {
        try await withCluster { harness throws in
            let keeper = harness.keeper()
            try await harness.halt(Harness.worker)
            #expect(try await harness.runRound(keeper, times: 2) == .watching, "\(keeper.status.detail)")
            #expect(harness.simulator.changes.all("startMachine") == ["startMachine \(Harness.worker)"])
            #expect(try await harness.validate() == [:])
        }
    }

    /// `web` was on the stopped machine, and `api` was running when the repair began.
    @Test func repairEndsWithoutWaitingForApplications() async throws {
        try await withCluster { harness throws in
            let uid = try await harness.uid
            harness.simulator.network(uid) { network in
                network.deploy(Simulator.Workload("web"), on: [Harness.worker])
                network.deploy(Simulator.Workload("api"), on: ["demo-nodes-a-2"])
                network.workloads["web"]?.startSeconds = 600
            }
            let lastStep = Mutex(Date.distantPast)
            harness.events.watch { [simulator = harness.simulator, clock = harness.clock] event in
                guard event.kind == .runFinished else { return }
                lastStep.withLock { $0 = clock.now }
                simulator.network(uid) { network in
                    for index in network.pods.indices { network.pods[index].isReady = false }
                }
            }
            let keeper = harness.keeper()
            try await harness.halt(Harness.worker)
            #expect(try await harness.runRound(keeper, times: 2) == .watching, "\(keeper.status.detail)")
            let waited = harness.clock.now.timeIntervalSince(lastStep.withLock { $0 })
            #expect(waited < 60)
        }
    }

    @Test func frozenWorkerIsReplacedAfterTenMinutes() async throws {
        try await withCluster { harness throws in
            let keeper = harness.keeper()
            harness.freeze(Harness.worker)
            #expect(try await harness.watch(keeper, for: 570) == .waiting)
            #expect(harness.simulator.changes.all.isEmpty)
            #expect(try await harness.runRound(keeper, after: 30) == .watching, "\(keeper.status.detail)")
            #expect(try await harness.workers == ["demo-nodes-a-2", "demo-nodes-a-3", Self.successor])
            #expect(try await harness.validate() == [:])
        }
    }

    @Test func clockThatJumpsForwardReplacesNothing() async throws {
        try await withCluster { harness throws in
            let keeper = harness.keeper()
            harness.freeze(Harness.worker)
            #expect(try await harness.runRound(keeper, times: 2, after: 900) == .waiting)
            #expect(harness.simulator.changes.all.isEmpty)
        }
    }

    @Test(arguments: [true, false]) func deadKubeletIsRestartedAndThenItsMachineReplaced(restartHelps: Bool) async throws {
        try await withCluster { harness throws in
            let keeper = harness.keeper()
            func kill() { harness.simulator.machine(Harness.worker) { $0.services[.kubelet] = .failed } }
            kill()
            #expect(try await harness.watch(keeper, for: 285) == .waiting && harness.simulator.changes.all.isEmpty)
            try await harness.runRound(keeper)
            #expect(keeper.status.detail == "done: restart the kubelet of \(Harness.worker) (not ready)")
            if !restartHelps {
                kill()
                try await harness.watch(keeper, for: 300)
                #expect(keeper.status.detail == "done: replace \(Harness.worker) (not ready)")
            }
            #expect(try await harness.workers.contains(Harness.worker) == restartHelps)
            #expect(try await harness.validate() == [:])
        }
    }

    @Test func exemptNodeIsLeftAlone() async throws {
        try await withCluster { harness throws in
            try await harness.changeNode(Harness.worker) { $0.annotations["slipway.dev/repair-disabled"] = "true" }
            let keeper = harness.keeper()
            try await harness.halt(Harness.worker)
            #expect(try await harness.runRound(keeper, times: 2) == .waiting && harness.simulator.changes.all.isEmpty)
            try await harness.changeNode(Harness.worker) { $0.annotations["slipway.dev/repair-disabled"] = nil }
            #expect(try await harness.runRound(keeper) == .watching, "\(keeper.status.detail)")
        }
    }

    @Test func stopIsForgottenOnceTheClusterRunsAgain() async throws {
        try await withCluster { harness throws in
            _ = try await StopCluster(harness.context)("demo", yes: true) { _ in }
            let state = try await harness.state()
            // A command would leave a later run behind, so the machines are started from the cloud's console.
            for name in state.machines.keys {
                _ = try await harness.simulator.startMachine(state.identity, name: name)
            }
            let first = harness.keeper()
            #expect(try await harness.runRound(first) == .watching, "\(first.status.detail)")
            try await harness.halt(Harness.worker)
            let next = harness.keeper()
            try await harness.runRound(next, times: 2, after: 200)
            #expect(next.status.detail == "done: start \(Harness.worker) (stopped)", "\(next.status.phase)")
        }
    }

    @Test func olderStoreIsReportedBeforeAnyFault() async throws {
        try await withCluster { harness throws in
            let copy = try FolderCopy(of: harness.store.root)
            try await harness.update(Fixtures.cluster(workers: 4))
            try harness.restoreStore(copy)
            let keeper = harness.keeper()
            #expect(try await harness.runRound(keeper) == .needsPerson && keeper.status.detail.contains("older copy"))
        }
    }

    @Test func healthyClusterIsLoggedInToOnlyEveryTenMinutes() async throws {
        try await withCluster { harness throws in
            let keeper = harness.keeper()
            try await harness.runRound(keeper)
            harness.simulator.machine(Harness.controlPlaneNode) { $0.hangs = true }
            #expect(try await harness.runRound(keeper, after: 585) == .watching)
            #expect(try await harness.runRound(keeper) == .held)
        }
    }

    @Test func namedClusterThatVanishesIsHeld() async throws {
        try await withCluster { harness throws in
            let server = harness.server()
            let keeper = KeptCluster("demo", by: server, isNamed: true)
            try await harness.runRound(keeper)
            try await harness.delete()
            #expect(await keeper.round() && keeper.status.phase == .held)
            #expect(server.board.metrics.contains("slipway_keeper_needs_attention{cluster=\"demo\"} 1\n"))
            #expect(try await harness.store.keepers.list("demo") == [])
            #expect(await harness.keeper().round() == false)
        }
    }

    @Test func hungWorkerThatRecoversIsKept() async throws {
        try await withCluster { harness throws in
            let keeper = harness.keeper()
            harness.freeze(Harness.worker)
            harness.simulator.fail { what, _ in what.hasPrefix("createMachine") ? SlipwayError(.failed, doing: what, cause: "no room") : nil
            }
            #expect(try await harness.watch(keeper, for: 600) == .waiting, "\(keeper.status.detail)")
            #expect(try await harness.workers.contains(Self.successor))
            harness.simulator.fail(nil)
            harness.simulator.machine(Harness.worker) { thawed in
                thawed.hangs = false
                thawed.services[.kubelet] = .active
            }
            #expect(try await harness.runRound(keeper, times: 2, after: 600) == .watching, "\(keeper.status.detail)")
            #expect(try await harness.workers == [Harness.worker, "demo-nodes-a-2", "demo-nodes-a-3"])
            #expect(try await harness.validate() == [:])
        }
    }

    @Test func hungWorkerThatRecoversDuringRepairIsDrained() async throws {
        try await withCluster { harness throws in
            let keeper = harness.keeper()
            harness.simulator.network(try await harness.uid) { $0.deploy("web", replicas: 1) }
            let pods = harness.simulator.with { $0.networks.values.flatMap(\.pods) }.count { $0.node == Harness.worker }
            harness.freeze(Harness.worker)
            harness.simulator.fail { [simulator = harness.simulator] what, _ in
                guard what.hasPrefix("createMachine") else { return nil }
                simulator.machine(Harness.worker) { ($0.hangs, $0.services[.kubelet]) = (false, .active) }
                return nil
            }
            #expect(try await harness.watch(keeper, for: 600) == .watching, "\(keeper.status.detail)")
            #expect(pods > 0 && harness.simulator.changes.all("api evict").count == pods)
            #expect(try await harness.validate() == [:])
        }
    }

    /// A full update would log in to the other machine and rewrite its damaged file.
    @Test func repairTouchesNoOtherMachine() async throws {
        try await withCluster { harness throws in
            harness.simulator.machine("demo-nodes-a-2") { $0.damagedFiles = ["/etc/kubernetes/kubelet.yaml"] }
            harness.remove(Harness.worker)
            let keeper = harness.keeper()
            #expect(try await harness.runRound(keeper, times: 2) == .watching, "\(keeper.status.detail)")
            let left = try await harness.update(yes: false).plan.steps
            #expect(!left.isEmpty && left.allSatisfy { $0.address.name.hasPrefix("demo-nodes-a-2") })
        }
    }

    @Test func hungAndLostWorkersEachGetOwnReplacement() async throws {
        try await withCluster { harness throws in
            try await harness.update(Fixtures.cluster(workers: 4))
            let keeper = harness.keeper()
            harness.freeze(Harness.worker)
            try await harness.watch(keeper, for: 570)
            harness.remove("demo-nodes-a-2")
            try await harness.runRound(keeper, times: 3, after: 30)
            let replaced: [String] = try await harness.state().machines.values.compactMap { $0.definition.replaces }
            #expect(replaced.sorted() == [Harness.worker, "demo-nodes-a-2"], "\(keeper.status.detail)")
        }
    }

    enum Cause: CaseIterable, Sendable {
        case storm, noAPI, noLogin, stopped, stopInterrupted, paused, specStored, rollBegun
    }

    @Test(arguments: Cause.allCases) func keeperChangesNothingWhenRepairIsBlocked(_ cause: Cause) async throws {
        try await withCluster { harness throws in
            let wanted: KeeperStatus.Phase
            switch cause {
            case .storm:
                harness.freeze("demo-nodes-a-2")
                wanted = .held
            case .noAPI:
                harness.simulator.machine(Harness.controlPlaneNode) { $0.services[.apiserver] = .failed }
                wanted = .held
            case .noLogin:
                harness.simulator.machine(Harness.controlPlaneNode) { $0.hangs = true }
                wanted = .held
            case .stopped:
                _ = try await StopCluster(harness.context)("demo", yes: true) { _ in }
                wanted = .stopped
            case .stopInterrupted:
                harness.simulator.fail { what, _ in
                    what.hasPrefix("stopMachine") ? SlipwayError(.failed, doing: what, cause: "killed") : nil
                }
                _ = try? await StopCluster(harness.context)("demo", yes: true) { _ in }
                harness.simulator.fail(nil)
                wanted = .stopped
            case .paused:
                _ = try await PauseKeeper(harness.context)("demo", for: Seconds(7200))
                wanted = .paused
            case .specStored:
                var spec = try await harness.state().desired
                spec.spec.deletionProtection = true
                _ = try await ReplaceSpec(harness.context)(spec)
                wanted = .needsPerson
            case .rollBegun:
                try await harness.context.locked("demo", "test") { try await $0.record(.rolling(["nodes": 3])) }
                wanted = .needsPerson
            }
            try await harness.halt(Harness.worker)
            let keeper = harness.keeper()
            #expect(try await harness.runRound(keeper, times: 2, after: 700) == wanted, "\(keeper.status.detail)")
            #expect(harness.simulator.changes.all.isEmpty && !keeper.status.detail.isEmpty)
        }
    }

    @Test func filesFromNewerSlipwayBlockRepair() async throws {
        try await withCluster { harness throws in
            harness.simulator.machine(Harness.controlPlaneNode) { $0.release = "9.1.0" }
            let keeper = harness.keeper()
            #expect(try await harness.runRound(keeper) == .needsPerson, "nothing has failed yet")
            harness.remove(Harness.worker)
            let phase = try await harness.runRound(keeper, times: 3)
            #expect(phase == .needsPerson && keeper.status.detail.contains("Slipway 9.1.0"), "\(keeper.status.detail)")
            #expect(harness.simulator.changes.all.isEmpty)
        }
    }

    /// This happens after a package update that renders different files.
    @Test func filesFromOlderSlipwayDoNotBlockRepair() async throws {
        try await withCluster { harness throws in
            harness.simulator.machine(Harness.controlPlaneNode) { $0.specDigest = "0123abcd" }
            let keeper = harness.keeper()
            harness.remove(Harness.worker)
            let phase = try await harness.runRound(keeper, times: 2)
            #expect(phase == .watching, "\(keeper.status.detail)")
            #expect(harness.simulator.changes.all("createMachine").count == 1)
            #expect(harness.simulator.with { $0.machines[Harness.controlPlaneNode]?.specDigest } == "0123abcd")
        }
    }

    @Test func pauseEndsOnResumeOrExpiry() async throws {
        try await withCluster { harness throws in
            let (keeper, pause) = (harness.keeper(), PauseKeeper(harness.context))
            _ = try await pause("demo", for: Seconds(100))
            #expect(try await harness.runRound(keeper) == .paused)
            #expect(try await harness.runRound(keeper, after: 100) == .watching)
            _ = try await pause("demo", for: Seconds(100))
            try await pause.resume("demo")
            #expect(try await harness.runRound(keeper) == .watching)
        }
    }

    @Test func standbyKeeperTakesOverAndInheritsLimits() async throws {
        try await withCluster { harness throws in
            let (first, second) = (harness.keeper(), harness.keeper())
            for _ in 1...3 {
                try await harness.halt(Harness.worker)
                try await harness.runRound(first)
                #expect(try await harness.runRound(second, after: 0) == .standingBy)
                #expect(try await harness.runRound(first) == .watching, "\(first.status.detail)")
                try await harness.runRound(first)
            }
            try await harness.pass(200)
            #expect(try await harness.validate()["keeper"]?.first?.contains("silent") == true)
            #expect(try await Inspect(harness.context).cluster("demo").keeper?.phase == "silent")
            try await harness.halt(Harness.worker)
            #expect(try await harness.runRound(second, times: 2) == .held)
            #expect(try await harness.validate()["keeper"]?.first?.contains("after 3 starts") == true)
            #expect(try await harness.runRound(first) == .standingBy)
            #expect(harness.simulator.changes.all.isEmpty)
        }
    }

    @Test func keeperYieldsLockToOperatorAndRepairResumes() async throws {
        try await withCluster { harness throws in
            let (made, signal) = AsyncStream<Void>.makeStream()
            harness.simulator.fail { [simulator = harness.simulator] what, isAfter in
                guard isAfter, what == "createMachine \(Self.successor)" else { return nil }
                simulator.machine(Self.successor) { $0.hangs = true }
                signal.yield()
                return nil
            }
            // The repair waits for its new machine until it is interrupted.
            let keeper = harness.keeper { context in
                context.run.sleep = { [interrupt = context.interrupt, sleep = context.run.sleep] time in
                    await interrupt.wait()
                    try await sleep(time)
                }
            }
            harness.remove(Harness.worker)
            try await harness.runRound(keeper)
            try await withChildTasks { tasks in
                let phase = tasks.start {
                    defer { signal.finish() }
                    return try await harness.runRound(keeper)
                }
                for await _ in made { break }
                #expect(harness.context.lockTimeout == .zero)
                _ = try await ReplaceSpec(harness.context)(try await harness.state().desired)
                let interrupted = try await phase.value
                #expect(interrupted == .waiting && keeper.status.detail.hasPrefix("interrupted"), "\(keeper.status.detail)")
                harness.simulator.fail(nil)
                harness.simulator.machine(Self.successor) { $0.hangs = false }
                let next = harness.keeper()
                #expect(try await harness.runRound(next, after: 200) == .watching, "\(next.status.detail)")
                #expect(try await harness.validate() == [:])
            }
        }
    }

    @Test func disconnectedKeeperYieldsToAnother() async throws {
        try await withCluster { harness throws in
            let first = harness.keeper { context in
                context.infrastructure = { _ in throw SlipwayError(.unreachable, doing: "asking the cloud", cause: "no route") }
            }
            let second = harness.keeper()
            #expect(try await harness.runRound(first) == .held)
            #expect(try await harness.runRound(second) == .watching)
            #expect(try await harness.runRound(first) == .standingBy)
        }
    }

    @Test func statusWithFutureTimestampExpires() async throws {
        try await withCluster { harness throws in
            let futureStatus = KeeperStatus(
                uid: try await harness.uid, keeper: LockInfo.current(operation: "serve", version: "0"),
                time: harness.clock.context.now().addingTimeInterval(86400), phase: .watching, detail: "")
            try await KeeperFiles("demo", in: harness.store).save(futureStatus)
            let keeper = harness.keeper()
            #expect(try await harness.runRound(keeper) == .standingBy)
            #expect(try await harness.runRound(keeper, after: 200) == .watching)
        }
    }

    @Test func keeperWaitsForOperatorsLock() async throws {
        try await withCluster { harness throws in
            let keeper = harness.keeper()
            harness.remove(Harness.worker)
            let phase = try await harness.context.locked("demo", "update") { _ in try await harness.runRound(keeper, times: 2) }
            #expect(phase == .waiting && harness.simulator.changes.all.isEmpty)
        }
    }

    /// In long mode, this kills the keeper at every failpoint.
    @Test(arguments: [false, true]) func nextKeeperFinishesKilledRepair(hangs: Bool) async throws {
        var point = TestDepth.isLong ? 1 : 14
        while true {
            let failpoints = Failpoints(last: point)
            try await withCluster { harness throws in
                if hangs { harness.freeze(Harness.worker) } else { harness.remove(Harness.worker) }
                let simulator = Simulator(copying: harness.simulator, failpoints: failpoints)
                let dying = Harness(folder: harness.folder, simulator: simulator, store: "state", clock: harness.clock)
                try await dying.watch(dying.keeper(store: FailpointStore(harness.store, failpoints: failpoints)), for: hangs ? 600 : 15)
                let next = Harness(folder: harness.folder, simulator: Simulator(copying: simulator), store: "state", clock: harness.clock)
                let keeper = next.keeper()
                for _ in 1...20 {
                    if try await next.runRound(keeper, after: 90) == .watching, keeper.status.detail.isEmpty { break }
                }
                #expect(try await next.validate() == [:], "killed at \(failpoints.names.last ?? ""): \(keeper.status.detail)")
                #expect(try await next.workers == ["demo-nodes-a-2", "demo-nodes-a-3", Self.successor])
                let count: Int = next.simulator.with { $0.machines.count }
                #expect(count == 4)
            }
            #expect(failpoints.isDead || point > 14, "nothing was killed")
            guard TestDepth.isLong, failpoints.isDead else { break }
            point += 1
        }
    }

    @Test func serveStopsOnRequestAndSignsOff() async throws {
        try await withCluster { harness throws in
            let keeper = harness.server()
            try await expectError(.notFound) { try await keeper.serve(["other"]) }
            harness.remove(Harness.worker)
            harness.events.watch { if $0.message.hasPrefix("watching: done") || $0.message.contains("could not") { keeper.stop.request() } }
            try await keeper.serve([])
            #expect(try await harness.workers.contains(Self.successor))
            #expect(try await Inspect(harness.context).cluster("demo").keeper == nil)
            try await harness.expectUnlocked()
        }
    }

    @Test(.tier(.long)) func thirtyDaysOfFaultsEndHealthy() async throws {
        try await withCluster { harness throws in
            var random = SeededGenerator(seed: 7)
            var keeper = harness.keeper()
            for _ in 1...60 {
                let before = try await harness.workers
                let victim = random.pick(before)
                switch Int.random(in: 1...3, using: &random) {
                case 1: harness.remove(victim)
                case 2: harness.freeze(victim)
                default: try await harness.halt(victim)
                }
                if random.chance(30) { keeper = harness.keeper() }
                try await harness.runRound(keeper, after: 11 * 3600)
                try await harness.watch(keeper, for: 900)
                #expect(try await harness.validate() == [:], "\(keeper.status.detail)")
                let after = try await harness.workers
                #expect(Set(before).subtracting(after).isSubset(of: [victim]))
            }
        }
    }

    /// Process memory is meaningless while other tests run, so this counts the objects that rounds leave alive.
    @Test(.tier(.long)) func tenThousandRoundsLeakNothing() async throws {
        try await withCluster { harness throws in
            let counter = InstanceCounter()
            let keeper = harness.keeper { context in
                let member = InstanceCounter.Member(counter)
                context.emit = { _ in withExtendedLifetime(member) {} }
            }
            for round in 1...10000 {
                if round % 1000 == 500 { try await harness.halt(Harness.worker) }
                try await harness.runRound(keeper)
                harness.simulator.reads.clear()
            }
            #expect(counter.count == 0 && keeper.status.phase == .watching)
            #expect(try await harness.store.keepers.sizes("demo").values.reduce(0, +) < 2000)
            #expect(harness.events.all.count < 100, "the log has only changes")
        }
    }
}

private final class InstanceCounter: Sendable {
    final class Member: Sendable {
        private let counter: InstanceCounter

        init(_ counter: InstanceCounter) {
            self.counter = counter
            counter.living.withLock { $0 += 1 }
        }

        deinit { counter.living.withLock { $0 -= 1 } }
    }

    private let living = Mutex(0)

    var count: Int { living.withLock { $0 } }
}

extension Harness {
    func server(
        acts: Bool = true, store other: (any StateStore)? = nil, change: @escaping @Sendable (inout OperationContext) -> Void = { _ in }
    ) -> Keeper {
        let used: any StateStore = other ?? store
        var run = clock.context
        // Block the loop that lists the store after its first pass, or it would advance the clock during a repair.
        run.sleep = { [sleep = run.sleep] time in
            if time >= .seconds(60) { await Interrupt().wait() }
            try await sleep(time)
        }
        var keeper = Keeper(store: used, run: run, acts: acts, stop: Interrupt(), emit: { events.add($0) }) { interrupt in
            var context = self.context
            context.store = used
            context.interrupt = interrupt
            change(&context)
            return Keeper.ConnectionScope(context) {}
        }
        keeper.pollInterval = .milliseconds(50)
        return keeper
    }

    func keeper(
        acts: Bool = true, store other: (any StateStore)? = nil, change: @escaping @Sendable (inout OperationContext) -> Void = { _ in }
    ) -> KeptCluster {
        KeptCluster("demo", by: server(acts: acts, store: other, change: change))
    }

    func pass(_ seconds: Int) async throws { try await clock.context.sleep(.seconds(seconds)) }

    /// Runs `times` rounds, advancing the clock by `seconds` before each, and returns the final phase.
    @discardableResult
    func runRound(_ keeper: KeptCluster, times: Int = 1, after seconds: Int = 15) async throws -> KeeperStatus.Phase {
        for _ in 0..<times {
            try await pass(seconds)
            await keeper.round()
        }
        return keeper.status.phase
    }

    /// Runs a round now and further ones for `seconds`, as far apart as the keeper's timers allow, and returns the final phase.
    @discardableResult
    func watch(_ keeper: KeptCluster, for seconds: Int) async throws -> KeeperStatus.Phase {
        try await runRound(keeper, after: 0)
        for start in stride(from: 0, to: seconds, by: 90) { try await runRound(keeper, after: min(90, seconds - start)) }
        return keeper.status.phase
    }

    var workers: [String] {
        get async throws { try await state().machines.values.filter { $0.role == .worker }.map { $0.name }.sorted() }
    }

    func remove(_ machine: String) { simulator.with { $0.machines[machine] = nil } }

    func halt(_ machine: String) async throws {
        try await simulator.stopMachine(try await state().identity, name: machine)
        simulator.changes.clear()
    }

    func node(_ name: String) -> NodeObservation? { simulator.with { $0.networks.values.flatMap(\.nodes).first { $0.name == name } } }

    func changeNode(_ name: String, _ change: (inout NodeObservation) -> Void) async throws {
        simulator.network(try await uid) { network in
            for index in network.nodes.indices where network.nodes[index].name == name { change(&network.nodes[index]) }
        }
    }

    func freeze(_ machine: String) {
        simulator.machine(machine) { frozen in
            frozen.hangs = true
            frozen.services[.kubelet] = .failed
        }
    }
}
