/// The desired state of a cluster: one YAML document.
public struct Cluster: Codable, Sendable, Equatable {
    public static let apiVersion = "slipway.dev/v1alpha1"
    public static let kind = "Cluster"

    public var apiVersion = Cluster.apiVersion
    public var kind = Cluster.kind
    public var metadata: Metadata
    @Boxed public var spec: ClusterSpec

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
    /// The Kubernetes release. Nil until `create` has resolved it to the newest release of the asset source.
    public var kubernetesVersion: KubernetesVersion?
    /// Whether `kubernetesVersion` may be newer than every release that Slipway knows.
    public var allowUntestedVersion: Bool?
    @Boxed public var components: ComponentsSpec?
    @Boxed public var cloud: CloudSpec
    @Boxed public var access: AccessSpec
    /// Read a machine's settings through `group(_:)` or `resolvingNodeDefaults`, which include these.
    @Boxed public var nodeDefaults: NodeDefaults?
    @Boxed public var controlPlane: ControlPlaneSpec
    public var pools: [PoolSpec]
    @Boxed public var network: NetworkSpec
    @Boxed public var assets: AssetsSpec
    /// While true, `delete` refuses.
    public var deletionProtection: Bool
    /// If nil, the defaults of `BackupSpec` apply.
    @Boxed public var backups: BackupSpec?
    /// The add-ons to install. Nil until `create` has resolved the default, and for clusters that predate add-ons, which have none.
    public var addons: [AddonSpec]?
    /// The user's own Kubernetes objects.
    public var manifests: [ManifestSpec]?
    /// The charts that Helm installs.
    public var helmReleases: [ManifestSpec]?
    /// The titles of the Kubernetes objects whose data a plan may delete or overwrite without a flag.
    public var allowDataLoss: [String]?
    /// Registries that need mirrors, a certificate authority or a login.
    public var registries: [RegistrySpec]?
    /// If nil, machines connect directly.
    @Boxed public var proxy: ProxySpec?
    /// Images that the user has loaded into the cluster.
    public var images: [ImageSpec]?
    /// If nil, no keeper runs on the control plane.
    @Boxed public var keeper: KeeperSpec?
    /// If nil, the defaults of `RepairSpec` apply.
    public var repair: RepairSpec?
    /// If nil, namespaces without a level of their own accept privileged pods.
    public var podSecurity: PodSecurityLevel?
    /// If nil, only the API server and kubelet can be scraped.
    public var monitoring: MonitoringSpec?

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
    /// The address of the cluster's DNS service, or nil if the DNS add-on isn't installed.
    public var dnsAddress: IPv4Address? {
        (addons ?? []).contains { $0.name == AddonSpec.dns } ? network.dnsAddress : nil
    }

    public var autoscaler: AddonSpec? { addons?.first { $0.name == AddonSpec.autoscaler } }

    /// Returns whether `addons` has the name.
    public func lists(addon name: String) -> Bool { addons?.contains { $0.name == name } == true }

    /// Whether the spec leaves the choice of default add-ons to Slipway. A list of only optional add-ons adds to the defaults.
    public var hasDefaultAddons: Bool { addons.map { !$0.isEmpty && $0.allSatisfy(\.isOptional) } ?? true }

    /// Whether machines and pods can reach addresses outside the cluster.
    public var hasEgress: Bool { cloud.provider.traits.alwaysHasEgress || network.egress == true }

    /// Returns whether machines of a role run the user's workloads.
    public func runsWorkloads(on role: MachineRole) -> Bool { role == .worker || role == .controlPlane && controlPlane.runsWorkloads }

    /// Changes the login for a registry, and adds or removes the registry's entry as needed.
    public mutating func login(to registry: String, _ login: (String?) -> String?) {
        var entries = registries ?? []
        let index = entries.firstIndex { $0.name == registry } ?? entries.endIndex
        if index == entries.endIndex { entries.append(RegistrySpec(name: registry)) }
        entries[index].login = login(entries[index].login)
        entries.removeAll { $0.isEmpty && $0.portOnHost == nil }
        registries = entries.isEmpty ? nil : entries
    }
}

