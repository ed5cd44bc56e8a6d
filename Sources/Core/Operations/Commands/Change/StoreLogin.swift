public import ClusterModel
import Drivers
import PKI
import StateStore

/// Gives a cluster's machines the credentials for a registry or for the backups' bucket. They are stored only in the cluster's secrets.
public struct StoreLogin: Sendable {
    private let context: OperationContext

    public init(_ context: OperationContext) { self.context = context }

    /// - Parameter login: `USER:PASSWORD`, or nil to remove the existing login.
    /// - Throws: `.notFound` if the store doesn't have the cluster; any error of an update.
    public func callAsFunction(
        _ name: String, registry: String, login: Secret?, yes: Bool, preview: @Sendable (Plan) -> Void
    ) async throws -> OperationResult {
        try await store(login, of: name, as: "log in to a registry from", yes: yes, preview: preview) { spec, change in
            spec.login(to: registry, change)
        } copy: { edited, applied in
            let known = applied.spec.registries ?? []
            // Keeping the stored order makes the two specs equal if nothing else is pending.
            let listed = (edited.spec.registries ?? []).compactMap { new in
                new.name == registry ? new : known.first { $0.name == new.name }
            }
            let entries = listed + known.filter { $0.name != registry && !listed.contains($0) }
            applied.spec.registries = entries.isEmpty ? nil : entries
        }
    }

    /// - Parameter login: `ACCESS_KEY_ID:SECRET`, or nil to remove the existing key.
    /// - Throws: `.usage` if the spec names no endpoint; the errors of a registry login.
    public func forBackups(of name: String, login: Secret?, yes: Bool, preview: @Sendable (Plan) -> Void) async throws -> OperationResult {
        let result = try await store(login, of: name, as: "store the backups' access key of", yes: yes, preview: preview) { spec, change in
            guard var backups = spec.backups, backups.endpoint != nil || login == nil else {
                throw SlipwayError(
                    .usage, at: Address(.cluster, name), doing: "storing the access key", cause: "the spec names no server for backups",
                    hint: "name one first: \(slipway: "set cluster \(name) backups.store=s3://BUCKET backups.endpoint=https://HOST")")
            }
            backups.login = change(backups.login)
            spec.backups = backups
        } copy: { edited, applied in
            // The key is for the server in the stored spec, and must not be sent to another one.
            applied.spec.backups = edited.spec.backups
        }
        // This reports a wrong key or bucket now. It is no error, because only the machines may have a route to the server.
        if yes, let state = try await context.store.readState(name) { _ = await UploadedBackups.all(of: state, context) }
        return result
    }

    /// - Parameter edit: applies a change to the field of the spec that refers to the login.
    private func store(
        _ login: Secret?, of name: String, as operation: String, yes: Bool, preview: @Sendable (Plan) -> Void,
        edit: @escaping @Sendable (inout ClusterSpec, (String?) -> String?) throws -> Void,
        copy: @escaping (Cluster, inout Cluster) -> Void
    ) async throws -> OperationResult {
        _ = try await context.recoveredState(of: name)
        let id = context.run.randomHex(RegistrySpec.loginDigits)
        // Use an explicit marker, because an absent login means that the stored one is kept.
        let change: (String?) -> String? = { login == nil ? $0.map { _ in RegistrySpec.noLogin } : id }
        let amendment = Amendment(edit: { try edit(&$0.spec, change) }, copy: copy)
        return try await context.locked(name, operation) { session in
            // A spec that can't take the login is the first thing to report.
            var stored = try await session.known().desired
            try amendment.edit(&stored)
            var run = PlanRun(amendment)
            if yes, let login {
                let secrets = try await secrets(adding: login, named: id, in: session)
                // The login is saved before the spec refers to it, and only once nothing refuses the command.
                run.prepare = { open, _ in
                    _ = try await session.saveSecrets(secrets.encoded())
                    await open.secretsCache.assume(secrets)
                }
            }
            return try await context.execute(run, in: session, yes: yes, preview: preview).finalResult
        }
    }

    /// Returns the secrets with the login. The spec's current logins stay until the machines have the new one.
    private func secrets(adding login: Secret, named id: String, in session: any StateSession) async throws -> ClusterSecrets {
        let state = try await session.known()
        guard let secrets = try await session.secretsIfCreated(doing: "saving the login") else {
            throw SlipwayError(
                .notFound, at: Address(.secrets, state.name), doing: "saving the login", cause: "the cluster has no secrets yet",
                hint: "run \(slipway: "update cluster \(state.name) --yes", isPreparation: true) first")
        }
        let specs = [state.desired.spec, try await AppliedSpec.read(for: state, in: context.store).cluster.spec]
        let kept = Set(specs.flatMap { $0.registries ?? [] }.compactMap(\.login) + specs.compactMap { $0.backups?.login })
        return try ClusterSecrets(decoding: secrets).adding(login, named: id, keeping: kept)
    }
}
