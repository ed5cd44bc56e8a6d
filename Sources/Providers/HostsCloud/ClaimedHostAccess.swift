import ClusterModel

/// Access to machines on the user's own hosts. Drivers name a machine as on any cloud, and the login comes from its host's spec entry.
struct ClaimedHostAccess: HostAccess {
    let cloud: HostsCloud

    private static let otherMachine = "this host is no longer that machine: its claim file is missing or belongs to another machine"

    func run(_ script: HostScript, on host: HostEndpoint, input: [UInt8], timeout: Duration) async throws -> HostResult {
        let result = try await cloud.logins.ssh.run(script, on: root(host, timeout), input: input, timeout: timeout)
        guard result.exitStatus != 77 || !result.errorText.contains(Self.otherMachine) else {
            throw SlipwayError(
                .refused, at: Address(.host, host.machine), doing: "running a script on \(host.address)", cause: Self.otherMachine,
                hint: "run the same command again: it will plan from the current state")
        }
        return result
    }

    func upload(_ content: HostFileContent, to path: String, mode: UInt16, on host: HostEndpoint, timeout: Duration) async throws {
        try await cloud.logins.ssh.upload(content, to: path, mode: mode, on: root(host, timeout), timeout: timeout)
    }

    func relay(_ socket: RelayedSocket, to script: HostScript, on host: HostEndpoint, timeout: Duration) async throws -> HostResult {
        try await cloud.logins.ssh.relay(socket, to: script, on: root(host, .seconds(60)), timeout: timeout)
    }

    func tunnel(to port: UInt16, on host: HostEndpoint) async throws -> UInt16? {
        try await cloud.logins.ssh.tunnel(to: port, on: login(to: host))
    }

    func login(to host: HostEndpoint) async throws -> HostEndpoint {
        let line = try await line(of: host)
        let key = await cloud.claimedKey(of: line)
        // A host that doesn't respond still has an endpoint, so that the caller can go on to the others.
        if let endpoint = try? await cloud.logins.login(to: line, claimedKey: key, timeout: HostsCloud.responseTimeout) { return endpoint }
        return try await cloud.logins.endpoint(of: line, claimedKey: key)
    }

    func close() async { await cloud.logins.ssh.close() }

    /// Returns a root endpoint whose scripts check the claim file first. An address outlives its machine, so the host may now be another
    /// machine, even in another cluster.
    private func root(_ host: HostEndpoint, _ timeout: Duration) async throws -> HostEndpoint {
        var endpoint = try await cloud.root(on: line(of: host), timeout: timeout)
        endpoint.machine = host.machine
        let mark =
            cloud.inventory.cluster.map { "\"token\":\"\($0.token(of: host.machine))\"" } ?? "\"machine\":\"\(host.machine)\""
        endpoint.precondition = """
            slipway_receipt=
            { read -r slipway_receipt <\(HostClaimFile.path); } 2>/dev/null
            case $slipway_receipt in *\(mark.shellQuoted)*) ;; *) echo \(Self.otherMachine.shellQuoted) >&2; exit 77 ;; esac
            """
        return endpoint
    }

    private func line(of host: HostEndpoint) async throws -> HostSpec {
        guard let line = await cloud.members[host.machine]?.host ?? cloud.inventory.listed[host.address] else {
            throw SlipwayError(
                .notFound, at: Address(.host, host.machine), doing: "logging in", cause: "the spec lists no host \(host.address)")
        }
        return line
    }
}