/// Settings for etcd backups. Each control plane machine backs up its own member.
public struct BackupSpec: Codable, Sendable, Hashable {
    /// The interval between backups.
    public var every: Seconds
    /// The number of backups that each machine keeps.
    public var keep: Int
    /// The URL of the bucket folder (`S3Folder`) that the control plane uploads backups to, or nil for no uploads.
    public var store: String?
    /// The URL of the S3-compatible server that has the bucket. If nil, machines reach AWS with their role.
    public var endpoint: String?
    /// The region that `endpoint` expects in signatures, or nil for `defaultRegion`.
    public var region: String?
    /// The id of the cluster secret with the access key for `endpoint`, as in `RegistrySpec.login`.
    public var login: String?

    /// The region that S3-compatible servers accept unless they are configured otherwise.
    public static let defaultRegion = "us-east-1"

    public init(every: Seconds = Seconds(3600), keep: Int = 24, store: String? = nil) {
        self.every = every
        self.keep = keep
        self.store = store
    }

    /// The parsed `store`, or nil if it is unset or invalid.
    public var folder: S3Folder? { store.flatMap { try? S3Folder($0) } }

    /// The id of the secret with the access key, or nil if there is none.
    public var storedLogin: String? { login == RegistrySpec.noLogin ? nil : login }

    /// A store's folder for backups.
    public static let storeFolder = ".backups"
    /// Returns the path of a cluster's uploaded backups within `storeFolder`.
    public static func path(of cluster: ClusterIdentity) -> String { "\(cluster.name)/\(cluster.uid)/" }
}

/// An add-on that Slipway can install in a cluster.
public struct AddonSpec: Codable, Sendable, Equatable {
    /// The DNS add-on. Every kubelet is configured with its address.
    public static let dns = "dns"
    /// The add-on for Services of type LoadBalancer. On hosts it needs addresses from the spec.
    public static let loadBalancer = "load-balancer"
    /// The network policy add-on, which needs support from the machines' kernel.
    public static let networkPolicies = "network-policy-enforcer"
    /// cluster-autoscaler, which a keeper serves.
    public static let autoscaler = "autoscaler"
    /// The webhook that gives pods the IAM role in their service account's annotation.
    public static let podIdentityWebhook = "pod-identity-webhook"
    /// The AWS Load Balancer Controller.
    public static let loadBalancerController = "load-balancer-controller"
    /// The add-ons that are installed only on request, and never by default.
    public static let optionalNames = [autoscaler, podIdentityWebhook, loadBalancerController]

    public var name: String
    /// The user's flags for cluster-autoscaler, by name without the leading dashes.
    public var flags: [String: String]?

    public init(name: String, flags: [String: String]? = nil) {
        self.name = name
        self.flags = flags
    }

    public var isOptional: Bool { Self.optionalNames.contains(name) }
}

/// A loaded image. The state store keeps its archive, and every machine that runs pods has the image.
public struct ImageSpec: Codable, Sendable, Hashable {
    /// The name with registry and tag, for example `docker.io/library/web:1`.
    public var name: String
    /// The digest of the archive that contains the image.
    public var sha256: String

    public init(name: String, sha256: String = "") {
        self.name = name
        self.sha256 = sha256
    }
}

/// Settings for pulling from a container registry.
public struct RegistrySpec: Codable, Sendable, Hashable {
    /// The name that matches every registry without an entry of its own.
    public static let others = "*"

    /// The registry as it appears in image names, for example `docker.io` or `registry.example.com:5000`.
    public var name: String
    /// Mirror URLs, which are tried in order before the registry itself.
    public var mirrors: [String]
    /// The PEM certificate authority for the registry and its mirrors. It replaces the machine's trusted authorities.
    public var certificateAuthority: String?
    /// The id of the cluster secret with the user name and password, or `noLogin`.
    public var login: String?

    /// The value that removes a login. Omitting the field keeps the current login.
    public static let noLogin = "none"
    public static let loginDigits = 16

    public static func isLogin(_ text: String) -> Bool {
        text == noLogin || text.utf8.count == loginDigits && text.utf8.allSatisfy { "0123456789abcdef".utf8.contains($0) }
    }

    /// The port of a registry on the host of local machines. They use the same name for it as the host does: `localhost:5000`.
    public var portOnHost: String? { name.hasPrefix("localhost:") ? String(name.dropFirst("localhost:".count)) : nil }

