public import AWSAPI
import AWSRequests
public import ClusterModel
import Foundation
import Synchronization

/// The AWS provider. It identifies a cluster's resources by their tags and caches little more than IDs: each call starts from what exists
/// in AWS and creates what is missing.
public final class AWSCloud: CloudWithDefaults, LoadBalancerService, VolumeService, IssuerService {
    public let provider = CloudProvider.aws
    public var loadBalancerService: (any LoadBalancerService)? { self }
    public var volumeService: (any VolumeService)? { self }
    public var issuerService: (any IssuerService)? { self }
    let aws: AWSAccount
    let context: RunContext
    let say: @Sendable (String) -> Void
    /// A cache of resolved names and of IDs, which never change.
    let known = Mutex(Cache())

    struct Cache {
        var caller: STS.GetCallerIdentityResponse?
        var images: [AWSImages.Choice: AWSImages.Resolved] = [:]
        var architectures: [String: Architecture] = [:]
        /// The state of each of the region's zones, such as `available`.
        var zones: [String: String]?
        /// Network IDs by cluster uid.
        var networks: [String: NetworkIDs] = [:]
        /// Instance IDs by cluster uid, then by machine name.
        var instances: [String: [String: String]] = [:]
        /// The last result of `observe`, by cluster uid. Used only to review a deletion; anything that makes changes reads again.
        var observed: [String: AWSInventory] = [:]
        /// The resources that controllers had created at the time of that result, once it has been read.
        var leftovers: [String: Leftovers] = [:]
        /// Briefly cached healthy instances, by target group.
        var healthy: [String: (asked: Date, instances: Set<String>)] = [:]
        /// Briefly cached target groups of Services, by cluster uid.
        var serviceGroups: [String: (asked: Date, groups: [ServiceBalancer])] = [:]
        /// Briefly cached target states, by cluster uid.
        var targets: [String: (asked: Date, states: [String: TargetState], balancers: [ServiceBalancer])] = [:]
    }

    public var loadBalancers: (any LoadBalancerService)? { self }
    public var persistentVolumes: (any VolumeService)? { self }

    /// How long a new resource may take to become visible and usable.
    static let consistencyTimeout: Duration = .seconds(30)
    /// Timeout for a NAT gateway's state change.
    static let stateTimeout: Duration = .seconds(300)
    /// Returns the timeout for an instance's state change. Bare-metal instances test their hardware on every start and stop.
    static func stateTimeout(for instanceType: String?) -> Duration {
        instanceType?.contains("metal") == true ? .seconds(1800) : stateTimeout
    }
    /// Seconds from deregistering a control plane node from the API's load balancers until AWS reports it as unused. AWS keeps routing new
    /// connections to it for up to two minutes, regardless of this setting.
    static let deregistrationDelay = 150

    /// The shortest retry delay that is reported.
    private static let minReportedDelay: Duration = .seconds(4)

    /// - Parameters:
    ///   - region: nil uses the region from the settings.
    ///   - transport: nil uses the real network.
    ///   - isForDeletion: See `CloudLocation.isForDeletion`.
    /// - Throws: `.usage` if no region is set or the settings are invalid.
    public init(
        settings: AWSSettings, region: String?, transport: (any AWSTransport)? = nil, isForDeletion: Bool = false,
        context: RunContext = .live, say: @escaping @Sendable (String) -> Void
    ) throws {
        aws = try AWSAccount(
            settings: settings, region: region, transport: transport, context: context, isForDeletion: isForDeletion,
            waiting: { refusal, pause in
                guard pause >= Self.minReportedDelay else { return }
                say("AWS: \(refusal.operation ?? "a call") is refused for now (\(refusal.code)), next try in \(pause.components.seconds) s")
            })
        self.context = context
        self.say = say
    }

    /// Number of calls per operation, keyed like `EC2.RunInstances`.
    public var calls: [String: Int]? { aws.calls }

    /// Reads all of a cluster's AWS resources and caches their IDs.
    func inventory(_ cluster: ClusterIdentity) async throws -> AWSInventory {
        let inventory = try await AWSInventory.read(cluster, aws)
        known.withLock { known in
            known.networks[cluster.uid] = NetworkIDs(inventory)
            // Instances outlive a type that AWS no longer describes.
            for instance in inventory.instances {
                guard let type = instance.instanceType, known.architectures[type] == nil else { continue }
                known.architectures[type] = instance.architecture.flatMap(Architecture.init(ec2:))
            }
            // Merge, so that a read that started before a machine was created doesn't drop its ID. Names are never reused.
            known.instances[cluster.uid, default: [:]].merge(inventory.living) { _, new in new }
        }
        return inventory
    }

    /// Returns the network's IDs, reading them if they aren't cached.
    func ids(_ cluster: ClusterIdentity) async throws -> NetworkIDs {
        if let ids = known.withLock({ $0.networks[cluster.uid] }), ids.vpc != nil { return ids }
        return NetworkIDs(try await inventory(cluster))
    }

    /// Returns a part of the network. EC2 lists new resources with a delay, so this polls for a while before giving up.
    /// - Throws: `.notFound`, with `what` as the part's name.
    func part<Value: Sendable>(
        _ what: String, of cluster: ClusterIdentity, _ choose: @escaping @Sendable (NetworkIDs) -> Value?
    ) async throws -> Value {
        if let known = choose(try await ids(cluster)) { return known }
        let found = try await context.poll(every: .seconds(2), for: Self.consistencyTimeout, onTransientError: { _ in }) {
            choose(NetworkIDs(try await self.inventory(cluster)))
        }
        guard let found else { throw Self.missing(what, cluster) }
        return found
    }

    /// Runs `work`, adding `address` to its errors and `doing` to AWS errors.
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
