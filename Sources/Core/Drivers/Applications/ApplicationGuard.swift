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
    package init?(for plan: Plan, seen: Observation?, baseline: Baseline?, drain: DrainOverrides, failedStarts: Set<String> = []) {
        guard drain.skipsPodWait != true, !plan.takesClusterDown else { return nil }
        func machines(where passes: (MachineCondition) -> Bool) -> Set<String> { seen?.machines(where: passes) ?? [] }
        // No container has survived the stop, whatever the API still shows.
        let running = machines { $0.power == .running }.subtracting(failedStarts.intersection(machines(where: \.lacksKubelet)))
        let nodes = seen?.cluster.api.status == .ready ? seen?.cluster.nodes ?? [] : []
        returnPoints = ReturnPoints(plan)
        servingNodes = machines(where: \.runsPods).intersection(nodes.map(\.name))
        isForced = drain.isForced == true
        announced = Dictionary(
            (plan.outages ?? []).filter { [.noOtherNode, .nowhereToGo].contains($0.cause) && !$0.needsConsent }
                .map { ($0.application, $0) },
            uniquingKeysWith: { first, _ in first })
        singlePodOutages = (plan.outages ?? []).filter { $0.cause == .singleReplica }.keyed(by: \.application)
        nodesWithOutages = Set([announced, singlePodOutages].flatMap(\.values).flatMap(\.nodes))
        startingFirst = Set(plan.startsFirst ?? [])
        onlyEvicts = drain.onlyEvicts == true
        let known = Set((seen?.cloud.machines ?? []).map(\.name)).union(plan.targets(of: .deleteMachine))
        let withoutKubelet = servingNodes.intersection(machines(where: \.lacksKubelet))
        harmed = HarmedApplications(baseline, pods: seen?.cluster.workload?.pods)
        reachedMachines = machines { $0.power == .running && $0.login == .works }
        workingNodes = servingNodes.intersection(machines(where: \.isWorking))
        begunNodes = Set(nodes.filter { $0.annotations[DesiredNode.cordonAnnotation] != nil }.map(\.name))
        allowedDisruptions = seen?.cluster.workload?.allowedDisruptions ?? [:]
        let ledger = PodLedger(
            stoppedNodes: known.subtracting(running), nodesWithoutKubelet: withoutKubelet, pods: seen?.cluster.workload?.pods ?? [])
        state = Mutex(State(ledger: ledger, undrained: Dictionary(uniqueKeysWithValues: returnPoints.drained.map { ($0, []) })))
    }

    /// Follows the engine's events, so that no step waits for a node whose remaining steps won't run.
    package func track(_ event: RunEvent) {
        guard event.kind == .stepFailed || event.kind == .stepSkipped else { return }
        guard let name = event.address?.machine else { return }
        change { $0.failed.formUnion([name] + [returnPoints.predecessors[name]].compactMap(\.self)) }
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
        status.wanted == 1 && !status.application.isDaemonSet && !onlyEvicts && workingNodes.contains(node)
            && announced[status.application] == nil
    }

    func promise(to application: Application) -> PodMove.Promise {
        if startingFirst.contains(application) { return .startsFirst }
        return singlePodOutages[application] == nil ? .nothing : .downtime
    }

    /// Returns whether a rollout is likely to replace the pod, so that it needs room on another node.
    func mayStartFirst(_ pod: PodObservation, _ status: ApplicationStatus, _ wait: ApplicationWait) -> Bool {
        protectsSinglePod(of: status, on: wait.node) && promise(to: status.application) != .downtime && wait.uses(\.startFirst)
            && status.policy.obstacle(toReplacing: pod, among: status.activePods, budgets: []) == nil
    }

    /// Changes the state, and wakes the steps that wait for their turn if that may have come.
    func change<Value>(_ body: (inout State) -> Value) -> Value {
        let (value, signal) = state.withLock { state in
            let before = (state.ledger.releases, state.failed.count, state.needsRoom, state.restarting.count)
            let value = body(&state)
            let after = (state.ledger.releases, state.failed.count, state.needsRoom, state.restarting.count)
            guard before != after else { return (value, Interrupt?.none) }
            defer { state.change = Interrupt() }
            return (value, state.change)
        }
        signal?.request()
        return value
    }

    /// - Parameter ending: the number of each application's pods that the caller is about to end.
    func read(_ ending: [Application: Int], _ wait: ApplicationWait) async throws -> [ApplicationStatus] {
        let discounts = state.withLock { state in ending.map { ($0.key, $0.value + state.ledger.reservedCount(of: $0.key)) } }
        return try await discounts.sorted { $0.0 < $1.0 }
            .concurrentMap(atOnce: 8) { try await ApplicationStatus.read($0.0, discounting: $0.1, from: wait.cluster) }
            .compactMap { found in
                guard var status = found else { return nil }
                status.needs.allowedDisruptions = allowedDisruptions[status.application]
                return status.proven(since: harmed.entries[status.application], now: Int(wait.context.run.now().timeIntervalSince1970))
            }
    }
}