    /// Whether the entry has nothing but a name.
    public var isEmpty: Bool { mirrors.isEmpty && certificateAuthority == nil && login == nil }

    public init(name: String, mirrors: [String] = [], certificateAuthority: String? = nil, login: String? = nil) {
        self.name = name
        self.mirrors = mirrors
        self.certificateAuthority = certificateAuthority
        self.login = login
    }
}

public struct AccessSpec: Codable, Sendable, Equatable {
    /// The ranges that may reach the Kubernetes API.
    public var api: [IPv4CIDR]
    /// The ranges that may reach the machines' SSH port.
    public var ssh: [IPv4CIDR]
    /// Additional keys that may log in to the machines, in `authorized_keys` format.
    public var sshPublicKeys: [String]
    /// The users of the Kubernetes API. Holders of the cluster's secrets have access regardless.
    public var people: [UserSpec]?
    /// The OIDC groups whose members may use the API.
    public var groups: [UserSpec]?
    /// The external identity provider, if there is one.
    public var oidc: OIDCSpec?

    public init(api: [IPv4CIDR] = [], ssh: [IPv4CIDR] = [], sshPublicKeys: [String] = [], people: [UserSpec]? = nil) {
        self.api = api
        self.ssh = ssh
        self.sshPublicKeys = sshPublicKeys
        self.people = people
    }
}

public struct ControlPlaneSpec: Codable, Sendable, Equatable {
    /// The number of machines. It is odd, so that a majority always exists.
    public var count: Int
    public var zones: [String]
    public var instanceType: String
    /// If nil, a single machine is updated in place, because no other could stand in for it. Several machines are replaced.
    public var update: ControlPlaneUpdateSpec?
    /// The existing hosts. Hosts beyond `count` are spares. Nil on clouds that create machines.
    public var hosts: [HostSpec]?
    /// The nodes' taints. If nil, they have the control plane's standard taint, which keeps workloads away.
    public var taints: [Taint]?

    // See `MachineGroupSpec`.
    public var kubelet: [String: JSONValue]?
    public var files: [FileSpec]?
    public var setupScript: String?
    public var runtimes: [RuntimeSpec]?
    public var image: AWSImage?
    public var volumeSize: Int?
    public var volumeIOPS: Int?
    public var volumeThroughput: Int?
    public var metadataHopLimit: Int?
    public var tags: [String: String]?

    public init(count: Int, zones: [String], instanceType: String, update: ControlPlaneUpdateSpec? = nil) {
        self.count = count
        self.zones = zones
        self.instanceType = instanceType
        self.update = update
    }

    public var strategy: UpdateStrategy { update?.strategy ?? (count > 1 ? .replace : .inPlace) }

    /// Whether the nodes are meant to run workloads, so that they need everything that workers need.
    public var runsWorkloads: Bool { taints?.contains { $0.isStandardForControlPlane } == false }
}

/// Rolling update settings for the control plane.
public struct ControlPlaneUpdateSpec: Codable, Sendable, Equatable {
    public var strategy: UpdateStrategy

    public init(strategy: UpdateStrategy) { self.strategy = strategy }
}

/// How a machine that differs from its pool's spec is updated.
public enum UpdateStrategy: String, HasStoredDefault, CaseIterable {
    /// The machine is replaced with a new one.
    case replace
    /// The machine is drained, stopped, changed and started again.
    case inPlace

    public static let storedDefault = UpdateStrategy.replace
}

public struct PoolSpec: Codable, Sendable, Equatable {
    public var name: String
    public var zones: [String]
    /// The number of machines across all zones. In an autoscaled pool it equals `minimum`, and `ClusterState.size(of:)` has the actual
    /// size.
    public var count: Int
    /// The autoscaling limits. Both are nil in a pool of fixed size.
    public var minimum: Int?
    public var maximum: Int?
    public var instanceType: String
    public var labels: [String: String]
    public var taints: [Taint]
    /// Whether the pool uses spot capacity, which the cloud can reclaim (`MachineMarket.spot`).
    @OmittedIfDefault public var spot: Bool
    /// Fallback types that a spot pool tries in order when the cloud has no capacity for `instanceType`.
    public var otherInstanceTypes: [String]?
    /// Whether a spot pool gets on-demand machines when none of its zones has spot capacity. Off by default.
    public var onDemandFallback: Bool?
    public var update: UpdateSpec
    /// If false, keepers don't start, restart or replace the pool's machines while they exist.
    public var repair: Bool?
    /// The existing hosts. Hosts beyond `count` are spares. Nil on clouds that create machines.
    public var hosts: [HostSpec]?

