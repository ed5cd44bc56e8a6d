public import ClusterModel
import Glibc
import HostFiles

/// Volumes of PersistentVolumeClaims, stored as subfolders of a host folder that all the cluster's machines mount. They outlive both the
/// machines and the cluster.
extension LocalCloud {
    public func volumes(_ cluster: ClusterIdentity) async throws -> [VolumeRecord] {
        let folder = records.volumes(cluster.uid)
        var volumes: [VolumeRecord] = []
        for name in try disk.list(folder) where !name.hasPrefix(".") {
            let used = try await Tool.output("du", ["-sk", "\(folder)/\(name)"], doing: "measuring the volume \(name)")
            let kibibytes = Int(used.prefix { $0.isNumber }) ?? 0
            // The provisioner names folders VOLUME_NAMESPACE_CLAIM.
            let claim = name.split(separator: "_", maxSplits: 2).dropFirst()
            volumes.append(
                VolumeRecord(
                    id: name, gibibytes: (kibibytes + (1 << 20) - 1) >> 20, claim: claim.count == 2 ? claim.joined(separator: "/") : nil,
                    isOwned: true, folder: folder))
        }
        return volumes
    }

    public func deleteVolume(_ cluster: ClusterIdentity, id: String) async throws {
        try await at(Address(.volume, id), doing: "deleting the volume") {
            let folder = records.volumes(cluster.uid)
            // Accept only an actual entry of the folder, whatever the ID contains.
            guard try disk.list(folder).contains(id) else { return }
            try await Tool.remove("\(folder)/\(id)")
            removeEmptyVolumes(cluster)
        }
    }

    /// Removes the cluster's volume folder and then its parent, if they are empty.
    func removeEmptyVolumes(_ cluster: ClusterIdentity) {
        if rmdir(records.volumes(cluster.uid)) == 0 { rmdir(records.allVolumes) }
    }
}
