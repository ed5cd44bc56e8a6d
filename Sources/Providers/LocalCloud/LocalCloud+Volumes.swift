public import ClusterModel
import Glibc
import HostFiles

/// Volumes of a cluster's claims: folders of one folder of this host that all of its machines have. They stay when machines go, and when
/// the cluster does.
extension LocalCloud {
    public func volumes(_ cluster: ClusterIdentity) async throws -> [VolumeRecord] {
        let folder = records.volumes(cluster.uid)
        var volumes: [VolumeRecord] = []
        for name in try disk.list(folder) where !name.hasPrefix(".") {
            let used = try await Tool.output("du", ["-sk", "\(folder)/\(name)"], doing: "measuring the volume \(name)")
            let kibibytes = Int(used.prefix { $0.isNumber }) ?? 0
            // As the provisioner names them: VOLUME_NAMESPACE_CLAIM.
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
            // It must be one of them, whatever it is called.
            guard try disk.list(folder).contains(id) else { return }
            try await Tool.remove("\(folder)/\(id)")
            removeEmptyVolumes(cluster)
        }
    }

    /// The cluster's folder of volumes when none is in it, and that of all clusters.
    func removeEmptyVolumes(_ cluster: ClusterIdentity) {
        if rmdir(records.volumes(cluster.uid)) == 0 { rmdir(records.allVolumes) }
    }
}
