/// What gives machines and a network. Every call is safe to repeat: asking for what exists already returns it.
public protocol Cloud: Sendable {
    var provider: CloudProvider { get }
    /// Whether the control plane machines share the API's address among themselves. `provider` says it unless a cloud knows better.
    var sharesAPIAddress: Bool { get }
    /// Whether others can read the host key that a machine is made with: it then serves for the first login alone, which gives
    /// the machine one of its own. `provider` says it unless a cloud knows better.
    var hostKeysAreSeeds: Bool { get }
    /// How often each operation of its API was called from here, as `EC2.RunInstances`; nil where there is none to call.
    var calls: [String: Int]? { get }

    /// Nil if the nodes reach the API without a load balancer.
    var loadBalancerService: (any LoadBalancerService)? { get }
    /// Nil if the cloud has no volumes that outlive machines.
    var volumeService: (any VolumeService)? { get }
    /// Nil if pods can't assume roles of the cloud.
    var issuerService: (any IssuerService)? { get }

    /// The account or the host that machines are made in, in words: the same for the same one. Nil where nobody can say it.
    func account() async throws -> String?

    /// Checks that this cloud can be used from here at all: rights, tools, space, images, and machines of the spec's size.
    /// Throws `.refused` or `.unreachable`, naming everything that is missing at once.
    func preflight(_ spec: Cluster) async throws
    /// The same for the machines that a plan is about to make, on a cloud where each may have faults of its own.
    func preflight(_ machines: [MachineDesign], of spec: Cluster) async throws

    /// Checks that whoever asks may create a cluster of which nothing is there yet. Reads only.
    /// - Returns: what the user should know about rights that could not be confirmed.
    /// - Throws: `.refused`, naming those that are certain to be missing.
    func checkRights(toCreate spec: Cluster, as cluster: ClusterIdentity) async throws -> [String]

    /// What the user should know before machines of the spec are made here, though none of it is wrong. Reads only.
    func remarks(on spec: Cluster) async throws -> [String]
    /// What goes with the cluster's network without being a part of it, and what stays. Reads only.
    func remarks(onDeleting cluster: ClusterIdentity) async throws -> [String]

    /// Why machines here cannot reach what is outside of their cluster; nil when they can.
    func obstacleToEgress() async -> String?

    /// Why an add-on of Slipway's cannot work on machines here; nil when it can.
    func obstacle(to addon: String) async -> String?

    /// The sizes of machines that there are, smallest first.
    func instanceTypes() async throws -> [InstanceOffer]
    /// What programs for machines of that size are built for. This machine's own, unless a cloud knows better.
    func architecture(of instanceType: String) async throws -> Architecture

    /// All that this cloud holds for the cluster, by ownership tag, in a number of calls that does not grow with the
    /// machines. A cluster that has nothing there gives an empty observation.
    func observe(_ cluster: ClusterIdentity) async throws -> CloudObservation
    /// The same for whoever cares about some machines only: a cloud that has to ask each one may say of the others what it knew before.
    func observe(_ cluster: ClusterIdentity, only machines: Set<String>) async throws -> CloudObservation

    /// The tags of one machine, or of the network (`machine` is nil), as they are now; nil when there is none.
    func tags(_ cluster: ClusterIdentity, machine: String?) async throws -> [String: String]?

    /// The clusters that own something here, by tag. Serves the delete of a cluster whose state was lost.
    func clusters() async throws -> [ClusterFootprint]

    /// Makes the network, or brings an existing one up again (after a reboot of the host), its routes included.
    func ensureNetwork(_ request: NetworkRequest) async throws -> NetworkRecord
    /// Adds tags to the network; existing keys are overwritten.
    func tagNetwork(_ cluster: ClusterIdentity, tags: [String: String]) async throws
    /// Removes the network. No network is not an error; one that still has machines is (`.refused`).
    func deleteNetwork(_ cluster: ClusterIdentity) async throws

