import ClusterModel

/// A host client that limits how much of a machine's output reaches parsers, messages and logs.
struct LimitedHosts: HostAccess {
    /// The longest real output is the journal for a report.
    static let outputLimit = 2 << 20
    /// Messages quote the error output, and its end has the cause.
    static let errorLimit = 8 << 10

    let base: any HostAccess

    func run(_ script: HostScript, on host: HostEndpoint, input: [UInt8], timeout: Duration) async throws -> HostResult {
        try await Self.limited(base.run(script, on: host, input: input, timeout: timeout), from: host)
    }

    func relay(_ socket: RelayedSocket, to script: HostScript, on host: HostEndpoint, timeout: Duration) async throws -> HostResult {
        try await Self.limited(base.relay(socket, to: script, on: host, timeout: timeout), from: host)
    }

    private static func limited(_ result: HostResult, from host: HostEndpoint) throws -> HostResult {
        guard result.output.count <= outputLimit else {
            throw SlipwayError(
                .failed, at: Address(.host, host.machine), doing: "running a script",
                cause: "it printed more than \(outputLimit >> 20) MiB", hint: "check what the machine runs, or replace it")
        }
        guard result.errorOutput.count > errorLimit else { return result }
        // Keep only whole lines, because redaction doesn't recognize a part of a secret.
        let lines = result.errorOutput.suffix(errorLimit).drop(while: { $0 != UInt8(ascii: "\n") }).dropFirst()
        return HostResult(exitStatus: result.exitStatus, output: result.output, errorOutput: Array(lines))
    }

    func upload(_ content: HostFileContent, to path: String, mode: UInt16, on host: HostEndpoint, timeout: Duration) async throws {
        try await base.upload(content, to: path, mode: mode, on: host, timeout: timeout)
    }

    func tunnel(to port: UInt16, on host: HostEndpoint) async throws -> UInt16? { try await base.tunnel(to: port, on: host) }
    func checkRoute(to port: UInt16, on host: HostEndpoint, isListening: Bool) async throws {
        try await base.checkRoute(to: port, on: host, isListening: isListening)
    }

    func login(to host: HostEndpoint) async throws -> HostEndpoint { try await base.login(to: host) }
    func close() async { await base.close() }
}
