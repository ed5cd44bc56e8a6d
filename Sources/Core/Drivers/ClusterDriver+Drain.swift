import Bootstrap
import ClusterModel
import Foundation
import Planning

extension ClusterDriver {
    /// The timeout for the pool's other nodes to become ready before a node is cordoned.
    private static let availabilityTimeout: Duration = .seconds(120)
    private static let drainPause: Duration = .milliseconds(500)
    /// The number of seconds that a drain tolerates an unresponsive API.
    private static let apiOutageTimeout = 120.0

    // MARK: Taints and cordons

    func taint(_ name: String, cluster: any ClusterAccess, context: StepContext) async throws -> StepOutcome {
        try await update(name, cluster: cluster, context: context) { NodePatch.leaving($0) }
        return .changed
    }

    func uncordon(_ name: String, cluster: any ClusterAccess, context: StepContext) async throws -> StepOutcome {
        try await update(name, cluster: cluster, context: context) { NodePatch.released($0) }
        await watch.recordReleased(name)
        return .changed
    }

    func cordon(_ step: Step, state: ClusterState, cluster: any ClusterAccess, context: StepContext) async throws -> StepOutcome {
        let name = step.address.name
        try await cordons.run {
            for case .poolAvailable(let pool, let least) in step.guards {
                try await checkAvailability(of: pool, least: least, without: name, state: state, cluster: cluster, context: context)
            }
            if !step.guards.contains(where: { if case .poolAvailable = $0 { true } else { false } }) {
                try await watch.refresh(from: cluster, state: state)
            }
            let isWorker = state.machines[name]?.role == .worker
            try await TargetWait(cloud?.loadBalancerService).untilOthersServe(
                besides: name, peers: { isWorker ? await watch.balancedNodes(besides: name) : [] }, state: state, context: context)
            // If there is no other node, load balancers route to this one until its pods have moved.
            let hasOthers = await watch.hasBalancedNode(besides: name)
            try await update(name, cluster: cluster, context: context) { [runID] in
                NodePatch.cordoned($0, run: runID, isExcludedFromLoadBalancers: hasOthers)
            }
            await watch.recordCordoned(name)
        }
        return .changed
    }

    /// Waits until enough other nodes of the pool are available to take this one out of service.
    private func checkAvailability(
        of pool: String, least: Int, without name: String, state: ClusterState, cluster: any ClusterAccess, context: StepContext
    ) async throws {
        let lines = ProgressOnChange(context.progress)
        let enough = try await context.run.poll(
            every: .seconds(1), for: Self.availabilityTimeout, onTransientError: { lines.report($0.cause) }
        ) { () -> Bool? in
            try await watch.refresh(from: cluster, state: state)
            guard let ready = await watch.availableNodes(in: pool, besides: name), ready < least else { return true }
            lines.report("waiting: \(ready) other nodes of pool \(pool) are ready, \(least) required")
            return nil
        }
        guard enough == nil else { return }
        let down = await watch.unavailable(among: state.machines.values.filter { $0.pool == pool }.map(\.name).sorted())
        let named = down.isEmpty ? "them" : down.prefix(5).joined(separator: ", ") + (down.count > 5 ? " and others" : "")
        throw SlipwayError(
            .refused, doing: "taking the node out of service",
            cause: "fewer than \(least) other nodes of pool '\(pool)' are ready to take pods",
            hint: "fix \(named) first: slipway validate cluster \(state.name)")
    }

    // MARK: Drain

    func drain(
        _ name: String, _ options: DrainOptions, state: ClusterState, cluster: any ClusterAccess, context: StepContext
    ) async throws -> StepOutcome {
        do {
            if options.deletesVolumes != true { try await refuseVolumes(on: name, state: state, cluster: cluster) }
            if options.isForced != true { try await waitUntilPodsCanMove(from: name, state: state, context: context) }
            // A control plane node waits later, when it is removed from the API endpoint.
            let isExcludedFromLoadBalancers =
                state.machines[name]?.role == .worker ? try await find(name, cluster)?.isExcludedFromLoadBalancers == true : false
            let targets = TargetWait(isExcludedFromLoadBalancers ? cloud?.loadBalancerService : nil)
            try await targets.untilDraining(name, state: state, context: context)
            let moved = options.awaitsPods == true ? try await podsToMove(from: name, cluster: cluster, context: context) : []
            var evicted = moved
            if options.awaitsPodsOnReturn == true {
                evicted = try await prepareReturn(of: name, state: state, cluster: cluster, context: context)
            }
            let outcome = try await drained(name, options, moving: evicted, state: state, cluster: cluster, context: context)
            try await waitForPods(moved, state: state, cluster: cluster, context: context)
            try await waitForVolumes(toLeave: name, cluster: cluster, context: context)
            try await targets.untilDeregistered(name, state: state, context: context)
            return outcome
        } catch  where (error as? SlipwayError)?.retry != .transient {
            // The node stays after a failure or an interrupt, so return it to service.
            _ = try? await uncordon(name, cluster: cluster, context: context)
            throw error
        }
    }

