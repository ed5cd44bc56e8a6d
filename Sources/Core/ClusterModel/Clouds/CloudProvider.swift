public enum CloudProvider: String, Codable, Sendable, CaseIterable {
    case local
    case aws
    case hetzner
    /// Existing hosts, managed over SSH only.
    case hosts
    /// A simulator in memory or in a file, for tests and dry runs. It works, but is hidden from users.
    case simulated
    /// The simulator, with machines that Slipway treats as existing hosts.
    case simulatedHosts = "simulated-hosts"

    /// The provider for a command without `--cloud`.
    public static let byDefault = CloudProvider.local
    /// The providers that are shown to users.
    public static let offered: [CloudProvider] = allCases.filter { !$0.isSimulated }
    /// The list for help texts: `local, aws, hetzner or hosts`.
    public static let offeredText = offered.dropLast().map(\.rawValue).joined(separator: ", ") + " or \(offered.last?.rawValue ?? "")"

    public var isSimulated: Bool { self == .simulated || self == .simulatedHosts }

    public var traits: CloudTraits {
        switch self {
        case .local: .local
        case .aws: .aws
        case .hetzner: .hetzner
        case .hosts: .hosts
        case .simulated: .simulated
        case .simulatedHosts: .simulatedHosts
        }
    }
}

/// The properties of a cloud that don't depend on its settings. Each cloud defines them once, in its folder here, so that no other code has
/// to check which cloud it is on.
public struct CloudTraits: Sendable {
    /// The field of `spec.cloud` that holds the cloud's settings.
    public var settingsField: String
    /// The built-in instance types, smallest first. Empty if they have to be queried from the cloud.
    public var instanceTypes: [InstanceType]
    public var defaultInstanceType: String
    /// The zones of a cluster that specifies none. If empty, the user has to choose.
    public var defaultZones: [String]
    public var zoneExample: String
    /// The allowed prefix lengths of the machine range.
    public var machineRangePrefixes: ClosedRange<Int>
    /// The number of addresses in the machine range that machines can't use. Nil if machines can never exhaust the range.
    public var reservedAddresses: Int?
    /// Whether the control plane machines share the API address by VRRP. If not, they are registered with an endpoint of the cloud.
    public var sharesAPIAddress: Bool
    /// Whether others can read a machine's initial host key (see `CloudFacts.hostKeysAreSeeds`).
    public var hostKeysAreSeeds: Bool
    /// Whether machines run on this host. If so, they must not change kernel settings, and volumes can be local folders.
    public var sharesHost: Bool
    /// Whether the network always has egress.
    public var alwaysHasEgress: Bool
    /// Whether machines are existing hosts that the user owns. They keep their host keys and logins.
    public var usesExistingHosts: Bool
    public var hasSpotInstances: Bool
    /// Whether machines can be granted access to other services of the cloud.
    public var machinesHaveRoles: Bool
    /// Whether `CloudChecks` need no more access than a preview does, and therefore run as part of it.
    var isCheckedInPreview: Bool
    /// The cloud controller manager's name for this cloud, or nil if it has none.
    public var cloudController: String?
    /// A caveat about the ranges in `access`, or nil if the cloud enforces them exactly.
    public var accessWarning: String?
    /// Whether a network part that differs from the spec has to be changed. A nil argument means that the part is absent.
    var changesNetworkPart: @Sendable (_ name: String, _ desired: String?, _ observed: String?) -> Bool
    /// Where plans take effect, as in `AWS` or `this machine`.
    public var title: String
    /// Whether a user can have several accounts, so that a plan names its account and region.
    public var hasAccounts = false
    /// Whether `slipway patch` can update a machine. It can't if machines share a kernel and an image.
    public var canPatchMachines = true
    /// Whether a pool can choose its image, volume, tags and metadata settings.
    public var hasPoolLaunchSettings = false
    /// Whether the network can have private subnets and a bastion.
    public var hasSubnetTopology = false
    /// The address of the machines' metadata service, or nil if there is none.
    public var metadataAddress: String?
    /// Whether each worker finds a ready API server by itself, through a proxy on its loopback address. Slipway then also connects to the
    /// control plane machines directly.
    public var proxiesAPILocally = false
    /// Whether users reach the API at an IPv4 address that can be deleted and replaced. Control plane machines then have it on their
    /// loopback interface, which also shows that their certificates name it.
    public var hasReplaceableAddress = false
    /// Whether a machine's own address is on a second interface, and its default route on a public one.
    public var hasPrivateInterface = false
    /// The label with a node's zone that the cloud's volumes require, if it isn't a standard one.
    public var volumeZoneLabel: String?
    /// Whether on-demand instance types sell out, so that any pool may list others to fall back to.
    public var sellsOutOnDemand = false
    /// Whether machines come from a public cloud, which may lose one together with its disk.
    public var rentsMachines = false
    /// Whether the cloud allows so few requests that a keeper must reuse its observations.
    public var limitsRequests = false
    /// The environment variables that may hold the cloud's API token. Empty if the cloud uses none.
    public var credentialVariables: [String] = []
    /// The network parts that the cloud reports only while something is outdated but still works, each with the reason to rewrite it.
    var outdatedNetworkParts: [String: Reason] = [:]

    /// Returns whether a command runs the cloud's `CloudChecks`.
    public func runsChecks(isPreview: Bool) -> Bool { !isPreview || isCheckedInPreview }

    /// Whether a new machine can be created beside the running ones. Hosts are upgraded and restarted in place instead.
    public var createsMachines: Bool { !usesExistingHosts }

    /// Whether `--move-volumes` works. Other clouds have volumes that outlive their machines.
    public var movesVolumes: Bool { usesExistingHosts || sharesHost }

    /// Whether the workers' proxies get their list of API servers from the drivers. The hosts provider keeps its own table of peers.
    public var needsAPIServerList: Bool { proxiesAPILocally && createsMachines }

    /// Whether the spec lists hosts in place of zones and instance types.
    public var listsHosts: Bool { settingsField == Self.hosts.settingsField }

    /// Whether the cloud blocks every address that `access` doesn't list.
    public var enforcesAccess: Bool { accessWarning == nil }
}
