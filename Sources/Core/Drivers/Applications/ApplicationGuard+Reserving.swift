import ClusterModel
import Foundation
import Planning
import Synchronization

/// Decides when a step may end pods.
extension ApplicationGuard {
    /// Waits until the node's pods may be ended, and reserves them all at once, so that two nodes never wait for each other.
    func reserve(_ pods: [PodObservation], for action: Action, _ wait: ApplicationWait) async throws {
        let node = wait.node
        let groups = state.withLock { state in
            // A node without kubelet is cordoned at once, because its pods are about to be lost. Their evictions are still checked.
            pods.filter { action == .restart ? state.ledger.mayServe($0) : state.ledger.isUp($0) }
        }.guarded
        if action == .drain {
            state.withLock { $0.undrained[node] = nil }
        }

        let evictsPods = action == .drain || (action == .change && !groups.isEmpty)
        // The return of a node that is half drained may be what the harmed applications wait for.
        let isAwaited = begunNodes.contains(node) && !returnPoints.removed.contains(node)
        if evictsPods, workingNodes.contains(node), !isAwaited {
            try await harmed.awaitRecovery(isNodeLeaving: begunNodes.contains(node), wait)
        }

        guard !groups.isEmpty else { return }
        if action == .drain, !isForced {
            try await checkNewPods(of: groups, wait)
        }

        let isReserved = try await wait.until("checking that applications keep a ready pod", givesUp: isForced) {
            let statuses = try await read(groups.mapValues(\.count), wait)
            releaseAbandoned(statuses)
            let found = reserveIfFree(groups, statuses, for: action, wait)
            return try await addressing(found, wait)
        }
        if !isReserved {
            wait.context.warn("\(node): an application may lose its last ready pod, because of --force-drain")
        }
    }

    /// Frees what the nodes with a failed drain have reserved, if the applications have all their pods again.
    func releaseAbandoned(_ statuses: [ApplicationStatus]) {
        change { state in
            for status in statuses {
                state.ledger.releaseRecovered(status, on: state.abandoned)
            }
        }
    }

    /// Reserves the pods, or returns what prevents that.
    private func reserveIfFree(
        _ groups: [Application: [PodObservation]], _ statuses: [ApplicationStatus], for action: Action, _ wait: ApplicationWait
    ) -> ApplicationWait.Obstacle? {
        let node = wait.node
        return state.withLock { state -> ApplicationWait.Obstacle? in
            for status in statuses {
                if let obstacle = obstacle(to: action, status, on: node, in: state) {
                    return obstacle
                }
            }
            if action == .drain, let other = rivalForRoom(statuses, wait, in: state) {
                return .turn(state.change, "\(other) is moving its pods first")
            }

            for status in statuses {
                state.ledger.reserve(groups[status.application] ?? [], status, on: node)
            }
            switch action {
            case .drain:
                if needsRoom(statuses, wait, in: state) {
                    state.needsRoom = node
                }
            case .change:
                state.inStep.insert(node)
            case .restart:
                state.inStep.insert(node)
                state.restarting[node] = Set(groups.keys)
            }
            return nil
        }
    }

    /// Returns why one application's pods on the node can't be reserved yet.
    private func obstacle(
        to action: Action, _ status: ApplicationStatus, on node: String, in state: State
    ) -> ApplicationWait.Obstacle? {
        let application = status.application
        // Reservations last until pods are ready, and those pods may need this node's kubelet.
        let ignoresHolders = state.ledger.nodesWithoutKubelet.contains(node)
        let holders = ignoresHolders ? [] : state.ledger.holders(of: application, besides: node)
        if let failed = holders.intersection(state.failed).min() {
            let problem = "the pods of \(application) that were on \(failed) are still missing"
            let mayRecover = state.abandoned.contains(failed) && status.unreadyPod?.isStarting == true
            return mayRecover ? .pods(status, problem, isProgressing: false) : .final(status, problem)
        }

        let isLast = state.ledger.isLast(status, on: node)
        let takesTurns = action != .restart && (status.needs.losesOneAtATime || status.needs.isOrdered)
        guard isLast || takesTurns, !isAnnounced(application, on: node) else { return nil }

        // A step that keeps its slot in the engine may wait only for steps that are already running.
        let awaitable =
            if action == .drain {
                holders.subtracting(returnPoints.dependent)
            } else {
                holders.intersection(state.inStep)
            }
        let restarting = state.restarting.filter { $0.key != node && $0.value.contains(application) }
        if let other = awaitable.union(restarting.keys).min() {
            return .turn(state.change, Self.turnProblem(status, first: other))
        }

        // An eviction holds back the last pod by itself, until a replacement is ready. A DaemonSet's pod has none.
        let getsNoReplacement = application.isDaemonSet && action != .restart
        guard isLast, !holders.isEmpty || getsNoReplacement else { return nil }
        return .pods(status, Self.lastPodProblem(status, on: node), isProgressing: !holders.isEmpty)
    }

