public import ClusterModel
import StateStore

/// A Kubernetes release on a command line, where a minor release stands for its newest patch.
public enum ReleaseChoice: Sendable, Equatable {
    case exact(KubernetesVersion)
    case newestPatch(minor: Int)

    /// Parses `1.35.6` or `1.35`, with an optional `v`.
    public init?(_ text: String) {
        if let version = KubernetesVersion(text) {
            self = .exact(version)
        } else if let version = KubernetesVersion(text + ".0"), version.major == 1 {
            self = .newestPatch(minor: version.minor)
        } else {
            return nil
        }
    }

    /// - Throws: `.unreachable` if the source can't be reached, or has no patch of the minor release.
    public func version(in source: any AssetSource) async throws -> KubernetesVersion {
        switch self {
        case .exact(let version): return version
        case .newestPatch(let minor):
            if let version = try await RunContext.waiting({ try await source.newestVersion(ofMinor: minor) }) { return version }
            throw SlipwayError(
                .unreachable, doing: "choosing the Kubernetes release", cause: "\(source.name) has no release 1.\(minor)",
                hint: "choose another release, or another assets.source")
        }
    }

    /// Returns the release for a create. A rerun keeps the one that was stored, even if a newer patch has come out.
    public func version(toCreate cluster: Cluster, context: OperationContext) async throws -> KubernetesVersion {
        if try await !CreateCluster(context).isNeeded(for: cluster.name),
            let stored = try await context.store.readState(cluster.name)?.desired.spec.kubernetesVersion,
            self == .newestPatch(minor: stored.minor)
        {
            return stored
        }
        return try await version(in: context.infrastructure(cluster.spec.cloud.place).assets(cluster.spec.assets.source, .host))
    }

    /// Returns the target of an upgrade.
    /// - Parameter assets: the source to ask, or nil for that of the spec.
    public func version(toUpgrade name: String, assets: String?, context: OperationContext) async throws -> KubernetesVersion {
        if case .exact(let version) = self { return version }
        let state = try await context.recoveredState(of: name)
        return try await version(in: context.infrastructure(state.place).assets(assets ?? state.desired.spec.assets.source, .host))
    }
}
