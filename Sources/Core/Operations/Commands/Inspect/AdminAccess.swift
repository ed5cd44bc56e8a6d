import Bootstrap
public import ClusterModel
import Drivers
import Foundation
public import PKI
import Planning

/// Gives users access to a cluster: short-lived client certificates, and SSH logins to machines.
public struct AdminAccess: Sendable {
    private let context: OperationContext

    public init(_ context: OperationContext) { self.context = context }

    /// The user that a kubeconfig is for.
    public enum User: Sendable, Equatable {
        /// A user with full access.
        case administrator
        /// A user listed in `spec.access.people`.
        case person(String)
        /// Any user who can log in at the spec's OIDC issuer.
        case issuer
    }

    /// Returns the kubeconfig entry for `user`.
    /// - Parameter ttl: how long a certificate is valid; more than a minute.
    public func kubeconfig(_ name: String, ttl: Duration, for user: User = .administrator) async throws -> KubeconfigEntry {
        let (state, secrets) = try await read(name)
        if case .person(let person) = user, state.desired.spec.access.people?.contains(where: { $0.name == person }) != true {
            let known = (state.desired.spec.access.people ?? []).map(\.name)
            throw SlipwayError(
                .notFound, at: Address(.cluster, name), doing: "exporting the kubeconfig", cause: "the spec has no person '\(person)'",
                hint: known.isEmpty
                    ? "list users in spec.access.people, then update the cluster" : "the cluster has: \(known.joined(separator: ", "))")
        }
        // Nothing answers at an address that is only in the stored spec.
        let applied = state.showing(try await AppliedSpec.read(for: state, in: context.store).cluster)
        guard let url = applied.apiURL else {
            throw SlipwayError(
                .failed, at: Address(.cluster, name), doing: "exporting the kubeconfig", cause: "the cluster has not been created yet",
                hint: "create it with: \(slipway: "update cluster \(name) --yes")")
        }
        if let end = CertificateRenewal.end(ofCAs: secrets.caExpiry, of: name, now: context.run.now()),
            secrets.caExpiry <= context.run.now(), user != .issuer
        {
            throw SlipwayError(
                .failed, at: Address(.cluster, name), doing: "exporting the kubeconfig", cause: end.cause,
                hint: "check this machine's clock; if it is right: \(end.command)")
        }
        var entry: KubeconfigEntry
        switch user {
        case .administrator:
            entry = KubeconfigEntry(
                identity: state.identity, endpoint: try secrets.adminEndpoint(url: url, ttl: ttl, now: context.run.now()))
        case .person(let person):
            entry = KubeconfigEntry(
                identity: state.identity,
                endpoint: try secrets.adminEndpoint(url: url, ttl: ttl, now: context.run.now(), user: person, groups: []))
            // kubectl would otherwise use `default`, where the user may have no permissions.
            entry.namespace = state.desired.spec.access.people?.first { $0.name == person }?.namespaces?.first
        case .issuer:
            guard let oidc = state.desired.spec.access.oidc else {
                throw SlipwayError(
                    .notFound, at: Address(.cluster, name), doing: "exporting the kubeconfig", cause: "the spec has no issuer",
                    hint: "name it in spec.access.oidc, then update the cluster")
            }
            entry = KubeconfigEntry(identity: state.identity, url: url, authority: secrets.apiAuthority, login: .issuer(oidc))
        }
        entry.serverName = applied.apiServerName
        return entry
    }

    /// A host and its line in a `known_hosts` file.
    public struct KnownHost: Sendable {
        public var endpoint: HostEndpoint
        /// The `known_hosts` line. Nil for a user-provided host, because only its key's fingerprint is known.
        public var line: String?
    }

    /// Returns the SSH route to a machine: the jump hosts first, and the machine itself last.
    public func login(_ name: String, machine: String) async throws -> [KnownHost] {
        let (state, secrets) = try await read(name)
        let place = state.place
        guard !place.provider.isSimulated else {
            throw SlipwayError(.refused, at: Address(.machine, machine), doing: "logging in", cause: "simulated machines have no shell")
        }
        let infrastructure = try context.infrastructure(place)
        let clients = ClusterClients(infrastructure, secrets: secrets.encoded(), run: context.run)
        if state.machines[machine]?.host != nil {
            let host = try await infrastructure.hosts.login(to: clients.login.endpoint(machine, state: state))
            return (host.via + [host]).map { KnownHost(endpoint: $0) }
        }
        // The machine's external address may have changed since it was recorded.
        let bastion = state.machines[machine].flatMap { state.bastion(to: $0) }
        let hasExternalAddress = [state.machines[machine], bastion].contains { $0?.accessAddress != nil }
        let located = hasExternalAddress ? state.refreshed(by: try await infrastructure.cloud.observe(stored: state)) : state
        var route: [KnownHost] = []
        for hop in [bastion?.name, machine].compactMap({ $0 }) {
            let endpoint = try await clients.login.endpoint(hop, state: located)
            let key = try await publicKey(
                of: hop, endpoint, recorded: state.machines[hop]?.hostKey, secrets: secrets, infrastructure: infrastructure)
            route.append(KnownHost(endpoint: endpoint, line: "\(endpoint.address) \(key)"))
        }
        await infrastructure.hosts.close()
        return route
    }

    /// Returns the machine's public host key: the derived key if it still uses that, or the recorded one if it generated its own. Reads the
    /// key from the machine if either is possible, or if a rebuilt state has only the fingerprint.
    private func publicKey(
        of machine: String, _ endpoint: HostEndpoint, recorded: String?, secrets: ClusterSecrets, infrastructure: Infrastructure
    ) async throws -> String {
        let derived = secrets.hostKey(for: machine)
        let known =
            [(derived.fingerprint, derived.authorizedKey(comment: ""))]
            + [recorded].compactMap { key in
                key.flatMap { key in HostKeyRenewal.fingerprint(of: key).map { ($0, key) } }
            }
        if let only = endpoint.acceptedFingerprints.first, endpoint.acceptedFingerprints.count == 1,
            let key = known.first(where: { $0.0 == only })
        {
            return key.1
        }
        guard infrastructure.cloud.hostKeysAreSeeds else {
            throw SlipwayError(
                .refused, at: Address(.machine, machine), doing: "logging in",
                cause: "the host key in the state does not match the one in the secrets",
                hint: "the state and the secrets belong to different clusters; restore both from one backup")
        }
        let output = try await infrastructure.hosts.run(HostKeyRenewal.readScript, on: endpoint, timeout: .seconds(30))
        guard let key = HostKeyRenewal.key(in: output.text), let fingerprint = HostKeyRenewal.fingerprint(of: key),
            endpoint.acceptedFingerprints.contains(fingerprint)
        else {
            throw SlipwayError(
                .refused, at: Address(.machine, machine), doing: "logging in",
                cause: "the host key that the machine reports does not match its known fingerprint")
        }
        return key
    }

    private func read(_ name: String) async throws -> (ClusterState, ClusterSecrets) {
        let state = try await context.recoveredState(of: name)
        guard let stored = try await context.secretsIfCreated(of: state, doing: "reading its secrets") else {
            throw SlipwayError(
                .failed, at: Address(.cluster, name), doing: "reading its secrets", cause: "the secrets have not been created yet",
                hint: "create it with: \(slipway: "update cluster \(name) --yes")")
        }
        return (state, try ClusterSecrets(decoding: stored))
    }
}
