/// A provider of machines and a network. Every call is idempotent: creating a resource that already exists returns it.
///
/// These are the only operations that a provider must implement. It conforms to `CloudWithDefaults`, which supplies `services`.
public protocol Cloud: Sendable {
    var provider: CloudProvider { get }
    /// The cloud's checks, advice, facts and optional services.
    var services: CloudServices { get }

    /// Returns all resources with the cluster's ownership tag, or an empty observation if there are none. The number of API calls doesn't
    /// grow with the number of machines.
    func observe(_ cluster: ClusterIdentity) async throws -> CloudObservation
    /// Returns the clusters that own resources here, according to their tags. This allows deleting a cluster whose state was lost.
    func clusters() async throws -> [ClusterFootprint]

    /// Creates the network, or brings an existing one and its routes up again after a reboot of the host.
    func ensureNetwork(_ request: NetworkRequest) async throws -> NetworkRecord
    /// Adds tags to the network; existing keys are overwritten.
    func tagNetwork(_ cluster: ClusterIdentity, tags: [String: String]) async throws
    /// Deletes the network, if it exists. Throws `.refused` if it still has machines.
    func deleteNetwork(_ cluster: ClusterIdentity) async throws

    /// Creates and starts a machine, or returns the existing one with the same name and token.
    func createMachine(_ request: MachineRequest) async throws -> MachineRecord
    func startMachine(_ cluster: ClusterIdentity, name: String) async throws -> MachineRecord
    /// Stops the machine and keeps its disk. A machine that can't be stopped (`MachineMarket.spot`) is terminated.
    func stopMachine(_ cluster: ClusterIdentity, name: String) async throws
    /// Changes the instance type of a stopped machine, which stays stopped. Throws `.refused` if the machine is running.
    func resizeMachine(_ cluster: ClusterIdentity, name: String, instanceType: String) async throws
    /// Terminates the machine, if it exists, deletes its resources and removes it from the API endpoint.
    func deleteMachine(_ cluster: ClusterIdentity, name: String) async throws
    /// Adds tags to the machine; existing keys are overwritten. Throws `.failed` for a machine that the cloud does not have.
    func tagMachine(_ cluster: ClusterIdentity, name: String, tags: [String: String]) async throws

    /// Routes the pod range to the machine, replacing any route for the same range.
    func setRoute(_ cluster: ClusterIdentity, podCIDR: IPv4CIDR, machine: String) async throws
    func deleteRoute(_ cluster: ClusterIdentity, podCIDR: IPv4CIDR) async throws
}

/// Keys of the tags that Slipway sets on the resources it creates.
public enum Tag {
    public static let cluster = "slipway.dev/cluster"
    public static let clusterUID = "slipway.dev/cluster-uid"
    /// The state store that holds the cluster's state.
    public static let store = "slipway.dev/store"
    /// The id of the state store, which distinguishes stores with the same name. Empty if the store has no id.
    public static let storeID = "slipway.dev/store-id"
    /// On the network: `true` prevents deleting the cluster by its tags alone.
    public static let deletionProtection = "slipway.dev/deletion-protection"
    public static let pool = "slipway.dev/pool"
    public static let role = "slipway.dev/role"
    public static let token = "slipway.dev/token"
    public static let podCIDR = "slipway.dev/pod-cidr"
    /// The machine's launch settings (see `MachineTemplate`).
    public static let image = "slipway.dev/image"
    public static let volumeSize = "slipway.dev/volume-size"
    public static let volumeIOPS = "slipway.dev/volume-iops"
    public static let volumeThroughput = "slipway.dev/volume-throughput"
    public static let metadataHopLimit = "slipway.dev/metadata-hop-limit"
    /// Fingerprint of the machine's SSH host key.
    public static let hostKey = "slipway.dev/host-key"
    /// On the network: `highwater.POOL` holds the highest ordinal assigned in the pool.
    public static let highWaterPrefix = "slipway.dev/highwater."
    /// On the network: `initialising TOKEN MEMBER,...` or `initialised TOKEN`.
    public static let etcdMark = "slipway.dev/etcd"
    /// On the network, after a key rotation: the latest `SecretsMark`. It can't be read from machines, which reject an outdated SSH key.
    public static let secrets = "slipway.dev/secrets"
    /// On the network: the serial of the state when a changed spec was last applied.
    public static let appliedSerial = "slipway.dev/applied-serial"
    /// On the network of existing hosts: the `HostRecord`s of the control plane and of former hosts, as JSON.
    public static let hosts = "slipway.dev/hosts"
}

public struct NetworkRequest: Codable, Sendable, Equatable {
    public var cluster: ClusterIdentity
    /// The machine range, or nil to let the cloud choose a free one.
    public var cidr: IPv4CIDR?
    public var podCIDR: IPv4CIDR
    public var serviceCIDR: IPv4CIDR
    public var tags: [String: String]
    /// The spec with the network's zones and access rules. If nil, the existing network is brought up unchanged.
    public var spec: ClusterSpec?
    /// If true, the machines lose the permissions that only another release's policies grant.
    public var replacesPolicies: Bool?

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
    /// The cloud's id for the network.
    public var id: String
    /// The range of the machines' addresses.
    public var cidr: IPv4CIDR
    /// The machines' default gateway.
    public var gateway: IPv4Address
    /// The IPv4 address or DNS name at which the cluster's machines reach the API. It never changes.
    public var apiAddress: String
    /// The IPv4 address or DNS name of the API outside the network, if it differs from `apiAddress`. It never changes.
    public var accessAddress: String?
    /// The cloud's id for each part, by part name. Nil if the network is a single resource.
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

