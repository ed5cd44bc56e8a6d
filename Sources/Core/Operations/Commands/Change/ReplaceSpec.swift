public import ClusterModel
import Planning
import SpecFormat
import StateStore

/// Stores a new spec for an existing cluster, without changing any machine.
public struct ReplaceSpec: Sendable {
    private let context: OperationContext

    public init(_ context: OperationContext) { self.context = context }

    /// Stores the spec and returns the differences, which are empty if it is unchanged.
    /// - Parameters:
    ///   - basis: the stored spec that the new one was derived from. If that has changed since, nothing is stored.
    ///   - opensToWorld: whether the new spec may open the cluster to the whole internet.
    public func callAsFunction(_ cluster: Cluster, basis: Cluster? = nil, opensToWorld: Bool = false) async throws -> [Reason] {
        _ = try await context.recoveredState(of: cluster.name)
        return try await context.locked(cluster.name, "replace") { session in
            let stored = try await session.known().desired
            if let basis, basis != stored {
                throw SlipwayError(
                    .tryAgain, at: Address(.cluster, cluster.name), doing: "storing the spec",
                    cause: "another command changed it in the meantime: "
                        + SpecDiff.differences(old: basis, new: stored).map(\.description).joined(separator: "; "),
                    hint: "review it with: \(slipway: "get spec \(cluster.name)"), then run the same command again")
            }
            try OpenToWorld.check(cluster, stored: stored, allowed: opensToWorld)
            let versioned = try await context.versioningSecretFiles(in: cluster.merged(with: stored))
            let cluster = try await context.identifyingMovedHosts(in: versioned, state: try await session.known())
            try await ImageStore(cluster.name, in: context.store).check(cluster, stored: stored)
            try Planner.checkUnchangeable(try await session.known(), desired: cluster)
            // A spec that a preview stored is no different, but its content is still missing.
            try await context.saveSecretFiles(of: cluster, in: session)
            let differences = SpecDiff.differences(old: stored, new: cluster)
            guard !differences.isEmpty else { return [] }
            try await session.note(.specPending, in: context.store)
            try await session.record(.desired(cluster))
            try await context.recordOrigin(in: session)
            return differences
        }
    }
}
