/// Runs commands and writes files on machines, over SSH or in a simulation.
public protocol HostAccess: Sendable {
    /// Runs a POSIX shell script as root and waits for it to exit. A non-zero exit status is a result, not an error.
    /// - Parameter input: the script's standard input. Pass secrets here, never in the script.
    /// - Throws: if the host is unreachable, its key isn't the pinned one, the timeout expires or the connection breaks.
    func run(_ script: HostScript, on host: HostEndpoint, input: [UInt8], timeout: Duration) async throws -> HostResult

    /// Writes a file atomically: streams it to a temporary file next to `path`, verifies its SHA-256, sets its mode and owner (root), and
    /// renames it. Missing parent folders are created with mode 755.
    func upload(_ content: HostFileContent, to path: String, mode: UInt16, on host: HostEndpoint, timeout: Duration) async throws

    /// Runs a script like `run`, with its standard input and output connected to a local stream socket, which the caller closes. Other
    /// calls to the same host wait until it exits.
    func relay(_ socket: RelayedSocket, to script: HostScript, on host: HostEndpoint, timeout: Duration) async throws -> HostResult

    /// Forwards a local port on 127.0.0.1 over SSH to a port on the host's 127.0.0.1. Connects on first use. The same arguments return the
    /// same port until `close`.
    /// - Returns: the local port, or nil if the host can be reached directly.
    func tunnel(to port: UInt16, on host: HostEndpoint) async throws -> UInt16?

    /// Checks that a connection to the port can take the route that `tunnel` chooses.
    /// - Parameter isListening: whether a program is listening on the port. If not, a refused connection counts as success.
    /// - Throws: `.refused` if sshd forbids forwarding, and `.unreachable` if the port can't be reached.
    func checkRoute(to port: UInt16, on host: HostEndpoint, isListening: Bool) async throws

    /// Returns the resolved endpoint, so that another program can log in the same way.
    func login(to host: HostEndpoint) async throws -> HostEndpoint

    /// Closes all connections.
    func close() async
}

extension HostAccess {
    public func relay(_ socket: RelayedSocket, to script: HostScript, on host: HostEndpoint, timeout: Duration) async throws -> HostResult {
        throw SlipwayError(.failed, at: Address(.host, host.machine), doing: "relaying a socket", cause: "the machine has no SSH server")
    }

    public func tunnel(to port: UInt16, on host: HostEndpoint) async throws -> UInt16? { nil }
    public func checkRoute(to port: UInt16, on host: HostEndpoint, isListening: Bool) async throws {}
    public func login(to host: HostEndpoint) async throws -> HostEndpoint { host }

    public func run(_ script: HostScript, on host: HostEndpoint, timeout: Duration = .seconds(60)) async throws -> HostResult {
        try await run(script, on: host, input: [], timeout: timeout)
    }
}

/// The local end of `HostAccess.relay`.
public struct RelayedSocket: Sendable {
    public let descriptor: Int32
    /// Receives the script's standard error as it arrives.
    public let onErrorOutput: @Sendable (String) -> Void

    public init(_ descriptor: Int32, onErrorOutput: @escaping @Sendable (String) -> Void = { _ in }) {
        self.descriptor = descriptor
        self.onErrorOutput = onErrorOutput
    }
}

public enum HostFileContent: Sendable {
    case bytes([UInt8])
    /// A local file, which is streamed instead of being read into memory. `sha256` is in lower-case hex.
    case file(path: String, sha256: String)
    /// A local file whose digest the caller has verified, so that each host doesn't have to compute it again.
    case verifiedFile(path: String, sha256: String)
}

/// The address and credentials for logging in to a machine.
public struct HostEndpoint: Sendable, Equatable {
    public var machine: String
    public var address: IPv4Address
    public var port: UInt16
    public var user: String
    /// The fingerprints of the accepted host keys, as OpenSSH prints them (`SHA256:...`). There are two while the key is being replaced.
    public var acceptedFingerprints: [String]
    /// The private key to log in with, in OpenSSH's own file format.
    public var identity: Secret
    /// The jump hosts, in connection order. Each is verified and logged in to like any other host, but its own `via` is ignored.
    public var via: [HostEndpoint] = []
    /// The user's own login settings. Nil on machines that Slipway created, where it logs in as root with the cluster's key.
    public var personal: UserLogin?
    /// Shell code that runs as root before every script and upload, and calls `exit` if this is the wrong host.
    public var precondition: String?

    public init(
        machine: String, address: IPv4Address, port: UInt16 = 22, user: String = "root", acceptedFingerprints: [String], identity: Secret
    ) {
        self.machine = machine
        self.address = address
        self.port = port
        self.user = user
        self.acceptedFingerprints = acceptedFingerprints
        self.identity = identity
    }

    /// Creates an endpoint that accepts a single host key.
    public init(
        machine: String, address: IPv4Address, port: UInt16 = 22, user: String = "root", hostKeyFingerprint: String, identity: Secret
    ) {
        self.init(
            machine: machine, address: address, port: port, user: user, acceptedFingerprints: [hostKeyFingerprint], identity: identity)
    }

    /// Whether the host's other ports are reachable only through its SSH connection.
    public var needsTunnel: Bool { !via.isEmpty || personal?.proxy != nil || personal?.isRedirected == true }

    /// The first accepted host key, or an empty string. Setting it replaces all accepted keys.
    public var hostKeyFingerprint: String {
        get { acceptedFingerprints.first ?? "" }
        set { acceptedFingerprints = [newValue] }
    }
}

public struct HostResult: Sendable, Equatable {
    public var exitStatus: Int32
    public var output: [UInt8]
    public var errorOutput: [UInt8]

    public init(exitStatus: Int32, output: [UInt8], errorOutput: [UInt8]) {
        self.exitStatus = exitStatus
        self.output = output
        self.errorOutput = errorOutput
    }

    public var text: String { String(decoding: output, as: UTF8.self) }
    public var errorText: String { String(decoding: errorOutput, as: UTF8.self) }

    /// A one-line reason for the script's failure.
    public var errorSummary: String {
        errorText.split(whereSeparator: \.isNewline).last.map { TerminalText.clean(String($0)) }
            ?? "the command ended with status \(exitStatus)"
    }
}
