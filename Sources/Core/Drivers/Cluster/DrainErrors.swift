import ClusterModel
import Planning

/// The errors with which a drain stops.
extension SlipwayError {
    /// The seconds that a suggested drain timeout adds to the longest grace period.
    private static let gracePeriodMargin = 60

    init(unevictable pod: PodObservation, reason: String) {
        self.init(
            .refused, doing: "draining the node", cause: "the pod \(pod.title) can never be evicted: \(reason)",
            hint: "two PodDisruptionBudgets may cover it: keep only one, then run the same command again; "
                + "\(consent: .forceDrain) deletes such pods instead")
    }

    init(drainWouldLose refused: [Drain.Refused]) {
        let causes = refused.map { "the pod \($0.pod.title): \($0.why)" }.joined(separator: "; ")
        let flags = Set(refused.map(\.flag)).sorted()
        self.init(.refused, doing: "draining the node", cause: causes, hint: "move them, or allow it: \(flags.joined(separator: " "))")
    }

    init(drainTimedOutWith left: [Drain.Blocked], options: DrainOptions, budgets: [DisruptionBudget]) {
        let causes = left.map { $0.explanation(budgets: budgets) }.joined(separator: "; ")
        self.init(
            .refused, doing: "draining the node", cause: "timed out after \(options.timeout): \(causes)", hint: Self.hint(for: left))
    }

    private static func hint(for left: [Drain.Blocked]) -> Advice {
        if left.allSatisfy(\.isInGracePeriod) {
            let longestGracePeriod = left.map(\.pod.gracePeriod.value).max() ?? 0
            let timeout = Seconds(longestGracePeriod + gracePeriodMargin)
            return "run the same command again with --drain-timeout \(timeout); the node is schedulable again"
        }

        let remedy =
            if left.contains(where: \.isBroken) {
                "fix or remove the object named in the error"
            } else {
                "give the application more ready pods than its budget requires, or change the budget"
            }
        return
            "\(remedy), then run the same command again; the node is schedulable again; \(consent: .forceDrain) deletes such pods instead"
    }
}

extension Drain.Blocked {
    fileprivate func explanation(budgets: [DisruptionBudget]) -> String {
        guard let reason else {
            if isInGracePeriod {
                return "the pod \(pod.title) is still within its grace period of \(pod.gracePeriod)"
            }
            guard let finalizer = pod.finalizers?.first else { return "the pod \(pod.title) is not terminating" }
            return "the pod \(pod.title) is blocked by the finalizer \(finalizer), which its controller must remove"
        }
        guard !isBroken else { return "the pod \(pod.title) cannot be evicted: \(reason)" }

        let covering = budgets.filter { $0.covers(pod) }.map { "\($0.namespace)/\($0.name)" }
        let named = covering.isEmpty ? "" : " by PodDisruptionBudget \(covering.joined(separator: ", "))"
        return "the pod \(pod.title) is blocked\(named) (\(reason))"
    }
}
