public import ClusterModel

/// Something that Slipway can install in a cluster besides Kubernetes itself. Each has a folder here with its declaration and its
/// manifests, and a place in `all`; nothing else knows one by name.
public struct Addon: Sendable {
    public let name: String
    /// Whether it is made for a cloud.
    let fits: @Sendable (CloudTraits) -> Bool
    /// The oldest minor release of Kubernetes that it works with.
    public let oldestMinor: Int
    /// Whether its pods ask the cloud for things: they run on the control plane, whose machines have permissions for them.
    public let usesCloud: Bool
    /// Whether any node may have pods of it.
    let isOnAllNodes: Bool
    /// Whether it is for the network that Slipway gives to pods. Another one may do its work itself, so there only a spec that names it has it.
    public let isForOwnNetwork: Bool
    /// Whether people keep data in objects of its kinds. Then the kinds stay when it goes.
    let holdsData: Bool
    /// What its pods run with a release, unless a mirror has other tags.
    let defaultImages: @Sendable (KubernetesVersion) -> [ContainerImage]
    /// YAML, one document for each object.
    let manifests: @Sendable (AddonInput) -> String

    public static let all: [Addon] = [
        .dns, .metrics, .networkPolicies, .storage, .loadBalancer, .awsLoadBalancer, .awsStorage, .awsSnapshots,
    ]

    init(
        name: String, fits: @escaping @Sendable (CloudTraits) -> Bool = { _ in true }, oldestMinor: Int = 0,
        usesCloud: Bool = false, isOnAllNodes: Bool = false, isForOwnNetwork: Bool = false, holdsData: Bool = false,
        images: @escaping @Sendable (KubernetesVersion) -> [ContainerImage],
        manifests: @escaping @Sendable (AddonInput) -> String
    ) {
        self.name = name
        self.fits = fits
        self.oldestMinor = oldestMinor
        self.usesCloud = usesCloud
        self.isOnAllNodes = isOnAllNodes
        self.isForOwnNetwork = isForOwnNetwork
        self.holdsData = holdsData
        defaultImages = images
        self.manifests = manifests
    }

    /// What its pods run with a release.
    /// - Parameter tags: the tags that a mirror has (`MirrorVersions.images`). They don't apply to images that the user loaded.
    public func images(_ version: KubernetesVersion, tags: [String: String]?) -> [ContainerImage] {
        defaultImages(version).map { $0.retagged(by: Self.isOwn(name) ? tags : nil) }
    }

    /// Whether a name is taken by something of Slipway's own.
    public static func isReserved(_ name: String) -> Bool { isOwn(name) || [usersName, imagesName].contains(name) }

    /// Whether Slipway has an add-on of that name for any cloud.
    public static func isOwn(_ name: String) -> Bool { all.contains { $0.name == name } }

    /// Whether what people's data goes with stays when objects of that name go: all but what Slipway has made for itself.
    public static func keepsData(_ name: String) -> Bool { !all.contains { $0.name == name && !$0.holdsData } }

    /// Of all clouds, each once.
    public static let names = all.map(\.name).reduce(into: [String]()) { if !$0.contains($1) { $0.append($1) } }

    /// Those that a cluster can have on a cloud and with a release; nil for any.
    public static func all(on provider: CloudProvider? = nil, with version: KubernetesVersion? = nil) -> [Addon] {
        all.filter { addon in
            provider.map { addon.fits($0.traits) } != false && version.map { $0.minor >= addon.oldestMinor } != false
        }
    }

    /// The same name stands for what each cloud has for it.
    public static func named(_ name: String, on provider: CloudProvider) -> Addon? { all(on: provider).first { $0.name == name } }
}

