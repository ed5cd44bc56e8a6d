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
        !controlPlaneChanges.leaving.isEmpty || !controlPlaneChanges.swaps.isEmpty || !controlPlaneChanges.changes.isEmpty
            // This machine may only be temporarily unreachable.
            || controlPlaneChanges.dead.contains { $0.method != .unlist }
            || poolChanges.contains { !$0.leaving.isEmpty || !$0.swaps.isEmpty || !$0.changes.isEmpty }
    }

    /// Why some of the requested work has to wait for the next plan.
    var deferrals: [Deferral] {
        let reasons = [bastions.comesFirst ? .bastion : nil, controlPlaneChanges.deferral] + poolChanges.map(\.deferral)
        return Deferral.allCases.filter(reasons.contains)
    }

    /// Whether any machines remain that only a rolling update can change or remove.
    var needsRoll: Bool {
        !controlPlaneChanges.outdated.isEmpty || poolChanges.contains { !$0.outdated.allSatisfy(\.isFallback) || !$0.waiting.isEmpty }
    }

    /// - Throws: `.invalidSpec` if the pod range is exhausted, or any error from `PoolChanges`.
    init(_ input: PlanningInput, scope: ChangeScope) throws {
        do {
            self = try Fleet(input, scope: scope, savesRanges: false)
        } catch let error as SlipwayError where error.code == .invalidSpec {
            self = try Fleet(input, scope: scope, savesRanges: true)
        }
        if case .roll(let selection) = scope { selectionWarnings = warnings(about: selection, input: input) }
    }

    private init(_ input: PlanningInput, scope: ChangeScope, savesRanges: Bool) throws {
        let desired = input.desired
        let state = input.state
        var ranges = PodRanges(range: desired.spec.network.podCIDR, taken: input.takenPodRanges, left: input.leftPodRanges)
        ranges.savesFreeRanges = savesRanges
        func limited(_ scope: ChangeScope, to pool: String) -> ChangeScope { input.mayChange(pool) ? scope : .start }
        controlPlaneChanges = try ControlPlaneChanges(input, scope: limited(scope, to: MachineRole.controlPlanePool), ranges: &ranges)
        bastions = try BastionChanges(input, scope: scope, ranges: &ranges)
        poolChanges = []
        // Roll workers after the control plane, even if that is deferred, because a worker must never be newer than an API server.
        var scope = scope
        if case .roll = scope, controlPlaneChanges.deferral != nil { scope = .grow }
        let finishesUpgrade = if case .roll = scope { state.heldVersion != nil && controlPlaneChanges.isUpgraded } else { false }
        self.finishesUpgrade = finishesUpgrade
        // A machine that this plan created with the old release would need another rolling update.
        let heldVersion = finishesUpgrade ? nil : state.heldVersion
        for pool in desired.spec.pools {
            poolChanges.append(
                try PoolChanges(
                    pool.name, spec: pool, input: input, scope: limited(scope, to: pool.name), heldVersion: heldVersion,
                    ranges: &ranges))
        }
        let known = Set(desired.spec.pools.map(\.name) + [MachineRole.controlPlanePool, MachineRole.bastionPool])
        for pool in Set(state.machines.map(\.value.pool)).subtracting(known).sorted() {
            poolChanges.append(
                try PoolChanges(pool, spec: nil, input: input, scope: limited(scope, to: pool), heldVersion: heldVersion, ranges: &ranges))
        }
        machines = controlPlaneChanges.kept + controlPlaneChanges.added + poolChanges.flatMap(\.machines)
    }
}

extension PlanningInput {
    fileprivate func mayChange(_ pool: String) -> Bool { onlyPools?.contains(pool) != false }

    /// The pod ranges in the state, plus those of the cloud's machines and routes, in case the state is an older copy.
    var takenPodRanges: Set<IPv4CIDR> {
        Set(state.machines.map(\.value.podCIDR) + taggedPodRanges + observation.cloud.routes.keys.compactMap { IPv4CIDR($0) })
    }