    /// Makes and starts one machine. Finds the one that already exists under the same name and token.
    func createMachine(_ request: MachineRequest) async throws -> MachineRecord
    func startMachine(_ cluster: ClusterIdentity, name: String) async throws -> MachineRecord
    /// Stops the machine; its disk stays. One that can only be ended (`MachineMarket.spot`) is.
    func stopMachine(_ cluster: ClusterIdentity, name: String) async throws
    /// Gives a stopped machine another size, for its next start. Throws `.refused` for one that runs.
    func resizeMachine(_ cluster: ClusterIdentity, name: String, instanceType: String) async throws
    /// Terminates the machine and removes what it had, its place behind the API's endpoint included. No such machine is not an
    /// error.
    func deleteMachine(_ cluster: ClusterIdentity, name: String) async throws
    /// Adds tags to the machine; existing keys are overwritten. Throws `.failed` for a machine that the cloud does not have.
    func tagMachine(_ cluster: ClusterIdentity, name: String, tags: [String: String]) async throws

    /// Sends the pod range's packets to the machine. Replaces a route of the same range.
    func setRoute(_ cluster: ClusterIdentity, podCIDR: IPv4CIDR, machine: String) async throws
    func deleteRoute(_ cluster: ClusterIdentity, podCIDR: IPv4CIDR) async throws

    /// The last lines that the machine wrote to its console, oldest first. Empty when there are none.
    func consoleTail(_ cluster: ClusterIdentity, name: String, lines: Int) async throws -> [String]
}

/// A cloud that uses the default for each member that it doesn't implement.
///
/// A type that wraps another cloud conforms to `Cloud` alone, so that the compiler reports every member that it fails to forward.
public protocol CloudWithDefaults: Cloud {}

extension CloudWithDefaults {
    public var sharesAPIAddress: Bool { provider.traits.sharesAPIAddress }
    public var hostKeysAreSeeds: Bool { provider.traits.hostKeysAreSeeds }
    public var calls: [String: Int]? { nil }
    public func remarks(onDeleting cluster: ClusterIdentity) async throws -> [String] { [] }
    public func preflight(_ machines: [MachineDesign], of spec: Cluster) async throws {}
    public func checkRights(toCreate spec: Cluster, as cluster: ClusterIdentity) async throws -> [String] { [] }
    public func account() async throws -> String? { nil }
    public func obstacleToEgress() async -> String? { nil }
    public func obstacle(to addon: String) async -> String? { nil }
    public func architecture(of instanceType: String) async throws -> Architecture { .host }

    public func observe(_ cluster: ClusterIdentity, only machines: Set<String>) async throws -> CloudObservation {
        try await observe(cluster)
    }

    public func tags(_ cluster: ClusterIdentity, machine: String?) async throws -> [String: String]? {
        let observed = try await observe(cluster)
        guard let machine else { return observed.network?.tags }
        return observed.machines.first { $0.name == machine }?.tags
    }

}

/// Keys of the tags that Slipway writes on everything it makes.
public enum Tag {
    public static let cluster = "slipway.dev/cluster"
    public static let clusterUID = "slipway.dev/cluster-uid"
    /// The state store that the cluster is kept in.
    public static let store = "slipway.dev/store"
    /// The id of that store, where others may have one of the same name. Empty: it has none.
    public static let storeID = "slipway.dev/store-id"
    /// On the network: `true` keeps a cluster from being deleted by its tags alone.
    public static let deletionProtection = "slipway.dev/deletion-protection"
    public static let pool = "slipway.dev/pool"
    public static let role = "slipway.dev/role"
    public static let token = "slipway.dev/token"
    public static let podCIDR = "slipway.dev/pod-cidr"
    /// What the machine was made from, see `MachineMake`.
    public static let image = "slipway.dev/image"
    public static let volumeSize = "slipway.dev/volume-size"
    /// Fingerprint of the machine's SSH host key.
    public static let hostKey = "slipway.dev/host-key"
    /// On the network: `highwater/POOL` holds the highest ordinal given out.
    public static let highWaterPrefix = "slipway.dev/highwater."
    /// On the network: `initialising TOKEN MEMBER,...` or `initialised TOKEN`.
    public static let etcdMark = "slipway.dev/etcd"
    /// On the network, once keys were exchanged: `SecretsMark` of the latest. Machines that no longer let an older key in cannot tell it.
    public static let secrets = "slipway.dev/secrets"
    /// On the network: the serial of the state when a changed spec was last applied.
    public static let appliedSerial = "slipway.dev/applied-serial"
}