/// What the manifests of add-ons depend on.
public struct AddonInput: Sendable {
    public var version: KubernetesVersion
    public var network: NetworkSpec
    /// Machines for pods. Where there are none, pods run on the control plane.
    public var workers: Int
    /// Whether the machines have a resolver of names outside of the cluster.
    public var resolvesOutside: Bool
    public var clusterName = ""
    /// As `MirrorVersions.images`.
    public var imageTags: [String: String]?
    /// Nil on clouds without regions.
    public var region: String?
    /// The user's own, for what add-ons make in the cloud.
    public var cloudTags: [String: String] = [:]
    /// What volumes of claims are encrypted with; nil for the cloud's default.
    public var volumeKey: String?
    /// These are nil where manifests are only compared: a cloud may choose the range after the plan was made.
    public var machineRange: IPv4CIDR?
    public var clusterUID: String?

    public init(version: KubernetesVersion, network: NetworkSpec, workers: Int, resolvesOutside: Bool) {
        self.version = version
        self.network = network
        self.workers = workers
        self.resolvesOutside = resolvesOutside
    }

    /// - Parameter version: the release of the API servers; nil for the spec's.
    /// - Throws: `.bug` when the spec's Kubernetes version is not resolved.
    public init(_ cluster: Cluster, for version: KubernetesVersion?) throws {
        let spec = cluster.spec
        guard let version = version ?? spec.kubernetesVersion else {
            throw SlipwayError(.bug, doing: "rendering the add-ons", cause: "the Kubernetes version was not resolved")
        }
        self.init(
            version: version, network: spec.network, workers: spec.pools.reduce(0) { $0 + $1.count },
            resolvesOutside: spec.hasEgress)
        clusterName = cluster.name
        imageTags = spec.assets.versions(for: version).images
        region = spec.cloud.place.region
        cloudTags = spec.cloud.settings.tags ?? [:]
        volumeKey = spec.cloud.settings.volumeKey
    }
}

extension AddonInput {
    /// What a cluster is to have, with what is known of it by now.
    public init(_ cluster: Cluster, of state: ClusterState, for version: KubernetesVersion?) throws {
        try self.init(cluster, for: version)
        machineRange = state.network?.cidr
        clusterUID = state.identity.uid
    }

    /// Pods may be on the control plane only where there is no other place: on AWS only the API's port is open there.
    var tolerations: String {
        let always = "{key: CriticalAddonsOnly, operator: Exists}"
        guard workers == 0 else { return "[\(always)]" }
        let keys = ["node-role.kubernetes.io/control-plane", "node-role.kubernetes.io/master"]
        return "[\(([always] + keys.map { "{key: \($0), effect: NoSchedule}" }).joined(separator: ", "))]"
    }
}

extension ClusterSpec {
    /// The add-ons that it wants, in the order of the spec, then what it holds itself.
    public var wantedAddons: [Addon] {
        (addons ?? []).compactMap { Addon.named($0.name, on: cloud.provider) } + [Addon.people(access)].compactMap { $0 }
            + (images?.isEmpty == false ? [.images(images ?? [])] : []) + (manifests ?? []).map(Addon.init)
    }

    /// Whether the spec decides that an add-on is not to be there. A cluster from before there were any says nothing of Slipway's own.
    public func refuses(addon name: String) -> Bool {
        if addons == nil, Addon.isOwn(name) { return false }
        return !wantedAddons.contains { $0.name == name }
    }

    /// The images that machines of a kind need to have.
    /// - Parameter version: the release that the add-ons are made for; nil for the spec's.
    public func addonImages(on role: MachineRole, for version: KubernetesVersion? = nil) -> [ContainerImage] {
        wantedAddons.flatMap { images(of: $0, on: role, for: version) }
    }

    /// Those of one add-on.
    public func images(of addon: Addon, on role: MachineRole, for version: KubernetesVersion? = nil) -> [ContainerImage] {
        guard let version = version ?? kubernetesVersion else { return [] }
        let place: MachineRole = pools.contains { $0.count > 0 } ? .worker : .controlPlane
        let isThere = addon.isOnAllNodes ? role.isOfNodes : role == (addon.usesCloud ? .controlPlane : place)
        return isThere ? addon.images(version, tags: assets.versions(for: version).images) : []
    }
}
