import ClusterModel
import Foundation
import Synchronization

/// Reports what a command is waiting for whenever it has been silent for a while, because CI services stop jobs that print nothing.
final class WaitReminder: Sendable {
    private struct State {
        var lastOutput = ContinuousClock.now
        /// The start event of each running step, with the step's latest message.
        var running: [RunEvent] = []
        /// The run's elapsed time at its latest event, and when that was.
        var elapsed = (seconds: 0.0, at: ContinuousClock.now)
        var subject: String?
    }

    /// How many steps one reminder names. A large pool may have hundreds running.
    private static let shownSteps = 5

    private let state = Mutex(State())

    /// Records an event that was printed.
    func record(_ event: RunEvent) {
        state.withLock { state in
            state.lastOutput = .now
            if event.kind != .message { state.elapsed = (event.elapsed, .now) }
            let index = state.running.firstIndex { $0.address == event.address && $0.action == event.action }
            switch event.kind {
            case .stepStarted:
                var started = event
                // Its message is the reason for the step, not what the step waits for.
                started.message = ""
                state.running.append(started)
            case .stepProgress, .stepRetry: if let index { state.running[index].message = event.message }
            case .stepDone, .stepFailed, .stepSkipped: if let index { state.running.remove(at: index) }
            case .runFinished: state.running = []
            case .runStarted, .interrupted, .message: break
            }
        }
    }

    /// Records that the command printed what it waits for outside of any step.
    func record(waitingFor subject: String) {
        state.withLock { state in
            state.lastOutput = .now
            state.subject = subject
        }
    }

    /// Calls `show` with reminders after each `interval` of silence, until the returned task is cancelled.
    func start(every interval: Duration, show: @escaping @Sendable (RunEvent) -> Void) -> Task<Void, Never> {
        Task {
            while (try? await Task.sleep(until: state.withLock { $0.lastOutput } + interval)) != nil {
                for event in reminders(after: interval) { show(event) }
            }
        }
    }

    private func reminders(after interval: Duration) -> [RunEvent] {
        state.withLock { state in
            let now = ContinuousClock.now
            guard now >= state.lastOutput + interval else { return [] }
            state.lastOutput = now
            let elapsed = state.elapsed.seconds + (now - state.elapsed.at) / .seconds(1)
            func message(_ text: String) -> RunEvent { RunEvent(time: Date(), elapsed: elapsed, kind: .message, message: text) }
            guard !state.running.isEmpty else { return [message(state.subject.map { "still waiting: \($0)" } ?? "still working")] }
            let steps = state.running.prefix(Self.shownSteps).map { step in
                let text = "still waiting after \(EventLines.duration((elapsed - step.elapsed).rounded()))"
                return RunEvent(
                    time: Date(), elapsed: elapsed, kind: .stepProgress, address: step.address, action: step.action,
                    message: step.message.isEmpty ? text : "\(text): \(step.message)")
            }
            let hidden = state.running.count - steps.count
            return steps + (hidden > 0 ? [message("and \(counted(hidden, "more step"))")] : [])
        }
    }
}