public struct NetworkRequest: Codable, Sendable, Equatable {
    public var cluster: ClusterIdentity
    /// Nil: the cloud chooses a free range.
    public var cidr: IPv4CIDR?
    public var podCIDR: IPv4CIDR
    public var serviceCIDR: IPv4CIDR
    public var tags: [String: String]
    /// What the network is made for: zones, and who may reach it. Nil: it exists, and is to be up as it is.
    public var spec: ClusterSpec?

    public init(
        cluster: ClusterIdentity, cidr: IPv4CIDR?, podCIDR: IPv4CIDR, serviceCIDR: IPv4CIDR, tags: [String: String],
        spec: ClusterSpec? = nil
    ) {
        self.cluster = cluster
        self.cidr = cidr
        self.podCIDR = podCIDR
        self.serviceCIDR = serviceCIDR
        self.tags = tags
        self.spec = spec
    }
}

public struct NetworkRecord: Codable, Sendable, Equatable {
    /// The cloud's own name for it.
    public var id: String
    /// The range the machines' addresses are from.
    public var cidr: IPv4CIDR
    /// Where the machines send what is not for their own network.
    public var gateway: IPv4Address
    /// The IPv4 address or DNS name at which machines of the cluster reach the API. It stays as it is for the network's life.
    public var apiAddress: String
    /// The IPv4 address or DNS name at which those outside of the network reach the API; nil when at `apiAddress` as well. It
    /// stays as it is, too.
    public var accessAddress: String?
    /// What its parts are called by the cloud, by their own names; nil where the network is one thing.
    public var ids: [String: String]?

    public init(
        id: String, cidr: IPv4CIDR, gateway: IPv4Address, apiAddress: String, accessAddress: String? = nil, ids: [String: String]? = nil
    ) {
        self.id = id
        self.cidr = cidr
        self.gateway = gateway
        self.apiAddress = apiAddress
        self.accessAddress = accessAddress
        self.ids = ids
    }

    /// `https://ADDRESS:PORT` of the API for people, and for Slipway.
    public var accessURL: String { "https://\(accessAddress ?? apiAddress):\(NodePorts.api)" }
}

/// The fields of its design read as its own.
@dynamicMemberLookup
public struct MachineRequest: Sendable {
    public var cluster: ClusterIdentity
    public var design: MachineDesign
    /// Found again under this token when an earlier request was not answered.
    public var token: String
    public var tags: [String: String]
    /// OpenSSH private key file content that the machine's sshd is to present, at least until its first login (`Cloud.hostKeysAreSeeds`).
    public var hostKey: Secret
    /// Lines for root's `authorized_keys`.
    public var authorizedKeys: [String]
    /// A shell script that ends with 0 when a machine has every program that its system has to bring, and otherwise prints a line
    /// for each that is missing: the program, and the Debian package that brings it. It is what the machine is checked with
    /// later; a cloud whose images may lack some installs by it. Nil for a machine that needs none besides.
    public var toolsCheck: String?
    /// Where a machine has the program that installs what it lacks, if its cloud's images may lack some. Arguments: packages.
    public static let packageInstaller = "/usr/local/sbin/slipway-packages"
    /// Files that the machine is going to need and that this host has, by their path in the machine. A cloud that can puts
    /// them on its disk before the first boot, others leave them out: whoever needs one looks for it, and at its digest.
    public var wantedFiles: [String: AssetFile]
    /// Texts that say that all of `wantedFiles` are there, by their path beside one of them. A cloud writes them only if it has made sure.
    public var wantedNotes: [String: String]
    /// Settings of its cloud: the image, and the size of its disk.
    public var cloud: CloudSpec?

    public init(
        cluster: ClusterIdentity, design: MachineDesign, token: String, tags: [String: String], hostKey: Secret, authorizedKeys: [String],
        toolsCheck: String?,
        wantedFiles: [String: AssetFile] = [:], wantedNotes: [String: String] = [:], cloud: CloudSpec? = nil
    ) {
        self.cluster = cluster
        self.design = design
        self.token = token
        self.tags = tags
        self.hostKey = hostKey
        self.authorizedKeys = authorizedKeys
        self.toolsCheck = toolsCheck
        self.wantedFiles = wantedFiles
        self.wantedNotes = wantedNotes
        self.cloud = cloud
    }

