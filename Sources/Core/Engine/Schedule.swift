public import ClusterModel

/// A pure state machine that decides when each step of a plan may start. Events go in (`finish`, `interrupt`) and steps to start come out
/// (`next`). `after` sets the order. Tokens and a limit per kind of action bound the concurrency.
public struct Schedule: Sendable {
    public enum Result: Sendable, Equatable {
        case done, failed
    }

    public enum Status: Sendable, Equatable {
        case waiting, running, done, failed
        /// The step didn't run, because an earlier one failed or the run was interrupted.
        case skipped
    }

    private let steps: [Step]
    private let limits: EngineLimits
    private let indexByID: [String: Int]
    private let dependents: [[Int]]
    private var openDependencies: [Int]
    private var statuses: [Status]
    /// Steps whose dependencies are done, grouped by kind so that a kind at its limit can be skipped as a whole.
    private var ready: [Action.Kind: MinHeap] = [:]
    /// Steps whose dependencies are done, keyed by a token they are waiting for. A rolling update has one such step per machine, so they
    /// are only checked again when their token is released.
    private var parked: [Token: MinHeap] = [:]
    private var runningByKind: [Action.Kind: Int] = [:]
    private var freeTokens: [Token: Int]
    private var interrupted = false

    /// - Throws: `SlipwayError(.bug)` when the plan has a duplicate id, an unknown dependency, a token that is never
    ///   granted, or a cycle.
    public init(_ plan: Plan, limits: EngineLimits) throws {
        func bug(_ cause: String) -> SlipwayError { SlipwayError(.bug, doing: "scheduling the plan", cause: cause) }
        steps = plan.steps
        self.limits = limits
        var indexByID: [String: Int] = [:]
        for (index, step) in steps.enumerated() {
            guard indexByID.updateValue(index, forKey: step.id) == nil else { throw bug("two steps are called \(step.id)") }
        }
        let granted = Dictionary(plan.tokens.map { ($0.token, $0.count) }, uniquingKeysWith: +)
        let given = Set(steps.flatMap { $0.gives ?? [] })
        var dependents = [[Int]](repeating: [], count: steps.count)
        for (index, step) in steps.enumerated() {
            for id in step.after {
                guard let before = indexByID[id] else { throw bug("\(step.id) comes after \(id), which is not in the plan") }
                // The plan's own order respects `after`, which also rules out cycles.
                guard before < index else { throw bug("\(step.id) is listed before \(id), which it depends on") }
                dependents[before].append(index)
            }
            for token in step.tokens + (step.takes ?? []) where (granted[token] ?? 0) < 1 && !given.contains(token) {
                throw bug("\(step.id) needs a token that is never granted: \(token)")
            }
        }
        self.indexByID = indexByID
        self.dependents = dependents
        openDependencies = steps.map(\.after.count)
        statuses = Array(repeating: .waiting, count: steps.count)
        freeTokens = granted
        for (index, step) in steps.enumerated() where step.after.isEmpty { ready[step.action.kind, default: MinHeap()].insert(index) }
    }

    public var isFinished: Bool { statuses.allSatisfy { $0 != .waiting && $0 != .running } }
    public private(set) var runningCount = 0
    public func steps(_ status: Status) -> [Step] { steps.indices.filter { statuses[$0] == status }.map { steps[$0] } }

    /// Returns the steps to start now and marks them as running.
    public mutating func next() -> [Step] {
        guard !interrupted else { return [] }
        var started: [Int] = []
        while true {
            guard let index = nextReady() else {
                if wake() { continue }
                break
            }
            let step = steps[index]
            let tokens = step.tokens + (step.takes ?? [])
            if let missing = tokens.first(where: { (freeTokens[$0] ?? 0) < 1 }) {
                parked[missing, default: MinHeap()].insert(index)
                continue
            }
            for token in tokens { freeTokens[token, default: 0] -= 1 }
            count(step, 1)
            statuses[index] = .running
            started.append(index)
        }
        return started.sorted().map { steps[$0] }
    }

