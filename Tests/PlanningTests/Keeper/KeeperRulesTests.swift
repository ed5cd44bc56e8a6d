import ClusterModel
import Foundation
import TestSupport
import TestTiers
import Testing

@testable import Planning

@Suite(.tier(.sampled)) struct KeeperRulesTests {
    @Test func machinesBeingScaledDownCountTowardMassFailure() {
        var scenario = Scenario(workers: 10)
        scenario.observation.maxima["nodes"] = 12
        scenario.set(.hung, "w1", "w2", "w3", "w4")
        scenario.observation.scaleRequests = [KeeperRepair(kind: .shrink, pool: "nodes", machines: ["w1", "w2", "w3", "w4"])]
        #expect(scenario.phase(after: 1200) == "held")
    }

    @Test func stoppedEtcdIsNamedAfterItsNodeStopsBeingReady() {
        var scenario = Scenario(workers: 1)
        scenario.observation.machines[0].isOutOfQuorum = true
        scenario.set(.notReady, "c")
        #expect(scenario.after(120).problem?.hasPrefix("etcd is down on c") == true)
    }

    @Test func deadAPIServerNeedsAnOperatorWhileItsNodeIsStillReady() {
        var scenario = Scenario(workers: 1)
        scenario.observation.machines[0].lacksAPI = true
        #expect(scenario.after(120).problem?.hasPrefix("the API server is down on c") == true)
    }

    /// The keeper's rules and their inputs, without running any operation.
    private struct Scenario {
        var observation: KeeperObservation
        var watch = FaultTracker()
        var history = KeeperHistory()
        var now = Date(timeIntervalSince1970: 1_800_000_000)
        var ordinal: Int

        init(workers: Int) {
            let control = KeeperObservation.Machine(name: "c", pool: MachineRole.controlPlanePool, role: .controlPlane)
            let nodes: [KeeperObservation.Machine] = (1...workers).map { KeeperObservation.Machine(name: "w\($0)", pool: "nodes") }
            observation = KeeperObservation(cluster: "demo", machines: [control] + nodes, counts: ["nodes": workers])
            ordinal = workers
        }

        mutating func set(_ condition: KeeperObservation.Condition, _ names: String...) {
            for index in observation.machines.indices where names.contains(observation.machines[index].name) {
                observation.machines[index].condition = condition
            }
        }

        var assessment: KeeperAssessment { KeeperRules.assess(observation, watch: watch, history: history, now: now) }

        /// Observes from now on for `seconds`, then returns the verdict.
        mutating func after(_ seconds: TimeInterval) -> KeeperVerdict {
            let end = now + seconds
            watch.track(observation, at: now)
            while now < end {
                now = min(end, now + FaultTracker.longestGap)
                watch.track(observation, at: now)
            }
            history = history.settled(by: observation)
            return assessment.verdict
        }

        mutating func phase(after seconds: TimeInterval) -> String {
            switch after(seconds) {
            case .calm: "calm"
            case .stopped: "stopped"
            case .waiting: "waiting"
            case .held: "held"
            case .needsPerson: "operator"
            case .repair(let repair): repair.title
            }
        }

        mutating func succeed(_ repair: KeeperRepair) {
            history.begin(repair, at: now)
            history.apply(repair, at: now)
            history.finish(repair)
            watch.recordAttempt(repair)
            // The observation shows whether a restart has helped.
            guard repair.kind != .unready else { return }
            for index in observation.machines.indices where repair.machines.contains(observation.machines[index].name) {
                observation.machines[index].condition = .healthy
                observation.machines[index].needsAdmission = false
                guard repair.kind.replaces else { continue }
                ordinal += 1
                observation.machines[index].name = "w\(ordinal)"
            }
        }

        mutating func fail(_ repair: KeeperRepair) {
            history.begin(repair, at: now)
            history.fail(repair, because: "no capacity", isRefusal: false, at: now)
        }
    }

    private func phases(_ scenario: Scenario, after times: TimeInterval...) -> [String] {
        var scenario = scenario
        return times.map { scenario.phase(after: $0) }
    }

    @Test func eachFaultHasItsGracePeriod() {
        var scenario = Scenario(workers: 3)
        #expect(phases(scenario, after: 0) == ["calm"])
        scenario.set(.gone, "w1")
        #expect(phases(scenario, after: 0, 15) == ["waiting", "replace w1 (gone)"])
        scenario.set(.stopped, "w1")
        #expect(phases(scenario, after: 0, 15) == ["waiting", "start w1 (stopped)"])
        scenario.set(.hung, "w1")
        #expect(phases(scenario, after: 599, 1) == ["waiting", "replace w1 (hung)"])
        scenario.set(.notReady, "w1")
        #expect(phases(scenario, after: 299, 1) == ["waiting", "restart the kubelet of w1 (not ready)"])
        scenario.set(.unknown, "w1")
        #expect(phases(scenario, after: 600) == ["held"])
    }

    @Test func machineWhoseLoginsComeAndGoIsReplaced() {
        var scenario = Scenario(workers: 3)
        var seen: [String] = []
        for condition in [KeeperObservation.Condition.hung, .notReady, .hung] {
            scenario.set(condition, "w1")
            seen.append(scenario.phase(after: 200))
        }
        #expect(seen == ["waiting", "restart the kubelet of w1 (not ready)", "replace w1 (hung)"])
    }

    @Test func kubeletThatKeepsDyingCostsItsMachine() throws {
        var scenario = Scenario(workers: 3)
        for _ in 1...3 {
            scenario.set(.notReady, "w1")
            let verdict = scenario.after(300)
            scenario.succeed(try #require(verdict.repair))
            scenario.set(.healthy, "w1")
            _ = scenario.after(15)
        }
        scenario.set(.notReady, "w1")
        #expect(phases(scenario, after: 599, 1) == ["waiting", "replace w1 (not ready)"])
    }

    @Test func historyOfAnEarlierReleaseIsRead() throws {
        let stored = """
            {"acts": [{"kind": "hung", "machine": "w1", "pool": "nodes", "time": 0}],
             "tries": [{"count": 1, "kind": "hung", "pool": "nodes", "time": 0, "wasRefused": false}],
             "unfinished": [{"kind": "hung", "machines": ["w1"], "made": ["w4"], "pool": "nodes"}]}
            """
        var scenario = Scenario(workers: 3)
        scenario.history = try JSONDecoder().decode(KeeperHistory.self, from: Data(stored.utf8))
        scenario.observation.machines.append(KeeperObservation.Machine(name: "w4", pool: "nodes", isNew: true))
        #expect(phases(scenario, after: 0) == ["replace w1 (hung)"])
    }

    @Test func timeWithoutObservationsDoesNotCount() {
        var scenario = Scenario(workers: 3)
        scenario.set(.hung, "w1")
        _ = scenario.after(590)
        scenario.observation.observationProblem = "cut off"
        let blind = scenario.after(600)
        #expect(blind == .held("cut off"))
        scenario.observation.observationProblem = nil
        #expect(phases(scenario, after: 599, 1) == ["waiting", "replace w1 (hung)"])
    }

    @Test func massFailureThresholdIsRelativeToPoolSize() {
        var scenario = Scenario(workers: 10)
        scenario.set(.hung, "w1", "w2")
        #expect(phases(scenario, after: 600) == ["replace w1 (hung)"])
        scenario.set(.notReady, "w3")
        #expect(phases(scenario, after: 600) == ["held"])
        scenario.set(.gone, "w1", "w2", "w3", "w4", "w5")
        #expect(phases(scenario, after: 15) == ["replace w1, w2, w3, w4, w5 (gone)"])
        scenario.set(.gone, "w6")
        #expect(phases(scenario, after: 15) == ["held"])
    }

    @Test func reclaimedSpotMachinesAreNotAMassFailure() {
        var scenario = Scenario(workers: 3)
        for index in 1...3 { scenario.observation.machines[index].isSpot = true }
        scenario.set(.gone, "w1", "w2", "w3")
        #expect(phases(scenario, after: 15) == ["replace w1, w2, w3 (gone)"])
        scenario.set(.hung, "w1", "w2", "w3")
        #expect(phases(scenario, after: 600) == ["held"])
    }

    @Test func otherProblemsNeedAnOperator() {
        let changes: [(inout Scenario) -> Void] = [
            { $0.observation.begun = "an upgrade" }, { $0.observation.isSpecApplied = false }, { $0.observation.counts["nodes"] = 4 },
            { $0.observation.machines[3].isNew = true }, { $0.observation.createsMachines = false },
            { $0.observation.outdated["nodes"] = "instanceType" }, { $0.observation.refusal = "an older store" },
        ]
        for change in changes {
            var scenario = Scenario(workers: 3)
            scenario.set(.gone, "w1")
            change(&scenario)
            #expect(phases(scenario, after: 600) == ["operator"], "\(scenario.observation)")
        }
    }

    @Test func failedRepairsBackOffExponentially() {
        var scenario = Scenario(workers: 3)
        scenario.set(.gone, "w1")
        let repair = KeeperRepair(kind: .gone, pool: "nodes", machines: ["w1"])
        let pauses: [TimeInterval] = [60, 120, 240, 480, 960, 1920, 3600, 3600]
        for (number, pause) in pauses.enumerated() {
            scenario.fail(repair)
            let wanted: [String] = [number < 2 ? "waiting" : "operator", repair.title]
            #expect(phases(scenario, after: pause - 1, 1) == wanted)
            var retrying = scenario
            _ = retrying.after(pause)
            #expect(retrying.assessment.needsAttention == (number >= 2), "a retry must not reset an alert")
        }
    }

    @Test func retryThatYieldedDoesNotBackOffAgain() {
        var scenario = Scenario(workers: 3)
        scenario.set(.gone, "w1")
        let repair = KeeperRepair(kind: .gone, pool: "nodes", machines: ["w1"])
        scenario.fail(repair)
        _ = scenario.after(60)
        scenario.history.begin(repair, at: scenario.now)
        scenario.history.withdraw(repair)
        #expect(phases(scenario, after: 15) == [repair.title])
    }

    /// An operator finished the repair, and its new machine hangs later.
    @Test func laterFaultDoesNotResumeAnOldRepair() {
        var scenario = Scenario(workers: 3)
        scenario.history.apply(KeeperRepair(kind: .hung, pool: "nodes", machines: ["w0"], made: ["w1"]), at: scenario.now)
        scenario.set(.hung, "w1")
        #expect(phases(scenario, after: 15) == ["waiting"])
    }

    @Test(arguments: Array(UInt64(1)...(TestDepth.isLong ? 20 : 1))) func limitsHoldOverThirtyDaysOfFaults(_ seed: UInt64) throws {
        var random = SeededGenerator(seed: seed)
        var scenario = Scenario(workers: 10)
        for index in 6...10 { scenario.observation.machines[index].pool = "batch" }
        scenario.observation.counts = ["nodes": 5, "batch": 5]
        scenario.observation.maxima["nodes"] = 6
        var done: [(time: Date, repair: KeeperRepair)] = []
        var kinds: Set<KeeperRepair.Kind> = []
        var holds = 0
        let faults: [KeeperObservation.Condition] = [.gone, .gone, .stopped, .hung, .hung, .notReady]
        let end = scenario.now.addingTimeInterval(30 * 86400)
        while scenario.now < end {
            // Faults come in bursts, with quiet hours in between.
            for _ in 0..<40 {
                let index = Int.random(in: 1...10, using: &random)
                let condition = scenario.observation.machines[index].condition
                if random.chance(condition == .healthy ? 50 : 15) {
                    scenario.observation.machines[index].condition = condition == .healthy ? random.pick(faults) : .healthy
                } else if condition == .hung || condition == .notReady {
                    scenario.observation.machines[index].condition = random.chance(50) ? .hung : .notReady
                } else if random.chance(10) {
                    scenario.observation.machines[index].needsAdmission = true
                }
                scenario.observation.observationProblem = random.chance(3) ? "cut off" : nil
                scenario.observation.machines[0].condition = random.chance(10) ? .hung : .healthy
                scenario.observation.outdated["batch"] = random.chance(10) ? "instanceType" : nil
                let growth = KeeperRepair(kind: .grow, pool: "nodes", machines: [], size: 6)
                scenario.observation.scaleRequests = random.chance(10) ? [growth] : []
                if random.chance(5) {
                    let before = scenario.observation.machines.map { scenario.watch.age(of: $0) }.max() ?? 0
                    scenario.now += 900
                    scenario.watch.track(scenario.observation, at: scenario.now)
                    try #require(scenario.observation.machines.allSatisfy { scenario.watch.age(of: $0) <= before + 15 }, "seed \(seed)")
                }
                let verdict = scenario.after(random.chance(70) ? 15 : 600)
                if case .held = verdict { holds += 1 }
                try #require(verdict.repair != nil || !mustGrow(scenario), "seed \(seed): \(verdict)")
                guard case .repair(let repair) = verdict else { continue }
                try #require(isSafe(repair, in: scenario), "seed \(seed): \(repair) in \(scenario.observation)")
                if random.chance(10), repair.kind != .grow {
                    scenario.fail(repair)
                    continue
                }
                scenario.succeed(repair)
                kinds.insert(repair.kind)
                let now = scenario.now
                done.append((now, repair))
                done.removeAll { now.timeIntervalSince($0.time) >= 3600 }
                let same = done.map(\.repair).filter { $0.kind == repair.kind && (repair.kind == .hung || $0.pool == repair.pool) }
                let hour: [String] = same.flatMap(\.machines)
                let count: Int = repair.kind.replaces ? hour.count : hour.filter { repair.machines.contains($0) }.count
                let limit: Int = repair.kind == .gone ? scenario.observation.maxima[repair.pool] ?? 5 : 3
                try #require(count <= limit, "seed \(seed): \(done)")
                // Simulate a restart from the stored history.
                guard random.chance(10) else { continue }
                scenario.watch = FaultTracker()
                scenario.history = try JSONDecoder().decode(KeeperHistory.self, from: JSONEncoder().encode(scenario.history))
            }
            for index in 0...10 {
                scenario.observation.machines[index].condition = .healthy
                scenario.observation.machines[index].needsAdmission = false
            }
            scenario.observation.observationProblem = nil
            scenario.observation.outdated = [:]
            scenario.observation.scaleRequests = []
            let verdict = scenario.after(3 * 3600)
            try #require(verdict == .calm && scenario.history.tries.isEmpty && scenario.history.acts.count < 50, "seed \(seed)")
        }
        #expect(kinds == Set(KeeperRepair.Kind.allCases).subtracting([.shrink]) && holds > 0)
    }

    /// Returns whether a scale request has to be served. Only a keeper that is cut off, or the pool's own lost machines, may delay one.
    private func mustGrow(_ scenario: Scenario) -> Bool {
        let seen = scenario.observation
        return !seen.scaleRequests.isEmpty && seen.observationProblem == nil
            && !seen.members(of: "nodes").contains { $0.condition == .gone }
    }

    private func isSafe(_ repair: KeeperRepair, in scenario: Scenario) -> Bool {
        let seen = scenario.observation
        let faulty = seen.machines.filter { $0.role == .worker && $0.condition != .healthy }
        let down: Int = faulty.count { $0.pool == repair.pool && $0.condition != .gone }
        let isIsolated: Bool = seen.machines[0].condition == .healthy && faulty.count <= 5 && down <= 1
        let age: TimeInterval = faulty.filter { repair.machines.contains($0.name) }.map { scenario.watch.age(of: $0) }.min() ?? 0
        guard seen.observationProblem == nil, !repair.kind.createsMachines || seen.outdated[repair.pool] == nil else { return false }
        return switch repair.kind {
        case .grow, .unadmitted: true
        case .gone: faulty.count(where: { $0.condition == .gone }) <= 5 && age >= 15
        case .stopped, .shrink: isIsolated
        case .unready: isIsolated && age >= 300
        case .hung: isIsolated && age >= 600
        }
    }

    @Test(arguments: [KeeperRepair.Kind.gone, .stopped, .hung]) func repairLimitResetsAfterAnHour(_ kind: KeeperRepair.Kind) throws {
        var scenario = Scenario(workers: 3)
        let condition = try #require(KeeperObservation.Condition(rawValue: kind.rawValue))
        var repairs = 0
        for _ in 1...4 {
            scenario.observation.machines[1].condition = condition
            guard case .repair(let repair) = scenario.after(600) else { break }
            scenario.succeed(repair)
            repairs += 1
            _ = scenario.after(0)
        }
        #expect(repairs == 3)
        let later = phases(scenario, after: 1799, 1)
        #expect(later[0] == "held" && later[1].hasSuffix("(\(kind.rawValue))"), "\(later)")
    }
}
