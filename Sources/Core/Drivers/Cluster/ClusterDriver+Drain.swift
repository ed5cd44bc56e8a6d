import Bootstrap
import ClusterModel
import Foundation
import Planning

extension ClusterDriver {
    /// The timeout for the pool's other nodes to become ready before a node is cordoned.
    private static let availabilityTimeout: Duration = .seconds(120)
    /// The most unavailable nodes that an error names.
    private static let namedNodeLimit = 5
    /// The number of checks in a row that a machine must pass to count as healthy.
    private static let requiredPasses = 2

    // MARK: Taints and cordons

    func taint(_ name: String, cluster: any ClusterAccess, context: StepContext) async throws -> StepOutcome {
        try await update(name, cluster: cluster, context: context) { NodePatch.leaving($0) }
        return .changed
    }

    func uncordon(_ name: String, cluster: any ClusterAccess, context: StepContext) async throws -> StepOutcome {
        try await settleMoves(from: name, cluster: cluster, context: context)
        try await update(name, cluster: cluster, context: context) { NodePatch.released($0) }
        await watch.recordReleased(name)
        return .changed
    }

    func cordon(_ step: Step, state: ClusterState, cluster: any ClusterAccess, context: StepContext) async throws -> StepOutcome {
        let name = step.address.name
        let arrival = await watch.generation
        try await cordons.run {
            try await taintSurplusWorkers(besides: name, cluster: cluster, context: context)

            var hasCheckedPool = false
            for case .poolAvailable(let pool, let least) in step.guards {
                try await checkAvailability(
                    of: pool, least: least, without: name, after: arrival, state: state, cluster: cluster, context: context)
                hasCheckedPool = true
            }
            if !hasCheckedPool {
                try await watch.refresh(after: arrival, from: cluster, state: state, clock: context.run)
            }

            let dependents = try await TargetWait(cloud?.loadBalancerService).untilOthersServe(
                besides: name, peers: { await peers(of: name, state: state) }, acceptsOutage: acceptsOutages, state: state, context: context
            )
            if !dependents.isEmpty {
                context.warn("\(name) is a load balancer's only healthy target: requests may fail while its pods move")
            }

            // If there is no other node, or no other healthy one, load balancers route to this one until its pods have moved.
            let staysRegistered = !dependents.isEmpty && awaitsOtherTargets(name)
            let hasOtherNode = await watch.hasBalancedNode(besides: name)
            let isExcluded = hasOtherNode && !staysRegistered
            try await update(name, cluster: cluster, context: context) { [runID] in
                NodePatch.cordoned($0, run: runID, isExcludedFromLoadBalancers: isExcluded)
            }
            await watch.recordCordoned(name)
        }
        return .changed
    }

    /// Steers evicted pods away from the workers that go later, so that they move only once. Replaced workers have a step for that. These
    /// have none, because a plan that an earlier release saved must still have the same steps.
    private func taintSurplusWorkers(besides name: String, cluster: any ClusterAccess, context: StepContext) async throws {
        guard await !watch.hasTaintedSurplus else { return }
        let others = surplusWorkers.subtracting([name]).sorted()
        _ = try await others.concurrentMap(atOnce: 8) { worker in
            try await taint(worker, cluster: cluster, context: context)
        }
        await watch.recordTaintedSurplus()
    }

    /// Returns the nodes that can stand in for a worker in the Services' load balancers.
    private func peers(of name: String, state: ClusterState) async -> [String] {
        guard state.machines[name]?.role == .worker else { return [] }
        return await watch.balancedNodes(besides: name)
    }

    private var acceptsOutages: Bool { applications?.isForced ?? true }

    /// Returns whether the node's drain ends only once its load balancers have other healthy targets.
    private func awaitsOtherTargets(_ name: String) -> Bool {
        guard let applications, !acceptsOutages else { return false }
        // An announced outage may last until the node, or its replacement, is in service.
        return applications.returnPoints.removed.contains(name) || !applications.nodesWithOutages.contains(name)
    }

