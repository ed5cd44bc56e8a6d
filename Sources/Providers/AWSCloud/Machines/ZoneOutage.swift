import AWSAPI
import AWSRequests
import ClusterModel

/// During a zone outage, EC2 describes instances only by ID, and only those outside the affected zone.
extension AWSAccount {
    /// Returns all of a cluster's instances. Those in an unavailable zone have their tags but an unknown state.
    func instances(of cluster: ClusterIdentity) async throws -> [EC2.Instance] {
        do {
            return try await instances([AWSInventory.owned(cluster)])
        } catch let error as AWSError where error.mayBeOutage {
            guard let found = try? await instancesByZone(cluster) else { throw error }
            return found
        }
    }

    /// Queries each zone separately. Returns nil unless some zones respond and others don't. At least one machine is then unknown, so no
    /// plan is built from the tag listing, which may be incomplete.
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

    /// Returns the cluster's instances, reconstructed from their tags alone.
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
            // A machine's name ends with its zone's suffix and an ordinal, as in `1a-7`.
            guard let letter = instance.machineName?.split(separator: "-").dropLast().last?.last else { return nil }
            instance.placement = EC2.Placement(availabilityZone: "\(region)\(letter)")
            return instance
        }
    }
}

extension AWSError {
    /// True for server errors, except throttling, which EC2 also reports with status 503.
    fileprivate var mayBeOutage: Bool { status >= 500 && code != "RequestLimitExceeded" }
}