    private var taggedPodRanges: [IPv4CIDR] {
        observation.cloud.machines.compactMap { $0.status == .terminated ? nil : $0.tags[Tag.podCIDR].flatMap { IPv4CIDR($0) } }
    }

    /// The pod ranges of lost machines that the plan deletes, unless another machine has taken them over.
    fileprivate var leftPodRanges: Set<IPv4CIDR> {
        guard state.machines.contains(where: { $0.value.isLost(seen: seen.machines[$0.key]) }) else { return [] }
        let machines = Dictionary(grouping: state.machines.values) { $0.isLost(seen: seen.machines[$0.name]) }
        let gone = (machines[true] ?? []).filter {
            mayChange($0.pool) && !discarded.contains($0.name) && otherMachine(at: $0.podCIDR, than: $0.name) == nil
        }
        return Set(gone.map(\.podCIDR)).subtracting((machines[false] ?? []).map(\.podCIDR) + taggedPodRanges)
    }

    /// Returns the other existing machine that a pod range is routed to. Returns nil if `name` is only planned, because the range's current
    /// owner is deleted before it is created.
    func otherMachine(at range: IPv4CIDR, than name: String) -> String? {
        guard state.machines[name] != nil, let machine = observation.cloud.routes["\(range)"], machine != name,
            let status = seen.machines[machine]?.status, status != .terminated
        else { return nil }
        return machine
    }
}

/// Allocates a pod subnet to each machine, lowest first. If none is free, a new machine reuses the subnet of one that is deleted before it.
/// `WorkerRollStage` orders those steps.
struct PodRanges {
    /// The machines whose deletion a new machine may wait for.
    enum Predecessors {
        case noMachine
        /// Machines that only exist in the state.
        case lost
        /// Lost machines, and those that are replaced before this one.
        case replaced
    }

    /// Whether a replacement waits for another machine's range even if some are free. That is slower, but saves the free ranges for later
    /// pools that have no machine to wait for.
    var savesFreeRanges = false
    private let range: IPv4CIDR
    private var taken: Set<IPv4CIDR>
    private var next = 0
    private var given = 0
    private var left: [IPv4CIDR]
    private var released: [IPv4CIDR] = []

    /// - Parameter left: The ranges of lost machines.
    init(range: IPv4CIDR, taken: Set<IPv4CIDR>, left: Set<IPv4CIDR> = []) {
        self.range = range
        self.taken = taken
        self.left = left.sorted { $0.base.rawValue < $1.base.rawValue }
    }

    /// - Parameter remedy: The hint for the error if no range is left.
    mutating func take(after predecessors: Predecessors = .noMachine, remedy: @autoclosure () -> Advice? = nil) throws -> IPv4CIDR {
        let waits = savesFreeRanges && predecessors == .replaced && !released.isEmpty
        guard let share = waits ? released.removeFirst() : free() ?? freed(by: predecessors) else {
            let size = "/\(NetworkSpec.machinePodPrefix)"
            throw SlipwayError(
                .invalidSpec, doing: "giving each machine its pod range",
                cause: "\(range) has "
                    + (given == 0 ? "no free \(size) left" : "a free \(size) for only \(given) of the new machines"), hint: remedy())
        }
        given += 1
        return share
    }

    /// Makes a range available to machines that are planned after this call.
    mutating func release(_ share: IPv4CIDR, by predecessor: Predecessors) {
        if predecessor == .lost { left.append(share) } else { released.append(share) }
    }

    /// Offers a range to the very next machine that finds none free, because the pool is one machine short until then.
    mutating func releaseToNext(_ share: IPv4CIDR) { released.insert(share, at: 0) }

    private mutating func free() -> IPv4CIDR? {
        while let share = range.subrange(prefix: NetworkSpec.machinePodPrefix, at: next) {
            next += 1
            if taken.insert(share).inserted { return share }
        }
        return nil
    }

    private mutating func freed(by predecessors: Predecessors) -> IPv4CIDR? {
        if predecessors != .noMachine, !left.isEmpty { return left.removeFirst() }
        if predecessors == .replaced, !released.isEmpty { return released.removeFirst() }
        return nil
    }
}
