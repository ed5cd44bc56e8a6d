public import ClusterModel

/// Small valid values that tests start from.
public enum Fixtures {
    public static let podCIDR = cidr("10.244.0.0/16")
    public static let serviceCIDR = cidr("10.96.0.0/16")

    /// Parses a CIDR literal, and traps if it is invalid.
    public static func cidr(_ text: String) -> IPv4CIDR {
        guard let cidr = IPv4CIDR(text) else { preconditionFailure("invalid CIDR literal: \(text)") }
        return cidr
    }

    /// Parses an address literal, and traps if it is invalid.
    public static func address(_ text: String) -> IPv4Address {
        guard let address = IPv4Address(text) else { preconditionFailure("invalid address literal: \(text)") }
        return address
    }

    /// Returns a cluster with one control plane node in `local-a` and a pool `nodes` of `workers` machines across `zones`.
    public static func cluster(workers: Int = 1, zones: [String] = ["local-a"]) -> Cluster {
        Cluster(
            name: "demo",
            spec: ClusterSpec(
                kubernetesVersion: KubernetesVersion(major: 1, minor: 20, patch: 2),
                cloud: CloudSpec(provider: .local, local: LocalCloudSpec()),
                access: AccessSpec(), controlPlane: ControlPlaneSpec(count: 1, zones: ["local-a"], instanceType: "local.small"),
                pools: [PoolSpec(name: "nodes", zones: zones, count: workers, instanceType: "local.small")],
                network: NetworkSpec(podCIDR: podCIDR, serviceCIDR: serviceCIDR), assets: AssetsSpec(source: "/mirror"),
                deletionProtection: false))
    }

    public static let version = KubernetesVersion(major: 1, minor: 20, patch: 2)

    public static let network = NetworkRecord(
        id: "net-1", cidr: cidr("100.96.8.0/24"), gateway: address("100.96.8.1"), apiAddress: "100.96.8.2")

    /// Returns the state entry of a created machine. Its address is 100.96.8.(10 + ordinal) for a control plane node and 100.96.8.(20 +
    /// ordinal) for a worker.
    public static func machine(_ role: MachineRole, _ ordinal: Int = 1, hostKey: String = "SHA256:pinned") -> MachineEntry {
        let pool = role == .controlPlane ? MachineRole.controlPlanePool : "nodes"
        let place = (role == .controlPlane ? 10 : 20) + ordinal
        let name = "demo-\(pool)-a-\(ordinal)"
        return MachineEntry(
            DesiredMachine(
                name: name, pool: pool, zone: "local-a", role: role, ordinal: ordinal, instanceType: "local.small",
                podCIDR: cidr("10.244.\(place).0/24")), token: "0011aabb-\(name)", hostKeyFingerprint: hostKey,
            providerID: "local:///0011aabb/\(name)", address: address("100.96.8.\(place)"))
    }

    /// Returns a state with a network and the given machines. By default, etcd is initialized.
    public static func state(_ machines: [MachineEntry], etcd: EtcdMark = .initialised(token: "demo-0011aabb")) -> ClusterState {
        var state = state
        state.network = network
        state.etcd = etcd
        for machine in machines { state.apply(.machineIntended(machine)) }
        return state
    }

    public static var state: ClusterState { ClusterState(lineage: "lineage", uid: "0011aabb", desired: cluster()) }
}

extension Fixtures {
    /// Returns a desired machine with the fields that a cloud uses, and defaults for the rest.
    public static func definition(name: String, zone: String, role: MachineRole, instanceType: String) -> DesiredMachine {
        DesiredMachine(
            name: name, pool: "nodes", zone: zone, role: role, ordinal: 1, instanceType: instanceType, podCIDR: cidr("10.244.1.0/24"))
    }
}
