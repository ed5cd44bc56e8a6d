import AWSAPI
import AWSRequests
import ClusterModel

/// Applies changes of a pool's tags to its instances, root volumes and network interfaces. Each instance lists the keys that it got from
/// its pool, and the workers' group has a fingerprint of each pool's tags, which the plan compares.
extension NetworkBuilder {
    /// - Parameter isForced: whether the cluster's tags were just rewritten, which may have overwritten a pool's values.
    func changePoolTags(isForced: Bool) async throws {
        let tracked = found.trackedList(AWSTags.poolTags)
        guard tracked != TrackedList(desired.poolTagList) || isForced && !desired.poolTags.isEmpty else { return }
        try await trackingChange(AWSTags.poolTags, desired.poolTagList) {
            let living = found.instances.filter { $0.status != .terminated }
            for (pool, instances) in Dictionary(grouping: living, by: { AWSTags.read($0.tags)[Tag.pool] ?? "" }) {
                try await retag(instances, of: pool)
            }
        }
    }

    private func retag(_ instances: [EC2.Instance], of pool: String) async throws {
        let wanted = desired.poolTags[pool] ?? [:]
        let known = Set(instances.flatMap { TrackedList(AWSTags.ownKeys, ec2: $0.tags).items }).union(wanted.keys)
        guard !known.isEmpty else { return }
        let filters = [AWSInventory.owned(request.cluster), AWSInventory.filter("tag:\(Tag.pool)", pool)]
        let volumes: [EC2.Volume] = try await aws.pages(EC2.DescribeVolumesRequest(filters: filters)).flatMap(\.volumes)
        let interfaces = try await aws.pages(EC2.DescribeNetworkInterfacesRequest(filters: filters)).flatMap(\.networkInterfaces)
        let machines = instances.compactMap(\.instanceId)
        let others =
            volumes.filter { $0.state != "deleting" && $0.state != "deleted" }.compactMap(\.volumeId)
            + interfaces.compactMap(\.networkInterfaceId)
        // A key that the pool no longer overrides gets the cluster's value again.
        let values = desired.tags.filter { known.contains($0.key) }.merging(wanted) { _, own in own }
        let gone = known.filter { values[$0] == nil }.sorted().map { EC2.Tag(key: $0) }
        try await tag(machines, [AWSTags.ownKeys: TrackedList(Array(known)).ec2Text])
        for batch in (machines + others).batches(of: 200) where !gone.isEmpty {
            _ = try await aws.send(EC2.DeleteTagsRequest(resources: batch, tags: gone))
        }
        try await tag(machines + others, values)
        try await tag(machines, [AWSTags.ownKeys: TrackedList(Array(wanted.keys)).ec2Text])
    }

    private func tag(_ ids: [String], _ tags: [String: String]) async throws {
        for batch in ids.batches(of: 200) where !tags.isEmpty {
            _ = try await aws.send(EC2.CreateTagsRequest(resources: batch, tags: AWSTags.ec2(tags)))
        }
    }
}

extension DesiredAWSNetwork {
    /// The items of the list `AWSTags.poolTags`, each `POOL=FINGERPRINT`.
    var poolTagList: [String] { poolTags.map { "\($0)=\(AWSNetworkPart.fingerprint(of: $1))" } }
}

extension AWSInventory {
    /// The fingerprints of the pools' tags, by pool.
    var poolTagFingerprints: [String: String] {
        let tracked = trackedList(AWSTags.poolTags)
        var fingerprints: [String: String] = [:]
        for parts in tracked.items.map({ $0.split(separator: "=") }) where parts.count == 2 {
            fingerprints[String(parts[0])] = tracked.isSettled ? String(parts[1]) : TrackedList.changing
        }
        return fingerprints
    }
}
