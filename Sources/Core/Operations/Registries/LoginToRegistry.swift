public import ClusterModel
import PKI
import StateStore

/// Lets a cluster's machines pull from a registry that asks who they are. The password is only among the cluster's secrets.
public struct LoginToRegistry: Sendable {
    private let context: OperationContext

    public init(_ context: OperationContext) { self.context = context }

    /// - Parameter login: `USER:PASSWORD`; nil takes away what there is.
    /// - Throws: `.notFound` when the store does not know the cluster; what an update throws.
    public func callAsFunction(
        _ name: String, registry: String, login: Secret?, yes: Bool, preview: @Sendable (Plan) -> Void
    ) async throws -> OperationResult {
        _ = try await context.recoveredState(of: name)
        let id = context.run.randomHex(RegistrySpec.loginDigits)
        let run = PlanRun.update { state in
            var desired = state.desired
            // Absent it would stay.
            desired.spec.login(to: registry) { login == nil ? $0.map { _ in RegistrySpec.noLogin } : id }
            return desired
        }
        return try await context.locked(name, "log in to a registry from") { session in
            if yes, let login { try await save(login, named: id, in: session) }
            return try await context.execute(run, in: session, yes: yes, preview: preview).told
        }
    }

    /// Before the spec names it. Those that it names now stay until the machines have the new one.
    private func save(_ login: Secret, named id: String, in session: any StateSession) async throws {
        let state = try await session.known()
        guard let secrets = try await session.secrets() else {
            throw SlipwayError(
                .notFound, at: Address(.secrets, state.name), doing: "keeping the login", cause: "the cluster has no secrets yet",
                hint: "run slipway update cluster \(state.name) --yes first")
        }
        let kept = Set((state.desired.spec.registries ?? []).compactMap(\.login))
        _ = try await session.saveSecrets(try ClusterSecrets(decoding: secrets).adding(login, named: id, keeping: kept).encoded())
    }
}