    /// Waits until enough other nodes of the pool are available to take this one out of service.
    private func checkAvailability(
        of pool: String, least: Int, without name: String, after arrival: Int, state: ClusterState, cluster: any ClusterAccess,
        context: StepContext
    ) async throws {
        let hasEnough = try await context.pollUntilDone(every: .seconds(1), for: Self.availabilityTimeout) {
            try await watch.refresh(after: arrival, from: cluster, state: state, clock: context.run)
            guard let ready = await watch.availableNodes(in: pool, besides: name), ready < least else { return nil }
            return "waiting: \(ready) other nodes of pool \(pool) are ready, \(least) required"
        }
        guard !hasEnough else { return }

        let members = state.machines.values.filter { $0.pool == pool }.map(\.name)
        let down = await watch.unavailable(among: members.sorted())
        var error = SlipwayError(
            .refused, doing: "taking the node out of service",
            cause: "fewer than \(least) other nodes of pool '\(pool)' are ready to take pods",
            hint: "fix \(Self.shortList(of: down)) first: \(slipway: "validate cluster \(state.name)")")
        // A node that was down at planning goes first. If it has recovered, it may be waiting for one that is cordoned and goes later.
        error.isStalePlan = await watch.hasOtherCordon(among: down)
        throw error
    }

    private static func shortList(of nodes: [String]) -> String {
        guard !nodes.isEmpty else { return "them" }
        let named = nodes.prefix(namedNodeLimit).joined(separator: ", ")
        return nodes.count > namedNodeLimit ? "\(named) and others" : named
    }

    // MARK: Drain

    /// Moves a cordoned node's pods and volumes away. `NodeDrain` lists the checks that can hold a single pod back.
    func drain(
        _ name: String, _ options: DrainOptions, state: ClusterState, cluster: any ClusterAccess, context: StepContext
    ) async throws -> StepOutcome {
        let wait = ApplicationWait(node: name, state: state, cluster: cluster, context: context, kubelets: kubelets, drain: options)
        do {
            try await vacate(wait, options)
            return .changed
        } catch  where (error as? SlipwayError)?.retry != .transient {
            // The node stays after a failure or an interrupt, so return it to service.
            _ = try? await uncordon(name, cluster: cluster, context: context)
            throw error
        }
    }

    private func vacate(_ wait: ApplicationWait, _ options: DrainOptions) async throws {
        let name = wait.node
        let state = wait.state
        let cluster = wait.cluster
        let context = wait.context

        // No pod is evicted while the drain would lose a volume, or the pods couldn't come back.
        try await settleMoves(from: name, cluster: cluster, context: context)
        let movingClaims = Set((volumeMoves[name] ?? []).flatMap(\.claims))
        let keepsVolumes = options.deletesVolumes != true
        if keepsVolumes {
            try await refuseVolumes(on: name, besides: movingClaims, options, state: state, cluster: cluster)
        }
        try await waitUntilPodsCanMove(from: wait, options)

        // A control plane node waits for its load balancer later, when it is removed from the API endpoint.
        let isWorker = state.machines[name]?.role == .worker
        let worker = isWorker ? try await cluster.node(name) : nil
        let isExcluded = worker?.isExcludedFromLoadBalancers == true
        let targets = TargetWait(cloud?.loadBalancerService)
        if isExcluded {
            try await targets.untilDraining(name, state: state, context: context)
        }
        let staysRegistered = !isExcluded && awaitsOtherTargets(name)
        let standIns = staysRegistered ? await peers(of: name, state: state) : []
        let dependents = try await targets.dependents(of: name, besides: standIns, state: state)

        if state.desired.spec.cloud.provider.traits.movesVolumes {
            try await VolumeMover(driver: self, wait: wait, options: options).run()
        }
        if !movingClaims.isEmpty, keepsVolumes {
            try await refuseVolumes(on: name, besides: [], options, state: state, cluster: cluster)
        }

        let hasKubelet = try await evict(from: wait, options)
        try await applications?.finishDrain(wait)

        // Only kubelet unmounts volumes.
        if hasKubelet {
            try await waitForVolumes(toLeave: name, cluster: cluster, context: context)
        }
        if !standIns.isEmpty {
            try await leaveLoadBalancers(dependents, wait)
        }
        if isExcluded {
            try await targets.untilDeregistered(name, state: state, context: context)
        }
    }