    private func waitUntilPodsCanMove(from name: String, state: ClusterState, context: StepContext) async throws {
        let lines = ProgressOnChange(context.progress)
        let deadline = context.run.now().addingTimeInterval(Self.readyTimeout / .seconds(1))
        while let blocker = try await blockers(name, state).first {
            guard context.run.now() < deadline else {
                throw SlipwayError(
                    .refused, doing: "checking that the node's pods can move", cause: "\(blocker.address): \(blocker.cause)",
                    hint: "\(blocker.remedy); then run the same command again; --force-drain skips this check")
            }
            lines.report("waiting: \(blocker.address): \(blocker.cause)")
            try await context.run.pause(.seconds(2))
        }
    }

    /// Throws if the node has local volumes. One may have been created since planning.
    private func refuseVolumes(on name: String, state: ClusterState, cluster: any ClusterAccess) async throws {
        let volumes = try await cluster.volumes(onlyFor: name) { $0.isOfMachine }
        guard !volumes.isEmpty else { return }
        throw SlipwayError(
            .refused, doing: "draining the node",
            cause: "its disk holds the volumes of these claims: " + volumes.map { "\($0.namespace)/\($0.claim)" }.joined(separator: ", "),
            hint: "copy the data and delete the claims, or allow its loss: --delete-volumes")
    }

    private func drained(
        _ name: String, _ options: DrainOptions, moving: [MovedPods], state: ClusterState, cluster: any ClusterAccess, context: StepContext
    ) async throws -> StepOutcome {
        let lines = ProgressOnChange(context.progress)
        var drain = Drain(options: options, start: context.run.now())
        var lastAnswer = context.run.now()
        var lastPods: LastPods?
        while true {
            do {
                let snapshot = try await RunContext.waiting { () -> NodeSnapshot? in
                    guard let node = try await find(name, cluster) else { return nil }
                    let pods = try await cluster.pods(onNode: name)
                    return NodeSnapshot(isReady: node.isReady, pods: pods, orphans: try await orphans(among: pods, cluster: cluster))
                }
                guard let snapshot else { return .changed }
                lastAnswer = context.run.now()
                switch drain.next(pods: snapshot.pods, orphans: snapshot.orphans, nodeIsReady: snapshot.isReady, now: context.run.now()) {
                case .done: return .changed
                case .wait: break
                case .evict(let due):
                    lastPods = lastPods ?? LastPods(moved: moving, pods: snapshot.pods, drainTimeout: options.timeout, start: lastAnswer)
                    let due = try await lastPods?.evictable(among: due, cluster: cluster, now: lastAnswer) ?? due
                    for (pod, answer) in try await evict(due, cluster: cluster) { drain.answered(pod, answer, now: context.run.now()) }
                case .delete(let pods):
                    for pod in pods { context.progress("\(pod.title) can't be evicted: deleting it, because of --force-drain") }
                    _ = try await pods.concurrentMap { pod in
                        try await RetryingAccess(access: cluster, run: context.run).delete(pod.reference)
                    }
                case .forceDelete(let stuck): try await forceDelete(stuck, cluster: cluster, context: context)
                case .giveUp(let left): throw try await timeoutError(left, options: options, state: state, cluster: cluster)
                case .stop(let pod, let reason):
                    throw SlipwayError(
                        .refused, doing: "draining the node", cause: "the pod \(pod.title) can never be evicted: \(reason)",
                        hint:
                            "two PodDisruptionBudgets may cover it: keep only one, then run the same command again; --force-drain deletes such pods instead"
                    )
                case .refuse(let refused):
                    throw SlipwayError(
                        .refused, doing: "draining the node",
                        cause: refused.map { "the pod \($0.pod.title): \($0.why)" }.joined(separator: "; "),
                        hint: "move them, or allow it: " + Set(refused.map(\.flag)).sorted().joined(separator: " "))
                }
                lines.report(drain.progress(snapshot.pods))
            } catch let error as SlipwayError where error.retry == .transient {
                // Tolerate an API server restart.
                guard context.run.now().timeIntervalSince(lastAnswer) < Self.apiOutageTimeout else { throw error }
                lines.report(error.cause)
            }
            try await context.run.pause(Self.drainPause)
        }
    }

    /// Deletes pods that are stuck terminating, without waiting for their kubelet.
    func forceDelete(_ pods: [PodObservation], cluster: any ClusterAccess, context: StepContext) async throws {
        for pod in pods {
            context.progress("\(pod.title) is still terminating long after its grace period of \(pod.gracePeriod): deleting it")
            try await cluster.deletePod(pod)
        }
    }

    /// A snapshot of a node that is being drained.
    private struct NodeSnapshot: Sendable {
        var isReady: Bool
        var pods: [PodObservation]
        /// The UIDs of pods whose DaemonSet was deleted.
        var orphans: Set<String>
    }

