import ClusterModel
import Foundation
import Planning
import Synchronization

/// Decides when a step may end pods.
extension ApplicationGuard {
    /// Waits until the node's pods may be ended, and reserves them all at once, so that two nodes never wait for each other.
    func reserve(_ pods: [PodObservation], for action: Action, _ wait: ApplicationWait) async throws {
        let node = wait.node
        // A node without kubelet is cordoned at once, because its pods are about to be lost. Their evictions are still checked.
        let groups = state.withLock { state in
            pods.filter { action == .restart ? state.ledger.mayServe($0) : state.ledger.isUp($0) }
        }.guarded
        if action == .drain { state.withLock { $0.undrained[node] = nil } }
        // The return of a node that is half drained may be what the harmed applications wait for.
        let isAwaited = begunNodes.contains(node) && !returnPoints.removed.contains(node)
        if action == .drain || action == .change && !groups.isEmpty, workingNodes.contains(node), !isAwaited {
            try await harmed.awaitRecovery(isNodeLeaving: begunNodes.contains(node), wait)
        }
        guard !groups.isEmpty else { return }
        if action == .drain, !isForced { try await checkNewPods(of: groups, wait) }
        let isReserved = try await wait.until("checking that applications keep a ready pod", givesUp: isForced) {
            let statuses = try await read(groups.mapValues(\.count), wait)
            releaseAbandoned(statuses)
            let found: ApplicationWait.Obstacle? = state.withLock { state in
                if let obstacle = obstacle(to: action, statuses, wait, in: state) { return obstacle }
                for status in statuses { state.ledger.reserve(groups[status.application] ?? [], status, on: node) }
                if action != .drain { state.inStep.insert(node) }
                if action == .restart { state.restarting[node] = Set(groups.keys) }
                if action == .drain, needsRoom(statuses, wait, in: state) { state.needsRoom = node }
                return nil
            }
            return try await addressing(found, wait)
        }
        if !isReserved { wait.context.warn("\(node): an application may lose its last ready pod, because of --force-drain") }
    }

    /// Frees what the nodes with a failed drain have reserved, if the applications have all their pods again.
    func releaseAbandoned(_ statuses: [ApplicationStatus]) {
        change { state in
            for status in statuses { state.ledger.releaseRecovered(status, on: state.abandoned) }
        }
    }

    private func obstacle(
        to action: Action, _ statuses: [ApplicationStatus], _ wait: ApplicationWait, in state: State
    ) -> ApplicationWait.Obstacle? {
        let node = wait.node
        // Reservations last until pods are ready, and those pods may need this node's kubelet.
        let ignoresHolders = state.ledger.nodesWithoutKubelet.contains(node)
        for status in statuses {
            let holders = ignoresHolders ? [] : state.ledger.holders(of: status.application, besides: node)
            if let failed = holders.intersection(state.failed).min() {
                let problem = "the pods of \(status.application) that were on \(failed) are still missing"
                let mayRecover = state.abandoned.contains(failed) && status.unreadyPod?.isStarting == true
                return mayRecover ? .pods(status, problem, isProgressing: false) : .final(status, problem)
            }
            let isLast = state.ledger.isLast(status, on: node)
            let takesTurns = action != .restart && (status.needs.losesOneAtATime || status.needs.isOrdered)
            guard isLast || takesTurns, !isAnnounced(status.application, on: node) else { continue }
            // A step that keeps its slot in the engine may wait only for steps that are already running.
            let awaitable = action == .drain ? holders.subtracting(returnPoints.dependent) : holders.intersection(state.inStep)
            let restarting = state.restarting.filter { $0.key != node && $0.value.contains(status.application) }
            if let other = awaitable.union(restarting.keys).min() {
                return .turn(state.change, Self.turnProblem(status, first: other))
            }
            // An eviction holds back the last pod by itself, until a replacement is ready. A DaemonSet's pod has none.
            if isLast, !holders.isEmpty || status.application.isDaemonSet && action != .restart {
                return .pods(status, Self.lastPodProblem(status, on: node), isProgressing: !holders.isEmpty)
            }
        }
        guard action == .drain, let other = state.needsRoom, other != node, !state.failed.contains(other),
            needsRoom(statuses, wait, in: state)
        else { return nil }
        return .turn(state.change, "\(other) is moving its pods first")
    }

    private func needsRoom(_ statuses: [ApplicationStatus], _ wait: ApplicationWait, in state: State) -> Bool {
        !returnPoints.removed.contains(wait.node)
            && statuses.contains { status in
                let own = (status.pods ?? []).filter { $0.node == wait.node }
                return state.ledger.isLast(status, on: wait.node) || status.needs.losesOneAtATime && own.count > 1
                    || own.contains { mayStartFirst($0, status, wait) }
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
                if try await evictCrashingPods(of: status, wait) { return .delay("\(status.application) is replacing its crashing pods") }
                guard let pod = await firstOnDownNode(among: [status.unreadyPod].compactMap(\.self), wait) else { return newest.obstacle }
                status.stuckPod = pod
                let problem = "\(newest.obstacle.problem); \(Self.downNodeProblem(pod))"
                if case .final = newest.obstacle { return .final(status, problem) }
                return .delay(problem)
            }
            return nil
        }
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
            return try await addressing(found, wait)
        }
    }

    /// Checks that kubelet still runs on the nodes whose pods keep the applications up. One node for each application is enough.
    /// - Throws: a stale plan's error if one has stopped. The next plan takes that node first, and its guard doesn't count those pods.
    func checkSurvivors(of statuses: [ApplicationStatus], _ wait: ApplicationWait) async throws {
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

    static func turnProblem(_ status: ApplicationStatus, first node: String) -> String {
        "\(status.application) has its other pods on \(node), which goes first"
    }

    static func lastPodProblem(_ status: ApplicationStatus, on node: String) -> String {
        "\(status.application) wants \(status.wanted) pods, and has no ready one besides those on \(node)"
    }
}
