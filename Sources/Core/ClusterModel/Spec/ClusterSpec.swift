/// One YAML document: a cluster as its user wants it.
public struct Cluster: Codable, Sendable, Equatable {
    public static let apiVersion = "slipway.dev/v1alpha1"
    public static let kind = "Cluster"

    public var apiVersion = Cluster.apiVersion
    public var kind = Cluster.kind
    public var metadata: Metadata
    public var spec: ClusterSpec

    public init(name: String, spec: ClusterSpec) {
        metadata = Metadata(name: name)
        self.spec = spec
    }

    public struct Metadata: Codable, Sendable, Equatable {
        public var name: String
    }

    public var name: String { metadata.name }
}

public struct ClusterSpec: Codable, Sendable, Equatable {
    /// Nil until `create` has resolved it to the newest release of the asset source.
    public var kubernetesVersion: KubernetesVersion?
    /// Whether `kubernetesVersion` may be newer than every release that Slipway knows.
    public var allowUntestedVersion: Bool?
    public var components: ComponentsSpec?
    public var cloud: CloudSpec
    public var access: AccessSpec
    public var controlPlane: ControlPlaneSpec
    public var pools: [PoolSpec]
    public var network: NetworkSpec
    public var assets: AssetsSpec
    /// While true, `delete` refuses.
    public var deletionProtection: Bool
    /// Nil: as `BackupSpec` has it by itself.
    public var backups: BackupSpec?
    /// What is installed in the cluster besides Kubernetes itself. Nil until `create` has resolved it, and for clusters that were made
    /// before there were add-ons: these have none.
    public var addons: [AddonSpec]?
    /// Objects of the user's own. Nil: none.
    public var manifests: [ManifestSpec]?
    /// Those that machines do not simply ask under their own names. Nil: none.
    public var registries: [RegistrySpec]?
    /// Images that its user has loaded. Nil: none.
    public var images: [ImageSpec]?
    /// Nil: no keeper runs on the control plane.
    public var keeper: KeeperSpec?

    public init(
        kubernetesVersion: KubernetesVersion?, cloud: CloudSpec, access: AccessSpec, controlPlane: ControlPlaneSpec, pools: [PoolSpec],
        network: NetworkSpec, assets: AssetsSpec, deletionProtection: Bool, addons: [AddonSpec]? = nil,
        manifests: [ManifestSpec]? = nil, registries: [RegistrySpec]? = nil
    ) {
        self.kubernetesVersion = kubernetesVersion
        self.cloud = cloud
        self.access = access
        self.controlPlane = controlPlane
        self.pools = pools
        self.network = network
        self.assets = assets
        self.deletionProtection = deletionProtection
        self.addons = addons
        self.manifests = manifests
        self.registries = registries
    }
}

extension ClusterSpec {
    /// Where pods ask for names; nil in a cluster without a name service.
    public var dnsAddress: IPv4Address? {
        (addons ?? []).contains { $0.name == AddonSpec.dns } ? network.dnsAddress : nil
    }

    /// Whether machines and pods can reach addresses outside the cluster.
    public var hasEgress: Bool { cloud.provider.traits.alwaysHasEgress || network.egress == true }

    /// Changes the login to a registry, which then has an entry also if nothing else is said of it.
    public mutating func login(to registry: String, _ login: (String?) -> String?) {
        var entries = registries ?? []
        let index = entries.firstIndex { $0.name == registry } ?? entries.endIndex
        if index == entries.endIndex { entries.append(RegistrySpec(name: registry)) }
        entries[index].login = login(entries[index].login)
        entries.removeAll { $0.isEmpty && $0.portOnHost == nil }
        registries = entries.isEmpty ? nil : entries
    }
}

/// Copies of etcd's data, which each control plane machine makes of its own member.
public struct BackupSpec: Codable, Sendable, Hashable {
    /// How long after one copy the next one is made.
    public var every: Seconds
    /// How many copies a machine keeps.
    public var keep: Int
    /// The folder of a bucket that the control plane sends its copies to, as a URL (`S3Folder`); nil for none.
    public var store: String?

