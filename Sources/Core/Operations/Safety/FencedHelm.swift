import ClusterModel

/// Runs Helm only while the cluster's lock is held.
struct FencedHelm: HelmAccess {
    let base: any HelmAccess
    let fence: Fence

    func majorVersion() async throws -> Int { try await base.majorVersion() }

    func run(_ command: HelmCommand, against endpoint: APIEndpoint) async throws -> [UInt8] {
        // Helm may wait several times, so even a short timeout doesn't bound it.
        try await fence.acting(for: max(command.timeout, .seconds(600))) { try await base.run(command, against: endpoint) }
    }
}
