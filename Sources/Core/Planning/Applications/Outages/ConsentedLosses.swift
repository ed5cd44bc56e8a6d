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
        let drained = plan.targets(of: .drainNode).union(plan.limits.map { $0.drains + $0.deletes } ?? [])
        let changes = plan.nodeChanges(of: seen.cluster.nodes)
        let lenient = DrainOptions(deletesEmptyDirData: true, deletesUnmanagedPods: true)
        evicted = (seen.cluster.workload?.pods ?? []).filter { pod in
            guard let node = pod.node, !pod.isFinished, !pod.isEnding, DrainVerdict(pod, options: lenient) == .evict else { return false }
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
        case .deleteEmptyDirData:
            evicted.filter(\.usesEmptyDir).map { Loss(subject: $0.owner, explanation: "the pod \($0.title) has emptyDir volumes") }
        case .deleteUnmanagedPods:
            evicted.filter { $0.controller == nil }.map {
                Loss(subject: $0.owner, explanation: "the pod \($0.title) has no controller that re-creates it")
            }
        case .moveVolumes:
            (plan.volumeMoves ?? []).flatMap { move in
                move.volumes.map {
                    Loss(subject: "\($0.claim) \(move.to)", explanation: "the volume of claim \($0.claim) moves to \(move.to)")
                }
            }
        case .deleteVolumes:
            deletedVolumes.map { volume in
                let claim = "\(volume.namespace)/\(volume.claim)"
                let nodes = volume.nodes.joined(separator: ", ")
                return Loss(subject: claim, explanation: "the volume of claim \(claim) is on the disk of \(nodes)")
            }
        // The plan's steps or limits name these objects, and `apply` checks those separately.
        case .deleteCustomObjects, .deleteManifestData, .overwriteManifestData: []
        }
    }

    /// The volumes that go with their machines, in the plan or in the later stages that it forecasts.
    private var deletedVolumes: [BoundVolume] {
        let later = Set((plan.forecast?.disruptions ?? []).filter { $0.actions.contains(.deleteMachine) }.map(\.machine))
        return Planner.deletedVolumes(plan, seen: seen, later: later)
    }

    private func outages(where matters: (Outage.Cause) -> Bool) -> [Loss] {
        (plan.outages ?? []).filter { matters($0.cause) }.map {
            Loss(subject: "outage of \($0.application)", explanation: "\($0.application): \($0.explanation)")
        }
    }

    /// The budgets of the evicted pods. Those that allow evictions count too, because the drains may use that up.
    private var budgets: [Loss] {
        let pods = Dictionary(grouping: evicted, by: \.namespace)
        return (seen.cluster.workload?.budgets ?? []).filter { pods[$0.namespace]?.contains(where: $0.covers) == true }.map { budget in
            let title = "PodDisruptionBudget \(budget.namespace)/\(budget.name)"
            return Loss(subject: title, explanation: "\(title) may be overridden")
        }
    }

    /// The applications whose last ready pod a drain would otherwise keep.
    private var lastPods: [Loss] {
        let pods = (seen.cluster.workload?.pods ?? []).filter { !$0.isFinished }.byApplication
        return evicted.byApplication.keys.filter { pods[$0]?.count ?? 0 > 1 }.sorted().map {
            Loss(subject: $0.description, explanation: "\($0) may lose its last ready pod")
        }
    }
}

extension PodObservation {
    /// The pod's application or other controller, or else the pod itself.
    fileprivate var owner: String {
        application?.description ?? controller.map { "\($0.kind) \(namespace)/\($0.name)" } ?? title
    }
}
