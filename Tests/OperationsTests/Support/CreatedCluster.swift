import ClusterModel
import SimulatedCloud
import StateStore
import TestSupport

/// A cluster that is created once, on first use, and copied for each test.
struct CreatedCluster: Sendable {
    private let made: Task<(simulator: Simulator, files: FolderCopy), any Error>

    /// - Parameters:
    ///   - versions: The releases that the asset source offers.
    ///   - change: Extra setup that runs after the cluster is created.
    init(
        _ cluster: Cluster = Fixtures.cluster(), provider: CloudProvider = .local, versions: [KubernetesVersion] = [Fixtures.version],
        then change: @escaping @Sendable (Harness) async throws -> Void = { _ in }
    ) {
        made = Task {
            try await Harness.with(simulator: Simulator(provider: provider, isIsolated: true, versions: versions)) { harness in
                _ = try await harness.create(cluster)
                harness.simulator.network(try await harness.uid) { $0.deploy("shop", replicas: 2) }
                try await change(harness)
                return (simulator: Simulator(copying: harness.simulator), files: try FolderCopy(of: harness.folder))
            }
        }
    }

    /// The simulator as it was right after the cluster was created.
    var simulator: Simulator {
        get async throws { try await made.value.simulator }
    }

    /// Runs `body` on a copy of the cluster.
    /// - Parameter updatesStoreTag: Whether to point the network's store tag at the copy's own store.
    func copy<Result>(updatesStoreTag: Bool = false, _ body: (Harness) async throws -> Result) async throws -> Result {
        let made = try await made.value
        return try await Harness.with(simulator: Simulator(copying: made.simulator)) { harness in
            try made.files.write(to: harness.folder)
            if updatesStoreTag { harness.simulator.network(try await harness.uid) { $0.tags[Tag.store] = harness.store.location } }
            return try await body(harness)
        }
    }
}
