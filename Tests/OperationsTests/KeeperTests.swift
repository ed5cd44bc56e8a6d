import ClusterModel
import Foundation
import Planning
import SimulatedCloud
import StateStore
import Synchronization
import TestSupport
import Testing

@testable import Operations

/// The keeper's loop, run one round at a time on the test clock.
@Suite struct KeeperTests {
    private static let created = CreatedCluster(Fixtures.cluster(workers: 3))
    private static let successor = "demo-nodes-a-4"

    private func withCluster(_ body: (Bench) async throws -> Void) async throws {
        try await Self.created.copy { bench in
            // Advance the clock so that later runs sort after the create.
            try await bench.pass(3600)
            try await body(bench)
        }
    }

    @Test func lostWorkerIsReplacedInSecondRound() async throws {
        try await withCluster { bench throws in
            let keeper = bench.keeper()
            #expect(try await Inspect(bench.context).cluster("demo").keeper == nil)
            bench.remove(Bench.worker)
            #expect(try await bench.turn(keeper) == .waiting)
            #expect(bench.world.changes.all.isEmpty)
            #expect(try await bench.turn(keeper) == .watching, "\(keeper.status.detail)")
            #expect(try await bench.workers == ["demo-nodes-a-2", "demo-nodes-a-3", Self.successor])
            #expect(try await bench.validate() == [:])
            #expect(try await Inspect(bench.context).cluster("demo").keeper?.phase == "watching")
            let uid = try await bench.uid
            let objects: [JSONValue] = bench.world.with { $0.networks[uid].map { Array($0.objects.values) } ?? [] }
            let told = objects.filter { $0["kind"]?.text == "Event" }.compactMap { $0["involvedObject"]?["name"]?.text }
            #expect(told.sorted() == [Bench.worker, Self.successor])
        }
    }

    @Test func keeperOnlyReportsWithoutYes() async throws {
        try await withCluster { bench throws in
            let keeper = bench.keeper(acts: false)
            bench.remove(Bench.worker)
            #expect(try await bench.turn(keeper, times: 2) == .wouldRepair)
            #expect(keeper.status.detail == "replace \(Bench.worker) (gone)")
            #expect(bench.world.changes.all.isEmpty)
            #expect(try await bench.store.keepers.list("demo") == ["demo/notes.json"])
        }
    }

    @Test func stoppedWorkerIsStarted() async throws {
        try await withCluster { bench throws in
            let keeper = bench.keeper()
            try await bench.halt(Bench.worker)
            #expect(try await bench.turn(keeper, times: 2) == .watching, "\(keeper.status.detail)")
            #expect(bench.world.changes.all("startMachine") == ["startMachine \(Bench.worker)"])
            #expect(try await bench.validate() == [:])
        }
    }

    @Test func frozenWorkerIsReplacedAfterTenMinutes() async throws {
        try await withCluster { bench throws in
            let keeper = bench.keeper()
            bench.freeze(Bench.worker)
            try await bench.turn(keeper)
            #expect(try await bench.turn(keeper, after: 570) == .waiting)
            #expect(bench.world.changes.all.isEmpty)
            #expect(try await bench.turn(keeper, after: 30) == .watching, "\(keeper.status.detail)")
            #expect(try await bench.workers == ["demo-nodes-a-2", "demo-nodes-a-3", Self.successor])
            #expect(try await bench.validate() == [:])
        }
    }

    @Test func hungWorkerThatRecoversIsKept() async throws {
        try await withCluster { bench throws in
            let keeper = bench.keeper()
            bench.freeze(Bench.worker)
            bench.world.fail { what, _ in what.hasPrefix("createMachine") ? SlipwayError(.failed, doing: what, cause: "no room") : nil }
            #expect(try await bench.turn(keeper, times: 2, after: 600) == .waiting, "\(keeper.status.detail)")
            #expect(try await bench.workers.contains(Self.successor))
            bench.world.fail(nil)
            bench.world.machine(Bench.worker) { thawed in
                thawed.hangs = false
                thawed.services[.kubelet] = "active"
            }
            #expect(try await bench.turn(keeper, times: 2, after: 600) == .watching, "\(keeper.status.detail)")
            #expect(try await bench.workers == [Bench.worker, "demo-nodes-a-2", "demo-nodes-a-3"])
            #expect(try await bench.validate() == [:])
        }
    }

