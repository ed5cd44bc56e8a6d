import ClusterModel

/// The machines that the cluster should have, except for control plane replacements, which are created one at a time.
struct Fleet {
    var machines: [DesiredMachine]
    /// The changes to each worker pool, including pools that are being removed.
    var poolChanges: [PoolChanges]
    var controlPlaneChanges: ControlPlaneChanges
    var bastions: BastionChanges
    /// Whether the plan gives the last control plane node the spec's release, which new workers then get too.
    private(set) var finishesUpgrade = false
    /// The warnings for a rolling update of only some machines.
    private(set) var selectionWarnings: [Advice] = []

    /// Whether any existing machine is deleted or temporarily stopped.
    var disruptsMachines: Bool {
        let control = controlPlaneChanges
        let disruptsControlPlane = !control.leaving.isEmpty || !control.swaps.isEmpty || !control.changes.isEmpty
        // A dead member's machine may only be temporarily unreachable.
        let mayStopLiveMachine = control.dead.contains { $0.method != .unlist }
        let disruptsWorkers = poolChanges.contains { !$0.leaving.isEmpty || !$0.swaps.isEmpty || !$0.changes.isEmpty }
        return disruptsControlPlane || mayStopLiveMachine || disruptsWorkers
    }

    /// Why some of the requested work has to wait for the next plan.
    var deferrals: [Deferral] {
        var reasons = poolChanges.map(\.deferral)
        reasons.append(controlPlaneChanges.deferral)
        if bastions.comesFirst {
            reasons.append(.bastion)
        }
        return Deferral.allCases.filter(reasons.contains)
    }

    /// Whether any machines remain that only a rolling update can change or remove.
    var needsRoll: Bool {
        guard controlPlaneChanges.outdated.isEmpty else { return true }
        return poolChanges.contains { pool in
            let hasOutdated = pool.outdated.contains { !$0.isFallback }
            return hasOutdated || !pool.waiting.isEmpty
        }
    }

    /// - Throws: `.invalidSpec` if the pod range is exhausted, or any error from `PoolChanges`.
    init(_ input: PlanningInput, scope: ChangeScope) throws {
        do {
            self = try Fleet(input, scope: scope, savesRanges: false)
        } catch let error as SlipwayError where error.code == .invalidSpec {
            self = try Fleet(input, scope: scope, savesRanges: true)
        }
        if case .roll(let selection) = scope {
            selectionWarnings = warnings(about: selection, input: input)
        }
    }

    private init(_ input: PlanningInput, scope: ChangeScope, savesRanges: Bool) throws {
        let spec = input.desired.spec
        let state = input.state
        var ranges = PodRanges(range: spec.network.podCIDR, taken: input.takenPodRanges, lost: input.lostPodRanges)
        ranges.savesFreeRanges = savesRanges

        let controlPlaneScope = input.limiting(scope, to: MachineRole.controlPlanePool)
        let controlPlane = try ControlPlaneChanges(input, scope: controlPlaneScope, ranges: &ranges)
        controlPlaneChanges = controlPlane
        bastions = try BastionChanges(input, scope: scope, ranges: &ranges)

        // Roll workers after the control plane, even if that is deferred, because a worker must never be newer than an API server.
        let waitsForControlPlane = scope.isRoll && controlPlane.deferral != nil
        let workerScope = waitsForControlPlane ? ChangeScope.grow : scope
        let finishesUpgrade = workerScope.isRoll && state.heldVersion != nil && controlPlane.isUpgraded
        self.finishesUpgrade = finishesUpgrade
        // A machine that this plan created with the old release would need another rolling update.
        let heldVersion = finishesUpgrade ? nil : state.heldVersion

        func changes(to pool: String, spec: PoolSpec?) throws -> PoolChanges {
            let scope = input.limiting(workerScope, to: pool)
            return try PoolChanges(pool, spec: spec, input: input, scope: scope, heldVersion: heldVersion, ranges: &ranges)
        }
        poolChanges = try spec.pools.map { try changes(to: $0.name, spec: $0) }
        poolChanges += try input.removedPools.map { try changes(to: $0, spec: nil) }

        machines = controlPlane.kept + controlPlane.added + poolChanges.flatMap(\.machines)
    }
}

extension PlanningInput {
    private func mayChange(_ pool: String) -> Bool { onlyPools?.contains(pool) != false }

    /// Returns the scope for one pool. A pool that the plan may not change is only started.
    fileprivate func limiting(_ scope: ChangeScope, to pool: String) -> ChangeScope {
        mayChange(pool) ? scope : .start
    }

    /// The worker pools that have machines but are no longer in the spec, sorted by name.
    fileprivate var removedPools: [String] {
        let known = Set(desired.spec.pools.map(\.name) + [MachineRole.controlPlanePool, MachineRole.bastionPool])
        let inUse = Set(state.machines.map(\.value.pool))
        return inUse.subtracting(known).sorted()
    }

    /// The pod ranges in the state, plus those of the cloud's machines and routes, in case the state is an older copy.
    var takenPodRanges: Set<IPv4CIDR> {
        let recorded = state.machines.map(\.value.podCIDR)
        let routed = observation.cloud.routes.keys.compactMap { IPv4CIDR($0) }
        return Set(recorded + taggedPodRanges + routed)
    }

    private var taggedPodRanges: [IPv4CIDR] {
        observation.cloud.machines.compactMap { machine in
            guard machine.status != .terminated, let tag = machine.tags[Tag.podCIDR] else { return nil }
            return IPv4CIDR(tag)
        }
    }

    /// The pod ranges of lost machines that the plan deletes, unless another machine has taken them over.
    fileprivate var lostPodRanges: Set<IPv4CIDR> {
        let isAnyLost = state.machines.contains { $0.value.isLost(seen: seen.machines[$0.key]) }
        guard isAnyLost else { return [] }

        var freed: Set<IPv4CIDR> = []
        var inUse = taggedPodRanges
        for entry in state.machines.values {
            guard entry.isLost(seen: seen.machines[entry.name]) else {
                inUse.append(entry.podCIDR)
                continue
            }
            let isDeleted = mayChange(entry.pool) && !discarded.contains(entry.name)
            if isDeleted, otherMachine(at: entry.podCIDR, than: entry.name) == nil {
                freed.insert(entry.podCIDR)
            }
        }
        return freed.subtracting(inUse)
    }

    /// Returns the other existing machine that a pod range is routed to. Returns nil if `name` is only planned, because the range's current
    /// owner is deleted before it is created.
    func otherMachine(at range: IPv4CIDR, than name: String) -> String? {
        guard state.machines[name] != nil else { return nil }
        guard let machine = observation.cloud.routes["\(range)"], machine != name else { return nil }
        guard let status = seen.machines[machine]?.status, status != .terminated else { return nil }
        return machine
    }
}
