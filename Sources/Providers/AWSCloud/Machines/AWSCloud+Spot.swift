import AWSAPI
import AWSRequests
import ClusterModel
import Synchronization

extension AWSCloud {
    /// Reports pools that mix CPU architectures, since pod images and a custom machine image may support only one. Call `cacheArchitectures`
    /// first.
    func mixedPoolProblems(_ spec: ClusterSpec) -> [String] {
        let architectures = known.withLock { $0.architectures }
        var problems: [String] = []
        for pool in spec.pools {
            guard let first = architectures[pool.instanceType] else { continue }
            for type in pool.otherInstanceTypes ?? [] {
                guard let other = architectures[type], other != first else { continue }
                problems.append(
                    "pool '\(pool.name)' needs types of one architecture: \(pool.instanceType) is \(first.ec2), \(type) is \(other.ec2)")
            }
        }
        return problems
    }

    /// Returns the cluster's worst-case machine counts, assuming that each missing machine of a multi-type pool gets the largest type. Those
    /// of a pool that may fall back aren't counted, because either quota can hold them.
    /// - Parameter own: the cluster's running machines.
    func worstCaseMachines(of spec: ClusterSpec, having own: [InstanceKind: Int]) async throws -> [InstanceKind: Int] {
        var plain = spec
        func hasChoice(_ pool: PoolSpec) -> Bool { pool.instanceTypes.count > 1 || pool.fallsBackToOnDemand }
        plain.pools.removeAll(where: hasChoice)
        var machines = Self.machines(of: plain)
        for pool in spec.pools where hasChoice(pool) {
            var lacking = pool.count
            for type in pool.instanceTypes {
                let kind = InstanceKind(type: type, isSpot: pool.spot)
                let uncounted: Int = own[kind, default: 0] - machines[kind, default: 0]
                let there: Int = min(lacking, max(0, uncounted))
                machines[kind, default: 0] += there
                lacking -= there
            }
            guard lacking > 0, !pool.fallsBackToOnDemand else { continue }
            let sizes = try await processors(of: Set(pool.instanceTypes))
            let largest: String? = pool.instanceTypes.max { sizes[$0, default: 0] < sizes[$1, default: 0] }
            machines[InstanceKind(type: largest ?? pool.instanceType, isSpot: pool.spot), default: 0] += lacking
        }
        return machines
    }

    /// Returns a warning about pools whose machines AWS can reclaim.
    func spotWarnings(_ spec: ClusterSpec) -> [String] {
        let pools = spec.pools.filter { $0.spot && $0.count > 0 }
        guard !pools.isEmpty else { return [] }
        let names = pools.map { "'\($0.name)'" }.joined(separator: ", ")
        let workers = spec.pools.filter { $0.count > 0 }
        let all = pools.count == workers.count ? ", which is every worker," : ""
        return [
            "the machines of \(names)\(all) are spot instances: AWS may reclaim each with two minutes' notice"
        ]
    }
}

extension AWSError {
    /// Returns an explanation of the error, or nil if it is unrelated to spot instances.
    func spotError(type: String, zone: String) -> SlipwayError? {
        let doing = "requesting a spot instance"
        switch code {
        case "InsufficientInstanceCapacity", "UnfulfillableCapacity", "SpotMaxPriceTooLow", "CapacityNotAvailable":
            return SlipwayError(
                .failed, doing: doing, cause: "AWS has no \(type) to spare in \(zone) now: \(self)",
                hint: "try again later, or give the pool otherInstanceTypes, other zones, or onDemandFallback: true")
        case "Unsupported", "InsufficientFreeAddressesInSubnet":
            return SlipwayError(
                .failed, doing: doing, cause: "AWS cannot launch a \(type) in \(zone): \(self)",
                hint: "give the pool other types or other zones")
        case "MaxSpotInstanceCountExceeded", "MaxSpotFleetRequestCountExceeded", "VcpuLimitExceeded":
            return SlipwayError(
                .failed, doing: doing, cause: "the account may not have more spot instances of the family of \(type): \(self)",
                hint: "ask for more in Service Quotas (EC2, All ... Spot Instance Requests), or give the pool spot: false")
        case _ where code.contains("ServiceLinkedRole"):
            return SlipwayError(
                .failed, doing: doing,
                cause: "the account has no role for spot instances yet, and these credentials may not create it: \(self)",
                hint: "once for the account: aws iam create-service-linked-role --aws-service-name spot.amazonaws.com")
        default: return nil
        }
    }
}

extension EC2.InstanceMarketOptionsRequest {
    /// Creates a one-time request. A reclaimed machine is replaced by a new one with a new name.
    init(_ market: MachineMarket) {
        switch market {
        case .spot:
            self.init(
                marketType: "spot",
                spotOptions: EC2.SpotMarketOptions(instanceInterruptionBehavior: "terminate", spotInstanceType: "one-time"))
        }
    }
}

extension EC2.Instance {
    var market: MachineMarket? { instanceLifecycle == "spot" ? .spot : nil }
}