    private func evict(
        _ pods: [PodObservation], cluster: any ClusterAccess
    ) async throws -> [(PodObservation, EvictionResult)] {
        try await withThrowingTaskGroup(of: (PodObservation, EvictionResult).self) { group in
            for pod in pods {
                group.addTask {
                    do {
                        return (pod, try await cluster.evict(pod))
                    } catch let error as SlipwayError where error.retry == .transient {
                        // One failed eviction, for example because a webhook is down, must not affect the others.
                        return (pod, .failed(reason: error.cause))
                    }
                }
            }
            return try await group.reduce(into: []) { $0.append($1) }
        }
    }

    /// Returns the UIDs of pods whose DaemonSet was deleted. Nothing would recreate them.
    private func orphans(among pods: [PodObservation], cluster: any ClusterAccess) async throws -> Set<String> {
        var exists: [String: Bool] = [:]
        var orphans: Set<String> = []
        for pod in pods {
            guard let set = pod.controller, set.kind == "DaemonSet" else { continue }
            let path = "/apis/\(set.apiVersion)/namespaces/\(pod.namespace)/daemonsets/\(set.name)"
            if exists[path] == nil { exists[path] = try await cluster.get(path: path) != nil }
            if exists[path] == false { orphans.insert(pod.uid) }
        }
        return orphans
    }

    private func timeoutError(
        _ left: [Drain.Blocked], options: DrainOptions, state: ClusterState, cluster: any ClusterAccess
    ) async throws -> SlipwayError {
        let budgets = try await cluster.disruptionBudgets()
        let parts = left.map { blocked -> String in
            let covering = budgets.filter { $0.covers(blocked.pod) }.map { "\($0.namespace)/\($0.name)" }
            guard let reason = blocked.reason else {
                guard let finalizer = blocked.pod.finalizers?.first else { return "the pod \(blocked.pod.title) is not terminating" }
                return "the pod \(blocked.pod.title) is blocked by the finalizer \(finalizer), which its controller must remove"
            }
            guard !blocked.isBroken else { return "the pod \(blocked.pod.title) cannot be evicted: \(reason)" }
            let named = covering.isEmpty ? "" : " by PodDisruptionBudget \(covering.joined(separator: ", "))"
            return "the pod \(blocked.pod.title) is blocked\(named) (\(reason))"
        }
        return SlipwayError(
            .refused, doing: "draining the node", cause: "timed out after \(options.timeout): " + parts.joined(separator: "; "),
            hint: (left.contains(where: \.isBroken)
                ? "fix or remove the object named in the error" : "make room for its replacement or change the budget")
                + ", then run the same command again; the node is schedulable again; --force-drain deletes such pods instead")
    }

    // MARK: Health

    func validate(
        _ name: String, state: ClusterState, cluster: any ClusterAccess, context: StepContext
    ) async throws -> StepOutcome {
        let lines = ProgressOnChange(context.progress)
        let deadline = context.run.now().addingTimeInterval(Self.readyTimeout / .seconds(1))
        var passes = 0
        while true {
            let found = try await problems(name)
            passes = found.isEmpty ? passes + 1 : 0
            if passes == 2 {
                if await returning.contains(name) { try await waitForReturn(of: name, state: state, cluster: cluster, context: context) }
                if state.machines[name]?.isUpgrading == true { try await finishUpgrade(of: name, state: state, context: context) }
                return .changed
            }
            if let first = found.first { lines.report(first) }
            guard context.run.now() < deadline else {
                throw SlipwayError(
                    .failed, doing: "waiting for the machine to be healthy", cause: found.joined(separator: "; "),
                    hint: "the other machines were not changed; slipway validate cluster \(state.name)",
                    log: await machines.unitLog(.kubelet, on: name, state: state))
            }
            // Kubernetes may have restored a taint that was removed when the node was admitted.
            if !found.isEmpty { try? await update(name, cluster: cluster, context: context) { NodePatch.open($0) } }
            try await context.run.pause(.seconds(1))
        }
    }

    private func finishUpgrade(of name: String, state: ClusterState, context: StepContext) async throws {
        do {
            _ = try await machines.run(NodeBinaries.cleanupScript, on: name, state: state, doing: "removing the old binaries")
        } catch let error as SlipwayError {
            // The old binaries only take up disk space.
            context.progress("keeping the old binaries until the next upgrade: \(error.cause)")
        }
        try await context.record(.machineUpgraded(name: name))
    }
}

extension ClusterAccess {
    /// Returns the volumes that only this node can mount. Lists the other nodes only if this one can mount a bound volume at all.
    func volumes(onlyFor name: String, where matters: (BoundVolume) -> Bool = { _ in true }) async throws -> [BoundVolume] {
        guard let node = try await node(name),
            try await boundVolumes(among: [node]).contains(where: { matters($0) && $0.nodes.contains(name) })
        else { return [] }
        return try await boundVolumes(among: try await nodes()).filter { matters($0) && $0.nodes == [name] }
    }
}
