package import ClusterModel
import Foundation
package import Planning
import Synchronization

/// Keeps applications up while a plan runs. All steps of the run share one guard, which enforces two rules from the pods that the cluster
/// has at that moment:
///
/// - No step takes an application below the minimum of its `Availability`.
/// - A node isn't done until the pods that it ended are ready again.
///
/// A drain meets the guard three times. Before the cordon, `reserve` waits for the node's turn. Before each eviction, `verdict` holds back
/// the pods that can't be spared. Afterwards, `settle` waits for their replacements, and lets other nodes have their turn.
///
/// `HarmedApplications` holds the run to what was available before earlier runs of the same change.
package final class ApplicationGuard: Sendable {
    /// The way in which a step ends a node's pods.
    enum Action {
        /// The node is drained, and later steps stop it.
        case drain
        /// The node gets labels or taints that the pods can't run with.
        case change
        /// The node's services restart. Pods should survive that, but may be unready for a moment.
        case restart
    }

    struct State {
        var ledger: PodLedger
        /// Nodes whose reservation ends within the step that made it.
        var inStep: Set<String> = []
        /// The applications on each node whose services are restarting right now.
        var restarting: [String: Set<Application>] = [:]
        /// Nodes that won't finish in this run.
        var failed: Set<String> = []
        /// The ones among them whose drain has failed or never began, so that their remaining pods stay.
        var abandoned: Set<String> = []
        /// The node that needs another one to stay open, because it has all pods of an application and adds no machine first.
        var needsRoom: String?
        /// Applications that have been checked for pods that don't start.
        var checked: Set<Application> = []
        /// The nodes that this run has yet to drain, each with the applications whose crashing pods have been evicted from it early.
        var undrained: [String: Set<Application>]
        /// For each node without kubelet, the UIDs of the pods that its applications had before the first eviction.
        var earlierPods: [String: [Application: Set<String>]] = [:]
        /// Requested, and replaced, whenever a reservation or a restart ends.
        var change = Interrupt()

        fileprivate var turnSignature: TurnSignature {
            TurnSignature(releases: ledger.releases, failures: failed.count, needsRoom: needsRoom, restarts: restarting.count)
        }

        /// Returns whether another node is still moving pods. A replacement may have to wait for that node, because it is cordoned.
        func isBusy(besides node: String) -> Bool { ledger.hasReservations(besides: failed.union([node])) }
    }

    /// A summary of the state that changes whenever a waiting step's turn may have come.
    fileprivate struct TurnSignature: Equatable {
        let releases: Int
        let failures: Int
        let needsRoom: String?
        let restarts: Int
    }

    let returnPoints: ReturnPoints
    /// The nodes that were running pods when the plan was created.
    let servingNodes: Set<String>
    let harmed: HarmedApplications
    /// The machines that accepted a login when the plan was created. Removing any other is a repair.
    let reachedMachines: Set<String>
    /// The ready nodes with a working login and kubelet. Draining any other node is a repair.
    let workingNodes: Set<String>
    /// The nodes that an earlier run has begun to drain.
    let begunNodes: Set<String>
    private let allowedDisruptions: [Application: Int]
    let isForced: Bool
    /// The outages that can't be avoided. The preview has shown them.
    let announced: [Application: Outage]
    /// The applications whose only pod the preview has announced to be evicted.
    let singlePodOutages: [Application: Outage]
    /// The nodes whose drain takes an application down, as the preview has shown.
    let nodesWithOutages: Set<String>
    /// The applications whose new pod the preview has promised to start first.
    private let startingFirst: Set<Application>
    private let onlyEvicts: Bool
    let state: Mutex<State>

    /// Returns nil if the user has waived the guard, or if the plan takes the cluster down on purpose.
    /// - Parameters:
    ///   - seen: the observation that the plan was based on.
    ///   - failedStarts: the machines that the command has failed to bring back from a stop.
    package init?(for plan: Plan, seen: Observation?, baseline: Baseline?, consents: Consents, failedStarts: Set<String> = []) {
        guard consents.skipsPodWait != true, !plan.takesClusterDown else { return nil }
        func machines(where passes: (MachineCondition) -> Bool) -> Set<String> { seen?.machines(where: passes) ?? [] }
        let isAPIReady = seen?.cluster.api.status == .ready
        let nodes = isAPIReady ? (seen?.cluster.nodes ?? []) : []
        let workload = seen?.cluster.workload

        isForced = consents.isForced == true
        onlyEvicts = consents.onlyEvicts == true
        returnPoints = ReturnPoints(plan)
        harmed = HarmedApplications(baseline, pods: workload?.pods)
        allowedDisruptions = workload?.allowedDisruptions ?? [:]

        let outages = plan.outages ?? []
        let unavoidable = outages.filter { [.noOtherNode, .nowhereToGo].contains($0.cause) && !$0.needsConsent }
        announced = Dictionary(unavoidable.map { ($0.application, $0) }, uniquingKeysWith: { first, _ in first })
        singlePodOutages = outages.filter { $0.cause == .singleReplica }.keyed(by: \.application)
        nodesWithOutages = Set([announced, singlePodOutages].flatMap(\.values).flatMap(\.nodes))
        startingFirst = Set(plan.startsFirst ?? [])

        servingNodes = machines(where: \.runsPods).intersection(nodes.map(\.name))
        workingNodes = servingNodes.intersection(machines(where: \.isWorking))
        reachedMachines = machines { $0.power == .running && $0.login == .works }
        begunNodes = Set(nodes.filter { $0.annotations[DesiredNode.cordonAnnotation] != nil }.map(\.name))

        let withoutKubelet = machines(where: \.lacksKubelet)
        // No container has survived the stop, whatever the API still shows.
        let withoutContainers = failedStarts.intersection(withoutKubelet)
        let running = machines { $0.power == .running }.subtracting(withoutContainers)
        let inCloud = seen?.cloud.machines ?? []
        let known = Set(inCloud.map(\.name)).union(plan.targets(of: .deleteMachine))
        let ledger = PodLedger(
            stoppedNodes: known.subtracting(running),
            nodesWithoutKubelet: servingNodes.intersection(withoutKubelet),
            pods: workload?.pods ?? [])
        state = Mutex(State(ledger: ledger, undrained: Dictionary(uniqueKeysWithValues: returnPoints.drained.map { ($0, []) })))
    }

    /// Follows the engine's events, so that no step waits for a node whose remaining steps won't run.
    package func track(_ event: RunEvent) {
        guard event.kind == .stepFailed || event.kind == .stepSkipped else { return }
        guard let name = event.address?.machine else { return }
        change { state in
            state.failed.insert(name)
            if let predecessor = returnPoints.predecessors[name] {
                state.failed.insert(predecessor)
            }
        }
    }

    func applications(on node: String) -> Set<Application> { state.withLock { $0.ledger.applications(on: node) } }

    func isUp(_ node: String) -> Bool { state.withLock { !$0.ledger.stoppedNodes.contains(node) } }

    func recordDown(_ node: String) { state.withLock { _ = $0.ledger.stoppedNodes.insert(node) } }

    func recordUp(_ node: String) { state.withLock { _ = $0.ledger.stoppedNodes.remove(node) } }

    func recordKubeletStarted(on node: String) { state.withLock { _ = $0.ledger.nodesWithoutKubelet.remove(node) } }

    func recordRestarted(_ node: String) { change { $0.restarting[node] = nil } }

    func isAnnounced(_ application: Application, on node: String) -> Bool { announced[application]?.nodes.contains(node) == true }

    /// Returns whether the application has a single pod, which may stay on the node until it is known to work elsewhere.
    func protectsSinglePod(of status: ApplicationStatus, on node: String) -> Bool {
        guard status.wanted == 1, !status.application.isDaemonSet else { return false }
        guard !onlyEvicts, workingNodes.contains(node) else { return false }
        return announced[status.application] == nil
    }

    func promise(to application: Application) -> PodMove.Promise {
        if startingFirst.contains(application) {
            return .startsFirst
        }
        return singlePodOutages[application] == nil ? .nothing : .downtime
    }

    /// Returns whether a rollout is likely to replace the pod, so that it needs room on another node.
    func mayStartFirst(_ pod: PodObservation, _ status: ApplicationStatus, _ wait: ApplicationWait) -> Bool {
        guard protectsSinglePod(of: status, on: wait.node) else { return false }
        guard promise(to: status.application) != .downtime, wait.uses(\.startFirst) else { return false }
        return status.policy.obstacle(toReplacing: pod, among: status.activePods, budgets: []) == nil
    }

    /// Changes the state, and wakes the steps that wait for their turn if that may have come.
    func change<Value>(_ body: (inout State) -> Value) -> Value {
        let (value, signal) = state.withLock { state in
            let before = state.turnSignature
            let value = body(&state)
            guard state.turnSignature != before else { return (value, Interrupt?.none) }

            let signal = state.change
            state.change = Interrupt()
            return (value, signal)
        }
        signal?.request()
        return value
    }

    /// - Parameter ending: the number of each application's pods that the caller is about to end.
    func read(_ ending: [Application: Int], _ wait: ApplicationWait) async throws -> [ApplicationStatus] {
        let discounts = state.withLock { state in
            ending.map { application, count in
                (application: application, count: count + state.ledger.reservedCount(of: application))
            }
        }
        let ordered = discounts.sorted { $0.application < $1.application }
        let statuses = try await ordered.concurrentMap(atOnce: 8) { discount in
            try await ApplicationStatus.read(discount.application, discounting: discount.count, from: wait.cluster)
        }

        return statuses.compactMap { found in
            guard var status = found else { return nil }
            status.needs.allowedDisruptions = allowedDisruptions[status.application]
            let now = Int(wait.context.run.now().timeIntervalSince1970)
            return status.proven(since: harmed.entries[status.application], now: now)
        }
    }
}
