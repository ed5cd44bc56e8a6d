/// Everything that a cloud offers beyond its required operations.
public struct CloudServices: Sendable {
    public let checks: any CloudChecks
    public let advice: any CloudAdvice
    public let facts: any CloudFacts
    public let lookups: any CloudLookups
    /// Nil if the cloud has no load balancers.
    public let loadBalancers: (any LoadBalancerService)?
    /// Nil if the cloud has no address that it assigns to one machine at a time.
    public let floatingAddress: (any FloatingAddressService)?
    /// Nil if the cloud has no volumes that outlive machines.
    public let volumes: (any VolumeService)?
    /// Nil if pods can't assume the cloud's roles.
    public let issuers: (any IssuerService)?
    /// Nil if deleting a machine destroys its disk.
    public let existingHosts: (any ExistingHostService)?

    /// No parameter has a default, so that a wrapper can't leave out a service without a compiler error.
    public init(
        checks: any CloudChecks, advice: any CloudAdvice, facts: any CloudFacts, lookups: any CloudLookups,
        loadBalancers: (any LoadBalancerService)?, floatingAddress: (any FloatingAddressService)?, volumes: (any VolumeService)?,
        issuers: (any IssuerService)?, existingHosts: (any ExistingHostService)?
    ) {
        self.checks = checks
        self.advice = advice
        self.facts = facts
        self.lookups = lookups
        self.loadBalancers = loadBalancers
        self.floatingAddress = floatingAddress
        self.volumes = volumes
        self.issuers = issuers
        self.existingHosts = existingHosts
    }
}

/// The address in `NetworkRecord.accessAddress`, on a cloud that assigns it to one machine at a time and never moves it by itself.
public protocol FloatingAddressService: Sendable {
    /// Returns the machine that the address is assigned to, or nil if none is.
    func addressHolder(_ cluster: ClusterIdentity) async throws -> String?
    /// Assigns the address to a machine, and returns once the cloud has done so. Safe to repeat.
    func moveAddress(_ cluster: ClusterIdentity, to machine: String) async throws
}

/// A cloud's load balancers: the API's endpoint, and those that controllers in the cluster create for Services.
public protocol LoadBalancerService: Sendable {
    /// Adds a control plane machine to the API's endpoint. Safe to repeat. Returns before the endpoint has found the machine healthy.
    func joinEndpoint(_ cluster: ClusterIdentity, machine: String) async throws
    /// Removes a machine from the API's endpoint, if it is there. Returns at once; `targets` shows when its connections have drained.
    func leaveEndpoint(_ cluster: ClusterIdentity, machine: String) async throws
    /// Whether the API's endpoint sends new connections to the machine.
    func endpointRoutes(_ cluster: ClusterIdentity, to machine: String) async throws -> Bool
    /// Returns the targets of all the cluster's load balancers, by machine name. Empty if targets are added and removed without delay.
    func targets(_ cluster: ClusterIdentity) async throws -> [String: TargetState]
    /// Returns one entry for each port of the Services' load balancers.
    func serviceBalancers(_ cluster: ClusterIdentity) async throws -> [ServiceBalancer]
    /// Returns the health of each port of the Services' load balancers, including kinds that a rolling update doesn't wait for.
    func balancerHealth(_ cluster: ClusterIdentity) async throws -> [BalancerHealth]
}

/// Whether a port of a load balancer has a target to send connections to.
public struct BalancerHealth: Sendable, Equatable {
    /// The state of its best target.
    public enum Status: Sendable, Comparable {
        case withoutTargets, failing
        /// No health check has finished yet.
        case starting
        case healthy
    }

    public var name: String
    /// The node ports that it forwards to, which identify its Service.
    public var nodePorts: Set<Int>
    public var status: Status
    /// The zones whose machines it sends traffic to, or nil if it reaches all.
    public var zones: Set<String>?
    /// Whether its health checks are requests that the application has to answer.
    public var checksApplication = false

    public init(name: String, nodePorts: Set<Int>, targets: [Status], zones: Set<String>? = nil) {
        self.name = name
        self.nodePorts = nodePorts
        status = targets.max() ?? .withoutTargets
        self.zones = zones
    }
}

/// One port of a load balancer that a controller in the cluster has created for a Service.
public struct ServiceBalancer: Sendable, Equatable {
    /// The load balancer's name, which its ports share.
    public var name: String
    /// Tells the ports apart.
    public var id: String
    /// The zones whose machines it sends traffic to, or nil if it reaches all.
    public var zones: Set<String>?
    /// The machines that pass its health checks.
    public var healthy: Set<String>

    public init(name: String, id: String, zones: Set<String>? = nil, healthy: Set<String>) {
        self.name = name
        self.id = id
        self.zones = zones
        self.healthy = healthy
    }
}

/// The state of a machine in a load balancer. If it is in several, the greatest state counts.
public enum TargetState: Int, Sendable, Comparable {
    /// The machine was removed, but still gets connections.
    case draining
    case registered
    /// The machine was added, but gets no connections yet.
    case initial

    public static func < (one: TargetState, other: TargetState) -> Bool { one.rawValue < other.rawValue }
}

/// The volumes that controllers in the cluster have created for claims.
public protocol VolumeService: Sendable {
    /// Returns the cluster's volumes, sorted by id.
    func volumes(_ cluster: ClusterIdentity) async throws -> [VolumeRecord]
    /// Deletes a volume and its data, if it exists.
    /// - Throws: `.refused` for a volume that the cluster doesn't own.
    func deleteVolume(_ cluster: ClusterIdentity, id: String) async throws
}

/// Makes a cloud trust the cluster's service account tokens.
public protocol IssuerService: Sendable {
    /// Returns how the published issuer differs from the request, or nil if it doesn't. Changes nothing.
    /// - Throws: if the user lacks the permission to check.
    func difference(ofIssuer request: IssuerRequest) async throws -> String?
    /// Makes the cloud accept tokens that these keys have signed, and no others.
    func publishIssuer(_ request: IssuerRequest) async throws
    /// Deletes the remaining resources that `publishIssuer` created.
    func withdrawIssuers(_ cluster: ClusterIdentity, providers: [String], stores: [String]) async throws
}

/// The user's own hosts, which outlive their machines.
public protocol ExistingHostService: Sendable {
    /// Returns whether `deleteMachine` has left this machine's host as it was, because it didn't respond.
    func keepsData(of machine: String, in cluster: ClusterIdentity) async -> Bool
    /// Puts the disk mark and the cleanup script on the hosts that an older Slipway claimed. Skips hosts that don't respond.
    func markHosts(of cluster: ClusterIdentity) async throws
    /// Runs a script that changes nothing on a host, which needn't be one of the cluster's machines yet.
    func read(_ script: HostScript, on host: HostSpec) async throws -> HostResult
}
