public import ClusterModel

/// The condition of a machine in one observation. The facts are separate, because a machine can be fit for one purpose and down for
/// another. Each question below is named for the decision that it serves.
public struct MachineCondition: Sendable, Equatable {
    public enum Power: Sendable {
        /// The machine was never created, or the cloud no longer has it.
        case absent
        case stopped, running, unknown
    }

    public enum Login: Sendable { case notTried, failed, works }

    public let power: Power
    public let login: Login
    /// Whether the machine accepts logins, and its kubelet isn't running, or can neither start nor stop pods because containerd isn't.
    /// Its node shows as ready for most of a minute.
    public let lacksKubelet: Bool
    /// Whether the machine accepts logins, and its etcd is stopped or has no data. Only meaningful on the control plane.
    let lacksEtcd: Bool
    /// Whether the control plane has installed units of etcd or the API server that aren't active.
    private let hasInactiveControlPlane: Bool
    /// Whether a file is damaged, or an installed service that the machine's role needs isn't active.
    private let hasLocalFault: Bool
    /// Whether the machine is an existing host that doesn't respond.
    private let isSilent: Bool
    private let hasNode: Bool
    let isNodeReady: Bool
    /// Whether the node exists, and Slipway has opened it to pods.
    private let isAdmitted: Bool
    private let role: MachineRole
    /// Whether the state records the machine itself, and not just the intent to create it.
    private let isCreated: Bool
    private let isNew: Bool

    /// - Parameter entry: The machine's entry in the state, or nil if it has none or the caller has no state.
    init(_ entry: MachineEntry?, record: MachineRecord?, host: HostObservation?, node: NodeObservation?) {
        power =
            switch record?.status {
            case .running: .running
            case .stopped: .stopped
            case .unknown: .unknown
            case .terminated, nil: .absent
            }
        let facts = host?.facts
        login = facts != nil ? .works : host == nil ? .notTried : .failed
        lacksKubelet = facts.map { $0.services[.kubelet] != .active || $0.services[.containerd] ?? .active != .active } ?? false
        lacksEtcd = facts.map { $0.services[.etcd] != .active || !$0.hasEtcdData } ?? false
        role = entry?.role ?? record?.role ?? .worker
        // A worker's image may have an unused unit for etcd.
        hasInactiveControlPlane = role == .controlPlane && [.etcd, .apiserver].contains { facts?.services[$0] ?? .active != .active }
        hasLocalFault = facts?.hasFault(as: role) == true
        isSilent = record?.isSilent == true
        hasNode = node != nil
        isNodeReady = node?.isReady == true
        isAdmitted = node?.isAdmitted == true
        isCreated = entry?.providerID != nil
        isNew = entry?.isNew == true
    }

    // MARK: Workloads

    /// Whether the machine runs, and its node is ready and open to pods. Kubernetes shows the node of a stopped machine as ready for most
    /// of a minute.
    public var runsPods: Bool { power == .running && isNodeReady && isAdmitted }

    /// Whether the machine does its job, which for a bastion is only to run.
    public var isInService: Bool { role.isNodeRole ? runsPods : power == .running }

    /// Whether the node is ready, and its login and kubelet work. Draining any other node is a repair.
    public var isWorking: Bool { runsPods && login == .works && !lacksKubelet }

    /// Whether a drain can expect kubelet not to terminate pods.
    public var isKubeletKnownDown: Bool { lacksKubelet || hasNode && !isNodeReady }

    // MARK: Repairs

    /// Whether the machine was created, but the cloud no longer has it.
    var isLost: Bool { isCreated && power == .absent }

    /// Whether the machine was in service and is now degraded. Its repair may never succeed, so no other machine waits for it.
    public var isBroken: Bool { power == .running && isAdmitted && (login == .failed || !isNodeReady || hasInactiveControlPlane) }

    /// Whether a plan that keeps the running machine would have to wait for a repair on it. Unlike a broken one, it may still serve.
    public var awaitsRepair: Bool { power == .running && (login == .failed || hasLocalFault || hasNode && !isNodeReady) }

    /// Whether the keeper leaves the machine alone. A failed login doesn't count, because the fault may be on the keeper's side.
    var needsNoRepair: Bool { power == .running && (isNodeReady || !role.isNodeRole) }

    /// Whether the machine has served, and is a host that doesn't respond. Only its owner can bring it back or declare it gone.
    var isSilentHost: Bool { isSilent && !isNew }

    // MARK: Removal

    /// Whether the machine's pods can be evicted.
    var canBeDrained: Bool { isCreated && power == .running && !mustBeStoppedFirst }

    /// Whether the machine runs, but responds to neither logins nor Kubernetes, so that only the cloud can end its pods.
    var mustBeStoppedFirst: Bool { isCreated && power == .running && login == .failed && !runsPods }

    /// Whether the machine is stopped through the cloud after its drain, before its node is deleted. A dead or unreachable kubelet would
    /// leave containers running while Kubernetes starts the same pods elsewhere.
    var stopsThroughCloud: Bool { login == .failed || !isNodeReady || lacksKubelet }

    /// Whether removing the machine frees its pods rather than disturbs them, because its node isn't ready or soon won't be.
    var isRemovedFirst: Bool { !canBeDrained || !isNodeReady || lacksKubelet }

    /// Whether a member of etcd counts against the quorum without contributing to it.
    var isDeadMember: Bool { !canBeDrained || lacksEtcd }
}

extension HostFacts {
    fileprivate func hasFault(as role: MachineRole) -> Bool {
        let needed = role == .controlPlane ? NodeService.node + [.etcd, .apiserver, .controllerManager, .scheduler] : NodeService.node
        return !damagedFiles.isEmpty || needed.contains { services[$0] ?? .active != .active }
    }
}

extension Observation {
    /// Returns the names of the machines whose condition passes a test.
    /// - Parameter state: The machines to consider. Without it, they are all that were observed, and none counts as created.
    public func machines(of state: ClusterState? = nil, where passes: (MachineCondition) -> Bool) -> Set<String> {
        let records = Dictionary(cloud.machines.map { ($0.name, $0) }) { $0.status == .terminated ? $1 : $0 }
        let nodes = cluster.nodes.keyed(by: \.name)
        let names: Set<String> = state.map { Set($0.machines.keys) } ?? Set(records.keys).union(nodes.keys).union(hosts.keys)
        return names.filter { passes(MachineCondition(state?.machines[$0], record: records[$0], host: hosts[$0], node: nodes[$0])) }
    }
}