    /// A cordon or a drain may wait for another machine's steps, so it leaves its slot to them. Tokens limit how many there are.
    private mutating func count(_ step: Step, _ change: Int) {
        runningCount += change
        if ![.cordonNode, .drainNode].contains(step.action.name) { runningByKind[step.action.kind, default: 0] += change }
    }

    private mutating func makeReady(_ index: Int) {
        guard statuses[index] == .waiting else { return }
        ready[steps[index].action.kind, default: MinHeap()].insert(index)
    }

    /// Removes and returns the first ready step, in plan order, whose kind is below its limit. Ignores steps that were skipped since.
    private mutating func nextReady() -> Int? {
        while true {
            let open = ready.filter { kind, queue in
                queue.first != nil && (runningByKind[kind] ?? 0) < limits.limit(of: kind)
            }
            guard let kind = open.min(by: { ($0.value.first ?? .max) < ($1.value.first ?? .max) })?.key,
                let index = ready[kind]?.popFirst()
            else { return nil }
            if statuses[index] == .waiting { return index }
        }
    }

    /// Makes one parked step ready for each free token. Returns false if there was none.
    private mutating func wake() -> Bool {
        var woken = false
        for (token, free) in freeTokens where free > 0 {
            for _ in 0..<free {
                guard let index = parked[token]?.popFirst() else { break }
                makeReady(index)
                woken = true
            }
        }
        return woken
    }

    /// Marks a running step as finished. Returns the steps that can no longer start as a result.
    @discardableResult
    public mutating func finish(_ id: String, _ result: Result) -> [Step] {
        guard let index = indexByID[id], statuses[index] == .running else { return [] }
        let step = steps[index]
        for token in step.tokens { freeTokens[token, default: 0] += 1 }
        count(step, -1)
        statuses[index] = result == .done ? .done : .failed
        guard result == .done else { return fail(index) }
        for token in step.gives ?? [] { freeTokens[token, default: 0] += 1 }
        for dependent in dependents[index] {
            openDependencies[dependent] -= 1
            if openDependencies[dependent] == 0 { makeReady(dependent) }
        }
        return []
    }

    /// Leaves a running step to a later run, because it was declined or interrupted.
    public mutating func withdraw(_ id: String) {
        guard let index = indexByID[id], statuses[index] == .running else { return }
        for token in steps[index].tokens + (steps[index].takes ?? []) { freeTokens[token, default: 0] += 1 }
        count(steps[index], -1)
        statuses[index] = .skipped
    }

    /// Stops starting steps. Returns the steps that will not be started.
    @discardableResult
    public mutating func interrupt() -> [Step] {
        interrupted = true
        ready = [:]
        parked = [:]
        let waiting = steps.indices.filter { statuses[$0] == .waiting }
        for index in waiting { statuses[index] = .skipped }
        return waiting.map { steps[$0] }
    }

    /// Skips the step's dependents, and starts no more multi-step work such as replacing a machine. The exception is a failure of a single
    /// machine that no such work waits for: an unhealthy machine that stays in the cluster blocks only its own steps.
    private mutating func fail(_ index: Int) -> [Step] {
        var skipped = skipDependents(of: index)
        let affectsOneMachine = [.machine, .host, .service, .node, .route].contains(steps[index].address.kind)
        guard !affectsOneMachine || ([steps[index]] + skipped).contains(where: { $0.takes != nil || $0.gives != nil }) else {
            return skipped
        }
        for beginning in steps.indices where steps[beginning].takes != nil && statuses[beginning] == .waiting {
            statuses[beginning] = .skipped
            skipped.append(steps[beginning])
            skipped += skipDependents(of: beginning)
        }
        return skipped
    }

    private mutating func skipDependents(of index: Int) -> [Step] {
        var skipped: [Step] = []
        var queue = dependents[index]
        while let next = queue.popLast() {
            guard statuses[next] == .waiting else { continue }
            statuses[next] = .skipped
            skipped.append(steps[next])
            queue += dependents[next]
        }
        return skipped
    }
}
