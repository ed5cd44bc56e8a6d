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

    private struct State {
        var ledger: PodLedger
        /// Nodes whose reservation ends within the step that made it.
        var inStep: Set<String> = []
        /// The applications on each node whose services are restarting right now.
        var restarting: [String: Set<Application>] = [:]
        /// Nodes that won't finish in this run.
        var failed: Set<String> = []
        /// The node that needs another one to stay open, because it has all pods of an application and adds no machine first.
        var needsRoom: String?
        /// Applications that have been checked for pods that don't start.
        var checked: Set<Application> = []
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
    private let workingNodes: Set<String>
    /// The nodes that an earlier run has begun to drain.
    private let begunNodes: Set<String>
    private let allowedDisruptions: [Application: Int]
    private let isForced: Bool
    /// The outages that can't be avoided. The preview has shown them.
    private let announced: [Application: Outage]
    private let state: Mutex<State>

    /// Returns nil if the user has waived the guard, or if the plan takes the cluster down on purpose.
    /// - Parameter seen: the observation that the plan was based on.
    package init?(for plan: Plan, seen: Observation?, baseline: Baseline?, drain: DrainOverrides) {
        guard drain.skipsPodWait != true, !plan.takesClusterDown else { return nil }
        let running = Set((seen?.cloud.machines ?? []).filter { $0.status == .running }.map(\.name))
        let nodes = seen?.cluster.api.status == .ready ? seen?.cluster.nodes ?? [] : []
        returnPoints = ReturnPoints(plan)
        servingNodes = running.intersection(nodes.filter(\.isServing).map(\.name))
        isForced = drain.isForced == true
        announced = Dictionary(
            (plan.outages ?? []).filter { [.noOtherNode, .nowhereToGo].contains($0.cause) && !$0.needsConsent }
                .map { ($0.application, $0) },
            uniquingKeysWith: { first, _ in first })
        let known = Set((seen?.cloud.machines ?? []).map(\.name)).union(plan.targets(of: .deleteMachine))
        let withoutKubelet = servingNodes.filter { seen?.hosts[$0]?.facts?.lacksKubelet == true }
        harmed = HarmedApplications(baseline, pods: seen?.cluster.workload?.pods)
        reachedMachines = running.filter { seen?.hosts[$0]?.facts != nil }
        workingNodes = servingNodes.intersection(reachedMachines).subtracting(withoutKubelet)
        begunNodes = Set(nodes.filter { $0.annotations[DesiredNode.cordonAnnotation] != nil }.map(\.name))
        allowedDisruptions = seen?.cluster.workload?.allowedDisruptions ?? [:]
        let ledger = PodLedger(
            stoppedNodes: known.subtracting(running), nodesWithoutKubelet: withoutKubelet, pods: seen?.cluster.workload?.pods ?? [])
        state = Mutex(State(ledger: ledger))
    }

    /// Follows the engine's events, so that no step waits for a node whose remaining steps won't run.
    package func track(_ event: RunEvent) {
        guard event.kind == .stepFailed || event.kind == .stepSkipped else { return }
        guard let name = event.address?.name.prefix(while: { $0 != "/" }) else { return }
        change { $0.failed.formUnion([String(name)] + [returnPoints.predecessors[String(name)]].compactMap(\.self)) }
    }

    func applications(on node: String) -> Set<Application> { state.withLock { $0.ledger.applications(on: node) } }

    func isUp(_ node: String) -> Bool { state.withLock { !$0.ledger.stoppedNodes.contains(node) } }

    func recordDown(_ node: String) { state.withLock { _ = $0.ledger.stoppedNodes.insert(node) } }

    func recordUp(_ node: String) { state.withLock { _ = $0.ledger.stoppedNodes.remove(node) } }

    func recordKubeletStarted(on node: String) { state.withLock { _ = $0.ledger.nodesWithoutKubelet.remove(node) } }

    func recordRestarted(_ node: String) { change { $0.restarting[node] = nil } }

    // MARK: Before pods end

    /// Waits until the node's pods may be ended, and reserves them all at once, so that two nodes never wait for each other.
    func reserve(_ pods: [PodObservation], for action: Action, _ wait: ApplicationWait) async throws {
        let node = wait.node
        // A node without kubelet is cordoned at once, because its pods are about to be lost. Their evictions are still checked.
        let groups = state.withLock { state in
            pods.filter { action == .restart ? state.ledger.mayServe($0) : state.ledger.isUp($0) }
        }.guarded
        // The return of a node that is half drained may be what the harmed applications wait for.
        let isAwaited = begunNodes.contains(node) && !returnPoints.removed.contains(node)
        if action == .drain || action == .change && !groups.isEmpty, workingNodes.contains(node), !isAwaited {
            try await harmed.awaitRecovery(isNodeLeaving: begunNodes.contains(node), wait)
        }
        guard !groups.isEmpty else { return }
        if action == .drain, !isForced { try await checkNewPods(of: groups, wait) }
        let isReserved = try await wait.until("checking that applications keep a ready pod", givesUp: isForced) {
            let statuses = try await read(groups.mapValues(\.count), wait)
            let found: ApplicationWait.Obstacle? = state.withLock { state in
                if let obstacle = obstacle(to: action, statuses, on: node, in: state) { return obstacle }
                for status in statuses { state.ledger.reserve(groups[status.application] ?? [], status, on: node) }
                if action != .drain { state.inStep.insert(node) }
                if action == .restart { state.restarting[node] = Set(groups.keys) }
                if action == .drain, needsRoom(statuses, on: node, in: state) { state.needsRoom = node }
                return nil
            }
            return await namingDownNode(in: found, wait)
        }
        if !isReserved { wait.context.warn("\(node): an application may lose its last ready pod, because of --force-drain") }
    }

    private func obstacle(to action: Action, _ statuses: [ApplicationStatus], on node: String, in state: State) -> ApplicationWait.Obstacle?
    {
        // Reservations last until pods are ready, and those pods may need this node's kubelet.
        let ignoresHolders = state.ledger.nodesWithoutKubelet.contains(node)
        for status in statuses {
            let holders = ignoresHolders ? [] : state.ledger.holders(of: status.application, besides: node)
            if let failed = holders.intersection(state.failed).min() {
                return .final(status, "the pods of \(status.application) that were on \(failed) are still missing")
            }
            let isLast = state.ledger.isLast(status, on: node)
            let takesTurns = action != .restart && (status.needs.losesOneAtATime || status.needs.isOrdered)
            guard isLast || takesTurns, !isAnnounced(status.application, on: node) else { continue }
            // A step that keeps its slot in the engine may wait only for steps that are already running.
            let awaitable = action == .drain ? holders.subtracting(returnPoints.dependent) : holders.intersection(state.inStep)
            let restarting = state.restarting.filter { $0.key != node && $0.value.contains(status.application) }
            if let other = awaitable.union(restarting.keys).min() {
                return .turn(state.change, "\(status.application) has its other pods on \(other), which goes first")
            }
            // An eviction holds back the last pod by itself, until a replacement is ready. A DaemonSet's pod has none.
            if isLast, !holders.isEmpty || status.application.isDaemonSet && action != .restart {
                return .pods(status, Self.lastPodProblem(status, on: node), isProgressing: !holders.isEmpty)
            }
        }
        guard action == .drain, let other = state.needsRoom, other != node, !state.failed.contains(other),
            needsRoom(statuses, on: node, in: state)
        else { return nil }
        return .turn(state.change, "\(other) is moving its pods first")
    }

    private func needsRoom(_ statuses: [ApplicationStatus], on node: String, in state: State) -> Bool {
        !returnPoints.removed.contains(node)
            && statuses.contains { status in
                state.ledger.isLast(status, on: node)
                    || status.needs.losesOneAtATime && (status.pods ?? []).count(where: { $0.node == node }) > 1
            }
    }

    /// Waits for a pod that is still starting, and refuses if an application's new pods can't start: each eviction would cost it one more.
    private func checkNewPods(of groups: [Application: [PodObservation]], _ wait: ApplicationWait) async throws {
        let unchecked = state.withLock { state in
            groups.filter { !$0.key.isDaemonSet && state.ledger.reservedCount(of: $0.key) == 0 && state.checked.insert($0.key).inserted }
        }
        guard !unchecked.isEmpty else { return }
        let start = wait.context.run.now()
        try await wait.until("checking that evicted pods can start again") {
            let statuses = try await read(unchecked.mapValues(\.count), wait)
            let now = wait.context.run.now()
            for var status in statuses {
                let own = unchecked[status.application] ?? []
                guard let newest = NewestPod(of: status, evicting: own, now: now, waited: now.timeIntervalSince(start)) else { continue }
                guard let pod = await firstOnDownNode(among: [status.unreadyPod].compactMap(\.self), wait) else { return newest.obstacle }
                status.stuckPod = pod
                let problem = "\(newest.obstacle.problem); \(Self.downNodeProblem(pod))"
                if case .final = newest.obstacle { return .final(status, problem) }
                return .delay(problem)
            }
            return nil
        }
    }

    /// Splits the pods into those that may be evicted now, and those that their applications can't do without yet.
    func evictable(
        among due: [PodObservation], _ wait: ApplicationWait
    ) async throws -> (allowed: [PodObservation], held: [(pod: PodObservation, obstacle: ApplicationWait.Obstacle)]) {
        let node = wait.node
        let groups = state.withLock { state in due.filter(state.ledger.mayServe) }.guarded
        let statuses = try await read(groups.mapValues(\.count), wait)
        try await checkSurvivors(of: statuses, wait)
        var held: [(pod: PodObservation, obstacle: ApplicationWait.Obstacle)] = state.withLock { state in
            var held: [(pod: PodObservation, obstacle: ApplicationWait.Obstacle)] = []
            for status in statuses {
                let pods = groups[status.application] ?? []
                state.ledger.reserve(pods, status, on: node)
                if state.ledger.nodesWithoutKubelet.contains(node), state.earlierPods[node]?[status.application] == nil {
                    state.earlierPods[node, default: [:]][status.application] = status.pods.map { Set($0.map(\.uid)) }
                }
                let staying = status.pods?.contains { pod in
                    pod.node == node && state.ledger.isUp(pod) && !pods.contains { $0.uid == pod.uid }
                }
                guard !isAnnounced(status.application, on: node) else { continue }
                // A replacement may have to wait for a node that this run has cordoned.
                let isBusy = state.ledger.hasReservations(besides: state.failed.union([node]))
                let last = state.ledger.isLast(status, on: node) && staying != true ? pods.max { $0.name < $1.name } : nil
                let usual = harmed.entries[status.application]?.ready ?? 0
                for pod in pods {
                    let problem =
                        pod.uid == last?.uid ? Self.lastPodProblem(status, on: node) : state.ledger.claimTurn(of: pod, status, usual: usual)
                    if let problem { held.append((pod, .pods(status, problem, isProgressing: isBusy))) }
                }
            }
            return held
        }
        for (index, item) in held.enumerated() { held[index].obstacle = await namingDownNode(in: item.obstacle, wait) ?? item.obstacle }
        let kept = Set(held.map { $0.pod.uid })
        return (due.filter { !kept.contains($0.uid) }, held)
    }

    /// Waits until the pods that a drain has left on the node may be stopped with it.
    func checkStop(_ wait: ApplicationWait) async throws {
        let node = wait.node
        let lacksKubelet = state.withLock { $0.ledger.nodesWithoutKubelet.contains(node) }
        guard !isForced, lacksKubelet || !applications(on: node).isEmpty else { return }
        try await wait.until("checking that applications keep a ready pod") {
            guard try await wait.cluster.node(node)?.isReady == true else { return nil }
            let groups = try await wait.cluster.pods(onNode: node).guarded
            let statuses = try await read(groups.mapValues(\.count), wait)
            try await checkSurvivors(of: statuses, wait)
            let found: ApplicationWait.Obstacle? = state.withLock { state in
                if let last = statuses.first(where: { state.ledger.isLast($0, on: node) && !isAnnounced($0.application, on: node) }) {
                    return .pods(last, Self.lastPodProblem(last, on: node), isProgressing: false)
                }
                for status in statuses { state.ledger.reserve(groups[status.application] ?? [], status, on: node) }
                return nil
            }
            return await namingDownNode(in: found, wait)
        }
    }

    /// Checks that kubelet still runs on the nodes whose pods keep the applications up. One node for each application is enough.
    /// - Throws: a stale plan's error if one has stopped. The next plan takes that node first, and its guard doesn't count those pods.
    private func checkSurvivors(of statuses: [ApplicationStatus], _ wait: ApplicationWait) async throws {
        guard !isForced, let kubelets = wait.kubelets else { return }
        func survivors() -> Set<String> {
            state.withLock { state in Set(statuses.compactMap { state.ledger.survivor(of: $0, besides: wait.node) }) }
        }
        let stopped: [String?] = try await survivors().sorted().concurrentMap(atOnce: 8) { node in
            try await kubelets.staysStopped(on: node, wait) ? node : nil
        }
        // Another step may have reserved a node's pods and stopped its kubelet in the meantime.
        if let node = survivors().intersection(stopped.compactMap(\.self)).min() { throw KubeletCheck.stalePlan(stoppedOn: node) }
    }

    private static func lastPodProblem(_ status: ApplicationStatus, on node: String) -> String {
        "\(status.application) wants \(status.wanted) pods, and has no ready one besides those on \(node)"
    }

    /// Adds the application's pod on a node that is down, if there is one. That pod may still show as ready, and has no events.
    /// - Parameter isAboutNewest: whether the wait is only for the newest pod that isn't ready.
    private func namingDownNode(
        in obstacle: ApplicationWait.Obstacle?, isAboutNewest: Bool = false, _ wait: ApplicationWait
    ) async -> ApplicationWait.Obstacle? {
        guard case .pods(var status, let problem, let isProgressing, let controller)? = obstacle else { return obstacle }
        let pods: [PodObservation] = isAboutNewest ? [status.unreadyPod].compactMap(\.self) : status.pods ?? []
        guard let pod = await firstOnDownNode(among: pods, wait) else { return obstacle }
        status.stuckPod = pod
        return .pods(status, "\(problem); \(Self.downNodeProblem(pod))", isProgressing: isProgressing, controller: controller)
    }

    private func firstOnDownNode(among pods: [PodObservation], _ wait: ApplicationWait) async -> PodObservation? {
        let others: [PodObservation] = pods.filter { $0.node != nil && $0.node != wait.node }.sorted { $0.name < $1.name }
        let known: Set<String> = state.withLock { $0.ledger.stoppedNodes.union($0.ledger.nodesWithoutKubelet) }
        if let pod = others.first(where: { known.contains($0.node ?? "") }) { return pod }
        // This runs on every poll, so it reads only a few nodes. A failed read only makes the message less exact.
        for pod in others.filter({ !$0.isServing }).prefix(3) {
            let node: NodeObservation? = try? await wait.cluster.node(pod.node ?? "")
            if node?.isReady == false { return pod }
        }
        return nil
    }

    private static func downNodeProblem(_ pod: PodObservation) -> String { "\(pod.title) is on \(pod.node ?? ""), which is down" }

    private func isAnnounced(_ application: Application, on node: String) -> Bool { announced[application]?.nodes.contains(node) == true }

    // MARK: After pods have ended

    func recordEnded(_ pod: PodObservation, on node: String) {
        harmed.recordEvicted(pod)
        change { state in
            state.ledger.recordEnded(pod)
            guard let application = pod.application, let outage = announced[application], outage.cause == .nowhereToGo,
                outage.pods.contains(pod.name)
            else { return }
            state.ledger.writeOff(application, on: node, only: [pod.uid])
        }
    }

    /// Ends a drain. If the node is being removed, waits until its evicted pods are ready elsewhere.
    func finishDrain(_ wait: ApplicationWait) async throws {
        change { if $0.needsRoom == wait.node { $0.needsRoom = nil } }
        try await awaitStartingReplacements(wait)
        guard returnPoints.removed.contains(wait.node) else { return }
        try await settle(movingApplications(on: wait.node), isNodeLeaving: true, wait)
        if workingNodes.contains(wait.node) {
            try await harmed.awaitRecovery(isNodeLeaving: true, wait)
        }
    }

    /// Waits for the pods that could move only once their Node was deleted. The machine still exists, so the change can be taken back.
    func finishRemoval(_ wait: ApplicationWait) async throws {
        let left = movingApplications(on: wait.node)
        if !left.isEmpty { try await settle(left, wait) }
        forget(applications(on: wait.node), on: wait.node, areLost: true)
    }

    private func movingApplications(on node: String) -> Set<Application> {
        applications(on: node).filter { !$0.isDaemonSet && announced[$0]?.cause != .noOtherNode }
    }

    /// Gives the replacements for the pods of a node without kubelet time to start. The wait never fails, and it leaves out pods that have
    /// no node or need a volume, because those may start only once the machine has stopped.
    private func awaitStartingReplacements(_ wait: ApplicationWait) async throws {
        guard let earlier = state.withLock({ $0.earlierPods.removeValue(forKey: wait.node) }) else { return }
        let start = wait.context.run.now()
        try await wait.until("waiting for the node's pods to be ready again") {
            guard wait.context.run.now().timeIntervalSince(start) < NewestPod.startTimeout else { return nil }
            for status in try await read(earlier.mapValues { _ in 0 }, wait) {
                let new = (status.pods ?? []).filter { earlier[status.application]?.contains($0.uid) == false && !$0.isEnding }
                if let pod = new.first(where: { !$0.isReady && $0.node != nil && $0.claims == nil }) {
                    return .delay("\(pod.title) is starting")
                }
            }
            return nil
        }
    }

    /// Waits until the applications have as many ready pods as before, or as many as they now want if that is fewer.
    /// - Parameter keepsExpectation: whether they are checked again when the node is back in service.
    /// - Parameter isNodeLeaving: whether the Node is deleted next. Applications that only wait for that keep their reservations.
    /// - Throws: `.refused` on timeout, with the reason why the pods aren't ready.
    func settle(_ applications: Set<Application>, keepsExpectation: Bool = false, isNodeLeaving: Bool = false, _ wait: ApplicationWait)
        async throws
    {
        let node = wait.node
        let left = Mutex(applications)
        let start = wait.context.run.now()
        try await wait.until("waiting for the node's pods to be ready again") {
            let open = left.withLock { $0 }
            let statuses = try await read(Dictionary(uniqueKeysWithValues: open.map { ($0, 0) }), wait)
            // In an application where only some pods are ever ready, a replacement may never be.
            let awaitsReplacements = wait.context.run.now().timeIntervalSince(start) < NewestPod.startTimeout
            let found: ApplicationWait.Obstacle? = change { state in
                var obstacles: [ApplicationWait.Obstacle] = []
                var unsettled: Set<Application> = []
                for status in statuses {
                    let application = status.application
                    if let count = state.ledger.shortfall(status, on: node) {
                        let problem = "\(count.ready) of \(max(count.least, status.wanted)) pods of \(application) are ready"
                        if !isNodeLeaving || !status.awaitsEmptyDomain {
                            obstacles.append(
                                .pods(status, problem, isProgressing: false, controller: state.ledger.controller(of: application)))
                        }
                    } else if awaitsReplacements, let pod = state.ledger.startingReplacement(status, on: node) {
                        obstacles.append(.delay("\(pod.title) is starting"))
                    } else {
                        continue
                    }
                    unsettled.insert(application)
                }
                for application in open.subtracting(unsettled) {
                    state.ledger.release(application, on: node, keepsExpectation: keepsExpectation)
                }
                left.withLock { [unsettled] in $0 = unsettled }
                return obstacles.first
            }
            // Most replacements are ready in time, and then their nodes needn't be read.
            if awaitsReplacements { return found }
            return await namingDownNode(in: found, isAboutNewest: true, wait)
        }
        change { _ = $0.inStep.remove(node) }
        try await harmed.findPreempted(wait) { application in state.withLock { $0.ledger.reservedCount(of: application) > 0 } }
    }

    /// Ends the node's reservations without waiting.
    /// - Parameter areLost: whether the pods are gone for good, as opposed to untouched.
    func forget(_ applications: Set<Application>, on node: String, areLost: Bool) {
        change { state in
            for application in applications {
                if areLost { state.ledger.writeOff(application, on: node) } else { state.ledger.release(application, on: node) }
            }
        }
    }

    // MARK: Shared state

    /// Changes the state, and wakes the steps that wait for their turn if that may have come.
    private func change<Value>(_ body: (inout State) -> Value) -> Value {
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
    private func read(_ ending: [Application: Int], _ wait: ApplicationWait) async throws -> [ApplicationStatus] {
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
