import ClusterModel
import StateStore

/// The applications that were running when the cluster was stopped. A stopped cluster can't be asked, so the store keeps them for `start`.
enum StoppedApplications {
    static func read(for state: ClusterState, in store: any StateStore) async throws -> Set<Application> {
        Set(try await ClusterMetadata.read(for: state, in: store).stoppedApplications ?? [])
    }

    /// Call this before the first machine stops.
    static func record(_ seen: Observation, for state: ClusterState, in store: any StateStore) async throws {
        // A stop that is resumed no longer sees the applications that it has already taken down.
        let isPartlyStopped = seen.cloud.machines.contains { $0.status == .stopped }
        try await ClusterMetadata.update(for: state, in: store) { notes in
            let all = (seen.runningApplications ?? []).union(isPartlyStopped ? notes.stoppedApplications ?? [] : [])
            notes.stoppedApplications = all.isEmpty ? nil : all.sorted()
        }
    }

    /// Call this once the cluster is back, so that a later `start` isn't blamed for an application that has failed since.
    static func forget(for state: ClusterState, in store: any StateStore) async throws {
        try await ClusterMetadata.update(for: state, in: store) { $0.stoppedApplications = nil }
    }
}
