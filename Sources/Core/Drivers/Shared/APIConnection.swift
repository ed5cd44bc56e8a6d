public import ClusterModel
import PKI

import struct Foundation.Date

/// The shared connection to the cluster's API for one run. Connects lazily, because the address isn't known until the network exists and
/// the client certificate needs the secrets.
public actor APIConnection {
    public static let certificateLifetime: Duration = .seconds(4 * 3600)
    /// The minimum certificate lifetime left on a connection that is handed out. A run can outlast its certificate.
    private static let minimumRemainingLifetime: Duration = .seconds(3600)

    private struct Server: Equatable {
        var url: String
        var connectsTo: IPv4Address?
    }

    private let secretsCache: SecretsCache
    private let run: RunContext
    private let connect: @Sendable (APIEndpoint) throws -> any ClusterAccess
    private let login: MachineLogin?
    private var current: (servers: [Server], access: any ClusterAccess, until: Date)?
    /// Connections that were replaced because their certificate expires soon or the servers changed. Running steps may still use them.
    private var replaced: [any ClusterAccess] = []
    /// The client certificate for requests to single servers. Waits repeat such requests, and each certificate needs a new key.
    private var directClient: (secrets: ClusterSecrets, issued: Date, endpoint: APIEndpoint)?

    /// - Parameter login: Provides SSH tunnels to API servers on hosts that aren't directly reachable.
    public init(
        secretsCache: SecretsCache, run: RunContext, login: MachineLogin? = nil,
        connect: @escaping @Sendable (APIEndpoint) throws -> any ClusterAccess
    ) {
        self.login = login
        self.secretsCache = secretsCache
        self.run = run
        self.connect = connect
    }

    /// - Throws: `.failed` while the cluster has no network or no secrets.
    public func access(_ state: ClusterState) async throws -> any ClusterAccess {
        let servers = try await servers(of: state)
        if let access = reusableAccess(at: servers) { return access }
        let now = run.now()
        let access = try connect(try await endpoint(of: servers, now: now))
        // If two callers connected concurrently, keep the first connection.
        if let first = reusableAccess(at: servers) {
            await access.close()
            return first
        }
        if let current { replaced.append(current.access) }
        current = (servers, access, until: now.addingTimeInterval(APIConnection.certificateLifetime / .seconds(1)))
        return access
    }

    /// Returns one server that is ready, for a program that can't fail over. A tunnel to it lasts as long as this process's logins.
    func endpoint(_ state: ClusterState) async throws -> APIEndpoint {
        var servers = try await servers(of: state)[...]
        while servers.count > 1, let server = servers.first {
            let access = try await connectDirectly(to: server)
            let isReady = await access.health().status == .ready
            await access.close()
            servers = isReady ? [server] : servers.dropFirst()
        }
        return try await endpoint(of: Array(servers), now: run.now())
    }

    private func reusableAccess(at servers: [Server]) -> (any ClusterAccess)? {
        guard let current, current.servers == servers,
            current.until.timeIntervalSince(run.now()) > Self.minimumRemainingLifetime / .seconds(1)
        else {
            return nil
        }
        return current.access
    }

    private func endpoint(of servers: [Server], now: Date) async throws -> APIEndpoint {
        guard let first = servers.first else {
            throw SlipwayError(.unreachable, doing: "connecting to the API", cause: "the cluster has no control plane machine")
        }
        var endpoint = try await secretsCache.secrets().adminEndpoint(url: first.url, ttl: APIConnection.certificateLifetime, now: now)
        endpoint.connectsTo = first.connectsTo
        endpoint.others = servers.dropFirst().map { ($0.url, $0.connectsTo) }
        return endpoint
    }

    /// Returns the network's API address, or every control plane machine if no address fails over by itself. Inside the cluster it
    /// also returns the machines, because a load balancer doesn't route a machine's connection back to that machine.
    private func servers(of state: ClusterState) async throws -> [Server] {
        guard let network = state.network else {
            throw SlipwayError(
                .failed, at: Address(.cluster, state.name), doing: "connecting to the API", cause: "the cluster has no network yet",
                hint: "run create or update first")
        }
        let inside: [Server] = state.apiMachines.compactMap { insideServer(on: $0) }
        guard inside.isEmpty else { return inside }
        let traits = state.desired.spec.cloud.provider.traits
        guard traits.proxiesAPILocally else { return [Server(url: network.accessURL)] }
        var servers: [Server] = []
        // A machine entry from a rebuilt state has no host.
        for machine in state.apiMachines where machine.host != nil || !traits.listsHosts {
            servers.append(try await server(on: machine, state: state))
        }
        return servers
    }

    private func insideServer(on machine: MachineEntry) -> Server? {
        guard let address = login?.insideAddress(of: machine) else { return nil }
        return Server(url: "https://\(address):\(NodePorts.api)")
    }

    /// Returns the API server on one machine. The certificate doesn't cover the external address, which can change, but always covers the
    /// machine's name.
    private func server(on machine: MachineEntry, state: ClusterState) async throws -> Server {
        guard let address = machine.address else {
            throw SlipwayError(.unreachable, doing: "contacting the API server", cause: "the API endpoint has no address yet")
        }
        if let inside = insideServer(on: machine) { return inside }
        if machine.host != nil, let login,
            let port = try await login.hosts.tunnel(to: UInt16(NodePorts.api), on: login.endpoint(machine.name, state: state))
        {
            return Server(url: "https://\(machine.name):\(port)", connectsTo: IPv4Address("127.0.0.1"))
        }
        let host = machine.accessAddress == nil ? "\(address)" : machine.name
        return Server(url: "https://\(host):\(NodePorts.api)", connectsTo: machine.accessAddress)
    }

    /// Returns the health of the API server on one control plane node.
    public func health(of machine: MachineEntry, state: ClusterState) async -> APIHealth {
        do {
            return try await withDirectAccess(machine, state: state) { await $0.health() }
        } catch {
            return APIHealth(status: .unreachable, details: [SlipwayError(wrapping: error, doing: "contacting the API server").cause])
        }
    }

    /// Runs a request against the API server on one control plane node, at that machine's address.
    public func withDirectAccess<Answer: Sendable>(
        _ machine: MachineEntry, state: ClusterState, _ question: @Sendable (any ClusterAccess) async throws -> Answer
    ) async throws -> Answer {
        let access = try await connectDirectly(to: server(on: machine, state: state))
        do {
            let answer = try await question(access)
            await access.close()
            return answer
        } catch {
            await access.close()
            throw error
        }
    }

    private func connectDirectly(to server: Server) async throws -> any ClusterAccess {
        var endpoint = try directEndpoint(url: server.url, secrets: try await secretsCache.secrets())
        endpoint.url = server.url
        endpoint.connectsTo = server.connectsTo
        return try connect(endpoint)
    }

    private func directEndpoint(url: String, secrets: ClusterSecrets) throws -> APIEndpoint {
        let now = run.now()
        let usable: Double = (Self.certificateLifetime - Self.minimumRemainingLifetime) / .seconds(1)
        // If the clock was set back, the certificate may not be valid yet.
        if let directClient, directClient.secrets == secrets, (0..<usable).contains(now.timeIntervalSince(directClient.issued)) {
            return directClient.endpoint
        }
        let endpoint = try secrets.adminEndpoint(url: url, ttl: Self.certificateLifetime, now: now)
        directClient = (secrets, now, endpoint)
        return endpoint
    }

    public func close() async {
        let all = replaced + [current?.access].compactMap(\.self)
        current = nil
        replaced = []
        for access in all { await access.close() }
    }
}
