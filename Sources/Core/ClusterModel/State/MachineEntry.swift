/// One machine that the cluster owns or is about to own. The fields of its two parts read as its own, and are stored side by side.
@dynamicMemberLookup
public struct MachineEntry: Sendable, Equatable {
    /// What the plan asked for.
    public var design: MachineDesign
    private var instance: Instance

    /// What is known of a machine once its cloud is asked for it.
    public struct Instance: Codable, Sendable, Equatable {
        /// Nil where all machines are made from the same, and where it was not noted.
        public var make: MachineMake?
        /// The intent's token: what is found in the cloud under it was made for this entry.
        public var token: String
        /// `SHA256:...` of the host key that the machine is known by: the one that it was given, or its own once that is proven.
        public var hostKeyFingerprint: String?
        /// The public half of a host key of its own, as `ssh-ed25519 BASE64`; nil while it has none but the one that it was given.
        /// Until it is pinned, which is until `hostKeyFingerprint` is of it, either of the two may be served.
        public var hostKey: String?
        public var providerID: String?
        public var address: IPv4Address?
        /// Where to log in from outside of the network; nil when at `address` as well.
        public var accessAddress: IPv4Address?
        /// True until its node is opened to pods for the first time: nothing is lost with it. Nil for one that may have served.
        public var isNew: Bool?
        /// True from the moment that it is to get another release in place until it has been healthy with that.
        public var isUpgrading: Bool?
    }

    public init(
        _ design: MachineDesign, make: MachineMake? = nil, token: String, hostKeyFingerprint: String? = nil, providerID: String? = nil,
        address: IPv4Address? = nil, accessAddress: IPv4Address? = nil
    ) {
        self.design = design
        instance = Instance(
            make: make, token: token, hostKeyFingerprint: hostKeyFingerprint, providerID: providerID, address: address,
            accessAddress: accessAddress)
    }

    public subscript<Value>(dynamicMember field: WritableKeyPath<MachineDesign, Value>) -> Value {
        get { design[keyPath: field] }
        set { design[keyPath: field] = newValue }
    }

    public subscript<Value>(dynamicMember field: WritableKeyPath<Instance, Value>) -> Value {
        get { instance[keyPath: field] }
        set { instance[keyPath: field] = newValue }
    }

    /// Where to log in; nil until it was made.
    public var loginAddress: IPv4Address? { instance.accessAddress ?? instance.address }
    public var isNode: Bool { design.role.isOfNodes }
}

extension MachineEntry: Codable {
    public init(from decoder: any Decoder) throws {
        design = try MachineDesign(from: decoder)
        instance = try Instance(from: decoder)
    }

    public func encode(to encoder: any Encoder) throws {
        try design.encode(to: encoder)
        try instance.encode(to: encoder)
    }
}

public enum MachineRole: String, Codable, Sendable, CaseIterable {
    case controlPlane = "control-plane"
    case worker
    /// The way in to machines that have no address outside: logins to them lead through it. It is no node of Kubernetes, and leaves
    /// its pod range unused.
    case bastion

    /// The pool name under which control plane machines are counted. No pool of a spec may be called so.
    public static let controlPlanePool = "control-plane"
    /// The same of bastions.
    public static let bastionPool = "bastion"

    /// Roles of machines that are nodes.
    public static let ofNodes: [MachineRole] = [.controlPlane, .worker]
    public var isOfNodes: Bool { self != .bastion }
}
