public import ClusterModel

/// Everything that determines a node's content. It never refers to other machines, so scaling doesn't change any node's content.
public struct NodeContentInput: Sendable, Hashable {
    public var cluster: ClusterIdentity
    public var provider: CloudProvider
    /// Whether the control plane machines share a virtual API address. Otherwise the cloud routes API traffic to them.
    public var sharesAPIAddress: Bool
    public var version: KubernetesVersion
    /// The component versions, or nil if the machine uses its distribution's packages.
    public var companions: ComponentVersions?
    /// The machine's name, which is also used for its node, etcd member and certificates.
    public var machine: String
    public var pool: String
    public var zone: String
    public var role: MachineRole
    /// This machine's share of the pod range.
    public var podCIDR: IPv4CIDR
    /// Taints that the node registers with besides the startup taint (`DesiredNode.taints`).
    public var taints: [Taint]
    public var network: NetworkSpec
    /// Additional keys that may log in as root, in `authorized_keys` format.
    public var sshPublicKeys: [String]
    /// The DNS server for pods, or nil if the cluster has none.
    public var dnsAddress: IPv4Address?
    public var registries: [RegistrySpec] = []
    public var proxy: ProxyEnvironment?
    public var pullsFromECR = false
    public var backups = BackupSpec()
    public var keeper: KeeperSpec?
    /// The cloud region, or nil if the cloud has none.
    public var region: String?
    /// The OIDC provider whose tokens the API accepts in addition to certificates.
    public var oidc: OIDCSpec?
    /// The issuers of service account tokens. The first one signs (`ClusterState.apiIssuers`).
    public var issuers: [String] = [TokenIssuer.inCluster]
    /// A DNS name for the API from the spec, in addition to the network's addresses.
    public var apiName: String?
    /// The MTU for pods, or nil for the bridge plugin's default of 1500.
    public var podMTU: Int?
    /// Whether the cloud can reclaim the machine.
    public var isSpot = false
    /// Whether the controller manager gives up on a silent node sooner than by default.
    public var shortensNodeGracePeriod = false
    /// Whether the components serve their metrics beyond loopback.
    public var exposesMetrics = false
    public var settings = NodeSettings()
    /// A value that changes whenever the cluster's secrets do.
    public var secretsVersion: String
    public var late: LateValues

    public init(
        cluster: ClusterIdentity, provider: CloudProvider, version: KubernetesVersion, machine: String, pool: String, zone: String,
        role: MachineRole,
        podCIDR: IPv4CIDR, taints: [Taint], network: NetworkSpec, sshPublicKeys: [String] = [], secretsVersion: String, late: LateValues
    ) {
        self.cluster = cluster
        self.provider = provider
        sharesAPIAddress = provider.traits.sharesAPIAddress
        self.version = version
        companions = version.usesSystemPackages ? nil : ReleaseTable.nearestRow(to: version).companions
        self.machine = machine
        self.pool = pool
        self.zone = zone
        self.role = role
        self.podCIDR = podCIDR
        self.taints = taints
        self.network = network
        self.sshPublicKeys = sshPublicKeys
        self.secretsVersion = secretsVersion
        self.late = late
    }

    /// Creates the input for a machine of a spec whose Kubernetes version is resolved.
    /// - Throws: `SlipwayError` (`bug`) if the spec has no version.
    public init(
        cluster: ClusterIdentity, spec: ClusterSpec, machine: DesiredMachine, secretsVersion: String, late: LateValues = .symbolic
    ) throws {
        guard let version = machine.version ?? spec.kubernetesVersion else {
            throw SlipwayError(
                .bug, at: Address(.host, machine.name), doing: "rendering node content",
                cause: "the spec's Kubernetes version is not resolved")
        }
        self.init(
            cluster: cluster, provider: spec.cloud.provider, version: version, machine: machine.name, pool: machine.pool,
            zone: machine.zone, role: machine.role,
            podCIDR: machine.podCIDR, taints: DesiredNodes.node(for: machine, of: spec, version: version).taints, network: spec.network,
            sshPublicKeys: spec.access.sshPublicKeys, secretsVersion: secretsVersion, late: late)
        companions = try spec.companions(for: version)
        apiName = spec.cloud.settings.dnsName
        podMTU = spec.cloud.settings.podMTU
        dnsAddress = spec.dnsAddress
        registries = spec.registries ?? []
        proxy = ProxyEnvironment(spec)
        pullsFromECR = spec.pullsFromECR
        backups = spec.backups ?? BackupSpec()
        keeper = spec.keeper
        region = spec.cloud.place.region
        oidc = spec.access.oidc
        isSpot = machine.market == .spot
        shortensNodeGracePeriod = machine.role == .controlPlane && spec.shortensNodeGracePeriod
        exposesMetrics = spec.exposesMetrics
        settings = NodeSettings(of: machine, in: spec)
    }

    /// A copy with placeholder late values, for digests.
    public var symbolic: NodeContentInput {
        var copy = self
        copy.late = .symbolic
        return copy
    }

    /// The pod bridge's address, which is the first of the machine's pod range.
    var bridgeAddress: IPv4Address { IPv4Address(rawValue: podCIDR.base.rawValue + 1) }
    /// The API address for this machine's components: loopback on the control plane, and the cluster's address elsewhere.
    var apiHost: String { role == .controlPlane ? "127.0.0.1" : late.apiAddress }
}
