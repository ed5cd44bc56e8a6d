import ClusterModel

/// A host client that checks the fence before every script, because it can't tell which scripts change something.
struct FencedHosts: HostAccess {
    let base: any HostAccess
    let fence: Fence

    func run(_ script: HostScript, on host: HostEndpoint, input: [UInt8], timeout: Duration) async throws -> HostResult {
        try await fence.acting(for: timeout) { try await base.run(script, on: host, input: input, timeout: timeout) }
    }

    func upload(_ content: HostFileContent, to path: String, mode: UInt16, on host: HostEndpoint, timeout: Duration) async throws {
        try await fence.acting(for: timeout) { try await base.upload(content, to: path, mode: mode, on: host, timeout: timeout) }
    }

    func relay(_ socket: RelayedSocket, to script: HostScript, on host: HostEndpoint, timeout: Duration) async throws -> HostResult {
        try await fence.acting(for: timeout) { try await base.relay(socket, to: script, on: host, timeout: timeout) }
    }

    func tunnel(to port: UInt16, on host: HostEndpoint) async throws -> UInt16? { try await base.tunnel(to: port, on: host) }
    func checkRoute(to port: UInt16, on host: HostEndpoint, isListening: Bool) async throws {
        try await base.checkRoute(to: port, on: host, isListening: isListening)
    }

    func login(to host: HostEndpoint) async throws -> HostEndpoint { try await base.login(to: host) }
    func close() async { await base.close() }
}
