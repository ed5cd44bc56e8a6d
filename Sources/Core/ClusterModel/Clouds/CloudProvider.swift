public enum CloudProvider: String, Codable, Sendable, CaseIterable {
    case local
    case aws
    /// Hosts that people already have, reached over SSH alone.
    case hosts
    /// A world in memory or in a file, for tests and rehearsals. Works, but is not offered.
    case simulated
    /// The same world, with machines that Slipway treats as hosts.
    case simulatedHosts = "simulated-hosts"

    /// Of a command without `--cloud`.
    public static let byDefault = CloudProvider.local
    /// Those that a person may choose from.
    public static let offered: [CloudProvider] = allCases.filter { !$0.isSimulated }
    /// The same for help texts: `local, aws or hosts`.
    public static let offeredText = offered.dropLast().map(\.rawValue).joined(separator: ", ") + " or \(offered.last?.rawValue ?? "")"

    public var isSimulated: Bool { self == .simulated || self == .simulatedHosts }

    public var traits: CloudTraits {
        switch self {
        case .local: .local
        case .aws: .aws
        case .hosts: .hosts
        case .simulated: .simulated
        case .simulatedHosts: .simulatedHosts
        }
    }
}

/// What the rest of the program has to know of a cloud, whatever its settings. Each cloud says it once, in its folder here: nothing else
/// asks which cloud it is.
public struct CloudTraits: Sendable {
    /// The field of `spec.cloud` with its settings.
    public var settingsField: String
    /// Those that Slipway knows without asking the cloud, smallest first; none where only the cloud knows.
    public var instanceTypes: [InstanceType]
    /// The size of machines that name none.
    public var defaultInstanceType: String
    /// Of a cluster that names none. Empty: its user has to choose.
    public var defaultZones: [String]
    public var zoneExample: String
    /// What ranges for machines may be, by the bits of their prefix.
    public var machineRangePrefixes: ClosedRange<Int>
    /// Addresses of that range that no machine gets. Nil: the range is more than machines can use up.
    public var reservedAddresses: Int?
    /// Whether the control plane machines share the API's address among themselves (by VRRP). Where they do not, the cloud has an
    /// endpoint that leads to those it is told of.
    public var sharesAPIAddress: Bool
    /// Whether others can read the host key that a machine is made with (see `Cloud.hostKeysAreSeeds`).
    public var hostKeysAreSeeds: Bool
    /// Whether machines are parts of this host. Then the kernel's settings are not theirs to change, and volumes can be folders here.
    public var sharesHost: Bool
    /// Whether the network is always made with egress.
    public var alwaysHasEgress: Bool
    /// Whether machines are hosts that belong to somebody. They keep their own host keys and logins, and no address leads to the API:
    /// each node, and Slipway too, finds a ready API server by itself.
    public var borrowsHosts: Bool
    public var hasSpotInstances: Bool
    /// Whether machines can be permitted to use other services of the cloud.
    public var machinesHaveRoles: Bool
    /// Whether `Cloud.preflight` asks for no more than a preview does, and so belongs to it.
    public var isCheckedInPreview: Bool
    /// Whether `Cloud.preflight` also builds the machine image. Its programs would go on by themselves, so an interrupt waits for it.
    public var buildsImageInPreflight: Bool
    /// What the cloud controller manager calls it; nil for a cloud that has none.
    public var cloudController: String?
    /// What the user should know of ranges in `access`; nil when the cloud opens exactly these.
    public var accessNote: String?
    /// Whether a part of the network that is not as the spec wants it has to be changed. Nil stands for a part that is absent.
    var changesNetworkPart: @Sendable (_ name: String, _ desired: String?, _ observed: String?) -> Bool

    /// Whether a new machine can be created beside the running ones. Hosts are upgraded and restarted in place instead.
    public var makesMachines: Bool { !borrowsHosts }

    /// Whether the spec lists hosts in place of zones and instance types.
    public var listsHosts: Bool { settingsField == Self.hosts.settingsField }

    /// Whether the cloud lets in those whom `access` names, and nobody else.
    public var enforcesAccess: Bool { accessNote == nil }
}
