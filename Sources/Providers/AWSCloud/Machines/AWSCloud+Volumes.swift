import AWSAPI
import AWSRequests
public import ClusterModel

/// Volumes of PersistentVolumeClaims. Controllers tag them with the cluster's name, which isn't unique, and with its uid if configured to.
/// Only the uid proves ownership.
extension AWSCloud {
    public func volumes(_ cluster: ClusterIdentity) async throws -> [VolumeRecord] {
        try await at(Address(.cluster, cluster.name), doing: "looking for its volumes") {
            try await withChildTasks { tasks in
                let named = tasks.start {
                    try await self.volumes([AWSInventory.filter("tag:\(AWSTags.kubernetesClusterKey(cluster.name))", "owned")])
                }
                let owned = tasks.start { try await self.volumes([AWSInventory.owned(cluster)]) }
                let all = Dictionary(
                    try await (named.value + owned.value).compactMap { volume in volume.volumeId.map { ($0, volume) } },
                    uniquingKeysWith: { first, _ in first })
                return all.sorted { $0.key < $1.key }.compactMap { id, volume in
                    let tags = AWSTags.read(volume.tags)
                    // Root volumes are deleted with their machines.
                    guard tags[AWSTags.machine] == nil else { return nil }
                    let claim = tags["kubernetes.io/created-for/pvc/name"].map { name in
                        [tags["kubernetes.io/created-for/pvc/namespace"], name].compactMap { $0 }.joined(separator: "/")
                    }
                    return VolumeRecord(id: id, gibibytes: volume.size ?? 0, claim: claim, isOwned: tags[Tag.clusterUID] == cluster.uid)
                }
            }
        }
    }

    public func deleteVolume(_ cluster: ClusterIdentity, id: String) async throws {
        let doing = "deleting the volume"
        try await at(Address(.volume, id), doing: doing) {
            let seen = try await AWSInventory.missing("InvalidVolume.NotFound") {
                try await self.aws.pages(EC2.DescribeVolumesRequest(volumeIds: [id])).flatMap(\.volumes).first
            }
            guard let seen else { return }
            guard AWSTags.read(seen.tags)[Tag.clusterUID] == cluster.uid else {
                throw SlipwayError(
                    .refused, doing: doing, cause: "the volume is not tagged with the cluster's uid, \(cluster.uid)",
                    hint: "the volume is left alone; to see who owns it: aws ec2 describe-volumes --volume-ids \(id)")
            }
            try await unlessDone("InvalidVolume.NotFound") { _ = try await aws.send(EC2.DeleteVolumeRequest(volumeId: id)) }
        }
    }

    private func volumes(_ filters: [EC2.Filter]) async throws -> [EC2.Volume] {
        try await aws.pages(EC2.DescribeVolumesRequest(filters: filters)).flatMap(\.volumes)
    }
}
