public import ClusterModel
import PKI

import struct Foundation.Date

/// The run's one connection to the cluster's API, made when it is first needed: its address is known only after the
/// network was made, its client certificate only after the secrets were.
public actor APIConnection {
    public static let certificateLifetime: Duration = .seconds(4 * 3600)
    /// A run may take longer than its certificate lives. Whoever asks for the connection has at least this long to use it.
    private static let leastLeft: Duration = .seconds(3600)

    private let secretsCache: SecretsCache
    private let run: RunContext
    private let connect: @Sendable (APIEndpoint) throws -> any ClusterAccess
    private var current: (url: String, access: any ClusterAccess, until: Date)?
    /// Those whose certificates end soon. Steps that began with them still use them.
    private var aged: [any ClusterAccess] = []

    public init(secretsCache: SecretsCache, run: RunContext, connect: @escaping @Sendable (APIEndpoint) throws -> any ClusterAccess) {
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
        let url = network.accessURL
        if let access = lasting(at: url) { return access }
        let now = run.now()
        let endpoint = try await secretsCache.secrets().adminEndpoint(url: url, ttl: APIConnection.certificateLifetime, now: now)
        let access = try connect(endpoint)
        // Of two that came at once the first one's is everybody's.
        if let first = lasting(at: url) {
            await access.close()
            return first
        }
        let old = current
        current = (url, access, until: now.addingTimeInterval(APIConnection.certificateLifetime / .seconds(1)))
        if let old, old.url == url { aged.append(old.access) } else { await old?.access.close() }
        return access
    }

    private func lasting(at url: String) -> (any ClusterAccess)? {
        guard let current, current.url == url, current.until.timeIntervalSince(run.now()) > Self.leastLeft / .seconds(1) else { return nil }
        return current.access
    }

    /// How one control plane node's own API server is.
    public func health(of machine: MachineEntry) async -> APIHealth {
        do {
            return try await asking(machine) { await $0.health() }
        } catch {
            return APIHealth(status: .unreachable, details: [SlipwayError(wrapping: error, doing: "asking the API server").cause])
        }
    }

    /// Asks one control plane node's own API server, at the machine's address.
    public func asking<Answer: Sendable>(
        _ machine: MachineEntry, _ question: @Sendable (any ClusterAccess) async throws -> Answer
    ) async throws -> Answer {
        guard let address = machine.address else {
            throw SlipwayError(.unreachable, doing: "asking the API server", cause: "the API endpoint has no address yet")
        }
        // Its certificate is not for the address that it has outside, which may change; the machine's name is always in it.
        let host = machine.accessAddress == nil ? "\(address)" : machine.name
        let url = "https://\(host):\(NodePorts.api)"
        var endpoint = try await secretsCache.secrets().adminEndpoint(url: url, ttl: APIConnection.certificateLifetime, now: run.now())
        endpoint.connectsTo = machine.accessAddress
        let access = try connect(endpoint)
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