    /// The `https://ADDRESS:PORT` at which users and Slipway reach the API.
    public var accessURL: String { "https://\(accessAddress ?? apiAddress):\(NodePorts.api)" }
}

/// A request to create a machine. The fields of `definition` are accessible as its own.
@dynamicMemberLookup
public struct MachineRequest: Sendable {
    public var cluster: ClusterIdentity
    public var definition: DesiredMachine
    /// The idempotency token. It finds the machine again if the response to an earlier request was lost.
    public var token: String
    public var tags: [String: String]
    /// The OpenSSH private host key that sshd presents, at least until the first login (see `CloudFacts.hostKeysAreSeeds`).
    public var hostKey: Secret
    /// Lines for root's `authorized_keys`.
    public var authorizedKeys: [String]
    /// A shell script that exits with 0 if the machine has all required system programs. Otherwise it prints a line for each missing
    /// program, with its Debian package. Slipway checks the machine with it later, and a cloud whose images may lack programs uses it to
    /// install them. Nil if the machine needs no additional programs.
    public var toolsCheck: String?
    /// The path of the program that installs missing packages, on clouds whose images may lack some. Its arguments are package names.
    public static let packageInstaller = "/usr/local/sbin/slipway-packages"
    /// Local files that the machine will need, by their path on the machine. A cloud may put them on the disk before the first boot, or
    /// ignore them, so code that needs a file must check its presence and digest.
    public var wantedFiles: [String: AssetFile]
    /// Marker files that state that all `wantedFiles` are present, by their path next to one of those. A cloud writes them only after
    /// verifying that.
    public var markerFiles: [String: String]
    /// The cloud settings, for the image and the disk size.
    public var cloud: CloudSpec?
    /// The user's tags for the machine's pool.
    public var poolTags: [String: String] = [:]
    /// Whether the machine is requested again with another instance type if this one is sold out.
    public var hasOtherTypes = false
    /// The proxy for installing packages at the first boot.
    public var proxy: ProxyEnvironment?

    public init(
        cluster: ClusterIdentity, definition: DesiredMachine, token: String, tags: [String: String], hostKey: Secret,
        authorizedKeys: [String],
        toolsCheck: String?,
        wantedFiles: [String: AssetFile] = [:], markerFiles: [String: String] = [:], cloud: CloudSpec? = nil
    ) {
        self.cluster = cluster
        self.definition = definition
        self.token = token
        self.tags = tags
        self.hostKey = hostKey
        self.authorizedKeys = authorizedKeys
        self.toolsCheck = toolsCheck
        self.wantedFiles = wantedFiles
        self.markerFiles = markerFiles
        self.cloud = cloud
    }

    public subscript<Value>(dynamicMember field: KeyPath<DesiredMachine, Value>) -> Value { definition[keyPath: field] }
}

/// A machine as reported by its cloud.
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
    /// The purchasing option, or nil for on-demand.
    public var market: MachineMarket?
    /// The address at which the cluster's machines reach this one. It never changes.
    public var address: IPv4Address
    /// The login address from outside the network, if it differs from `address`. It may change after a stop and start.
    public var accessAddress: IPv4Address?
    public var status: Status
    /// True for an unresponsive host. Such a host counts as running, because there is no other source for its status.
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

    /// The address to log in to.
    public var loginAddress: IPv4Address { accessAddress ?? address }
}

/// A volume with pod data. It outlives the machines.
public struct VolumeRecord: Codable, Sendable, Equatable {
    public var id: String
    public var gibibytes: Int
    /// The `NAMESPACE/NAME` of the claim that the volume was created for, if known.
    public var claim: String?
    /// Whether the volume is tagged with the cluster's uid. Otherwise only the cluster's name matches, which isn't unique.
    public var isOwned: Bool
    /// The folder on this host that holds the data, or nil if the cloud stores the volume and charges for it.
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
    /// The state store that holds the cluster's state.
    public var store: String?
    /// The store's id. Nil if the store has none, or if an older Slipway created the cluster.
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
        /// False if the network exists but is down, for example after a reboot of the host.
        public var isUp: Bool
        public var tags: [String: String]
        /// The parts by name, in the format of `ClusterSpec.networkParts`. Nil if the network is a single resource.
        public var parts: [String: String]?

        public init(record: NetworkRecord, isUp: Bool, tags: [String: String], parts: [String: String]? = nil) {
            self.record = record
            self.isUp = isUp
            self.tags = tags
            self.parts = parts
        }
    }

    public var network: Network?
    /// The machines, sorted by name. Terminated machines are included as long as the cloud lists them.
    public var machines: [MachineRecord]
    /// Machine name by pod range.
    public var routes: [String: String]
    /// The control plane machines that the API endpoint sends new connections to, sorted. Nil if the machines share the API address.
    public var endpointMachines: [String]?
    /// The machine that the cloud's floating address is assigned to. Nil if none is, or if the cloud has no such address.
    public var addressHolder: String?
    /// The condition of each existing host whose machine is lost or removed, by machine name. Nil if there are none.
    public var hostConditions: [String: HostCondition]?

    public init(
        network: Network? = nil, machines: [MachineRecord] = [], routes: [String: String] = [:], endpointMachines: [String]? = nil
    ) {
        self.network = network
        self.machines = machines
        self.routes = routes
        self.endpointMachines = endpointMachines
    }
}
