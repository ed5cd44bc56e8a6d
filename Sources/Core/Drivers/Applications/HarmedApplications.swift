import ClusterModel
import Planning
import Synchronization

/// The applications that lack pods although no step of this run has reserved them: an earlier run evicted the pods, or a moved pod has
/// preempted them. Until they recover, no further node is drained and no machine is deleted.
final class HarmedApplications: Sendable {
    let entries: [Application: Baseline.Entry]
    let baseline: Baseline?
    /// The applications that have replaced pods since an earlier run of the change began.
    let movedEarlier: Set<Application>
    private let suspects: Mutex<Set<Application>>
    private let lowestPriority: Int
    private let mayPreempt = Mutex(false)

    /// - Parameter pods: the cluster's pods when the plan was created, if they could be read.
    init(_ baseline: Baseline?, pods: [PodObservation]?) {
        self.baseline = baseline
        let entries = baseline?.byApplication ?? [:]
        self.entries = entries

        let replaced = (pods ?? []).compactMap { pod -> Application? in
            guard let application = pod.application, entries[application]?.isReplacement(pod) == true else { return nil }
            return application
        }
        movedEarlier = Set(replaced)

        let belowBaseline = pods.flatMap { baseline?.suspects(among: $0) } ?? []
        // An earlier run's replacements may be ready without having been so for long enough.
        suspects = Mutex(Set(belowBaseline.map(\.application) + replaced))
        lowestPriority = pods?.map(\.priority).min() ?? 0
    }

    var hasSuspects: Bool { suspects.withLock { !$0.isEmpty } }

    func recordEvicted(_ pod: PodObservation) {
        if pod.priority > lowestPriority {
            mayPreempt.withLock { $0 = true }
        }
    }

    /// Looks for the victims of preemption, after the evicted pods have found their nodes.
    /// - Parameter isReserved: whether a step is already waiting for the application.
    func findPreempted(_ wait: ApplicationWait, isReserved: @Sendable (Application) -> Bool) async throws {
        guard mayPreempt.withLock({ $0 }) else { return }
        try await wait.until("looking for preempted pods") {
            let unscheduled = try await wait.cluster.pods(onNode: "")
            let waiting = unscheduled.compactMap(\.application).filter { !isReserved($0) }
            suspects.withLock { $0.formUnion(waiting) }
            return nil
        }
    }

    /// - Parameter isNodeLeaving: whether the Node is deleted next, which may be all that some pods wait for.
    /// - Throws: `.refused` if an application doesn't recover in time.
    func awaitRecovery(isNodeLeaving: Bool = false, _ wait: ApplicationWait) async throws {
        var wait = wait
        // No step of this run is bringing these pods back, so the user may not want to wait long.
        wait.podTimeLimit = Double(wait.drain.timeout.value)
        do {
            try await wait.until("waiting for applications to recover from the change") { [wait] in
                let open = suspects.withLock { $0 }
                let openEntries = open.sorted().compactMap { entries[$0] }
                let harms = try await Harm.find(among: openEntries, in: wait.cluster, now: wait.context.run.now())
                let recovered = open.subtracting(harms.map(\.entry.application))
                suspects.withLock { $0.subtract(recovered) }

                guard let harm = harms.first(where: { !isNodeLeaving || !$0.status.awaitsEmptyDomain }) else { return nil }
                return .pods(harm.status, harm.problem, isProgressing: false)
            }
        } catch let error as SlipwayError where error.code == .refused {
            throw error.addingWayBack(to: baseline, from: wait.state)
        }
    }
}

extension SlipwayError {
    /// Adds the commands that take a resize back to the hint, if there are any.
    func addingWayBack(to baseline: Baseline?, from state: ClusterState) -> SlipwayError {
        let origin = baseline ?? Baseline(sizesIn: state, towards: state.desired.spec)
        guard let back = origin.wayBack(from: state.desired) else { return self }

        var error = self
        error.hint = "\(hint ?? ""); \(back)"
        return error
    }
}

extension ApplicationStatus {
    /// Whether all missing pods are held back by a spread constraint for which a drained node is an empty domain. They can start only once
    /// that Node is deleted.
    var awaitsEmptyDomain: Bool {
        let missing = (pods ?? []).filter { !$0.isReady && !$0.isEnding }
        guard isRunning, !missing.isEmpty else { return false }
        return missing.allSatisfy { pod in
            guard pod.isUnschedulable else { return false }
            let countsDrainedNodes = pod.traits?.rules?.spread.contains { !$0.honorsTaints } == true
            return countsDrainedNodes && pod.details?.unschedulable?.contains("topology spread") == true
        }
    }
}
