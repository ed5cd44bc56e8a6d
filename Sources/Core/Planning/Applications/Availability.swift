public import ClusterModel

/// The rules for how many of an application's pods must stay ready. `OutageForecast`, `ApplicationGuard` and `LossAnalysis` all use
/// them.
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

    /// Whether the members may form a quorum, so that only one of them may be missing at a time.
    public var losesOneAtATime: Bool { application.kind == "StatefulSet" && allowedDisruptions == nil && wanted > 2 }

    /// The fewest ready pods with which the application works. A StatefulSet needs a majority, unless its budget allows losing that.
    public var quorum: Int {
        let majority = wanted / 2 + 1
        return application.kind == "StatefulSet" && wanted > 2 && wanted - (allowedDisruptions ?? 0) >= majority ? majority : 1
    }

    /// Returns the number of available pods that no eviction may go below. Kubernetes enforces a budget by itself.
    /// - Parameter usual: the number that was available before the evictions.
    public func minimum(usual: Int) -> Int {
        guard losesOneAtATime else { return wanted > 1 ? 1 : 0 }
        return max(min(usual, wanted) - 1, quorum)
    }

    /// Returns an unready member that would keep the controller from creating this pod again.
    public func member(holdingUp pod: PodObservation, among pods: [PodObservation]) -> PodObservation? {
        guard isOrdered else { return nil }
        return pods.first { !$0.isReady && !$0.isEnding && $0.ordinal < pod.ordinal }
    }

    /// Returns why a ready pod doesn't count yet, or nil if it does.
    public func doubt(about pod: PodObservation, isReplacement: Bool, now: Int) -> String? {
        guard let since = pod.traits?.readySince else { return nil }
        // A DaemonSet's pods restart with their machine.
        let hasRestarted = isReplacement && pod.traits?.hasRestarted == true && !application.isDaemonSet
        let required = max(minReadySeconds, hasRestarted ? Self.probation : 0)
        guard max(0, now - since) < required else { return nil }
        return "it has to stay ready for \(Seconds(required)), because \(hasRestarted ? "it has restarted" : "of minReadySeconds")"
    }

    /// Returns the newest pod if it isn't ready and all ready ones are older. It shows what would become of a replacement.
    public func unreadyNewest(among pods: [PodObservation]) -> PodObservation? {
        let ready = pods.filter(\.isServing)
        // An unscheduled pod may fit once the plan has run.
        guard let pod = pods.newestUnready, pod.node != nil, ready.count < wanted else { return nil }
        return ready.allSatisfy { $0.created < pod.created } ? pod : nil
    }
}

extension PodObservation {
    /// Returns whether this pod doesn't start, and the replacement of one of these would be like it. Only a ReplicaSet's pods are alike.
    public func predictsFailure(of pods: [PodObservation]) -> Bool {
        controller?.kind == "ReplicaSet" && pods.contains { $0.controller == controller } && (phase == "Pending" || crash != nil)
    }
}

extension Sequence<PodObservation> {
    public var newestUnready: PodObservation? { filter { !$0.isReady && !$0.isEnding }.max { $0.created < $1.created } }

    /// The ready pods that Slipway protects, by application.
    public var guarded: [Application: [PodObservation]] { filter { $0.isServing && $0.traits?.allowsDowntime != true }.byApplication }
}

extension ClusterObservation.Workload {
    /// Returns the rules of every application.
    /// - Parameter known: the rules of those whose controllers were read. The others are taken to want the pods that they have.
    func availabilities(known: [Application: Availability] = [:]) -> [Application: Availability] {
        let budgets = allowedDisruptions
        let active = pods.compactMap { $0.isFinished || $0.isEnding ? nil : $0.application }
        return Dictionary(active.map { ($0, 1) }, uniquingKeysWith: +).reduce(into: [:]) { all, item in
            all[item.key] = known[item.key] ?? Availability(of: item.key, wanted: item.value)
            all[item.key]?.allowedDisruptions = budgets[item.key]
        }
    }

    /// The number of evictions that each application's disruption budget allows, if it has one.
    public var allowedDisruptions: [Application: Int] {
        guard !budgets.isEmpty else { return [:] }
        let index = PodIndex(pods)
        let all = budgets.flatMap { budget in
            index.matching(budget.selector, in: [budget.namespace]).compactMap { pods[$0].application }.map {
                ($0, budget.disruptionsAllowed)
            }
        }
        return Dictionary(all, uniquingKeysWith: min)
    }
}
