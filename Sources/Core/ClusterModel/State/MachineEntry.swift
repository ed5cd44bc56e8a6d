/// A machine that the cluster owns or is about to own. The fields of `definition` and `instance` are accessible as its own, and stored flat.
public struct MachineEntry: Sendable, Equatable {
    /// The machine as it was planned.
    public var definition: DesiredMachine
    private var instance: Instance

    /// The details that become known once the machine is requested from the cloud.
    fileprivate struct Instance: Codable, Sendable, Equatable {
        var make: MachineTemplate?
        var token: String
        var hostKeyFingerprint: String?
        var hostKey: String?
        var providerID: String?
        var address: IPv4Address?
        var accessAddress: IPv4Address?
        var isNew: Bool?
        var isUpgrading: Bool?
        var formerInstanceType: String?
    }

    public init(
        _ definition: DesiredMachine, make: MachineTemplate? = nil, token: String, hostKeyFingerprint: String? = nil,
        providerID: String? = nil,
        address: IPv4Address? = nil, accessAddress: IPv4Address? = nil
    ) {
        self.definition = definition
        instance = Instance(
            make: make, token: token, hostKeyFingerprint: hostKeyFingerprint, providerID: providerID, address: address,
            accessAddress: accessAddress)
    }

    /// The address to log in to, or nil until the machine is created.
    public var loginAddress: IPv4Address? { instance.accessAddress ?? instance.address }
    public var isNode: Bool { definition.role.isNodeRole }
}

// These are written out because dynamic member lookup resolves a key path at run time, on every access.
extension MachineEntry {
    public var name: String { definition.name }
    public var pool: String { definition.pool }
    public var zone: String { definition.zone }
    public var role: MachineRole { definition.role }
    public var ordinal: Int { definition.ordinal }
    public var instanceType: String {
        get { definition.instanceType }
        set { definition.instanceType = newValue }
    }
    public var market: MachineMarket? { definition.market }
    public var podCIDR: IPv4CIDR { definition.podCIDR }
    public var replaces: String? { definition.replaces }
    public var version: KubernetesVersion? {
        get { definition.version }
        set { definition.version = newValue }
    }
    public var host: HostSpec? {
        get { definition.host }
        set { definition.host = newValue }
    }

    /// The image and volume size. Nil if the cloud offers no choice, or if they weren't recorded.
    public var make: MachineTemplate? {
        get { instance.make }
        set { instance.make = newValue }
    }
    /// The idempotency token. A machine with this token in the cloud was created for this entry.
    public var token: String {
        get { instance.token }
        set { instance.token = newValue }
    }
    /// The `SHA256:...` fingerprint of the trusted host key: the initial key, or the machine's own once that is verified.
    public var hostKeyFingerprint: String? {
        get { instance.hostKeyFingerprint }
        set { instance.hostKeyFingerprint = newValue }
    }
    /// The public part of the machine's own host key, as `ssh-ed25519 BASE64`. Nil while it only has its initial key. The machine may
    /// serve either key until this one is pinned in `hostKeyFingerprint`.
    public var hostKey: String? {
        get { instance.hostKey }
        set { instance.hostKey = newValue }
    }
    public var providerID: String? {
        get { instance.providerID }
        set { instance.providerID = newValue }
    }
    public var address: IPv4Address? {
        get { instance.address }
        set { instance.address = newValue }
    }
    /// The login address from outside the network, if it differs from `address`.
    public var accessAddress: IPv4Address? {
        get { instance.accessAddress }
        set { instance.accessAddress = newValue }
    }
    /// True until the node first accepts pods, so deleting it loses nothing. Nil if it may have run pods.
    public var isNew: Bool? {
        get { instance.isNew }
        set { instance.isNew = newValue }
    }
    /// True from the start of an in-place upgrade until the machine has been healthy with the new release.
    public var isUpgrading: Bool? {
        get { instance.isUpgrading }
        set { instance.isUpgrading = newValue }
    }
    /// The type that the machine last ran with, from the start of a resize in place until it is started again.
    public var formerInstanceType: String? {
        get { instance.formerInstanceType }
        set { instance.formerInstanceType = newValue }
    }
}

extension MachineEntry: Codable {
    public init(from decoder: any Decoder) throws {
        definition = try DesiredMachine(from: decoder)
        instance = try Instance(from: decoder)
    }

    public func encode(to encoder: any Encoder) throws {
        try definition.encode(to: encoder)
        try instance.encode(to: encoder)
    }
}

public enum MachineRole: String, Codable, Sendable, CaseIterable {
    case controlPlane = "control-plane"
    case worker
    /// The SSH jump host for machines without a public address. It isn't a Kubernetes node, and leaves its pod range unused.
    case bastion

    /// The reserved pool name of control plane machines.
    public static let controlPlanePool = "control-plane"
    /// The reserved pool name of bastions.
    public static let bastionPool = "bastion"

    /// The roles of machines that are Kubernetes nodes.
    public static let nodeRoles: [MachineRole] = [.controlPlane, .worker]
    public var isNodeRole: Bool { self != .bastion }
}