    public init(every: Seconds = Seconds(3600), keep: Int = 24, store: String? = nil) {
        self.every = every
        self.keep = keep
        self.store = store
    }

    /// Nil as well for a URL that was not checked.
    public var folder: S3Folder? { store.flatMap { try? S3Folder($0) } }

    /// A store's folder for backups.
    public static let storeFolder = ".backups"
    /// Where in it the copies are that the control plane of a cluster sends.
    public static func path(of cluster: ClusterIdentity) -> String { "\(cluster.name)/\(cluster.uid)/" }
}

/// One of the things that Slipway can install in a cluster.
public struct AddonSpec: Codable, Sendable, Equatable {
    /// The one that every kubelet is told of.
    public static let dns = "dns"
    /// The one that needs something of the machines' kernel.
    public static let networkPolicies = "network-policy-enforcer"

    public var name: String

    public init(name: String) { self.name = name }
}

/// An image that was loaded: the cluster's store keeps its archive, and every machine for pods has it.
public struct ImageSpec: Codable, Sendable, Hashable {
    /// With its registry and tag, as `docker.io/library/web:1`.
    public var name: String
    /// Digest of the archive that it is in.
    public var sha256: String

    public init(name: String, sha256: String = "") {
        self.name = name
        self.sha256 = sha256
    }
}

/// How machines reach a registry of container images.
public struct RegistrySpec: Codable, Sendable, Hashable {
    /// Stands for every registry that has no entry of its own.
    public static let others = "*"

    /// As images name it, for example `docker.io` or `registry.example.com:5000`.
    public var name: String
    /// URLs, asked in this order before the registry itself.
    public var mirrors: [String]
    /// PEM. Vouches for the registry and its mirrors in the place of the authorities that the machine trusts.
    public var certificateAuthority: String?
    /// Names the user and password among the cluster's secrets that machines log in with; or `noLogin`.
    public var login: String?

    /// Takes a login away. A spec that says nothing of it leaves it as it is.
    public static let noLogin = "none"
    public static let loginDigits = 16

    public static func isLogin(_ text: String) -> Bool {
        text == noLogin || text.utf8.count == loginDigits && text.utf8.allSatisfy { "0123456789abcdef".utf8.contains($0) }
    }

    /// Of a registry beside local machines, which they call as their host does: `localhost:5000`.
    public var portOnHost: String? { name.hasPrefix("localhost:") ? String(name.dropFirst("localhost:".count)) : nil }

    /// Whether nothing is said of the registry but its name.
    public var isEmpty: Bool { mirrors.isEmpty && certificateAuthority == nil && login == nil }

    public init(name: String, mirrors: [String] = [], certificateAuthority: String? = nil, login: String? = nil) {
        self.name = name
        self.mirrors = mirrors
        self.certificateAuthority = certificateAuthority
        self.login = login
    }
}

public struct AccessSpec: Codable, Sendable, Equatable {
    /// Who may reach the Kubernetes API.
    public var api: [IPv4CIDR]
    /// Who may reach the machines' SSH port.
    public var ssh: [IPv4CIDR]
    /// More keys, in `authorized_keys` form, that may log in to the machines.
    public var sshPublicKeys: [String]
    /// Who may use the Kubernetes API, besides whoever has the cluster's secrets. Nil: nobody.
    public var people: [PersonSpec]?
    /// Groups of the issuer whose people may use the API. Nil: none.
    public var groups: [PersonSpec]?
    /// Nil: nobody logs in elsewhere.
    public var oidc: OIDCSpec?

    public init(api: [IPv4CIDR] = [], ssh: [IPv4CIDR] = [], sshPublicKeys: [String] = [], people: [PersonSpec]? = nil) {
        self.api = api
        self.ssh = ssh
        self.sshPublicKeys = sshPublicKeys
        self.people = people
    }
}

