public import ClusterModel
import PKI

import struct Foundation.Date

/// The run's one connection to the cluster's API, made when it is first needed: its address is known only after the
/// network was made, its client certificate only after the secrets were.
public actor APIConnection {
    public static let certificateLifetime: Duration = .seconds(4 * 3600)
    /// A run may take longer than its certificate lives. Whoever asks for the connection has at least this long to use it.
    private static let leastLeft: Duration = .seconds(3600)

    private struct Server: Equatable {
        var url: String
        var connectsTo: IPv4Address?
    }

    private let secretsCache: SecretsCache
    private let run: RunContext
    private let connect: @Sendable (APIEndpoint) throws -> any ClusterAccess
    private let login: MachineLogin?
    private var current: (servers: [Server], access: any ClusterAccess, until: Date)?
    /// Those whose certificates end soon, or whose servers have changed. Steps that began with them still use them.
    private var aged: [any ClusterAccess] = []

    /// - Parameter login: leads to the API servers of hosts that cannot be reached from here.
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
        guard let network = state.network else {
            throw SlipwayError(
                .failed, at: Address(.cluster, state.name), doing: "connecting to the API", cause: "the cluster has no network yet",
                hint: "run create or update first")
        }
        let servers = try await servers(of: state, network)
        if let access = lasting(at: servers) { return access }
        let now = run.now()
        let access = try await connect(to: servers, now: now)
        // Of two that came at once the first one's is everybody's.
        if let first = lasting(at: servers) {
            await access.close()
            return first
        }
        if let current { aged.append(current.access) }
        current = (servers, access, until: now.addingTimeInterval(APIConnection.certificateLifetime / .seconds(1)))
        return access
    }

    private func lasting(at servers: [Server]) -> (any ClusterAccess)? {
        guard let current, current.servers == servers, current.until.timeIntervalSince(run.now()) > Self.leastLeft / .seconds(1) else {
            return nil
        }
        return current.access
    }

    private func connect(to servers: [Server], now: Date) async throws -> any ClusterAccess {
        guard let first = servers.first else {
            throw SlipwayError(.unreachable, doing: "connecting to the API", cause: "the cluster has no control plane machine")
        }
        var endpoint = try await secretsCache.secrets().adminEndpoint(url: first.url, ttl: APIConnection.certificateLifetime, now: now)
        endpoint.connectsTo = first.connectsTo
        endpoint.others = servers.dropFirst().map { ($0.url, $0.connectsTo) }
        return try connect(endpoint)
    }

    /// The network's address; on hosts, which have none, every control plane machine. The same from inside: a load balancer does not
    /// bring a machine's connection back to that machine.
    private func servers(of state: ClusterState, _ network: NetworkRecord) async throws -> [Server] {
        let inside: [Server] = state.apiMachines.compactMap { insideServer(on: $0) }
        guard inside.isEmpty else { return inside }
        let traits = state.desired.spec.cloud.provider.traits
        guard traits.borrowsHosts else { return [Server(url: network.accessURL)] }
        var servers: [Server] = []
        // One that was rebuilt from what is left of it has no host.
        for machine in state.apiMachines where machine.host != nil || !traits.listsHosts {
            servers.append(try await server(on: machine, state: state))
        }
        return servers
    }

    private func insideServer(on machine: MachineEntry) -> Server? {
        guard let address = login?.insideAddress(of: machine) else { return nil }
        return Server(url: "https://\(address):\(NodePorts.api)")
    }

    /// Its certificate is not for the address that it has outside, which may change; the machine's name is always in it.
    private func server(on machine: MachineEntry, state: ClusterState) async throws -> Server {
        guard let address = machine.address else {
            throw SlipwayError(.unreachable, doing: "asking the API server", cause: "the API endpoint has no address yet")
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

    /// How one control plane node's own API server is.
    public func health(of machine: MachineEntry, state: ClusterState) async -> APIHealth {
        do {
            return try await asking(machine, state: state) { await $0.health() }
        } catch {
            return APIHealth(status: .unreachable, details: [SlipwayError(wrapping: error, doing: "asking the API server").cause])
        }
    }

    /// Asks one control plane node's own API server, at the machine's address.
    public func asking<Answer: Sendable>(
        _ machine: MachineEntry, state: ClusterState, _ question: @Sendable (any ClusterAccess) async throws -> Answer
    ) async throws -> Answer {
        let access = try await connect(to: [server(on: machine, state: state)], now: run.now())
        do {
            let answer = try await question(access)
            await access.close()
            return answer
        } catch {
            await access.close()
            throw error
        }
    }

    public func close() async {
        let all = aged + [current?.access].compactMap(\.self)
        (current, aged) = (nil, [])
        for access in all { await access.close() }
    }
}
