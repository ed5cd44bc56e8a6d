import ClusterModel
import SimulatedCloud

/// Simulated machines whose responses pass through a closure, which may replace them.
struct AlteredHosts: HostAccess {
    struct Request: Sendable {
        var machine: String
        /// The script's name, or nil for an upload.
        var name: HostScript.Name?
        /// The script, or the path of an upload.
        var script: String
        /// The script's input, or the content of an upload.
        var input: [UInt8]

        var isProbe: Bool { if case .probe? = name { true } else { false } }
    }

    let simulator: Simulator
    let alter: @Sendable (Request, HostResult) throws -> HostResult

    func run(_ script: HostScript, on host: HostEndpoint, input: [UInt8], timeout: Duration) async throws -> HostResult {
        let result = try await simulator.run(script, on: host, input: input, timeout: timeout)
        return try alter(Request(machine: host.machine, name: script.name, script: script.text, input: input), result)
    }

    func upload(_ content: HostFileContent, to path: String, mode: UInt16, on host: HostEndpoint, timeout: Duration) async throws {
        try await simulator.upload(content, to: path, mode: mode, on: host, timeout: timeout)
        let bytes: [UInt8] = if case .bytes(let bytes) = content { bytes } else { [] }
        _ = try alter(Request(machine: host.machine, script: path, input: bytes), HostResult(printing: ""))
    }

    func close() async {}
}
