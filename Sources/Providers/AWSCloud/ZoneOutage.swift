import AWSAPI
import AWSRequests
import ClusterModel

/// While a zone is out, EC2 answers only requests for instances that name ids, and none of that zone.
extension AWSAccount {
    /// All instances of a cluster. Those of a zone that is out have their tags, and an unknown state.
    func instances(of cluster: ClusterIdentity) async throws -> [EC2.Instance] {
        do {
            return try await instances([AWSInventory.owned(cluster)])
        } catch let error as AWSError where error.mayBeOutage {
            guard let found = try? await instancesByZone(cluster) else { throw error }
            return found
        }
    }

    /// Nil unless some zones answer and others do not. So one machine at least is unknown, and no plan is made from a list of tags,
    /// which may lack some.
    private func instancesByZone(_ cluster: ClusterIdentity) async throws -> [EC2.Instance]? {
        let zones = Dictionary(grouping: try await tagged(cluster), by: { $0.zone })
        var answered: [EC2.Instance] = []
        var silent: [EC2.Instance] = []
        for listed in zones.values {
            do {
                let request = EC2.DescribeInstancesRequest(instanceIds: listed.compactMap(\.instanceId))
                answered += try await pages(request).flatMap(\.reservations).flatMap(\.instances)
            } catch let error as AWSError where error.mayBeOutage {
                silent += listed
            }
        }
        return answered.isEmpty || silent.isEmpty ? nil : answered + silent
    }

    /// The cluster's machines, as far as their tags tell of them.
    private func tagged(_ cluster: ClusterIdentity) async throws -> [EC2.Instance] {
        let owned = [
            AWSInventory.filter("resource-type", "instance"), AWSInventory.filter("key", ClusterModel.Tag.clusterUID),
            AWSInventory.filter("value", cluster.uid),
        ]
        let ids = try await pages(EC2.DescribeTagsRequest(filters: owned)).flatMap(\.tags).compactMap(\.resourceId)
        var tags: [String: [EC2.Tag]] = [:]
        for some in ids.batches(of: 100) {
            let request = EC2.DescribeTagsRequest(filters: [EC2.Filter(name: "resource-id", values: some)])
            for tag in try await pages(request).flatMap(\.tags) {
                tags[tag.resourceId ?? "", default: []].append(EC2.Tag(key: tag.key, value: tag.value))
            }
        }
        return ids.compactMap { id -> EC2.Instance? in
            var instance = EC2.Instance(instanceId: id, tags: tags[id] ?? [])
            // A machine's name ends with its zone's end and an ordinal: `1a-7`.
            guard let letter = instance.machineName?.split(separator: "-").dropLast().last?.last else { return nil }
            instance.placement = EC2.Placement(availabilityZone: "\(region)\(letter)")
            return instance
        }
    }
}

extension AWSError {
    /// EC2 says with status 503, too, that too much is asked for.
    fileprivate var mayBeOutage: Bool { status >= 500 && code != "RequestLimitExceeded" }
}