    /// Takes a drained node out of the load balancers, once those that depended on it have another healthy target.
    private func leaveLoadBalancers(_ dependents: [ServiceBalancer], _ wait: ApplicationWait) async throws {
        guard let service = cloud?.loadBalancerService else { return }
        let name = wait.node
        let state = wait.state
        let context = wait.context
        let targets = TargetWait(service)

        let standIns = await peers(of: name, state: state)
        try await targets.untilReplaced(name, in: dependents, by: standIns, state: state, context: context)
        try await update(name, cluster: wait.cluster, context: context) { [runID] in
            NodePatch.cordoned($0, run: runID, isExcludedFromLoadBalancers: true)
        }
        try await targets.untilDraining(name, state: state, context: context)
        try await targets.untilDeregistered(name, state: state, context: context)
    }

    private func waitUntilPodsCanMove(from wait: ApplicationWait, _ options: DrainOptions) async throws {
        let name = wait.node
        let state = wait.state
        let context = wait.context
        let lines = ProgressOnChange(context.progress)
        let isForced = options.isForced == true
        let usualTimeout = Self.readyTimeout / .seconds(1)
        let timeout = isForced ? min(usualTimeout, Double(options.timeout.value)) : usualTimeout
        let deadline = context.run.now().addingTimeInterval(timeout)

        while let blocker = try await blockers(name, state).first {
            let problem = "\(blocker.address): \(blocker.cause)"
            guard context.run.now() < deadline else {
                if isForced {
                    context.warn("\(problem); draining \(name) anyway")
                    return
                }
                throw SlipwayError(
                    .refused, doing: "checking that the node's pods can move", cause: problem,
                    hint: "\(blocker.remedy); then run the same command again; \(consent: .forceDrain) drains the node anyway")
            }

            lines.report("waiting: \(problem)")
            let left = deadline.timeIntervalSince(context.run.now())
            await wait.explain(blocker.address.description, waited: timeout - left, left: left, wayOut: blocker.remedy.text) { problem }
            try await context.run.pause(.seconds(2))
        }
    }

    // MARK: Health

    func validate(
        _ name: String, state: ClusterState, cluster: any ClusterAccess, context: StepContext
    ) async throws -> StepOutcome {
        let lines = ProgressOnChange(context.progress)
        let deadline = context.run.now().addingTimeInterval(Self.readyTimeout / .seconds(1))
        var passes = 0
        while true {
            let start = context.run.now()
            let found = try await problems(name)
            passes = found.isEmpty ? passes + 1 : 0
            if passes == Self.requiredPasses {
                if state.machines[name]?.isUpgrading == true {
                    try await finishUpgrade(of: name, state: state, context: context)
                }
                return .changed
            }

            if let first = found.first {
                lines.report(first)
            }
            guard context.run.now() < deadline else {
                throw SlipwayError(
                    .failed, doing: "waiting for the machine to be healthy", cause: found.joined(separator: "; "),
                    hint: "the other machines were not changed; \(slipway: "validate cluster \(state.name)")",
                    log: await machines.unitLog(.kubelet, on: name, state: state))
            }

            // Kubernetes may have restored a taint that was removed when the node was admitted.
            if !found.isEmpty {
                try? await update(name, cluster: cluster, context: context) { NodePatch.open($0) }
            }

            // The confirming check starts a second after the first one did, so a slow check needs no pause.
            let elapsed: Double = found.isEmpty ? max(0, context.run.now().timeIntervalSince(start)) : 0
            if elapsed < 1 {
                try await context.run.pause(.seconds(1 - elapsed))
            }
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
        guard let node = try await node(name) else { return [] }
        let mountable = try await boundVolumes(among: [node])
        guard mountable.contains(where: { matters($0) && $0.nodes.contains(name) }) else { return [] }

        let allNodes = try await nodes()
        return try await boundVolumes(among: allNodes).filter { matters($0) && $0.nodes == [name] }
    }
}
