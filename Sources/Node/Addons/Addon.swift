public import ClusterModel

/// An optional component that Slipway can install in a cluster. Each add-on has a folder here with its declaration and manifests, and an
/// entry in `all`.
public struct Addon: Sendable {
    public let name: String
    /// Whether the add-on supports a cloud.
    let fits: @Sendable (CloudTraits) -> Bool
    /// The oldest supported Kubernetes minor version.
    public let oldestMinor: Int
    /// Whether its pods call the cloud's API. Such pods run on the control plane, whose machines have the permissions.
    public let usesCloud: Bool
    /// Whether its pods run on the control plane for another reason.
    let isOnControlPlane: Bool
    /// Whether its pods may run on any node.
    let isOnAllNodes: Bool
    /// Whether it is meant for Slipway's pod network. Other networks may have the feature built in, so there it must be listed explicitly.
    public let isForOwnNetwork: Bool
    /// Whether users keep data in its custom resources. If so, its CRDs are kept when it is removed.
    let holdsData: Bool
    /// The Secret that gets the cloud's API token, or nil if the add-on needs none.
    public let tokenSecret: CloudTokenSecret?
    /// The images for a Kubernetes version, unless a mirror overrides their tags.
    let defaultImages: @Sendable (KubernetesVersion) -> [ContainerImage]
    /// Renders the manifests as YAML, one document per object.
    let manifests: @Sendable (AddonInput) -> String
    /// The spec's entry, if its objects are stored outside the spec. `manifests` is empty then.
    public internal(set) var stored: ManifestSpec?

    public static let all: [Addon] = [
        .dns, .metrics, .networkPolicies, .storage, .loadBalancer, .awsLoadBalancer, .awsStorage, .awsSnapshots, .autoscaler,
        .podIdentityWebhook, .loadBalancerController, .hetznerLoadBalancer, .hetznerStorage,
    ]

    init(
        name: String, fits: @escaping @Sendable (CloudTraits) -> Bool = { _ in true }, oldestMinor: Int = 0,
        usesCloud: Bool = false, isOnControlPlane: Bool = false, isOnAllNodes: Bool = false, isForOwnNetwork: Bool = false,
        holdsData: Bool = false, tokenSecret: CloudTokenSecret? = nil,
        images: @escaping @Sendable (KubernetesVersion) -> [ContainerImage],
        manifests: @escaping @Sendable (AddonInput) -> String
    ) {
        self.name = name
        self.fits = fits
        self.oldestMinor = oldestMinor
        self.usesCloud = usesCloud
        self.isOnControlPlane = isOnControlPlane
        self.isOnAllNodes = isOnAllNodes
        self.isForOwnNetwork = isForOwnNetwork
        self.holdsData = holdsData
        self.tokenSecret = tokenSecret
        defaultImages = images
        self.manifests = manifests
    }

    /// Returns the images for a Kubernetes version.
    /// - Parameter tags: A mirror's tags (`MirrorVersions.images`). They don't apply to images that the user loaded.
    public func images(_ version: KubernetesVersion, tags: [String: String]?) -> [ContainerImage] {
        defaultImages(version).map { $0.retagged(by: Self.isOwn(name) ? tags : nil) }
    }

    /// Returns whether the spec has the settings that the add-on needs.
    public func isConfigured(in spec: ClusterSpec) -> Bool {
        name != AddonSpec.loadBalancer || !spec.cloud.provider.traits.usesExistingHosts || spec.cloud.hosts?.loadBalancerAddresses != nil
    }

    /// Returns whether manifests can never have the name. Those of optional add-ons are free, because older specs may already use them.
    public static func isReserved(_ name: String) -> Bool { isDefault(name) || [usersName, imagesName].contains(name) }

    /// Returns whether a built-in add-on has this name on any cloud.
    public static func isOwn(_ name: String) -> Bool { all.contains { $0.name == name } }