public struct ControlPlaneSpec: Codable, Sendable, Equatable {
    /// Odd, so that a quorum always exists.
    public var count: Int
    public var zones: [String]
    public var instanceType: String
    /// Nil: in place while there is one machine, which nothing could stand in for; by replacement otherwise.
    public var update: ControlPlaneUpdateSpec?
    /// Those beyond `count` are spares. Nil where the cloud makes machines.
    public var hosts: [HostSpec]?

    public init(count: Int, zones: [String], instanceType: String, update: ControlPlaneUpdateSpec? = nil) {
        self.count = count
        self.zones = zones
        self.instanceType = instanceType
        self.update = update
    }

    public var strategy: UpdateStrategy { update?.strategy ?? (count > 1 ? .replace : .inPlace) }
}

/// How the control plane is rolled.
public struct ControlPlaneUpdateSpec: Codable, Sendable, Equatable {
    public var strategy: UpdateStrategy

    public init(strategy: UpdateStrategy) { self.strategy = strategy }
}

/// What becomes of a machine that differs from its pool.
public enum UpdateStrategy: String, Codable, Sendable, CaseIterable {
    /// A new machine takes its place.
    case replace
    /// It is drained, stopped, changed and started again.
    case inPlace
}

public struct PoolSpec: Codable, Sendable, Equatable {
    public var name: String
    public var zones: [String]
    /// Machines in all, spread over the zones. In a pool that scales it is `minimum`, and `ClusterState.size(of:)` has the size.
    public var count: Int
    /// Both are nil in a pool that does not scale.
    public var minimum: Int?
    public var maximum: Int?
    public var instanceType: String
    public var labels: [String: String]
    public var taints: [Taint]
    /// Whether its machines are of capacity that the cloud can take back (`MachineMarket.spot`).
    public var spot: Bool
    /// What a spot pool takes, in this order, when the cloud has no `instanceType` to spare.
    public var otherInstanceTypes: [String]?
    public var update: UpdateSpec
    /// Those beyond `count` are spares. Nil where the cloud makes machines.
    public var hosts: [HostSpec]?

    public init(
        name: String, zones: [String], count: Int, instanceType: String, labels: [String: String] = [:], taints: [Taint] = [],
        spot: Bool = false, update: UpdateSpec = UpdateSpec()
    ) {
        self.name = name
        self.zones = zones
        self.count = count
        self.instanceType = instanceType
        self.labels = labels
        self.taints = taints
        self.spot = spot
        self.update = update
    }

    /// Nil: at the cloud's usual price.
    public var market: MachineMarket? { spot ? .spot : nil }
    /// All that its machines may be, the preferred one first.
    public var instanceTypes: [String] { [instanceType] + (otherInstanceTypes ?? []) }
}

/// A node taint, as Kubernetes writes it.
public struct Taint: Codable, Sendable, Hashable {
    public enum Effect: String, Codable, Sendable, CaseIterable {
        case noSchedule = "NoSchedule"
        case preferNoSchedule = "PreferNoSchedule"
        case noExecute = "NoExecute"
    }

    public var key: String
    public var value: String?
    public var effect: Effect

    public init(key: String, value: String? = nil, effect: Effect) {
        self.key = key
        self.value = value
        self.effect = effect
    }

    /// A node has one taint of a key and an effect, whatever its value.
    public func isSame(as other: Taint) -> Bool { key == other.key && effect == other.effect }
}

extension Taint: CustomStringConvertible {
    /// As kubectl writes it: `dedicated=gpu:NoSchedule`.
    public var description: String {
        "\(key)\(value.map { "=\($0)" } ?? ""):\(effect.rawValue)"
    }
}

/// How a pool is rolled.
public struct UpdateSpec: Codable, Sendable, Equatable {
    /// Machines made beyond the count while rolling: a count or a percentage.
    public var maxSurge: CountOrPercent
    /// Machines that may be missing while rolling: a count or a percentage.
    public var maxUnavailable: CountOrPercent
    /// How long a drain may take.
    public var drainTimeout: Seconds
    public var strategy: UpdateStrategy