    @Test func hungWorkerThatRecoversDuringRepairIsDrained() async throws {
        try await withCluster { bench throws in
            let keeper = bench.keeper()
            bench.world.network(try await bench.uid) { $0.deploy("web", replicas: 1) }
            let pods = bench.world.with { $0.networks.values.flatMap(\.pods) }.count { $0.node == Bench.worker }
            bench.freeze(Bench.worker)
            bench.world.fail { [world = bench.world] what, _ in
                guard what.hasPrefix("createMachine") else { return nil }
                world.machine(Bench.worker) { ($0.hangs, $0.services[.kubelet]) = (false, "active") }
                return nil
            }
            #expect(try await bench.turn(keeper, times: 2, after: 600) == .watching, "\(keeper.status.detail)")
            #expect(pods > 0 && bench.world.changes.all("api evict").count == pods)
            #expect(try await bench.validate() == [:])
        }
    }

    /// A full update would log in to the other machine and rewrite its damaged file.
    @Test func repairTouchesNoOtherMachine() async throws {
        try await withCluster { bench throws in
            bench.world.machine("demo-nodes-a-2") { $0.damagedFiles = ["/etc/kubernetes/kubelet.yaml"] }
            bench.remove(Bench.worker)
            let keeper = bench.keeper()
            #expect(try await bench.turn(keeper, times: 2) == .watching, "\(keeper.status.detail)")
            let left = try await bench.update(yes: false).plan.steps
            #expect(!left.isEmpty && left.allSatisfy { $0.address.name.hasPrefix("demo-nodes-a-2") })
        }
    }

    @Test func hungAndLostWorkersEachGetOwnReplacement() async throws {
        try await withCluster { bench throws in
            try await bench.update(Fixtures.cluster(workers: 4))
            let keeper = bench.keeper()
            bench.freeze(Bench.worker)
            try await bench.turn(keeper)
            try await bench.turn(keeper, after: 570)
            bench.remove("demo-nodes-a-2")
            try await bench.turn(keeper, times: 3, after: 30)
            let replaced: [String] = try await bench.state().machines.values.compactMap { $0.design.replaces }
            #expect(replaced.sorted() == [Bench.worker, "demo-nodes-a-2"], "\(keeper.status.detail)")
        }
    }

    enum Cause: CaseIterable, Sendable {
        case storm, noAPI, noLogin, stopped, stopInterrupted, paused, specStored, rollBegun
    }

    @Test(arguments: Cause.allCases) func keeperChangesNothingWhenRepairIsBlocked(_ cause: Cause) async throws {
        try await withCluster { bench throws in
            let wanted: KeeperStatus.Phase
            switch cause {
            case .storm:
                bench.freeze("demo-nodes-a-2")
                wanted = .held
            case .noAPI:
                bench.world.machine(Bench.controlPlaneNode) { $0.services[.apiserver] = "failed" }
                wanted = .held
            case .noLogin:
                bench.world.machine(Bench.controlPlaneNode) { $0.hangs = true }
                wanted = .held
            case .stopped:
                _ = try await StopCluster(bench.context)("demo", yes: true) { _ in }
                wanted = .stopped
            case .stopInterrupted:
                bench.world.fail { what, _ in what.hasPrefix("stopMachine") ? SlipwayError(.failed, doing: what, cause: "killed") : nil }
                _ = try? await StopCluster(bench.context)("demo", yes: true) { _ in }
                bench.world.fail(nil)
                wanted = .stopped
            case .paused:
                _ = try await PauseKeeper(bench.context)("demo", for: Seconds(7200))
                wanted = .paused
            case .specStored:
                var spec = try await bench.state().desired
                spec.spec.deletionProtection = true
                _ = try await ReplaceSpec(bench.context)(spec)
                wanted = .needsPerson
            case .rollBegun:
                try await bench.context.locked("demo", "test") { try await $0.record(.rolling(["nodes": 3])) }
                wanted = .needsPerson
            }
            try await bench.halt(Bench.worker)
            let keeper = bench.keeper()
            #expect(try await bench.turn(keeper, times: 2, after: 700) == wanted, "\(keeper.status.detail)")
            #expect(bench.world.changes.all.isEmpty && !keeper.status.detail.isEmpty)
        }
    }