    public subscript<Value>(dynamicMember field: KeyPath<MachineDesign, Value>) -> Value { design[keyPath: field] }
}

/// A machine as its cloud knows it.
public struct MachineRecord: Codable, Sendable, Equatable {
    public enum Status: String, Codable, Sendable, CaseIterable {
        case running, stopped, terminated, unknown
    }

    public var name: String
    /// The value of the node's `spec.providerID`, unique over all clouds.
    public var providerID: String
    public var zone: String
    public var role: MachineRole
    public var instanceType: String
    /// Nil: at the cloud's usual price.
    public var market: MachineMarket?
    /// Its own, by which machines of the cluster reach it. The same for its whole life.
    public var address: IPv4Address
    /// Where to log in from outside of the network; nil when at `address` as well. May be another one after a stop and a start.
    public var accessAddress: IPv4Address?
    public var status: Status
    /// True of a host that does not answer. It counts as running: nobody else can say.
    public var isSilent: Bool?
    public var tags: [String: String]

    public init(
        name: String, providerID: String, zone: String, role: MachineRole, instanceType: String, market: MachineMarket? = nil,
        address: IPv4Address, accessAddress: IPv4Address? = nil, status: Status, tags: [String: String]
    ) {
        self.name = name
        self.providerID = providerID
        self.zone = zone
        self.role = role
        self.instanceType = instanceType
        self.market = market
        self.address = address
        self.accessAddress = accessAddress
        self.status = status
        self.tags = tags
    }

    /// Where to log in.
    public var loginAddress: IPv4Address { accessAddress ?? address }
}

/// A volume with data of the cluster's pods. It outlives the machines.
public struct VolumeRecord: Codable, Sendable, Equatable {
    public var id: String
    public var gibibytes: Int
    /// `NAMESPACE/NAME` of the claim that it was made for; nil where nothing says it.
    public var claim: String?
    /// It carries the cluster's uid. Of another only the cluster's name says whose it is, and that several can have.
    public var isOwned: Bool
    /// Where its data is on this host; nil in a cloud that keeps it for money.
    public var folder: String?

    public init(id: String, gibibytes: Int, claim: String? = nil, isOwned: Bool, folder: String? = nil) {
        self.id = id
        self.gibibytes = gibibytes
        self.claim = claim
        self.isOwned = isOwned
        self.folder = folder
    }
}

/// A cluster found by its tags alone.
public struct ClusterFootprint: Codable, Sendable, Equatable {
    public var identity: ClusterIdentity
    /// The state store that has its state.
    public var store: String?
    /// Nil for one that has none, and for clusters of versions that did not note it.
    public var storeID: String?
    public var machines: [String]

    public init(identity: ClusterIdentity, store: String?, storeID: String? = nil, machines: [String]) {
        self.identity = identity
        self.store = store
        self.storeID = storeID
        self.machines = machines
    }
}

public struct CloudObservation: Codable, Sendable, Equatable {
    public struct Network: Codable, Sendable, Equatable {
        public var record: NetworkRecord
        /// False when it is known but not up, as after a reboot of the host.
        public var isUp: Bool
        public var tags: [String: String]
        /// What it consists of, by name, as `ClusterSpec.networkParts` has it; nil where the network is one thing.
        public var parts: [String: String]?

        public init(record: NetworkRecord, isUp: Bool, tags: [String: String], parts: [String: String]? = nil) {
            self.record = record
            self.isUp = isUp
            self.tags = tags
            self.parts = parts
        }
    }

    public var network: Network?
    /// Sorted by name. Terminated ones are listed while the cloud still knows them.
    public var machines: [MachineRecord]
    /// Machine name by pod range.
    public var routes: [String: String]
    /// The control plane machines that new connections to the API's endpoint are led to, sorted. Nil where the machines share
    /// the address among themselves.
    public var endpointMachines: [String]?

    public init(
        network: Network? = nil, machines: [MachineRecord] = [], routes: [String: String] = [:], endpointMachines: [String]? = nil
    ) {
        self.network = network
        self.machines = machines
        self.routes = routes
        self.endpointMachines = endpointMachines
    }
}
