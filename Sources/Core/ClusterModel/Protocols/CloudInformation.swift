/// Text that helps a user decide, or understand a failure. No call changes anything.
public protocol CloudAdvice: Sendable {
    /// Returns warnings to show before the spec's machines are created.
    func warnings(on spec: Cluster) async throws -> [String]
    /// Returns further warnings for a cluster that has no machines yet.
    func warnings(onCreating spec: Cluster) async throws -> [String]
    /// Returns warnings about other resources that are deleted with the cluster's network, or left behind.
    func warnings(onDeleting cluster: ClusterIdentity) async throws -> [String]
    /// Returns the price of the machines alone, or nil if it is unknown.
    func price(of machines: [DesiredMachine]) async throws -> MonthlyPrice?
    /// Returns the name of the image that each machine would get today, for the machines that were created from another one.
    func newerImages(_ cluster: ClusterIdentity, spec: ClusterSpec) async throws -> [String: String]
    /// Returns what the cloud reports about running machines, such as planned maintenance or failed checks.
    func notices(about machines: [MachineRecord]) async throws -> [MachineNotice]
    /// Returns the last lines of the machine's console output, oldest first.
    func consoleTail(_ cluster: ClusterIdentity, name: String, lines: Int) async throws -> [String]
}

/// A reason to replace a machine before it fails.
public struct MachineNotice: Sendable, Equatable {
    public let machine: String
    public let cause: String

    public init(machine: String, cause: String) {
        self.machine = machine
        self.cause = cause
    }
}

/// Facts about the cloud or the account that `CloudTraits` can't know in advance.
public protocol CloudFacts: Sendable {
    /// Whether the control plane machines share the API address among themselves. Defaults to the provider's trait.
    var sharesAPIAddress: Bool { get }
    /// Whether others can read a machine's initial host key. If so, that key is only used for the first login, which gives the machine a
    /// new one. Defaults to the provider's trait.
    var hostKeysAreSeeds: Bool { get }
    /// The number of API calls made so far, by operation, such as `EC2.RunInstances`. Nil if the cloud has no API.
    var calls: [String: Int]? { get }

    /// Returns why machines can't reach addresses outside their cluster, or nil if they can.
    func egressBlocker() async -> String?
    /// Returns why a built-in add-on can't work on this cloud's machines, or nil if it can.
    func blocker(to addon: String) async -> String?
    /// Returns the cloud's instance types, smallest first.
    func instanceTypes() async throws -> [InstanceOffer]
    /// Returns the processor architecture of an instance type. Defaults to that of this host.
    func architecture(of instanceType: String) async throws -> Architecture
}

/// Cheaper ways to read a part of what `Cloud.observe` returns.
public protocol CloudLookups: Sendable {
    /// Observes the cluster for a caller that only needs some machines. A cloud that queries each machine may return cached data for the
    /// rest.
    func observe(_ cluster: ClusterIdentity, only machines: Set<String>) async throws -> CloudObservation
    /// Returns the machines that `observe` would, cheaply enough to be polled.
    func listMachines(_ cluster: ClusterIdentity) async throws -> [MachineRecord]
    /// Returns the current tags of a machine, or of the network if `machine` is nil. Returns nil if the resource doesn't exist.
    func tags(_ cluster: ClusterIdentity, machine: String?) async throws -> [String: String]?
}