    @Test func filesFromNewerSlipwayBlockRepair() async throws {
        try await withCluster { bench throws in
            bench.world.machine(Bench.controlPlaneNode) { $0.release = "9.1.0" }
            let keeper = bench.keeper()
            bench.remove(Bench.worker)
            let phase = try await bench.turn(keeper, times: 3)
            #expect(phase == .needsPerson && keeper.status.detail.contains("Slipway 9.1.0"), "\(keeper.status.detail)")
            #expect(bench.world.changes.all.isEmpty)
        }
    }

    /// This happens after a package update that renders different files.
    @Test func filesFromOlderSlipwayDoNotBlockRepair() async throws {
        try await withCluster { bench throws in
            bench.world.machine(Bench.controlPlaneNode) { $0.specDigest = "0123abcd" }
            let keeper = bench.keeper()
            bench.remove(Bench.worker)
            let phase = try await bench.turn(keeper, times: 2)
            #expect(phase == .watching, "\(keeper.status.detail)")
            #expect(bench.world.changes.all("createMachine").count == 1)
            #expect(bench.world.with { $0.machines[Bench.controlPlaneNode]?.specDigest } == "0123abcd")
        }
    }

    @Test func pauseEndsOnResumeOrExpiry() async throws {
        try await withCluster { bench throws in
            let (keeper, pause) = (bench.keeper(), PauseKeeper(bench.context))
            _ = try await pause("demo", for: Seconds(100))
            #expect(try await bench.turn(keeper) == .paused)
            #expect(try await bench.turn(keeper, after: 100) == .watching)
            _ = try await pause("demo", for: Seconds(100))
            try await pause.resume("demo")
            #expect(try await bench.turn(keeper) == .watching)
        }
    }

    @Test func standbyKeeperTakesOverAndInheritsLimits() async throws {
        try await withCluster { bench throws in
            let (first, second) = (bench.keeper(), bench.keeper())
            for _ in 1...3 {
                try await bench.halt(Bench.worker)
                try await bench.turn(first)
                #expect(try await bench.turn(second, after: 0) == .standingBy)
                #expect(try await bench.turn(first) == .watching, "\(first.status.detail)")
                try await bench.turn(first)
            }
            try await bench.pass(200)
            #expect(try await bench.validate()["keeper"]?.first?.contains("silent") == true)
            #expect(try await Inspect(bench.context).cluster("demo").keeper?.phase == "silent")
            try await bench.halt(Bench.worker)
            #expect(try await bench.turn(second, times: 2) == .held)
            #expect(try await bench.validate()["keeper"]?.first?.contains("after 3 starts") == true)
            #expect(try await bench.turn(first) == .standingBy)
            #expect(bench.world.changes.all.isEmpty)
        }
    }

