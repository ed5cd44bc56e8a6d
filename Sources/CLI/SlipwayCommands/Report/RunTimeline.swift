import ClusterModel

/// The steps of a run with their start and end times, reconstructed from its log.
struct RunTimeline {
    enum Outcome: String {
        case done, failed, interrupted, unfinished
    }

    struct Step {
        let address: Address
        let action: Action.Name
        /// Seconds since the run began.
        let start: Double
        var end: Double
        var outcome = Outcome.unfinished
        var message = ""
        var isCritical = false
        /// The index of the step that this one waited for.
        fileprivate var blocker: Int?

        var duration: Double { end - start }
    }

    /// Steps that end this close together, in seconds, may appear in the log in either order.
    private static let tolerance = 0.002

    /// The steps, in the order in which they started.
    private(set) var steps: [Step] = []
    private(set) var duration = 0.0
    /// False if the log ends early: the run was killed, or is still running.
    private(set) var isFinished = false

    init(_ events: [RunEvent]) {
        var running: [String: Int] = [:]
        var ended: [Int] = []
        var offset = 0.0
        for event in events {
            // One log can hold several plans, each with its own clock.
            if event.kind == .runStarted {
                offset = duration
                isFinished = false
            }
            if event.kind == .runFinished { isFinished = true }
            let time = offset + max(0, event.elapsed)
            duration = max(duration, time)
            guard let address = event.address, let action = event.action else { continue }
            let id = ClusterModel.Step.id(address, action)
            if event.kind == .stepStarted {
                running[id] = steps.count
                steps.append(Step(address: address, action: action, start: time, end: time, blocker: blocker(of: address, among: ended)))
            } else if let outcome = Self.outcome(of: event.kind), let index = running.removeValue(forKey: id) {
                steps[index].end = max(time, steps[index].start)
                steps[index].outcome = outcome
                steps[index].message = event.message
                ended.append(index)
            }
        }
        for index in running.values { steps[index].end = duration }

        var current = running.values.min() ?? ended.last
        while let index = current {
            steps[index].isCritical = true
            current = steps[index].blocker
        }
    }

    /// The steps to draw if there is room for only `limit`: those that didn't succeed, then the critical path, then the longest.
    func mostRelevantSteps(limit: Int) -> [Step] {
        func priority(_ index: Int) -> (Int, Double) {
            (steps[index].outcome != .done ? 2 : steps[index].isCritical ? 1 : 0, steps[index].duration)
        }
        return steps.indices.sorted { priority($0) > priority($1) }.prefix(limit).sorted().map { steps[$0] }
    }

    /// A log doesn't record dependencies. But the engine starts a step as soon as nothing blocks it, so the blocker is the step that
    /// ended last. If several ended together, one on the same machine is the most likely.
    private func blocker(of address: Address, among ended: [Int]) -> Int? {
        guard let last = ended.last else { return nil }
        let simultaneous = ended.reversed().prefix { steps[last].end - steps[$0].end <= Self.tolerance }
        return simultaneous.first { steps[$0].address.name == address.name } ?? last
    }

    private static func outcome(of kind: RunEvent.Kind) -> Outcome? {
        switch kind {
        case .stepDone: .done
        case .stepFailed: .failed
        case .stepSkipped: .interrupted
        default: nil
        }
    }
}
