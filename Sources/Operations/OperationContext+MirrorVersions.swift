import ClusterModel

extension OperationContext {
    /// The spec with the component versions that its asset source now holds for its Kubernetes release.
    ///
    /// If the source can't be reached, the recorded versions stay: most changes need no asset, and the others report the source themselves.
    /// - Parameter state: nil for a cluster that doesn't exist yet.
    func readingMirrorVersions(of cluster: Cluster, state: ClusterState?) async throws -> Cluster {
        guard let release = cluster.spec.kubernetesVersion else { return cluster }
        var assets = cluster.spec.assets
        // Machines keep the versions of their own release, also when the source changes with an upgrade.
        if let stored = state?.desired { assets.keepVersions(of: stored.spec) }
        do {
            let source = try infrastructure(cluster.spec.cloud.place).assets(assets.source, .host)
            assets.record(try await RunContext.waiting { try await source.versions(for: release) }, for: release)
        } catch let error as SlipwayError where error.code == .unreachable {
            // The recorded versions stay.
        }
        // Only together with another change: otherwise the first update after an upgrade would have something to do.
        if let state, assets != state.desired.spec.assets {
            let inUse = Set((state.machines.values.compactMap { state.version(of: $0) } + [release]).map { "\($0)" })
            let kept = assets.mirrorVersions?.filter { inUse.contains($0.key) } ?? [:]
            assets.mirrorVersions = kept.isEmpty ? nil : kept
        }
        var cluster = cluster
        cluster.spec.assets = assets
        return cluster
    }
}
