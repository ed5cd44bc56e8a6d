public import ClusterModel
import PKI
import StateStore

/// Lets a cluster's machines pull from a registry that requires a login. The password is stored only in the cluster's secrets.
public struct LoginToRegistry: Sendable {
    private let context: OperationContext

    public init(_ context: OperationContext) { self.context = context }

    /// - Parameter login: `USER:PASSWORD`, or nil to remove the existing login.
    /// - Throws: `.notFound` if the store doesn't have the cluster; any error of an update.
    public func callAsFunction(
        _ name: String, registry: String, login: Secret?, yes: Bool, preview: @Sendable (Plan) -> Void
    ) async throws -> OperationResult {
        _ = try await context.recoveredState(of: name)
        let id = context.run.randomHex(RegistrySpec.loginDigits)
        let run = PlanRun.update { state in
            var desired = state.desired
            // Use an explicit marker, because an absent login means that the stored one is kept.
            desired.spec.login(to: registry) { login == nil ? $0.map { _ in RegistrySpec.noLogin } : id }
            return desired
        }
        return try await context.locked(name, "log in to a registry from") { session in
            if yes, let login { try await save(login, named: id, in: session) }
            return try await context.execute(run, in: session, yes: yes, preview: preview).finalResult
        }
    }

    /// Saves the login before the spec refers to it. The spec's current logins stay until the machines have the new one.
    private func save(_ login: Secret, named id: String, in session: any StateSession) async throws {
        let state = try await session.known()
        guard let secrets = try await session.secrets() else {
            throw SlipwayError(
                .notFound, at: Address(.secrets, state.name), doing: "saving the login", cause: "the cluster has no secrets yet",
                hint: "run slipway update cluster \(state.name) --yes first")
        }
        let kept = Set((state.desired.spec.registries ?? []).compactMap(\.login))
        _ = try await session.saveSecrets(try ClusterSecrets(decoding: secrets).adding(login, named: id, keeping: kept).encoded())
    }
}