    public init(
        maxSurge: CountOrPercent = .count(1), maxUnavailable: CountOrPercent = .count(0), drainTimeout: Seconds = Seconds(900),
        strategy: UpdateStrategy = .replace
    ) {
        self.maxSurge = maxSurge
        self.maxUnavailable = maxUnavailable
        self.drainTimeout = drainTimeout
        self.strategy = strategy
    }

    /// States that were stored before there was a choice have no strategy, and the default is still not written.
    public init(from decoder: any Decoder) throws {
        let fields = try decoder.container(keyedBy: CodingKeys.self)
        maxSurge = try fields.decode(CountOrPercent.self, forKey: .maxSurge)
        maxUnavailable = try fields.decode(CountOrPercent.self, forKey: .maxUnavailable)
        drainTimeout = try fields.decode(Seconds.self, forKey: .drainTimeout)
        strategy = try fields.decodeIfPresent(UpdateStrategy.self, forKey: .strategy) ?? .replace
    }

    public func encode(to encoder: any Encoder) throws {
        var fields = encoder.container(keyedBy: CodingKeys.self)
        try fields.encode(maxSurge, forKey: .maxSurge)
        try fields.encode(maxUnavailable, forKey: .maxUnavailable)
        try fields.encode(drainTimeout, forKey: .drainTimeout)
        if strategy != .replace { try fields.encode(strategy, forKey: .strategy) }
    }

    private enum CodingKeys: CodingKey { case maxSurge, maxUnavailable, drainTimeout, strategy }
}

/// Who connects the pods of a cluster.
public enum PodNetworkProvider: String, Codable, Sendable, CaseIterable {
    /// Slipway: a bridge on each machine, and routes between them.
    case bridge
    /// Something that the user installs, for example Cilium, Calico or flannel.
    case other = "none"
}

public struct NetworkSpec: Codable, Sendable, Hashable {
    public static let defaultPodCIDR = "10.244.0.0/16"
    public static let defaultServiceCIDR = "10.96.0.0/16"
    /// Each machine's share of the pod range has this many leading bits.
    public static let machinePodPrefix = 24

    public var podCIDR: IPv4CIDR
    public var serviceCIDR: IPv4CIDR
    /// Who connects pods. Nil: Slipway.
    public var provider: PodNetworkProvider?
    /// Whether machines and pods reach what is outside of the cluster. Nil until `create` has resolved it, and for clusters that were
    /// made before this could be said: their pods reach nothing outside.
    public var egress: Bool?

    /// Whether Slipway connects pods, and not something that the user installs.
    public var connectsPods: Bool { provider != .other }

    /// The first of the range: the `kubernetes` Service.
    public var apiServiceAddress: IPv4Address { IPv4Address(rawValue: serviceCIDR.base.rawValue + 1) }
    /// Of the cluster's name service, where there is one. It is on every node and in running pods, so it never changes.
    public var dnsAddress: IPv4Address { IPv4Address(rawValue: serviceCIDR.base.rawValue + 10) }

    public init(podCIDR: IPv4CIDR, serviceCIDR: IPv4CIDR, egress: Bool? = nil) {
        self.podCIDR = podCIDR
        self.serviceCIDR = serviceCIDR
        self.egress = egress
    }
}

public struct AssetsSpec: Codable, Sendable, Equatable {
    public static let official = "official"

    /// `official`, or a mirror of the same layout: a directory or a URL.
    public var source: String
    /// What the mirror holds, by Kubernetes release. Slipway records this itself; it is no field of a spec file.
    public var mirrorVersions: [String: MirrorVersions]?

    /// Machines elsewhere cannot fetch from it.
    public var isFolder: Bool { source.hasPrefix("/") }

    public init(source: String = AssetsSpec.official) { self.source = source }
}
