import AWSAPI
import AWSRequests
public import ClusterModel
import Synchronization

/// The zones, instance types and images that AWS offers. It publishes neither its stock nor withdrawals in advance.
extension AWSCloud {
    public func shortages(of kinds: [MachineKind], in spec: Cluster) async throws -> [Shortage] {
        try await at(Address(.cluster, spec.name), doing: provider.traits.checkingOffers) { () async throws -> [Shortage] in
            let usable = try await zoneStates().filter { $0.value == "available" }.keys.sorted()
            let offered = try await offerings(of: Set(kinds.map(\.instanceType)).sorted())
            var imageProblems: [MachineKind: String?] = [:]
            var shortages: [Shortage] = []
            for kind in kinds {
                guard usable.contains(kind.zone) else {
                    let cause = "\(aws.region) has no zone \(kind.zone) that is available (it has \(usable.joined(separator: ", ")))"
                    shortages.append(Shortage(.unavailable, of: kind, cause, hint: "change the zones of the control plane and the pools"))
                    continue
                }
                guard offered[kind.instanceType]?.contains(kind.zone) == true else {
                    let hint: Advice = "choose another instanceType or zone: \(slipway: "get instance-types --cloud aws")"
                    shortages.append(Shortage(.unavailable, of: kind, "\(kind.zone) has no \(kind.instanceType)", hint: hint))
                    continue
                }
                // An image is the same in every zone.
                let key = MachineKind(kind.instanceType, in: "", image: kind.image)
                if imageProblems[key] == nil { imageProblems[key] = .some(try await imageProblem(for: kind, of: spec)) }
                guard let cause = imageProblems[key] ?? nil else { continue }
                let hint: Advice = "name another image: \(slipway: "set cluster \(spec.name) cloud.aws.image=ami-ID")"
                shortages.append(Shortage(.unavailable, of: kind, isOfImage: true, cause, hint: hint))
            }
            return shortages
        }
    }

    /// An instance keeps its volume, and the caller compares the architectures.
    public func obstacle(toResizing machine: String, of cluster: ClusterIdentity, to instanceType: String) -> Obstacle? { nil }

    func zoneStates() async throws -> [String: String] {
        if let zones = known.withLock({ $0.zones }) { return zones }
        var zones: [String: String] = [:]
        for zone in try await aws.send(EC2.DescribeAvailabilityZonesRequest()).availabilityZones {
            zones[zone.zoneName ?? ""] = zone.state ?? ""
        }
        known.withLock { [zones] in $0.zones = zones }
        return zones
    }

    /// Returns the zones that offer each type.
    private func offerings(of types: [String]) async throws -> [String: [String]] {
        let request = EC2.DescribeInstanceTypeOfferingsRequest(
            filters: [EC2.Filter(name: "instance-type", values: types)], locationType: "availability-zone")
        let offers = try await aws.pages(request).flatMap(\.instanceTypeOfferings)
        return Dictionary(grouping: offers) { $0.instanceType ?? "" }.mapValues { $0.compactMap(\.location) }
    }

    private func imageProblem(for kind: MachineKind, of cluster: Cluster) async throws -> String? {
        let named = kind.image.flatMap { AWSImage($0) }
        let problem = try await imageProblem(named, debian: AWSImage.debianRelease, for: kind.instanceType)
        guard named == nil, problem != nil else { return problem }
        // An existing cluster may be pinned to an older Debian release. Check that only now, because it costs a call.
        let filters = [AWSInventory.filter("tag:\(Tag.cluster)", cluster.name)]
        let groups = try await aws.pages(EC2.DescribeSecurityGroupsRequest(filters: filters)).flatMap(\.securityGroups)
        let workers = groups.filter { $0.groupName?.hasSuffix("-\(MachineRole.worker.groupName)") == true }
        guard let kept = workers.map(\.debian).min() else { return problem }
        return try await imageProblem(nil, debian: kept, for: kind.instanceType)
    }

    private func imageProblem(_ named: AWSImage?, debian: Int, for type: String) async throws -> String? {
        do {
            _ = try await image(named, debian: debian, for: type)
            return nil
        } catch let error as SlipwayError where error.code == .refused {
            return error.cause
        }
    }
}
