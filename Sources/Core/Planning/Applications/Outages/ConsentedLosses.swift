public import ClusterModel

/// Lists the pods, volumes and applications that flags such as `--force-drain` would let a plan harm.
///
/// `apply` creates one list from the pods that the reviewer saw and one from today's pods, and refuses if the second has anything new.
public struct ConsentedLosses {
    private struct Loss {
        /// The key for comparing two lists. For a pod, it is the controller, because a pod gets a new name whenever it moves.
        let subject: String
        let explanation: String
    }

    private let plan: Plan
    private let seen: Observation
    /// The pods that the plan's drains and taints evict.
    private let evicted: [PodObservation]

    public init(of plan: Plan, seen: Observation) {
        self.plan = plan
        self.seen = seen

        let withinLimits = plan.limits.map { $0.drains + $0.deletes } ?? []
        let drained = plan.targets(of: .drainNode).union(withinLimits)
        let changes = plan.nodeChanges(of: seen.cluster.nodes)
        let lenient = DrainOptions(deletesEmptyDirData: true, deletesUnmanagedPods: true)
        evicted = (seen.cluster.workload?.pods ?? []).filter { pod in
            guard let node = pod.node, !pod.isFinished, !pod.isEnding else { return false }
            guard DrainVerdict(pod, options: lenient) == .evict else { return false }
            return drained.contains(node) || changes[node]?.evictingTaint(of: pod) != nil
        }
    }

    /// Describes each loss that one of the consents allows now, and didn't allow when the plan was reviewed.
    public func added(since reviewed: ConsentedLosses, under consents: [Plan.Consent]) -> [String] {
        consents.flatMap { consent in
            var known = Set(reviewed.losses(under: consent).map(\.subject))
            return losses(under: consent).filter { known.insert($0.subject).inserted }.map(\.explanation)
        }
    }

    /// The switch has no default, so a new consent has to state what it covers.
    private func losses(under consent: Plan.Consent) -> [Loss] {
        switch consent {
        case .skipPodWait: outages { $0 != .singleReplica }
        case .forceDrain: budgets + lastPods + outages { $0 == .noOtherNode }
        case .deleteEmptyDirData: emptyDirs
        case .deleteUnmanagedPods: unmanagedPods
        case .moveVolumes: movedVolumes
        case .deleteVolumes: deletedVolumes
        // The plan's steps or limits name these objects, and `apply` checks those separately.
        case .deleteCustomObjects, .deleteManifestData, .overwriteManifestData: []
        }
    }

    private var emptyDirs: [Loss] {
        evicted.filter(\.usesEmptyDir).map { pod in
            Loss(subject: pod.owner, explanation: "the pod \(pod.title) has emptyDir volumes")
        }
    }

    private var unmanagedPods: [Loss] {
        evicted.filter { $0.controller == nil }.map { pod in
            Loss(subject: pod.owner, explanation: "the pod \(pod.title) has no controller that re-creates it")
        }
    }

    private var movedVolumes: [Loss] {
        (plan.volumeMoves ?? []).flatMap { move in
            move.volumes.map { volume in
                Loss(subject: "\(volume.claim) \(move.to)", explanation: "the volume of claim \(volume.claim) moves to \(move.to)")
            }
        }
    }

    /// The volumes that go with their machines, in the plan or in the later stages that it forecasts.
    private var deletedVolumes: [Loss] {
        let laterDeletions = (plan.forecast?.disruptions ?? []).filter { $0.actions.contains(.deleteMachine) }
        let volumes = Planner.deletedVolumes(plan, seen: seen, later: Set(laterDeletions.map(\.machine)))
        return volumes.map { volume in
            let claim = "\(volume.namespace)/\(volume.claim)"
            let nodes = volume.nodes.joined(separator: ", ")
            return Loss(subject: claim, explanation: "the volume of claim \(claim) is on the disk of \(nodes)")
        }
    }

    private func outages(where matters: (Outage.Cause) -> Bool) -> [Loss] {
        (plan.outages ?? []).filter { matters($0.cause) }.map {
            Loss(subject: "outage of \($0.application)", explanation: "\($0.application): \($0.explanation)")
        }
    }

    /// The budgets of the evicted pods. Those that allow evictions count too, because the drains may use that up.
    private var budgets: [Loss] {
        let pods = Dictionary(grouping: evicted, by: \.namespace)
        let covering = (seen.cluster.workload?.budgets ?? []).filter { budget in
            pods[budget.namespace]?.contains(where: budget.covers) == true
        }
        return covering.map { budget in
            let title = "PodDisruptionBudget \(budget.namespace)/\(budget.name)"
            return Loss(subject: title, explanation: "\(title) may be overridden")
        }
    }

    /// The applications whose last ready pod a drain would otherwise keep.
    private var lastPods: [Loss] {
        let pods = (seen.cluster.workload?.pods ?? []).filter { !$0.isFinished }.byApplication
        let replicated = evicted.byApplication.keys.filter { (pods[$0]?.count ?? 0) > 1 }
        return replicated.sorted().map {
            Loss(subject: $0.description, explanation: "\($0) may lose its last ready pod")
        }
    }
}

extension PodObservation {
    /// The pod's application or other controller, or else the pod itself.
    fileprivate var owner: String {
        if let application {
            return application.description
        }
        if let controller {
            return "\(controller.kind) \(namespace)/\(controller.name)"
        }
        return title
    }
}