    @Test func keeperYieldsLockToOperatorAndRepairResumes() async throws {
        try await withCluster { bench throws in
            let (made, signal) = AsyncStream<Void>.makeStream()
            bench.world.fail { [world = bench.world] what, isAfter in
                guard isAfter, what == "createMachine \(Self.successor)" else { return nil }
                world.machine(Self.successor) { $0.hangs = true }
                signal.yield()
                return nil
            }
            // The repair waits for its new machine until it is interrupted.
            let keeper = bench.keeper { context in
                context.run.sleep = { [interrupt = context.interrupt, sleep = context.run.sleep] time in
                    await interrupt.wait()
                    try await sleep(time)
                }
            }
            bench.remove(Bench.worker)
            try await bench.turn(keeper)
            async let phase: KeeperStatus.Phase = {
                defer { signal.finish() }
                return try await bench.turn(keeper)
            }()
            for await _ in made { break }
            #expect(bench.context.lockTimeout == .zero)
            _ = try await ReplaceSpec(bench.context)(try await bench.state().desired)
            let interrupted = try await phase
            #expect(interrupted == .waiting && keeper.status.detail.hasPrefix("interrupted"), "\(keeper.status.detail)")
            bench.world.fail(nil)
            bench.world.machine(Self.successor) { $0.hangs = false }
            let next = bench.keeper()
            #expect(try await bench.turn(next, after: 200) == .watching, "\(next.status.detail)")
            #expect(try await bench.validate() == [:])
        }
    }

    @Test func disconnectedKeeperYieldsToAnother() async throws {
        try await withCluster { bench throws in
            let first = bench.keeper { context in
                context.infrastructure = { _ in throw SlipwayError(.unreachable, doing: "asking the cloud", cause: "no route") }
            }
            let second = bench.keeper()
            #expect(try await bench.turn(first) == .held)
            #expect(try await bench.turn(second) == .watching)
            #expect(try await bench.turn(first) == .standingBy)
        }
    }

    @Test func statusWithFutureTimestampExpires() async throws {
        try await withCluster { bench throws in
            let word = KeeperStatus(
                uid: try await bench.uid, keeper: LockInfo.current(operation: "serve", version: "0"),
                time: bench.clock.context.now().addingTimeInterval(86400), phase: .watching, detail: "")
            try await KeeperFiles("demo", in: bench.store).save(word)
            let keeper = bench.keeper()
            #expect(try await bench.turn(keeper) == .standingBy)
            #expect(try await bench.turn(keeper, after: 200) == .watching)
        }
    }

    @Test func keeperWaitsForOperatorsLock() async throws {
        try await withCluster { bench throws in
            let keeper = bench.keeper()
            bench.remove(Bench.worker)
            let phase = try await bench.context.locked("demo", "update") { _ in try await bench.turn(keeper, times: 2) }
            #expect(phase == .waiting && bench.world.changes.all.isEmpty)
        }
    }

    /// In long mode, this kills the keeper at every failpoint.
    @Test(arguments: [false, true]) func nextKeeperFinishesKilledRepair(hangs: Bool) async throws {
        var point = Length.isLong ? 1 : 14
        while true {
            let failpoints = Failpoints(last: point)
            try await withCluster { bench throws in
                if hangs { bench.freeze(Bench.worker) } else { bench.remove(Bench.worker) }
                let world = SimulatedWorld(copying: bench.world, failpoints: failpoints)
                let dying = Bench(folder: bench.folder, world: world, store: "state", clock: bench.clock)
                try await dying.turn(dying.keeper(store: FailpointStore(bench.store, failpoints: failpoints)), times: 2, after: 600)
                let next = Bench(folder: bench.folder, world: SimulatedWorld(copying: world), store: "state", clock: bench.clock)
                let keeper = next.keeper()
                for _ in 1...5 {
                    if try await next.turn(keeper, after: 600) == .watching, keeper.status.detail.isEmpty { break }
                }
                #expect(try await next.validate() == [:], "killed at \(failpoints.names.last ?? ""): \(keeper.status.detail)")
                #expect(try await next.workers == ["demo-nodes-a-2", "demo-nodes-a-3", Self.successor])
                let count: Int = next.world.with { $0.machines.count }
                #expect(count == 4)
            }
            #expect(failpoints.isDead || point > 14, "nothing was killed")
            guard Length.isLong, failpoints.isDead else { break }
            point += 1
        }
    }

