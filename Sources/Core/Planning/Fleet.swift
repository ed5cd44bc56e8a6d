import ClusterModel

/// The machines that the cluster should have, but for the replacements of control plane machines, which come one after another.
struct Fleet: Equatable {
    var machines: [MachineDesign]
    /// The worker pools, those that are to go included.
    var rosters: [PoolRoster]
    var controlPlaneRoster: ControlPlaneRoster
    var bastions: BastionRoster

    var controlPlane: [MachineDesign] { machines.filter { $0.role == .controlPlane } }
    var workers: [MachineDesign] { machines.filter { $0.role == .worker } }

    /// Whether machines go, or stop for a while, that are there.
    var takesAway: Bool {
        !controlPlaneRoster.leaving.isEmpty || !controlPlaneRoster.swaps.isEmpty || !controlPlaneRoster.changes.isEmpty
            // It may only not have answered this time.
            || controlPlaneRoster.dead.contains { $0.condition != .dead }
            || rosters.contains { !$0.leaving.isEmpty || !$0.swaps.isEmpty || !$0.changes.isEmpty }
    }

    /// Why some of the requested work has to wait for the next plan.
    var deferrals: [Deferral] {
        let reasons = [bastions.comesFirst ? .bastion : nil, controlPlaneRoster.deferral] + rosters.map(\.deferral)
        return Deferral.allCases.filter(reasons.contains)
    }

    /// Whether machines stay that only a rolling update changes or removes.
    var needsRoll: Bool {
        !controlPlaneRoster.outdated.isEmpty || rosters.contains { !$0.outdated.isEmpty || !$0.waiting.isEmpty }
    }

    /// - Throws: `.invalidSpec` when the pod range is used up; what a pool's roster throws.
    init(_ input: PlanningInput, scope: RosterScope) throws {
        do {
            self = try Fleet(input, scope: scope, savesRanges: false)
        } catch let error as SlipwayError where error.code == .invalidSpec {
            self = try Fleet(input, scope: scope, savesRanges: true)
        }
    }

    private init(_ input: PlanningInput, scope: RosterScope, savesRanges: Bool) throws {
        let desired = input.desired
        let state = input.state
        var ranges = PodRanges(range: desired.spec.network.podCIDR, taken: input.takenPodRanges, left: input.leftPodRanges)
        ranges.savesFreeOnes = savesRanges
        controlPlaneRoster = try ControlPlaneRoster(input, scope: scope, ranges: &ranges)
        bastions = try BastionRoster(input, scope: scope, ranges: &ranges)
        rosters = []
        // Workers are rolled after the control plane, also where that has to wait for the next plan: none may be ahead of an API server.
        var scope = scope
        if case .roll = scope, controlPlaneRoster.deferral != nil { scope = .grow }
        for pool in desired.spec.pools {
            rosters.append(try PoolRoster(pool.name, spec: pool, input: input, scope: scope, ranges: &ranges))
        }
        let known = Set(desired.spec.pools.map(\.name) + [MachineRole.controlPlanePool, MachineRole.bastionPool])
        for pool in Set(state.machines.values.map(\.pool)).subtracting(known).sorted() {
            rosters.append(try PoolRoster(pool, spec: nil, input: input, scope: scope, ranges: &ranges))
        }
        machines = controlPlaneRoster.kept + controlPlaneRoster.added + rosters.flatMap(\.machines)
    }
}

extension PlanningInput {
    /// Those of the state, and, as that may be an older copy, those that machines and routes of the cloud have.
    var takenPodRanges: Set<IPv4CIDR> {
        Set(state.machines.values.map(\.podCIDR) + taggedPodRanges + observation.cloud.routes.keys.compactMap { IPv4CIDR($0) })
    }

    private var taggedPodRanges: [IPv4CIDR] {
        observation.cloud.machines.filter { $0.status != .terminated }.compactMap { $0.tags[Tag.podCIDR].flatMap { IPv4CIDR($0) } }
    }

    /// Those of machines that are gone, but for what another one has by now.
    fileprivate var leftPodRanges: Set<IPv4CIDR> {
        let machines = Dictionary(grouping: state.machines.values) { $0.isLost(seen: seen.machines[$0.name]) }
        let gone = (machines[true] ?? []).filter { otherMachine(at: $0.podCIDR, than: $0.name) == nil }
        return Set(gone.map(\.podCIDR)).subtracting((machines[false] ?? []).map(\.podCIDR) + taggedPodRanges)
    }

    /// The machine that a pod range leads to, when it is there and is another one. Nil for one that is only planned: whoever has its range
    /// goes before it comes.
    func otherMachine(at range: IPv4CIDR, than name: String) -> String? {
        guard state.machines[name] != nil, let machine = observation.cloud.routes["\(range)"], machine != name,
            let status = seen.machines[machine]?.status, status != .terminated
        else { return nil }
        return machine
    }
}

/// Hands out each machine's share of the pod range, lowest first. Where none is free, a new machine gets that of one that goes before it
/// comes: `Converge.planHandedOnRanges` has it wait.
struct PodRanges {
    /// Whom a new machine may wait for.
    enum Predecessors {
        case nobody
        /// Machines of which nothing is left but a note.
        case lost
        /// Also those that are replaced before it.
        case replaced
    }

    /// Whether a replacement waits for another machine's range even while some are free. That is slower, and leaves those to machines of
    /// later pools that have nobody to wait for.
    var savesFreeOnes = false
    private let range: IPv4CIDR
    private var taken: Set<IPv4CIDR>
    private var next = 0
    private var given = 0
    private var left: [IPv4CIDR]
    private var handedOn: [IPv4CIDR] = []

    /// - Parameter left: those of machines that are gone.
    init(range: IPv4CIDR, taken: Set<IPv4CIDR>, left: Set<IPv4CIDR> = []) {
        self.range = range
        self.taken = taken
        self.left = left.sorted { $0.base.rawValue < $1.base.rawValue }
    }

    /// - Parameter remedy: for a user who finds none left.
    mutating func take(after predecessors: Predecessors = .nobody, remedy: String? = nil) throws -> IPv4CIDR {
        let waits = savesFreeOnes && predecessors == .replaced && !handedOn.isEmpty
        guard let share = waits ? handedOn.removeFirst() : free() ?? freed(by: predecessors) else {
            let size = "/\(NetworkSpec.machinePodPrefix)"
            throw SlipwayError(
                .invalidSpec, doing: "giving each machine its pod range",
                cause: "\(range) has "
                    + (given == 0 ? "no free \(size) left" : "a free \(size) for \(given) of the new machines only"), hint: remedy)
        }
        given += 1
        return share
    }

    /// Those that are planned from now on may have it.
    mutating func handOn(_ share: IPv4CIDR, by predecessor: Predecessors) {
        if predecessor == .lost { left.append(share) } else { handedOn.append(share) }
    }

    /// The next one that is planned has it where none is free: its place is empty until then.
    mutating func handOnNext(_ share: IPv4CIDR) { handedOn.insert(share, at: 0) }

    private mutating func free() -> IPv4CIDR? {
        while let share = range.subrange(prefix: NetworkSpec.machinePodPrefix, at: next) {
            next += 1
            if taken.insert(share).inserted { return share }
        }
        return nil
    }

    private mutating func freed(by predecessors: Predecessors) -> IPv4CIDR? {
        if predecessors != .nobody, !left.isEmpty { return left.removeFirst() }
        if predecessors == .replaced, !handedOn.isEmpty { return handedOn.removeFirst() }
        return nil
    }
}