    /// Returns whether a new cluster may get a built-in add-on with this name without asking for it.
    public static func isDefault(_ name: String) -> Bool { isOwn(name) && !AddonSpec.optionalNames.contains(name) }

    /// Returns whether objects that hold data are kept when the add-on is removed. False only for default add-ons without user data.
    public static func keepsData(_ name: String) -> Bool { !isDefault(name) || all.contains { $0.name == name && $0.holdsData } }

    /// The distinct names of the built-in add-ons across all clouds.
    public static let names = all.map(\.name).reduce(into: [String]()) { if !$0.contains($1) { $0.append($1) } }

    /// Returns the add-ons available for a provider and Kubernetes version. Nil matches any.
    public static func all(on provider: CloudProvider? = nil, with version: KubernetesVersion? = nil) -> [Addon] {
        all.filter { addon in
            provider.map { addon.fits($0.traits) } != false && version.map { $0.minor >= addon.oldestMinor } != false
        }
    }

    /// Returns the provider's implementation of the named add-on.
    public static func named(_ name: String, on provider: CloudProvider) -> Addon? {
        all.first { $0.name == name && $0.fits(provider.traits) }
    }
}

/// The inputs for rendering add-on manifests.
public struct AddonInput: Sendable {
    public var version: KubernetesVersion
    public var network: NetworkSpec
    /// The number of nodes that run workloads. If there are none, pods run on the control plane anyway.
    public var workers: Int
    /// The control plane's own taints, if pods have to tolerate them because there is no other node.
    var taintsToTolerate: [Taint] = []
    /// Whether the machines can resolve names outside the cluster.
    public var resolvesOutside: Bool
    public var clusterName = ""
    /// Image tag overrides from `MirrorVersions.images`.
    public var imageTags: [String: String]?
    /// The nodes' containerd, or nil for the distribution's.
    var containerd: ComponentVersion?
    /// The region, or nil on clouds without regions.
    public var region: String?
    /// The control plane's first zone, for cloud resources that need one.
    var firstZone: String?
    /// The user's tags for cloud resources that add-ons create.
    public var cloudTags: [String: String] = [:]
    /// The encryption key for persistent volumes, or nil for the cloud's default.
    public var volumeKey: String?
    /// Whether the machines are existing hosts, which share no disk.
    var isOnHosts = false
    var loadBalancerAddresses: IPv4Range?
    var autoscalerFlags: [String: String] = [:]
    /// The machine range and cluster UID. Both are nil when manifests are only compared, because a cloud may pick the range after planning.
    public var machineRange: IPv4CIDR?
    public var clusterUID: String?
    /// The ID of the cluster's VPC, which is nil in the same case.
    var vpcID: String?
    /// The cloud's ID for the cluster's network, which is nil in the same case.
    var networkID: String?
    /// The address at which workers reach the API, or nil while the cluster has no network.
    public var apiHost: String?

    public init(version: KubernetesVersion, network: NetworkSpec, workers: Int, resolvesOutside: Bool) {
        self.version = version
        self.network = network
        self.workers = workers
        self.resolvesOutside = resolvesOutside
    }

    /// - Parameter version: The API servers' version, or nil for the spec's.
    /// - Throws: `.bug` if the spec's Kubernetes version isn't resolved.
    public init(_ cluster: Cluster, for version: KubernetesVersion?) throws {
        let spec = cluster.spec
        guard let version = version ?? spec.kubernetesVersion else {
            throw SlipwayError(.bug, doing: "rendering the add-ons", cause: "the Kubernetes version was not resolved")
        }
        let workers = spec.pools.reduce(0) { $0 + $1.count }
        self.init(
            version: version, network: spec.network, workers: workers + (spec.controlPlane.runsWorkloads ? spec.controlPlane.count : 0),
            resolvesOutside: spec.hasEgress)
        if workers == 0 { taintsToTolerate = (spec.controlPlane.taints ?? []).filter { !$0.isStandardForControlPlane } }
        clusterName = cluster.name
        isOnHosts = spec.cloud.provider.traits.usesExistingHosts
        loadBalancerAddresses = spec.cloud.hosts?.loadBalancerAddresses
        autoscalerFlags = spec.autoscaler?.flags ?? [:]
        imageTags = spec.assets.versions(for: version).images
        containerd = try spec.companions(for: version)?.containerd
        region = spec.cloud.place.region
        firstZone = spec.controlPlane.zones.first
        cloudTags = spec.cloud.settings.tags ?? [:]
        volumeKey = spec.cloud.settings.volumeKey
    }
}

