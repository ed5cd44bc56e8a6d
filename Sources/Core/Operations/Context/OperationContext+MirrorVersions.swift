import ClusterModel
import SpecFormat

extension OperationContext {
    /// Returns the spec with the component versions that its asset source now holds for its Kubernetes release.
    ///
    /// If the source can't be reached, the recorded versions stay: most changes need no asset, and the others report the source themselves.
    /// - Parameter state: nil for a cluster that doesn't exist yet.
    func readingMirrorVersions(of cluster: Cluster, state: ClusterState?) async throws -> Cluster {
        guard let release = cluster.spec.kubernetesVersion else { return cluster }
        var assets = cluster.spec.assets
        // Machines keep the versions of their own release, even if an upgrade changes the source.
        if let stored = state?.desired { assets.keepVersions(of: stored.spec) }
        var releases = [release]
        // An upgrade first updates the machines on their current release, and must do the same there as an update would.
        if let stored = state?.desired.spec, let current = stored.kubernetesVersion, current != release,
            stored.assets.source == assets.source
        {
            releases.append(current)
        }
        for release in releases {
            do {
                let source = try infrastructure(cluster.spec.cloud.place).assets(assets.source, .host)
                let listed = try await RunContext.waiting { try await source.versions(for: release) }
                try listed?.checkSupported(for: release, in: source.name, pins: cluster.spec.components)
                assets.record(listed, for: release)
            } catch let error as SlipwayError where error.code == .unreachable {
                // The recorded versions stay.
            }
        }
        // Prune only along with another change, or the first update after an upgrade would have something to do.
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

extension MirrorVersions {
    /// A mirror must meet the same minimum versions as a pin, except where a pin replaces its version.
    func checkSupported(for release: KubernetesVersion, in source: String, pins: ComponentsSpec?) throws {
        let listed = ["etcd": etcd, "containerd": containerd, "runc": runc, "cniPlugins": cniPlugins]
        for (name, pin) in ComponentsSpec.all where pins?[keyPath: pin]?.version == nil {
            guard let version = listed[name] ?? nil, let oldest = ComponentsSpec.oldestVersion(of: name), version < oldest else { continue }
            throw SlipwayError(
                .failed, doing: "reading \(release.tag)/components.json of \(source)", cause: "\(name) \(version) is too old",
                hint: "add \(name) \(oldest) or later to the mirror, and list it in that file")
        }
    }
}