    @Test func serveStopsOnRequestAndSignsOff() async throws {
        try await withCluster { bench throws in
            let keeper = bench.server()
            try await expectError(.notFound) { try await keeper.serve(["other"]) }
            bench.remove(Bench.worker)
            bench.events.watch { if $0.message.hasPrefix("watching: done") || $0.message.contains("could not") { keeper.stop.request() } }
            try await keeper.serve([])
            #expect(try await bench.workers.contains(Self.successor))
            #expect(try await Inspect(bench.context).cluster("demo").keeper == nil)
            try await bench.expectUnlocked()
        }
    }

    @Test(.enabled(if: Length.isLong)) func thirtyDaysOfFaultsEndHealthy() async throws {
        try await withCluster { bench throws in
            var random = SeededGenerator(seed: 7)
            var keeper = bench.keeper()
            for _ in 1...60 {
                let before = try await bench.workers
                let victim = random.pick(before)
                switch Int.random(in: 1...3, using: &random) {
                case 1: bench.remove(victim)
                case 2: bench.freeze(victim)
                default: try await bench.halt(victim)
                }
                if random.chance(30) { keeper = bench.keeper() }
                try await bench.turn(keeper, after: 11 * 3600)
                try await bench.turn(keeper, times: 3, after: 1200)
                #expect(try await bench.validate() == [:], "\(keeper.status.detail)")
                let after = try await bench.workers
                #expect(Set(before).subtracting(after).isSubset(of: [victim]))
            }
        }
    }

    /// Process memory is meaningless while other tests run, so this counts the objects that rounds leave alive.
    @Test(.enabled(if: Length.isLong)) func tenThousandRoundsLeakNothing() async throws {
        try await withCluster { bench throws in
            let census = Census()
            let keeper = bench.keeper { context in
                let member = Census.Member(census)
                context.emit = { _ in withExtendedLifetime(member) {} }
            }
            for round in 1...10000 {
                if round % 1000 == 500 { try await bench.halt(Bench.worker) }
                try await bench.turn(keeper)
                bench.world.reads.clear()
            }
            #expect(census.count == 0 && keeper.status.phase == .watching)
            #expect(try await bench.store.keepers.sizes("demo").values.reduce(0, +) < 2000)
            #expect(bench.events.all.count < 100, "the log has only changes")
        }
    }
}

private final class Census: Sendable {
    final class Member: Sendable {
        private let census: Census

        init(_ census: Census) {
            self.census = census
            census.living.withLock { $0 += 1 }
        }

        deinit { census.living.withLock { $0 -= 1 } }
    }

    private let living = Mutex(0)

    var count: Int { living.withLock { $0 } }
}

extension Bench {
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
            return Keeper.Ways(context) {}
        }
        keeper.glance = .milliseconds(50)
        return keeper
    }

    func keeper(
        acts: Bool = true, store other: (any StateStore)? = nil, change: @escaping @Sendable (inout OperationContext) -> Void = { _ in }
    ) -> KeptCluster {
        KeptCluster("demo", by: server(acts: acts, store: other, change: change))
    }

    fileprivate func pass(_ seconds: Int) async throws { try await clock.context.sleep(.seconds(seconds)) }

    /// Runs `times` rounds, advancing the clock by `seconds` before each, and returns the final phase.
    @discardableResult
    func turn(_ keeper: KeptCluster, times: Int = 1, after seconds: Int = 15) async throws -> KeeperStatus.Phase {
        for _ in 0..<times {
            try await pass(seconds)
            await keeper.round()
        }
        return keeper.status.phase
    }

    fileprivate var workers: [String] {
        get async throws { try await state().machines.values.filter { $0.role == .worker }.map { $0.name }.sorted() }
    }

    fileprivate func remove(_ machine: String) { world.with { $0.machines[machine] = nil } }

    fileprivate func halt(_ machine: String) async throws {
        try await world.stopMachine(try await state().identity, name: machine)
        world.changes.clear()
    }

    fileprivate func freeze(_ machine: String) {
        world.machine(machine) { frozen in
            frozen.hangs = true
            frozen.services[.kubelet] = "failed"
        }
    }
}