    // See `MachineGroupSpec`.
    public var kubelet: [String: JSONValue]?
    public var files: [FileSpec]?
    public var setupScript: String?
    public var runtimes: [RuntimeSpec]?
    public var image: AWSImage?
    public var volumeSize: Int?
    public var volumeIOPS: Int?
    public var volumeThroughput: Int?
    public var metadataHopLimit: Int?
    public var tags: [String: String]?

    private enum CodingKeys: String, CodingKey {
        case name, zones, count
        case minimum = "min"
        case maximum = "max"
        case instanceType, otherInstanceTypes, onDemandFallback, labels, taints, spot, update, hosts, kubelet, files, setupScript, runtimes
        case image, volumeSize, volumeIOPS, volumeThroughput, metadataHopLimit, repair, tags
    }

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

    /// The purchasing option, or nil for on-demand.
    public var market: MachineMarket? { spot ? .spot : nil }
    public var fallsBackToOnDemand: Bool { spot && onDemandFallback == true }
    /// All instance types that the pool may use, the preferred one first.
    public var instanceTypes: [String] { [instanceType] + (otherInstanceTypes ?? []) }
}

/// A Kubernetes node taint.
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

    /// Whether this is the taint that control plane nodes have by default.
    public var isStandardForControlPlane: Bool {
        effect == .noSchedule && ["node-role.kubernetes.io/control-plane", "node-role.kubernetes.io/master"].contains(key)
    }

    /// Whether the key and effect match. A node can have only one such taint, whatever its value.
    public func isSame(as other: Taint) -> Bool { key == other.key && effect == other.effect }

    /// The taint as an item of a node's `spec.taints`.
    public var json: JSONValue {
        var members: [String: JSONValue] = ["key": .string(key), "effect": .string(effect.rawValue)]
        if let value { members["value"] = .string(value) }
        return .object(members)
    }
}

extension Taint: CustomStringConvertible {
    /// The taint in kubectl's notation: `dedicated=gpu:NoSchedule`.
    public var description: String {
        "\(key)\(value.map { "=\($0)" } ?? ""):\(effect.rawValue)"
    }
}

/// The provider of the pod network.
public enum PodNetworkProvider: String, Codable, Sendable, CaseIterable {
    /// Slipway's own network: a bridge on each machine, and routes between them.
    case bridge
    /// A network that the user installs, for example Cilium, Calico or flannel.
    case other = "none"
}

public struct NetworkSpec: Codable, Sendable, Hashable {
    public static let defaultPodCIDR = "10.244.0.0/16"
    public static let defaultServiceCIDR = "10.96.0.0/16"
    /// The prefix length of each machine's share of the pod range.
    public static let machinePodPrefix = 24

    public var podCIDR: IPv4CIDR
    public var serviceCIDR: IPv4CIDR
    /// Defaults to Slipway's own pod network.
    public var provider: PodNetworkProvider?
    /// Whether machines and pods can reach addresses outside the cluster. Nil until `create` has resolved it, and for clusters that predate
    /// this field, whose pods have no egress.
    public var egress: Bool?
    /// False if the user's pod network implements Services in place of kube-proxy.
    public var kubeProxy: Bool?

    /// Whether Slipway provides the pod network, as opposed to the user.
    public var connectsPods: Bool { provider != .other }

    /// The address of the `kubernetes` Service: the first one in the range.
    public var apiServiceAddress: IPv4Address { IPv4Address(rawValue: serviceCIDR.base.rawValue + 1) }
    /// The address of the cluster's DNS service. It never changes, because every node and running pod has it configured.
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
    /// The versions that the mirror holds, by Kubernetes release. Slipway records them; they are not a field of spec files.
    public var mirrorVersions: [String: MirrorVersions]?

    /// Whether the source is a local folder, which remote machines can't download from.
    public var isFolder: Bool { source.hasPrefix("/") }

    public init(source: String = AssetsSpec.official) { self.source = source }
}
