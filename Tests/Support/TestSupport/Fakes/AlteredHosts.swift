public import ClusterModel

/// Machines whose responses pass through a closure, which may replace them.
public struct AlteredHosts: HostAccess {
    public struct Request: Sendable {
        public var machine: String
        /// The script's name, or nil for an upload.
        public var name: HostScript.Name?
        /// The script, or the path of an upload.
        public var script: String
        /// The script's input, or the content of an upload.
        public var input: [UInt8]

        public var isProbe: Bool { if case .probe? = name { true } else { false } }
    }

    private let base: any HostAccess
    private let alter: @Sendable (Request, HostResult) throws -> HostResult

    public init(_ base: any HostAccess, alter: @escaping @Sendable (Request, HostResult) throws -> HostResult) {
        self.base = base
        self.alter = alter
    }

    public func run(_ script: HostScript, on host: HostEndpoint, input: [UInt8], timeout: Duration) async throws -> HostResult {
        let result = try await base.run(script, on: host, input: input, timeout: timeout)
        return try alter(Request(machine: host.machine, name: script.name, script: script.text, input: input), result)
    }

    public func upload(_ content: HostFileContent, to path: String, mode: UInt16, on host: HostEndpoint, timeout: Duration) async throws {
        try await base.upload(content, to: path, mode: mode, on: host, timeout: timeout)
        let bytes: [UInt8] = if case .bytes(let bytes) = content { bytes } else { [] }
        _ = try alter(Request(machine: host.machine, script: path, input: bytes), HostResult(exitStatus: 0, output: [], errorOutput: []))
    }

    public func close() async {}
}
