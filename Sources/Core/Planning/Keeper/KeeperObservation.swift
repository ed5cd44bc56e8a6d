public import ClusterModel
import Foundation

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
        var zone = ""
        /// Whether the node was opened to pods before, and has the startup taint again.
        var needsAdmission = false
        /// Whether a control plane machine accepts logins, but doesn't take part in etcd. Its node may still be ready.
        var isOutOfQuorum = false
        /// Whether a control plane machine accepts logins, but its API server's unit isn't active.
        var lacksAPI = false
        /// Whether the user has exempted the node from repair.
        var isExempt = false
        /// When cluster-autoscaler tainted the node for removal.
        var removalTaintTime: Date?
        /// When the autoscaler may select the node again, after the keeper refused to remove it.
        var protectionEnd: Date?

        /// Whether the machine was in service and no longer is.
        var isFaulty: Bool { !isNew && (condition != .healthy || needsAdmission) }

        /// A short description of the machine's fault, for the keeper's messages.
        var fault: String {
            // Its kubelet reports through its own etcd member, so the node soon stops being ready.
            if isOutOfQuorum, condition == .healthy || condition == .notReady && !isNew { return "etcd is down on \(name)" }
            if lacksAPI, !isNew, [.healthy, .notReady].contains(condition) { return "the API server is down on \(name)" }
            return "\(name) is \(condition == .healthy && needsAdmission ? "not admitted" : condition.rawValue)"
        }
    }

    public struct PoolSize: Sendable, Equatable {
        public var name: String
        public var desired: Int
        /// The number of machines whose nodes are ready and admitted.
        public var ready: Int
        /// The `max` of an autoscaled pool.
        public var maximum: Int?
    }

    /// With the value `true`, this node annotation keeps the keeper from starting, restarting or replacing the node's machine.
    static let exemptionAnnotation = "slipway.dev/repair-disabled"

    public var cluster: String
    /// The machines in the state, sorted by name.
    public var machines: [Machine]
    /// The desired size of each worker pool.
    public var counts: [String: Int]
    /// The unfinished operation that a user started, such as `an upgrade`.
    public var begun: String?
    /// Whether nothing of the cluster has been created yet.
    public var isOnlyPlanned = false
    /// The reason that the state of the nodes is unknown, if it is.
    public var observationProblem: String?
    /// Whether the spec last applied to the control plane is the stored one.
    public var isSpecApplied = true
    /// The last run, if it was a `stop`.
    public var lastStop: String?
    /// The reason that any plan would be refused, such as an outdated copy of the store.
    public var refusal: Advice?
    /// The running control plane machines whose logins fail.
    var unreachableControlPlane: [String] = []
    /// The names of etcd's members, or nil if none could be asked. A member that was added but never started has an empty name.
    var etcdMembers: [String]?
    /// For each pool that awaits a rolling update, how its first such machine differs from the spec.
    var outdated: [String: String] = [:]
    public var createsMachines = true
    var policy = RepairSpec()
    /// The pools that the spec exempts from repair.
    var exemptPools: Set<String> = []
    var controlPlaneCount = 1
    /// The `max` of each autoscaled pool.
    public var maxima: [String: Int] = [:]
    /// The pending scale requests from cluster-autoscaler.
    public var scaleRequests: [KeeperRepair] = []

    /// Whether all machines are healthy and no pool has work pending.
    public var isSettled: Bool { pools.allSatisfy { isSettled($0) } && isRunning }
    /// Whether all machines are healthy.
    public var isRunning: Bool { machines.allSatisfy { $0.condition == .healthy } }

    public var poolSizes: [PoolSize] {
        pools.map { pool in
            let ready: Int = members(of: pool).count { !$0.isNew && !$0.isFaulty }
            return PoolSize(name: pool, desired: counts[pool, default: 0], ready: ready, maximum: maxima[pool])
        }
    }

    /// The worker pools in the spec or the state.
    var pools: [String] { Set(machines.filter { $0.role == .worker }.map(\.pool)).union(counts.keys).sorted() }

    var leaving: Set<String> { Set(scaleRequests.flatMap(\.machines)) }

    func scales(_ pool: String) -> Bool { maxima[pool] != nil }
    func members(of pool: String) -> [Machine] { machines.filter { $0.pool == pool } }
    func surplus(of pool: String) -> Int {
        members(of: pool).count - (pool == MachineRole.controlPlanePool ? controlPlaneCount : counts[pool, default: 0])
    }
    func isSettled(_ pool: String) -> Bool {
        surplus(of: pool) == 0 && members(of: pool).allSatisfy { !$0.isNew && !$0.isFaulty }
            && !scaleRequests.contains { $0.pool == pool }
    }

    /// Returns whether a repair is still unfinished.
    func isOpen(_ repair: KeeperRepair) -> Bool {
        if repair.kind == .shrink { return !leaving.isDisjoint(with: repair.machines) }
        let made: [Machine] = machines.filter { repair.made.contains($0.name) }
        let hasOld: Bool = machines.contains { repair.machines.contains($0.name) }
        let lacksMachines: Bool = made.count < repair.machines.count && surplus(of: repair.pool) < 0
        return lacksMachines || made.contains { hasOld || $0.isNew }
    }

    static func cutOff(from machine: String) -> String { "the keeper cannot log in to \(machine), and may be cut off" }
}

