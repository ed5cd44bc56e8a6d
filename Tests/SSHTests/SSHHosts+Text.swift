import ClusterModel
import SSH

extension SSHHosts {
    /// Runs shell text, because the name of a script means nothing to a real server.
    func run(_ text: String, on host: HostEndpoint, input: [UInt8] = [], timeout: Duration = .seconds(60)) async throws -> HostResult {
        try await run(HostScript(.provider, text), on: host, input: input, timeout: timeout)
    }
}
