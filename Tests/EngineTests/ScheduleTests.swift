import ClusterModel
import TestSupport
import Testing

@testable import Engine

@Suite struct ScheduleTests {
    @Test func stepsStartInDependencyOrder() throws {
        var schedule = try Schedule(
            Plans.plan([Plans.step("a"), Plans.step("b"), Plans.step("c", after: ["a", "b"])]), limits: .standard)
        #expect(schedule.next().map(\.address.name) == ["a", "b"])
        #expect(schedule.next().isEmpty)
        schedule.finish(Plans.id("a"), .done)
        #expect(schedule.next().isEmpty)
        schedule.finish(Plans.id("b"), .done)
        #expect(schedule.next().map(\.address.name) == ["c"])
        #expect(!schedule.isFinished)
        schedule.finish(Plans.id("c"), .done)
        #expect(schedule.isFinished)
    }

    @Test func failureSkipsOnlyDependentSteps() throws {
        var schedule = try Schedule(
            Plans.plan([Plans.step("a"), Plans.step("b", after: ["a"]), Plans.step("c", after: ["b"]), Plans.step("d")]),
            limits: EngineLimits(parallelism: 1))
        #expect(schedule.next().map(\.address.name) == ["a"])
        #expect(schedule.finish(Plans.id("a"), .failed).map(\.address.name).sorted() == ["b", "c"])
        #expect(schedule.next().map(\.address.name) == ["d"])
    }

    @Test func tokensAreGrantedAsTheyAreReleased() throws {
        let token = Token.surge(pool: "nodes")
        var schedule = try Schedule(
            Plans.plan(
                [Plans.step("a", tokens: [token]), Plans.step("b", tokens: [token]), Plans.step("c", tokens: [token]), Plans.step("d")],
                tokens: [TokenGrant(token, count: 2)]), limits: .standard)
        #expect(schedule.next().map(\.address.name) == ["a", "b", "d"])
        schedule.finish(Plans.id("b"), .done)
        #expect(schedule.next().map(\.address.name) == ["c"])
    }

    @Test func waitingCordonLeavesItsSlotToOtherSteps() throws {
        let steps = [("a", Action.cluster(.cordonNode)), ("b", .cluster(.validateNode)), ("c", .cluster(.validateNode))]
            .map { Step(Address(.node, $0.0), $0.1, reason: Reason("test")) }
        var schedule = try Schedule(Plans.plan(steps), limits: EngineLimits(parallelism: 1))
        #expect(schedule.next().map(\.address.name) == ["a", "b"])
        #expect(schedule.runningCount == 2)
    }

    @Test func noStepStartsAfterAnInterrupt() throws {
        var schedule = try Schedule(Plans.plan([Plans.step("a"), Plans.step("b", after: ["a"])]), limits: .standard)
        _ = schedule.next()
        #expect(schedule.interrupt().map(\.address.name) == ["b"])
        schedule.finish(Plans.id("a"), .done)
        #expect(schedule.next().isEmpty)
        #expect(schedule.isFinished)
    }

    @Test func refusesPlansThatCanNeverFinish() {
        let token = Token.etcdMembership
        for steps in [
            [Plans.step("a"), Plans.step("a")],
            [Plans.step("a", after: ["nowhere"])],
            [Plans.step("a", after: ["b"]), Plans.step("b", after: ["a"])],
            [Plans.step("a", tokens: [token])],
        ] {
            #expect(throws: SlipwayError.self) { try Schedule(Plans.plan(steps), limits: .standard) }
        }
    }

