import ClusterModel
import Foundation
import Planning
import Synchronization

/// A step's wait for applications, with its timeouts, progress and errors.
struct ApplicationWait: Sendable {
    enum Obstacle: Sendable {
        /// Another node of this run goes first. The wait has no timeout, because that node's own steps have theirs.
        case turn(Interrupt, String)
        /// Something that ends by itself: after `left` seconds, or else once the wait has lasted as long as a pod may take to start.
        case delay(String, left: TimeInterval? = nil)
        /// Pods that have to become ready. `isProgressing` is true if other steps may still bring that about.
        case pods(ApplicationStatus, String, isProgressing: Bool, controller: PodObservation.Controller? = nil)
        /// Something that waiting doesn't change.
        case final(ApplicationStatus, String)

        /// The application whose pods have to become ready.
        var status: ApplicationStatus? {
            guard case .pods(let status, _, _, _) = self else { return nil }
            return status
        }

        var problem: String {
            switch self {
            case .turn(_, let text), .delay(let text, _), .pods(_, let text, _, _), .final(_, let text): text
            }
        }
    }

    /// The subjects whose waits the step has explained.
    private final class Explained: Sendable {
        let subjects = Mutex<Set<String>>([])
    }

    /// The seconds for which a wait polls more often at first.
    private static let quickPollingTime = 30.0

    private let explained = Explained()
    let node: String
    let state: ClusterState
    let cluster: any ClusterAccess
    let context: StepContext
    let kubelets: KubeletCheck?
    /// The options of the node's drain. A wait that may give up does so after their timeout.
    var drain = DrainOptions()
    /// The only node that the evicted pods can go to, if their volumes move there.
    var destination: String?
    /// The seconds for which the API may be down, for example while its only server restarts.
    var outageTimeout = 120.0
    /// The most seconds that pods get to become ready, whatever their state.
    var podTimeLimit = Double.infinity

    func uses(_ setting: KeyPath<UpdateSpec, Bool?>) -> Bool { state.desired.spec.uses(setting, on: state.machines[node]) }

    /// Repeats `check` until it finds no obstacle.
    /// - Parameter givesUp: whether to return false after the drain's timeout, instead of throwing after the guard's own.
    /// - Throws: `.refused` if the obstacle stays.
    @discardableResult
    func until(_ doing: String, givesUp: Bool = false, _ check: @Sendable () async throws -> Obstacle?) async throws -> Bool {
        let lines = ProgressOnChange(context.progress)
        var start = context.run.now()
        var lastAnswer = start
        var scheduling = SchedulingRetry()
        var rollouts = RolloutProgress()

        while true {
            do {
                guard let obstacle = try await RunContext.waiting(check) else { return true }
                lines.report("waiting: \(obstacle.problem)")
                if case .turn(let change, _) = obstacle {
                    try await RunContext.waiting { await change.wait() }
                    try Task.checkCancellation()
                    start = context.run.now()
                    lastAnswer = context.run.now()
                    continue
                }

                lastAnswer = context.run.now()
                if !givesUp, let status = obstacle.status, let advance = rollouts.lastAdvance(of: status, now: lastAnswer) {
                    start = max(start, advance)
                }
                let waited = lastAnswer.timeIntervalSince(start)
                if givesUp {
                    guard waited < Double(drain.timeout.value) else { return false }
                } else {
                    try await refuseIfOverdue(obstacle, doing: doing, waited: waited)
                }
                if let status = obstacle.status {
                    try await scheduling.retryIfDue(status, waited: waited, self)
                }
            } catch let error as SlipwayError where error.retry == .transient {
                guard context.run.now().timeIntervalSince(lastAnswer) < outageTimeout else { throw error }
                lines.report(error.cause)
            }

            let hasJustBegun = context.run.now().timeIntervalSince(start) < Self.quickPollingTime
            try await context.run.pause(.seconds(hasJustBegun ? 1 : 3))
        }
    }

    /// - Throws: `.refused` once the obstacle has lasted too long. A pod that is starting gets more time, as it may be pulling its image.
    func refuseIfOverdue(_ obstacle: Obstacle, doing: String, waited: TimeInterval) async throws {
        switch obstacle {
        case .turn:
            return
        case .delay(let problem, let knownLeft):
            let left = knownLeft ?? (NewestPod.startTimeout - waited)
            await explain(doing, waited: waited, left: left, wayOut: "--skip-pod-wait doesn't wait for pods") { problem }
        case .final(let status, let problem):
            throw await status.refusal(doing: doing, problem: problem, controller: nil, state: state, cluster: cluster)
        case .pods(let status, let problem, let isProgressing, let controller):
            let left = timeout(for: status, isProgressing: isProgressing) - waited
            let controller = controller ?? status.pods?.first?.controller
            guard left > 0 else {
                throw await status.refusal(doing: doing, problem: problem, controller: controller, state: state, cluster: cluster)
            }
            let wayOut = "to go on without it: \(status.application.exemption(using: state.kubectl))"
            await explain("\(status.application)", waited: waited, left: left, wayOut: wayOut) {
                await status.explaining(problem, controller: controller, cluster: cluster)
            }
        }
    }

    /// Returns the seconds that the application's pods get to become ready.
    private func timeout(for status: ApplicationStatus, isProgressing: Bool) -> TimeInterval {
        let mayHaveStartingPod = status.pods?.contains { !$0.isReady && $0.isStarting } ?? true
        let limit = isProgressing || mayHaveStartingPod ? ClusterDriver.pullTimeout : ClusterDriver.readyTimeout
        return min(limit / .seconds(1), podTimeLimit) + Double(status.needs.minReadySeconds)
    }

    /// Says once why the step is still waiting, and for how long. Unlike progress, the message isn't cut off at the terminal's edge.
    func explain(_ subject: String, waited: TimeInterval, left: TimeInterval, wayOut: String, cause: () async -> String) async {
        guard waited >= WaitNotice.delay else { return }
        let isFirstTime = explained.subjects.withLock { $0.insert(subject).inserted }
        guard isFirstTime else { return }
        context.warn(WaitNotice.text("\(node) is waiting: \(await cause())", left: left, wayOut: wayOut))
    }
}
