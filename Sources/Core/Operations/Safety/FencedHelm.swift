import ClusterModel

/// Runs Helm only while the cluster's lock is held.
struct FencedHelm: HelmAccess {
    let base: any HelmAccess
    let fence: Fence

    /// Helm may wait several times, so even a short timeout doesn't bound it.
    private static let minimumTime = Duration.seconds(600)

    func majorVersion() async throws -> Int { try await base.majorVersion() }

    func run(_ command: HelmCommand, against endpoint: APIEndpoint) async throws -> [UInt8] {
        let time = max(command.timeout, Self.minimumTime)
        return try await fence.acting(for: time) { try await base.run(command, against: endpoint) }
    }
}