    /// Uses random plans, completion orders and failures. No step may start before its dependencies, tokens and limits must be respected,
    /// and the schedule must finish.
    @Test(arguments: 0..<200) func everyLegalScheduleKeepsOrderAndBudgets(seed: UInt64) throws {
        var generator = SeededGenerator(seed: seed)
        let kinds: [Action.Kind] = [.cloud, .machine, .cluster, .etcd]
        let tokens: [Token] = [.surge(pool: "a"), .unavailable(pool: "a"), .etcdMembership]
        let grants = tokens.map { TokenGrant($0, count: Int.random(in: 1...3, using: &generator)) }
        var steps: [Step] = []
        for index in 0..<Int.random(in: 1...40, using: &generator) {
            var step = Plans.step(
                "s\(index)", tokens: tokens.filter { _ in Int.random(in: 0..<4, using: &generator) == 0 },
                kind: kinds.randomElement(using: &generator) ?? .machine)
            step.after = steps.filter { _ in Int.random(in: 0..<6, using: &generator) == 0 }.map(\.id)
            steps.append(step)
        }
        let limits = EngineLimits(byKind: Dictionary(uniqueKeysWithValues: kinds.map { ($0, Int.random(in: 1...4, using: &generator)) }))
        var schedule = try Schedule(Plans.plan(steps, tokens: grants), limits: limits)
        var running: [Step] = []
        var done: Set<String> = []
        var interrupted = false
        while true {
            let started = schedule.next()
            #expect(!interrupted || started.isEmpty)
            running += started
            for step in started { #expect(step.after.allSatisfy(done.contains), "\(step.id) started before its dependencies") }
            for grant in grants { #expect(running.count { $0.tokens.contains(grant.token) } <= grant.count) }
            for kind in kinds { #expect(running.count { $0.action.kind == kind } <= limits.limit(of: kind)) }
            guard !running.isEmpty else { break }
            let ended = running.remove(at: Int.random(in: running.indices, using: &generator))
            let result: Schedule.Result = Int.random(in: 0..<12, using: &generator) == 0 ? .failed : .done
            if result == .done { done.insert(ended.id) }
            schedule.finish(ended.id, result)
            if Int.random(in: 0..<40, using: &generator) == 0 {
                schedule.interrupt()
                interrupted = true
            }
        }
        #expect(schedule.isFinished)
        #expect(schedule.steps(.done).count + schedule.steps(.failed).count + schedule.steps(.skipped).count == steps.count)
    }
}

/// Tests tokens that one step takes and a later step releases.
@Suite struct HeldTokenTests {
    private let token = Token.surge(pool: "nodes")

    private func pair(_ name: String) -> [Step] {
        var begin = Plans.step("\(name)-begin")
        begin.takes = [token]
        var end = Plans.step("\(name)-end", after: ["\(name)-begin"])
        end.gives = [token]
        return [begin, end]
    }

    private func schedule(_ count: Int) throws -> Schedule {
        try Schedule(
            Plans.plan(pair("a") + pair("b") + pair("c"), tokens: [TokenGrant(token, count: count)]), limits: .standard)
    }

    @Test func nextSequenceStartsWhenTheTokenIsReleased() throws {
        var schedule = try schedule(1)
        #expect(schedule.next().map(\.address.name) == ["a-begin"])
        schedule.finish(Plans.id("a-begin"), .done)
        #expect(schedule.next().map(\.address.name) == ["a-end"], "the token is kept beyond the first step")
        schedule.finish(Plans.id("a-end"), .done)
        #expect(schedule.next().map(\.address.name) == ["b-begin"])
    }

    @Test func failureLetsStartedSequencesFinishButStartsNoMore() throws {
        var schedule = try schedule(2)
        #expect(schedule.next().map(\.address.name) == ["a-begin", "b-begin"])
        let skipped = schedule.finish(Plans.id("a-begin"), .failed).map(\.address.name)
        #expect(Set(skipped) == ["a-end", "c-begin", "c-end"])
        schedule.finish(Plans.id("b-begin"), .done)
        #expect(schedule.next().map(\.address.name) == ["b-end"])
        schedule.finish(Plans.id("b-end"), .done)
        #expect(schedule.next().isEmpty && schedule.isFinished)
    }
}

/// Tests failures that no replacement depends on, such as fixing an unhealthy machine while others are replaced.
@Suite struct UnrelatedFailureTests {
    @Test func unrelatedFailureDoesNotStopReplacements() throws {
        let token = Token.surge(pool: "nodes")
        var steps = [Plans.step("sick"), Plans.step("sick-too", after: ["sick"])]
        for name in ["a", "b"] {
            var begin = Plans.step("\(name)-begin")
            begin.takes = [token]
            var end = Plans.step("\(name)-end", after: ["\(name)-begin"])
            end.gives = [token]
            steps += [begin, end]
        }
        var schedule = try Schedule(Plans.plan(steps, tokens: [TokenGrant(token, count: 1)]), limits: .standard)
        #expect(schedule.next().map(\.address.name) == ["sick", "a-begin"])
        #expect(schedule.finish(Plans.id("sick"), .failed).map(\.address.name) == ["sick-too"])
        schedule.finish(Plans.id("a-begin"), .done)
        #expect(schedule.next().map(\.address.name) == ["a-end"])
        schedule.finish(Plans.id("a-end"), .done)
        #expect(schedule.next().map(\.address.name) == ["b-begin"])
    }
}

@Suite struct MinHeapTests {
    @Test(arguments: 0..<20) func popsInAscendingOrder(seed: UInt64) {
        var generator = SeededGenerator(seed: seed)
        let numbers = (0..<Int.random(in: 0...60, using: &generator)).map { _ in Int.random(in: 0..<40, using: &generator) }
        var queue = MinHeap()
        for number in numbers { queue.insert(number) }
        var given: [Int] = []
        while let number = queue.popFirst() { given.append(number) }
        #expect(given == numbers.sorted())
        #expect(queue.first == nil)
    }

    /// The parallelism follows the pools' surge, unless the user specifies it.
    @Test(arguments: [(nil, 3, 16), (nil, 100, 100), (nil, 1_000, 256), (4, 100, 4)] as [(Int?, Int, Int)])
    func parallelismFollowsTheSurge(_ asked: Int?, _ surge: Int, _ limit: Int) {
        let plan = Plans.plan([Plans.step("a")], tokens: [TokenGrant(.surge(pool: "nodes"), count: surge)])
        #expect(EngineLimits(parallelism: asked, plan: plan).limit(of: .machine) == limit)
        #expect(EngineLimits(parallelism: asked, plan: plan).limit(of: .etcd) == 1)
    }
}
