/// The protocol that providers conform to. Advice, facts and lookups have defaults. Safeguards have none, because a provider that inherited
/// "nothing to check" would lose them unnoticed.
///
/// A type that wraps another cloud conforms to `Cloud` alone, so that the compiler reports every member that it fails to forward.
public protocol CloudWithDefaults: Cloud, CloudChecks, CloudAdvice, CloudFacts, CloudLookups {
    /// The load balancers that a roll waits for. Nil only if the cloud has none.
    var loadBalancers: (any LoadBalancerService)? { get }
    /// The volumes that a delete lists. Nil only if none outlives its machine.
    var persistentVolumes: (any VolumeService)? { get }
    var floatingAddressService: (any FloatingAddressService)? { get }
    var issuerService: (any IssuerService)? { get }
}

// A requirement with a shorthand on `Cloud` needs a default here. Otherwise the shorthand would satisfy it, and call itself forever.
extension CloudWithDefaults {
    public var services: CloudServices {
        CloudServices(
            checks: self, advice: self, facts: self, lookups: self, loadBalancers: loadBalancers,
            floatingAddress: floatingAddressService, volumes: persistentVolumes, issuers: issuerService,
            existingHosts: self as? any ExistingHostService)
    }

    public var floatingAddressService: (any FloatingAddressService)? { self as? any FloatingAddressService }
    public var issuerService: (any IssuerService)? { self as? any IssuerService }

    public func warnings(on spec: Cluster) async throws -> [String] { [] }
    public func warnings(onCreating spec: Cluster) async throws -> [String] { [] }
    public func warnings(onDeleting cluster: ClusterIdentity) async throws -> [String] { [] }
    public func price(of machines: [DesiredMachine]) async throws -> MonthlyPrice? { nil }
    public func newerImages(_ cluster: ClusterIdentity, spec: ClusterSpec) async throws -> [String: String] { [:] }
    public func notices(about machines: [MachineRecord]) async throws -> [MachineNotice] { [] }
    public func consoleTail(_ cluster: ClusterIdentity, name: String, lines: Int) async throws -> [String] { [] }

    public var sharesAPIAddress: Bool { provider.traits.sharesAPIAddress }
    public var hostKeysAreSeeds: Bool { provider.traits.hostKeysAreSeeds }
    public var calls: [String: Int]? { nil }
    public func egressBlocker() async -> String? { nil }
    public func blocker(to addon: String) async -> String? { nil }
    public func instanceTypes() async throws -> [InstanceOffer] { provider.traits.instanceTypes.map { InstanceOffer($0) } }
    public func architecture(of instanceType: String) async throws -> Architecture { .host }

    public func observe(_ cluster: ClusterIdentity, only machines: Set<String>) async throws -> CloudObservation {
        try await observe(cluster)
    }

    public func listMachines(_ cluster: ClusterIdentity) async throws -> [MachineRecord] { try await observe(cluster).machines }

    public func tags(_ cluster: ClusterIdentity, machine: String?) async throws -> [String: String]? {
        let observed = try await observe(cluster)
        guard let machine else { return observed.network?.tags }
        return observed.machines.first { $0.name == machine }?.tags
    }
}
