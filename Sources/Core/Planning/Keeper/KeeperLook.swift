public import ClusterModel

/// What a keeper has seen of a cluster, as far as it decides by it.
public struct KeeperLook: Sendable, Equatable {
    public enum Condition: String, Sendable {
        case healthy, gone, stopped
        /// It runs, its node is not ready, and nobody can log in.
        case hung
        /// It runs and its node is not ready, but nothing says that it hangs.
        case notReady = "not ready"
        case unknown = "in an unknown state"
    }

    public struct Machine: Sendable, Equatable {
        public var name: String
        public var pool: String
        public var role = MachineRole.worker
        public var condition = Condition.healthy
        /// Its node was never opened to pods.
        public var isNew = false
        public var isSpot = false
    }

    public var cluster: String
    /// Those of the state, by name.
    public var machines: [Machine]
    /// How many machines each pool of workers should have.
    public var counts: [String: Int]
    /// What a person has begun and not finished, as `an upgrade`.
    public var begun: String?
    /// Why the look says nothing of nodes.
    public var blindness: String?
    /// False when the control plane was last given another spec than the stored one.
    public var isSpecApplied = true
    /// Whether the last run was a `stop`.
    public var wasStopped = false
    public var makesMachines = true
    /// The `max` of each pool that scales.
    public var maxima: [String: Int] = [:]
    /// What cluster-autoscaler is waiting for.
    public var wishes: [KeeperRepair] = []

    /// Whether there is nothing to look into.
    public var isWhole: Bool { pools.allSatisfy { isWhole($0) } && machines.allSatisfy { $0.condition == .healthy } }

    /// Those of workers, in the spec or in the state.
    var pools: [String] { Set(machines.filter { $0.role == .worker }.map(\.pool)).union(counts.keys).sorted() }

    var leaving: Set<String> { Set(wishes.flatMap(\.machines)) }

    func scales(_ pool: String) -> Bool { maxima[pool] != nil }
    func members(of pool: String) -> [Machine] { machines.filter { $0.pool == pool } }
    func surplus(of pool: String) -> Int { members(of: pool).count - counts[pool, default: 0] }
    func isWhole(_ pool: String) -> Bool {
        surplus(of: pool) == 0 && members(of: pool).allSatisfy { $0.condition == .healthy && !$0.isNew }
            && !wishes.contains { $0.pool == pool }
    }

    /// Whether a replacement has left something half done.
    func isOpen(_ repair: KeeperRepair) -> Bool {
        if repair.kind == .shrink { return !leaving.isDisjoint(with: repair.machines) }
        return surplus(of: repair.pool) != 0 || machines.contains { $0.isNew && repair.made.contains($0.name) }
    }
}

extension KeeperLook {
    /// - Parameters:
    ///   - seen: machines, nodes, and the facts of those machines that were logged in to.
    ///   - recoveryDigest: of the stored spec and secrets. Only commands that apply a spec bring the control plane's recovery kits up to
    ///     date, so these say which one was applied last.
    public init(_ state: ClusterState, seen: Observation, isRotating: Bool, recoveryDigest: String, wishes: [KeeperRepair] = []) {
        let records = Dictionary(seen.cloud.machines.map { ($0.name, $0) }, uniquingKeysWith: { first, _ in first })
        let nodes = Dictionary(seen.cluster.nodes.map { ($0.name, $0) }, uniquingKeysWith: { first, _ in first })
        let entries = state.machines.values.sorted { $0.name < $1.name }
        let machines = entries.map { entry -> Machine in
            let node = nodes[entry.name]
            let isTainted = node?.isAdmitted == false
            return Machine(
                name: entry.name, pool: entry.pool, role: entry.role,
                condition: Self.condition(of: entry, record: records[entry.name], node: node, host: seen.hosts[entry.name]),
                isNew: entry.isNew == true || entry.providerID == nil || isTainted, isSpot: entry.design.market == .spot)
        }
        self.init(
            cluster: state.name, machines: machines,
            counts: Dictionary(state.desired.spec.pools.map { ($0.name, state.size(of: $0)) }, uniquingKeysWith: { first, _ in first }))
        for pool in state.desired.spec.pools { maxima[pool.name] = pool.maximum }
        self.wishes = wishes
        begun = isRotating ? "a rotation of keys" : Self.begun(state)
        makesMachines = state.desired.spec.cloud.provider.traits.makesMachines
        for entry in entries where entry.role == .controlPlane {
            switch seen.hosts[entry.name] {
            case .reached(let facts): if facts.recoveryKit != recoveryDigest { isSpecApplied = false }
            case .unreachable: blindness = "the keeper cannot log in to \(entry.name), and may be cut off"
            case nil: break
            }
        }
        if seen.cluster.api.status != .ready { blindness = "the API does not answer or is not ready, or the keeper is cut off" }
    }

    private static func condition(of entry: MachineEntry, record: MachineRecord?, node: NodeObservation?, host: HostObservation?)
        -> Condition
    {
        if entry.isLost(seen: record) { return .gone }
        if record?.status == .unknown { return .unknown }
        if record?.status == .stopped { return .stopped }
        if record?.status == .running, !entry.isNode || node?.isReady == true { return .healthy }
        if case .unreachable = host { return .hung }
        return .notReady
    }

    private static func begun(_ state: ClusterState) -> String? {
        if state.deleting { return "a delete" }
        if state.movingTo != nil { return "a move of the state" }
        if state.restoring != nil { return "a restore" }
        if !state.etcd.isInitialised { return "a create" }
        if state.isBetweenReleases { return "an upgrade" }
        return state.rolling == nil ? nil : "a rolling update"
    }
}