    /// Returns the node that goes first, if both it and this one need another node to stay open for their pods.
    private func rivalForRoom(_ statuses: [ApplicationStatus], _ wait: ApplicationWait, in state: State) -> String? {
        guard let other = state.needsRoom, other != wait.node, !state.failed.contains(other) else { return nil }
        return needsRoom(statuses, wait, in: state) ? other : nil
    }

    /// Returns whether the drain can finish only if a new pod starts on another node meanwhile, with no machine added for it.
    private func needsRoom(_ statuses: [ApplicationStatus], _ wait: ApplicationWait, in state: State) -> Bool {
        guard !returnPoints.removed.contains(wait.node) else { return false }
        return statuses.contains { status in
            if state.ledger.isLast(status, on: wait.node) {
                return true
            }
            let own = (status.pods ?? []).filter { $0.node == wait.node }
            let leavesInTurns = status.needs.losesOneAtATime && own.count > 1
            return leavesInTurns || own.contains { mayStartFirst($0, status, wait) }
        }
    }

    /// Waits for a pod that is still starting, and refuses if an application's new pods can't start: each eviction would cost it one more.
    private func checkNewPods(of groups: [Application: [PodObservation]], _ wait: ApplicationWait) async throws {
        let unchecked = state.withLock { state in
            groups.filter { application, _ in
                guard !application.isDaemonSet, state.ledger.reservedCount(of: application) == 0 else { return false }
                return state.checked.insert(application).inserted
            }
        }
        guard !unchecked.isEmpty else { return }

        let start = wait.context.run.now()
        try await wait.until("checking that evicted pods can start again") {
            let statuses = try await read(unchecked.mapValues(\.count), wait)
            let now = wait.context.run.now()
            for var status in statuses {
                let own = unchecked[status.application] ?? []
                guard let newest = NewestPod(of: status, evicting: own, now: now, waited: now.timeIntervalSince(start)) else { continue }
                if try await evictCrashingPods(of: status, wait) {
                    return .delay("\(status.application) is replacing its crashing pods")
                }

                let unready = [status.unreadyPod].compactMap(\.self)
                guard let pod = await firstOnDownNode(among: unready, wait) else { return newest.obstacle }
                status.stuckPod = pod
                let problem = "\(newest.obstacle.problem); \(Self.downNodeProblem(pod))"
                if case .final = newest.obstacle {
                    return .final(status, problem)
                }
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
                let last = statuses.first { state.ledger.isLast($0, on: node) && !isAnnounced($0.application, on: node) }
                if let last {
                    return .pods(last, Self.lastPodProblem(last, on: node), isProgressing: false)
                }
                for status in statuses {
                    state.ledger.reserve(groups[status.application] ?? [], status, on: node)
                }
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
            state.withLock { state in
                Set(statuses.compactMap { state.ledger.survivor(of: $0, besides: wait.node) })
            }
        }

        let stopped: [String?] = try await survivors().sorted().concurrentMap(atOnce: 8) { node in
            let isStopped = try await kubelets.staysStopped(on: node, wait)
            return isStopped ? node : nil
        }

        // Another step may have reserved a node's pods and stopped its kubelet in the meantime.
        let stoppedSurvivors = survivors().intersection(stopped.compactMap(\.self))
        if let node = stoppedSurvivors.min() {
            throw KubeletCheck.stalePlan(stoppedOn: node)
        }
    }

    static func turnProblem(_ status: ApplicationStatus, first node: String) -> String {
        "\(status.application) has its other pods on \(node), which goes first"
    }

    static func lastPodProblem(_ status: ApplicationStatus, on node: String) -> String {
        "\(status.application) wants \(status.wanted) pods, and has no ready one besides those on \(node)"
    }
}
