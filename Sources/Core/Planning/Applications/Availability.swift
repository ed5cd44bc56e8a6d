public import ClusterModel

/// The rules for how many of an application's pods must stay ready. `OutageForecast`, `ApplicationGuard` and `LossAnalysis` all use
/// them.
///
/// A drain holds a pod back, as `PodMove.Hold.needed`, while its eviction would leave fewer available pods than `minimum(usual:)`. A pod
/// is available if it is ready, and there is no `doubt` about it.
public struct Availability: Sendable, Equatable {
    /// The seconds for which a replacement that has restarted must stay ready before it counts.
    public static let probation = 120

    public let application: Application
    public var wanted: Int
    public var minReadySeconds = 0
    /// Whether the controller creates a member only while all lower ones are ready.
    public var isOrdered = false
    /// The number of evictions that its disruption budget allowed at planning time, or nil if it has no budget.
    public var allowedDisruptions: Int?

    public init(of application: Application, wanted: Int) {
        self.application = application
        self.wanted = wanted
    }

    /// A StatefulSet of one or two members would have no majority left after losing one.
    private var mayFormQuorum: Bool { application.kind == "StatefulSet" && wanted > 2 }

    private var hasBudget: Bool { allowedDisruptions != nil }

    /// Whether the members may form a quorum, so that only one of them may be missing at a time.
    public var losesOneAtATime: Bool { mayFormQuorum && !hasBudget }

    /// The fewest ready pods with which the application works. A StatefulSet needs a majority, unless its budget allows losing that.
    public var quorum: Int {
        guard mayFormQuorum else { return 1 }
        let majority = wanted / 2 + 1
        let keptByBudget = wanted - (allowedDisruptions ?? 0)
        return keptByBudget >= majority ? majority : 1
    }

    /// Returns the number of available pods that no eviction may go below. Kubernetes enforces a budget by itself.
    /// - Parameter usual: the number that was available before the evictions.
    public func minimum(usual: Int) -> Int {
        if losesOneAtATime {
            let allButOne = min(usual, wanted) - 1
            return max(allButOne, quorum)
        }
        // An only pod has to go at some time. `PodMove` decides how.
        return wanted > 1 ? 1 : 0
    }

    /// Returns an unready member that would keep the controller from creating this pod again.
    public func member(holdingUp pod: PodObservation, among pods: [PodObservation]) -> PodObservation? {
        guard isOrdered else { return nil }
        return pods.first { $0.isActiveButUnready && $0.ordinal < pod.ordinal }
    }

    /// Returns why a ready pod doesn't count yet, or nil if it does.
    public func doubt(about pod: PodObservation, isReplacement: Bool, now: Int) -> String? {
        guard let readySince = pod.traits?.readySince else { return nil }
        let hasRestarted = pod.traits?.hasRestarted == true
        // A DaemonSet's pods restart with their machine.
        let isOnProbation = isReplacement && hasRestarted && !application.isDaemonSet

        let requiredSeconds = max(minReadySeconds, isOnProbation ? Self.probation : 0)
        let readySeconds = max(0, now - readySince)
        guard readySeconds < requiredSeconds else { return nil }

        let cause = isOnProbation ? "it has restarted" : "of minReadySeconds"
        return "it has to stay ready for \(Seconds(requiredSeconds)), because \(cause)"
    }

    /// Returns the newest pod if it isn't ready and all ready ones are older. It shows what would become of a replacement.
    public func unreadyNewest(among pods: [PodObservation]) -> PodObservation? {
        let ready = pods.filter(\.isServing)
        guard ready.count < wanted, let newest = pods.newestUnready else { return nil }
        // An unscheduled pod may fit once the plan has run.
        guard newest.node != nil else { return nil }

        let areReadyPodsOlder = ready.allSatisfy { $0.created < newest.created }
        return areReadyPodsOlder ? newest : nil
    }
}

extension PodObservation {
    /// Returns whether this pod doesn't start, and the replacement of one of these would be like it. Only a ReplicaSet's pods are alike.
    public func predictsFailure(of pods: [PodObservation]) -> Bool {
        guard controller?.kind == "ReplicaSet" else { return false }
        let failsToStart = phase == "Pending" || crash != nil
        return failsToStart && pods.contains { $0.controller == controller }
    }

    /// Whether the pod isn't ready, although it isn't being deleted.
    var isActiveButUnready: Bool { !isReady && !isEnding }
}

extension Sequence<PodObservation> {
    public var newestUnready: PodObservation? {
        filter(\.isActiveButUnready).max { $0.created < $1.created }
    }

    /// The ready pods that Slipway protects, by application.
    public var guarded: [Application: [PodObservation]] {
        filter { $0.isServing && $0.traits?.allowsDowntime != true }.byApplication
    }
}

extension ClusterObservation.Workload {
    /// Returns the rules of every application.
    /// - Parameter known: the rules of those whose controllers were read. The others are taken to want the pods that they have.
    func availabilities(known: [Application: Availability] = [:]) -> [Application: Availability] {
        var podCounts: [Application: Int] = [:]
        for pod in pods where !pod.isFinished && !pod.isEnding {
            guard let application = pod.application else { continue }
            podCounts[application, default: 0] += 1
        }

        let allowed = allowedDisruptions
        var all: [Application: Availability] = [:]
        for (application, count) in podCounts {
            var availability = known[application] ?? Availability(of: application, wanted: count)
            availability.allowedDisruptions = allowed[application]
            all[application] = availability
        }
        return all
    }

    /// The number of evictions that each application's disruption budget allows, if it has one.
    public var allowedDisruptions: [Application: Int] {
        guard !budgets.isEmpty else { return [:] }
        let index = PodIndex(pods)
        var strictest: [Application: Int] = [:]
        for budget in budgets {
            for pod in index.matching(budget.selector, in: [budget.namespace]) {
                guard let application = pods[pod].application else { continue }
                strictest[application] = min(strictest[application] ?? .max, budget.disruptionsAllowed)
            }
        }
        return strictest
    }
}
