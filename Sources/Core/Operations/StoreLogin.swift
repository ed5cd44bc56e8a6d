public import ClusterModel
import PKI
import Planning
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
        }
    }

    /// - Parameter login: `ACCESS_KEY_ID:SECRET`, or nil to remove the existing key.
    /// - Throws: `.usage` if the spec names no endpoint; the errors of a registry login.
    public func forBackups(of name: String, login: Secret?, yes: Bool, preview: @Sendable (Plan) -> Void) async throws -> OperationResult {
        let result = try await store(login, of: name, as: "store the backups' access key of", yes: yes, preview: preview) { spec, change in
            guard var backups = spec.backups, backups.endpoint != nil || login == nil else {
                throw SlipwayError(
                    .usage, at: Address(.cluster, name), doing: "storing the access key", cause: "the spec names no server for backups",
                    hint: "name one first: slipway set cluster \(name) backups.store=s3://BUCKET backups.endpoint=https://HOST")
            }
            backups.login = change(backups.login)
            spec.backups = backups
        }
        // This reports a wrong key or bucket now. It is no error, because only the machines may have a route to the server.
        if yes, let state = try await context.store.readState(name) { _ = await UploadedBackups.all(of: state, context) }
        return result
    }

    /// - Parameter edit: applies a change to the field of the spec that refers to the login.
    private func store(
        _ login: Secret?, of name: String, as operation: String, yes: Bool, preview: @Sendable (Plan) -> Void,
        edit: @escaping @Sendable (inout ClusterSpec, (String?) -> String?) throws -> Void
    ) async throws -> OperationResult {
        _ = try await context.recoveredState(of: name)
        let id = context.run.randomHex(RegistrySpec.loginDigits)
        let desired: @Sendable (ClusterState) throws -> Cluster = { state in
            var desired = state.desired
            // Use an explicit marker, because an absent login means that the stored one is kept.
            try edit(&desired.spec) { login == nil ? $0.map { _ in RegistrySpec.noLogin } : id }
            return desired
        }
        return try await context.locked(name, operation) { session in
            _ = try desired(try await session.known())
            if yes, let login { try await save(login, named: id, in: session) }
            return try await context.execute(PlanRun.update(towards: desired), in: session, yes: yes, preview: preview).finalResult
        }
    }

    /// Saves the login before the spec refers to it. The spec's current logins stay until the machines have the new one.
    private func save(_ login: Secret, named id: String, in session: any StateSession) async throws {
        let state = try await session.known()
        guard let secrets = try await session.secretsIfCreated(doing: "saving the login") else {
            throw SlipwayError(
                .notFound, at: Address(.secrets, state.name), doing: "saving the login", cause: "the cluster has no secrets yet",
                hint: "run slipway update cluster \(state.name) --yes first")
        }
        let kept = Set((state.desired.spec.registries ?? []).compactMap(\.login) + [state.desired.spec.backups?.login].compactMap(\.self))
        _ = try await session.saveSecrets(try ClusterSecrets(decoding: secrets).adding(login, named: id, keeping: kept).encoded())
    }
}
