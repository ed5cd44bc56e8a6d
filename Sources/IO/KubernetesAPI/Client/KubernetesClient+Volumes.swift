public import ClusterModel
import Synchronization

extension KubernetesClient {
    /// All persistent volumes at one resource version.
    struct VolumeList: Sendable {
        var version: String?
        var byName: [String: VolumeObject]
    }

    public func boundVolumes(among nodes: [NodeObservation]) async throws -> [BoundVolume] {
        try await reporting("listing the volumes") {
            var reach = VolumeReach(among: nodes)
            return try await volumes().compactMap { $0.bound(in: &reach) }
        }
    }

    /// Every drain checks the volumes, and the API can't select them by node. A list of several pages is therefore read once, and then
    /// brought up to date with a watch.
    private func volumes() async throws -> [VolumeObject] {
        if var known = knownVolumes.withLock({ $0 }), let version = known.version,
            let changes = try await changes(to: VolumeObject.self, at: APIPath.volumes, since: version)
        {
            for name in changes.deleted { known.byName[name] = nil }
            for volume in changes.changed { known.byName[volume.metadata.name] = volume }
            known.version = changes.version
            // This may replace the newer list of a concurrent call, whose changes the next watch then reports again.
            knownVolumes.withLock { [known] in $0 = known }
            return known.byName.sorted { $0.key < $1.key }.map(\.value)
        }
        let (items, version) = try await versionedList(APIRequest(.get, APIPath.volumes)) { (volume: VolumeObject) in volume }
        knownVolumes.withLock {
            $0 = items.count > Self.pageSize ? VolumeList(version: version, byName: items.keyed(by: \.metadata.name)) : nil
        }
        return items
    }
}
