package import ClusterModel
import Foundation
import Synchronization

/// Keeps a stage from waiting for the workers that a later stage of the command deletes.
///
/// Such a worker is started only so that its pods can be drained. Its steps may wait for as long as the stage is busy elsewhere, which
/// covers a slow boot, and then briefly. After that they fail, and the command goes on without the worker.
package final class LeavingWorkers: Sendable {
    private struct OtherSteps {
        var running = 0
        var lastEnd = Date.distantPast
    }

    /// The time that a step on a leaving worker gets once no other step runs.
    private static let timeout = Seconds(30)

    private let names: Set<String>
    private let otherSteps = Mutex(OtherSteps())

    /// - Parameter names: the workers that a later stage deletes.
    package init(_ names: Set<String>, in plan: Plan) {
        // A drain has its own timeouts, and protects applications.
        self.names = names.subtracting(plan.targets(of: .drainNode)).subtracting(plan.targets(of: .deleteMachine))
    }

    /// Returns a driver whose waits for leaving workers end early.
    package func limiting(_ driver: any Driver) -> any Driver {
        names.isEmpty ? driver : LimitedDriver(base: driver, workers: self)
    }

    fileprivate func perform(_ step: Step, with driver: any Driver, in context: StepContext) async throws -> StepOutcome {
        guard names.contains(step.machineName) else {
            otherSteps.withLock { $0.running += 1 }
            defer { recordEndOfOtherStep(at: context.run.now()) }
            return try await driver.perform(step, in: context)
        }
        let clock = context.run
        let start = clock.now()
        var limited = context
        // Every wait of a driver sleeps between its checks, so this ends them all.
        limited.run.sleep = { [self] time in
            if isOverdue(since: start, now: clock.now()) { throw Self.timeoutError }
            try await clock.sleep(time)
        }
        return try await driver.perform(step, in: limited)
    }

    private func recordEndOfOtherStep(at time: Date) {
        otherSteps.withLock { steps in
            steps.running -= 1
            steps.lastEnd = time
        }
    }

    private func isOverdue(since start: Date, now: Date) -> Bool {
        let others = otherSteps.withLock { $0 }
        return others.running == 0 && now.timeIntervalSince(max(start, others.lastEnd)) >= Double(Self.timeout.value)
    }

    private static var timeoutError: SlipwayError {
        SlipwayError(.failed, doing: "waiting for the machine", cause: "it isn't working \(timeout) after the rest of the cluster")
    }
}

private struct LimitedDriver: Driver {
    let base: any Driver
    let workers: LeavingWorkers

    func perform(_ step: Step, in context: StepContext) async throws -> StepOutcome {
        try await workers.perform(step, with: base, in: context)
    }
}
