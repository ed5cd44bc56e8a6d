public import ClusterModel

/// The observed cluster state that a keeper bases its decisions on.
public struct KeeperObservation: Sendable, Equatable {
    public enum Condition: String, Sendable {
        case healthy, gone, stopped
        /// The machine is running, but its node is not ready and logins fail.
        case hung
        /// The machine is running and its node is not ready, but there is no sign that it hangs.
        case notReady = "not ready"
        case unknown = "in an unknown state"
    }

    public struct Machine: Sendable, Equatable {
        public var name: String
        public var pool: String
        public var role = MachineRole.worker
        public var condition = Condition.healthy
        /// Whether the node has never been opened to pods.
        public var isNew = false
        public var isSpot = false
    }

    public var cluster: String
    /// The machines in the state, sorted by name.
    public var machines: [Machine]
    /// The desired size of each worker pool.
    public var counts: [String: Int]
    /// The unfinished operation that a user started, such as `an upgrade`.
    public var begun: String?
    /// The reason that the state of the nodes is unknown, if it is.
    public var observationProblem: String?
    /// Whether the spec last applied to the control plane is the stored one.
    public var isSpecApplied = true
    /// Whether the last run was a `stop`.
    public var wasStopped = false
    public var createsMachines = true
    /// The `max` of each autoscaled pool.
    public var maxima: [String: Int] = [:]
    /// The pending scale requests from cluster-autoscaler.
    public var scaleRequests: [KeeperRepair] = []

    /// Whether all machines are healthy and no pool has work pending.
    public var isSettled: Bool { pools.allSatisfy { isSettled($0) } && machines.allSatisfy { $0.condition == .healthy } }

    /// The worker pools in the spec or the state.
    var pools: [String] { Set(machines.filter { $0.role == .worker }.map(\.pool)).union(counts.keys).sorted() }

    var leaving: Set<String> { Set(scaleRequests.flatMap(\.machines)) }

    func scales(_ pool: String) -> Bool { maxima[pool] != nil }
    func members(of pool: String) -> [Machine] { machines.filter { $0.pool == pool } }
    func surplus(of pool: String) -> Int { members(of: pool).count - counts[pool, default: 0] }
    func isSettled(_ pool: String) -> Bool {
        surplus(of: pool) == 0 && members(of: pool).allSatisfy { $0.condition == .healthy && !$0.isNew }
            && !scaleRequests.contains { $0.pool == pool }
    }

    /// Returns whether a repair is still unfinished.
    func isOpen(_ repair: KeeperRepair) -> Bool {
        if repair.kind == .shrink { return !leaving.isDisjoint(with: repair.machines) }
        return surplus(of: repair.pool) != 0 || machines.contains { $0.isNew && repair.made.contains($0.name) }
    }
}

extension KeeperObservation {
    /// - Parameters:
    ///   - seen: The machines and nodes, and the facts of the machines that were logged in to.
    ///   - recoveryDigest: The digest of the stored spec and secrets. Only commands that apply a spec update the control plane's
    ///     recovery bundles, so the bundles show which spec was applied last.
    public init(_ state: ClusterState, seen: Observation, isRotating: Bool, recoveryDigest: String, scaleRequests: [KeeperRepair] = []) {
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
        self.scaleRequests = scaleRequests
        begun = isRotating ? "a rotation of keys" : Self.begun(state)
        createsMachines = state.desired.spec.cloud.provider.traits.createsMachines
        for entry in entries where entry.role == .controlPlane {
            switch seen.hosts[entry.name] {
            case .reached(let facts): if facts.recoveryKit != recoveryDigest { isSpecApplied = false }
            case .unreachable: observationProblem = "the keeper cannot log in to \(entry.name), and may be cut off"
            case nil: break
            }
        }
        if seen.cluster.api.status != .ready { observationProblem = "the API does not answer or is not ready, or the keeper is cut off" }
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
