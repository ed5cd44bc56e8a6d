public import AWSAPI
public import ClusterModel
import Foundation
import Synchronization

/// Machines and networks on AWS. What belongs to a cluster is known by its tags; but for ids nothing is remembered here: a call
/// begins with what AWS has, and makes what is missing.
public final class AWSCloud: CloudWithDefaults, LoadBalancerService, VolumeService, IssuerService {
    public let provider = CloudProvider.aws
    public var loadBalancerService: (any LoadBalancerService)? { self }
    public var volumeService: (any VolumeService)? { self }
    public var issuerService: (any IssuerService)? { self }
    let aws: AWSAccount
    let context: RunContext
    let say: @Sendable (String) -> Void
    /// What need not be asked again: names that were resolved, and ids, which never change.
    let known = Mutex(Known())

    struct Known {
        var images: [AWSImages.Choice: AWSImages.Resolved] = [:]
        var architectures: [String: Architecture] = [:]
        /// By the cluster's uid.
        var networks: [String: NetworkIDs] = [:]
        /// By the cluster's uid, and the machine's name.
        var instances: [String: [String: String]] = [:]
        /// By the cluster's uid: what `observe` read last. Only remarks use it, and only once: whatever acts reads anew.
        var observed: [String: AWSInventory] = [:]
        /// By target group, for a moment.
        var healthy: [String: (asked: Date, instances: Set<String>)] = [:]
        /// By the cluster's uid, for a moment: those of Services.
        var serviceGroups: [String: (asked: Date, groups: [String])] = [:]
        /// By the cluster's uid, for a moment.
        var targets: [String: (asked: Date, states: [String: TargetState])] = [:]
    }

    /// For how long something that was just made may not be seen yet, or not be usable.
    static let consistency: Duration = .seconds(30)
    /// For how long a NAT gateway may take to its next state.
    static let patience: Duration = .seconds(300)
    /// The same for an instance. One without a hypervisor tests its hardware at each start and end.
    static func patience(for instanceType: String?) -> Duration { instanceType?.contains("metal") == true ? .seconds(1800) : patience }
    /// Seconds from the moment that a control plane node is taken out of the API's load balancers until AWS calls it unused. New
    /// connections are led to it for up to two minutes, whatever AWS is told.
    static let deregistrationDelay = 150

    /// Pauses that are shorter are not told of.
    private static let toldPause: Duration = .seconds(4)

    /// - Parameters:
    ///   - region: nil for the one that the settings name.
    ///   - transport: nil is the network.
    /// - Throws: `.usage` without a region, or for settings that are no use.
    public init(
        settings: AWSSettings, region: String?, transport: (any AWSTransport)? = nil, context: RunContext = .live,
        say: @escaping @Sendable (String) -> Void
    ) throws {
        aws = try AWSAccount(
            settings: settings, region: region, transport: transport, context: context,
            waiting: { refusal, pause in
                // A moment's delay is nothing to tell of.
                guard pause >= Self.toldPause else { return }
                say("AWS: \(refusal.operation ?? "a call") is refused for now (\(refusal.code)), next try in \(pause.components.seconds) s")
            })
        self.context = context
        self.say = say
    }

    /// How often each operation was called, as `EC2.RunInstances`.
    public var calls: [String: Int]? { aws.calls }

    /// Everything that AWS has of a cluster. Its ids are remembered.
    func inventory(_ cluster: ClusterIdentity) async throws -> AWSInventory {
        let inventory = try await AWSInventory.read(cluster, aws)
        known.withLock { known in
            known.networks[cluster.uid] = NetworkIDs(inventory)
            // A look that began before a machine was made takes nothing from what is known since: a name is never given again.
            known.instances[cluster.uid, default: [:]].merge(inventory.living) { _, new in new }
        }
        return inventory
    }

    /// The network's ids, read when they are not known.
    func ids(_ cluster: ClusterIdentity) async throws -> NetworkIDs {
        if let ids = known.withLock({ $0.networks[cluster.uid] }), ids.vpc != nil { return ids }
        return NetworkIDs(try await inventory(cluster))
    }

    /// A part of the network. EC2 lists what was just made a moment later: what is missing is looked for again before it is missed.
    /// - Throws: `.notFound`, calling it `what`.
    func part<Value: Sendable>(
        _ what: String, of cluster: ClusterIdentity, _ choose: @escaping @Sendable (NetworkIDs) -> Value?
    ) async throws -> Value {
        if let known = choose(try await ids(cluster)) { return known }
        let found = try await context.poll(every: .seconds(2), for: Self.consistency, ridingOut: { _ in }) {
            choose(NetworkIDs(try await self.inventory(cluster)))
        }
        guard let found else { throw Self.missing(what, cluster) }
        return found
    }

    /// Does `work`, and gives every error of AWS an address and what was being done.
    func at<Value>(_ address: Address?, doing: String, _ work: () async throws -> Value) async throws -> Value {
        do {
            return try await work()
        } catch let error as AWSError {
            let wrapped = error.error(doing: doing)
            throw address.map { wrapped.at($0) } ?? wrapped
        } catch let error as SlipwayError {
            throw address.map { error.at($0) } ?? error
        }
    }
}