extension KeeperObservation {
    /// - Parameters:
    ///   - seen: The machines and nodes, and the facts of the machines that were logged in to.
    ///   - recoveryDigest: The digest of the stored spec and secrets. Only commands that apply a spec update the control plane's
    ///     recovery bundles, so the bundles show which spec was applied last.
    public init(_ state: ClusterState, seen: Observation, isRotating: Bool, recoveryDigest: String, scaleRequests: [KeeperRepair] = []) {
        let records = seen.cloud.machines.keyed(by: \.name)
        let nodes = seen.cluster.nodes.keyed(by: \.name)
        let entries = state.machines.values.sorted { $0.name < $1.name }
        let members: [EtcdFacts.Member]? = ControlPlaneMembers.known(seen)
        func isOutOfQuorum(_ entry: MachineEntry) -> Bool {
            guard entry.role == .controlPlane, let facts = seen.hosts[entry.name]?.facts else { return false }
            let votes: Bool = members?.contains { $0.name == entry.name && !$0.isLearner } ?? true
            return facts.services[.etcd] != .active || facts.etcd == nil || !votes
        }
        let machines = entries.map { entry -> Machine in
            let node = nodes[entry.name]
            return Machine(
                name: entry.name, pool: entry.pool, role: entry.role,
                condition: Condition(MachineCondition(entry, record: records[entry.name], host: seen.hosts[entry.name], node: node)),
                isNew: entry.hasNeverServed, isSpot: entry.definition.market == .spot, zone: entry.zone,
                needsAdmission: !entry.hasNeverServed && node?.isAdmitted == false, isOutOfQuorum: isOutOfQuorum(entry),
                lacksAPI: entry.role == .controlPlane && seen.hosts[entry.name]?.facts.map { $0.services[.apiserver] != .active } == true,
                isExempt: node?.annotations[Self.exemptionAnnotation] == "true",
                removalTaintTime: node.flatMap { AutoscalerMarks.taintTime(of: $0) },
                protectionEnd: node.flatMap { AutoscalerMarks.protectionEnd(of: $0) })
        }
        self.init(
            cluster: state.name, machines: machines,
            counts: Dictionary(state.desired.spec.pools.map { ($0.name, state.size(of: $0)) }, uniquingKeysWith: { first, _ in first }))
        for pool in state.desired.spec.pools { maxima[pool.name] = pool.maximum }
        self.scaleRequests = scaleRequests
        etcdMembers = members?.map(\.name)
        policy = state.desired.spec.repair ?? RepairSpec()
        exemptPools = Set(state.desired.spec.pools.filter { $0.repair == false }.map(\.name))
        controlPlaneCount = state.desired.spec.controlPlane.count
        begun = UnfinishedWork(state, isRotating: isRotating).items.first?.title
        isOnlyPlanned = state.isOnlyPlanned && !state.deleting && state.movingTo == nil && state.restoring == nil
        createsMachines = state.desired.spec.cloud.provider.traits.createsMachines
        outdated = Self.outdatedPools(of: state.refreshed(by: seen.cloud), records: records)
        // A machine that is still joining has no recovery bundle yet, and doesn't count toward the majority.
        let controlPlane: [MachineEntry] = entries.filter { $0.role == .controlPlane && !$0.hasNeverServed }
        for entry in controlPlane {
            switch seen.hosts[entry.name] {
            case .reached(let facts): if facts.recoveryDigest != recoveryDigest { isSpecApplied = false }
            case .unreachable: unreachableControlPlane.append(entry.name)
            case nil: break
            }
        }
        // A keeper that reaches a majority is on the same side of any partition as the API.
        let reached: Int = controlPlane.count { seen.hosts[$0.name]?.facts != nil }
        let reachesQuorum = EtcdQuorum(voters: controlPlane.count).isMet(by: reached)
        if let first = unreachableControlPlane.first, !reachesQuorum { observationProblem = Self.cutOff(from: first) }
        if seen.cluster.api.status != .ready { observationProblem = "the API does not answer or is not ready, or the keeper is cut off" }
    }

    private static func outdatedPools(of state: ClusterState, records: [String: MachineRecord]) -> [String: String] {
        let spec = state.desired.spec
        let machines: [MachineEntry] = state.followingHosts(of: spec).machines.values
            .filter { $0.providerID != nil && !$0.isLost(seen: records[$0.name]) }.sorted { $0.name < $1.name }
        var outdated: [String: String] = [:]
        for pool in spec.pools {
            let reasons: [Reason] = machines.filter { $0.pool == pool.name }.compactMap {
                Outdated.reason($0, pool, spec, acceptingFallback: true)
            }
            outdated[pool.name] = reasons.first?.description
        }
        outdated[MachineRole.controlPlanePool] =
            machines.filter { $0.role == .controlPlane }.compactMap { Outdated.reason($0, spec.controlPlane, spec) }.first?.description
        return outdated
    }
}

extension KeeperObservation.Condition {
    init(_ machine: MachineCondition) {
        self =
            switch machine.power {
            case .absent where machine.isLost: .gone
            case .unknown: .unknown
            case .stopped: .stopped
            case .running, .absent: machine.needsNoRepair ? .healthy : machine.login == .failed ? .hung : .notReady
            }
    }
}

extension MachineEntry {
    /// Whether the machine's node has never been opened to pods.
    public var hasNeverServed: Bool { self.isNew == true || self.providerID == nil }
}