extension AddonInput {
    /// Creates the input from the spec and the values that are already in the cluster's state.
    public init(_ cluster: Cluster, of state: ClusterState, for version: KubernetesVersion?) throws {
        try self.init(cluster, for: version)
        machineRange = state.network?.cidr
        clusterUID = state.identity.uid
        vpcID = state.network?.ids?[AWSNetworkPart.vpc]
        networkID = state.network?.id
        apiHost = state.network?.apiAddress
    }

    /// The tags of cloud resources that add-ons create, as `KEY=VALUE,...`. The uid tells them from those of a cluster with the same name.
    var tagList: String {
        var tags = cloudTags
        tags[Tag.clusterUID] = clusterUID
        return tags.map { "\($0.key)=\($0.value)" }.sorted().joined(separator: ",")
    }

    /// Tolerations that allow the control plane only if there are no workers.
    var tolerations: String { tolerations(adding: []) }

    func tolerations(adding more: [String]) -> String {
        let roles = workers == 0 ? ["node-role.kubernetes.io/control-plane", "node-role.kubernetes.io/master"] : []
        let own = taintsToTolerate.map { "{key: \"\($0.key)\", operator: Exists, effect: \($0.effect.rawValue)}" }
        let all = ["{key: CriticalAddonsOnly, operator: Exists}"] + roles.map { "{key: \($0), effect: NoSchedule}" } + own + more
        return "[\(all.joined(separator: ", "))]"
    }
}

extension ClusterSpec {
    /// The desired add-ons: the built-in ones in spec order, then those for the spec's users, runtimes, monitoring, images and manifests.
    public var wantedAddons: [Addon] {
        (addons ?? []).compactMap { Addon.named($0.name, on: cloud.provider) }
            + [Addon.people(access), Addon.runtimeClasses(self), Addon.metricsTargets(self), Addon.loadedImages(self)].compactMap { $0 }
            + (manifests ?? []).map(Addon.init)
    }

    /// Returns whether the spec excludes an add-on. A spec without an `addons` list, as in older clusters, excludes no default ones.
    public func refuses(addon name: String) -> Bool {
        if addons == nil, Addon.isDefault(name) { return false }
        return !wantedAddons.contains { $0.name == name }
    }

    /// Returns the add-on images that machines of a role need.
    /// - Parameter version: The Kubernetes version to render for, or nil for the spec's.
    public func addonImages(on role: MachineRole, for version: KubernetesVersion? = nil) -> [ContainerImage] {
        wantedAddons.flatMap { images(of: $0, on: role, for: version) }
    }

    /// Returns the images of one add-on that machines of a role need.
    public func images(of addon: Addon, on role: MachineRole, for version: KubernetesVersion? = nil) -> [ContainerImage] {
        guard let version = version ?? kubernetesVersion else { return [] }
        let isOnControlPlane = addon.usesCloud || addon.isOnControlPlane
        let isThere = addon.isOnAllNodes ? role.isNodeRole : isOnControlPlane ? role == .controlPlane : takesPods(on: role)
        return isThere ? addon.images(version, tags: assets.versions(for: version).images) : []
    }

    /// Returns whether ordinary pods run on machines of a role.
    func takesPods(on role: MachineRole) -> Bool {
        let place: MachineRole = pools.contains { $0.count > 0 } ? .worker : .controlPlane
        return role == place || role == .controlPlane && controlPlane.runsWorkloads
    }
}
