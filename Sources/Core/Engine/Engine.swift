public import ClusterModel
import Foundation
import Synchronization

/// Runs a plan. Handles ordering, concurrency limits, retries, the journal and events, and leaves clouds and machines to the drivers.
public struct Engine: Sendable {
    private let drivers: [Action.Kind: any Driver]
    private let journal: any RunJournal
    private let run: RunContext
    private let limits: EngineLimits
    private let interrupt: Interrupt
    private let approve: (@Sendable (Step) async -> Bool)?
    private let emit: @Sendable (RunEvent) -> Void
    private let questions = WorkQueue()

    /// - Parameter approve: called before each step, one at a time. Returning false stops the run like an interrupt. Nil approves all.
    public init(
        drivers: [Action.Kind: any Driver], journal: any RunJournal, run: RunContext, limits: EngineLimits = .standard,
        interrupt: Interrupt = Interrupt(), approve: (@Sendable (Step) async -> Bool)? = nil,
        emit: @escaping @Sendable (RunEvent) -> Void
    ) {
        self.drivers = drivers
        self.journal = journal
        self.run = run
        self.limits = limits
        self.interrupt = interrupt
        self.approve = approve
        self.emit = emit
    }

    /// Applies the plan. When a step fails permanently, its dependents are skipped and the remaining steps still run.
    /// - Throws: `RunFailure` with every error when steps failed; `SlipwayError(.tryAgain)` when interrupted.
    public func run(_ plan: Plan) async throws -> RunReport {
        var schedule = try Schedule(plan, limits: limits)
        let clock = RunClock(run: run, plan: plan, emit: emit)
        var report = RunReport()
        clock.emit(.runStarted, message: TerminalText.counted(plan.steps.count, "step"))

        await withTaskGroup(of: StepResult.self) { group in
            group.addTask { [interrupt] in
                await interrupt.wait()
                return .interrupted
            }
            var isInterrupted = false
            func startReady() {
                if interrupt.isRequested {
                    guard !isInterrupted else { return }
                    isInterrupted = true
                    let left = schedule.interrupt()
                    let running = TerminalText.counted(schedule.runningCount, "running step")
                    clock.emit(.interrupted, message: "finishing \(running), leaving out \(left.count)")
                }
                for step in schedule.next() {
                    group.addTask {
                        guard await isApproved(step) else { return .declined(step) }
                        return await perform(step, clock: clock)
                    }
                }
            }
            startReady()
            while schedule.runningCount > 0, let ending = await group.next() {
                switch ending {
                case .interrupted: break
                case .declined(let step):
                    schedule.withdraw(step.id)
                    interrupt.request()
                case .left(let step): schedule.withdraw(step.id)
                case .step(let step, .success(let outcome)):
                    schedule.finish(step.id, .done)
                    report.outcomes[step.id] = outcome
                case .step(let step, .failure(let error)):
                    report.errors.append(error)
                    for left in schedule.finish(step.id, .failed) {
                        clock.emit(.stepSkipped, step: left, message: "\(step.address) failed", isOfStalePlan: error.isStalePlan)
                    }
                }
                startReady()
            }
            group.cancelAll()
        }
        if !schedule.isFinished {
            let stuck = schedule.interrupt()
            report.errors.append(
                SlipwayError(.bug, doing: "running the plan", cause: "\(stuck.count) steps wait for tokens that are never released"))
        }
        report.skipped = schedule.steps(.skipped).map(\.id)
        clock.emit(.runFinished, message: report.summary)
        if !report.errors.isEmpty { throw RunFailure(report: report) }
        if interrupt.isRequested && !report.skipped.isEmpty {
            throw SlipwayError(
                .tryAgain, doing: "running the plan", cause: "interrupted with \(TerminalText.counted(report.skipped.count, "step")) left",
                hint: "run the same command again to resume")
        }
        return report
    }

    private enum StepResult: Sendable {
        case interrupted
        /// The step was not approved.
        case declined(Step)
        /// The step was waiting, or about to be retried, when the interrupt arrived. The next run performs it.
        case left(Step)
        case step(Step, Result<StepOutcome, SlipwayError>)
    }

    private func isApproved(_ step: Step) async -> Bool {
        guard let approve else { return true }
        let answer = Mutex(false)
        await questions.run {
            // Stop prompting once a step has been declined.
            guard !interrupt.isRequested else { return }
            let isWanted = await approve(step)
            if !isWanted { interrupt.request() }
            answer.withLock { $0 = isWanted }
        }
        return answer.withLock { $0 }
    }

    private func perform(_ step: Step, clock: RunClock) async -> StepResult {
        let start = run.now()
        clock.emit(.stepStarted, step: step, message: step.reason.description)
        do {
            try await journal.stepStarted(step.id)
            let outcome = try await Interrupt.$current.withValue(interrupt) { try await attempt(step, clock: clock) }
            try await journal.stepDone(step.id)
            clock.finished(step, after: run.now().timeIntervalSince(start), outcome: outcome)
            return .step(step, .success(outcome))
        } catch is CancellationError where interrupt.isRequested {
            clock.emit(.stepSkipped, step: step, message: "interrupted", duration: run.now().timeIntervalSince(start))
            return .left(step)
        } catch {
            let error = run.secretFilter.hiding(SlipwayError(wrapping: error, doing: step.action.name.rawValue).at(step.address))
            clock.emit(
                .stepFailed, step: step, message: error.cause, duration: run.now().timeIntervalSince(start),
                isOfStalePlan: error.isStalePlan)
            return .step(step, .failure(error))
        }
    }

    /// - Throws: the last attempt's error, or `CancellationError` if an interrupt cut short a wait or the pause between attempts.
    private func attempt(_ step: Step, clock: RunClock) async throws -> StepOutcome {
        guard let driver = drivers[step.action.kind] else {
            throw SlipwayError(.bug, doing: "choosing a driver", cause: "there is none for \(step.action.kind.rawValue) actions")
        }
        let context = StepContext(
            run: run, state: { [journal] in await journal.state() }, record: { [journal] in try await journal.record($0) },
            progress: { clock.emit(.stepProgress, step: step, message: $0) }, warn: { clock.emit(.message, message: $0) })
        var attempt = 1
        while true {
            do {
                return try await driver.perform(step, in: context)
            } catch let error as CancellationError {
                throw error
            } catch {
                let known = SlipwayError(wrapping: error, doing: step.action.name.rawValue)
                guard let pause = RetryPolicy.standard.pause(after: known, attempt: attempt) else { throw known }
                clock.emit(.stepRetry, step: step, message: "attempt \(attempt) failed: \(known.cause)")
                try await run.pause(pause)
                attempt += 1
            }
        }
    }
}
