import Bootstrap
package import ClusterModel

/// Tells an API that is down from one that only this computer can't reach, by asking the servers on their own machines.
package struct APIPathCheck: Sendable {
    private let api: APIConnection
    private let login: MachineLogin

    package init(api: APIConnection, login: MachineLogin) {
        self.api = api
        self.login = login
    }

    /// Call this after a request has found the API unreachable.
    /// - Parameter machines: the control plane machines that the API's address should lead to.
    package func blockedAPI(on machines: [MachineEntry], state: ClusterState) async -> BlockedAPI? {
        let answers = try? await machines.concurrentMap { await isReadyOnlyLocally($0, state: state) ? $0.name : nil }
        let servers = (answers ?? []).compactMap(\.self).sorted()
        // The servers may have become ready only now.
        guard !servers.isEmpty, let attempt = try? await api.access(state).health(), attempt.status == .unreachable else { return nil }
        return BlockedAPI(servers: servers, attempt: attempt, state: state)
    }

    /// Checks a machine's API server on the machine itself.
    package func localHealth(of machine: String, state: ClusterState) async -> APIHealth {
        do {
            let answer = try await login.attempt(APIReadiness.script, on: machine, state: state, timeout: .seconds(15))
            return APIReadiness.health(from: answer.text, errors: answer.errorText)
        } catch {
            return APIHealth(status: .unreachable, details: [SlipwayError(wrapping: error, doing: "asking the API server").cause])
        }
    }

    private func isReadyOnlyLocally(_ machine: MachineEntry, state: ClusterState) async -> Bool {
        guard await localHealth(of: machine.name, state: state).status == .ready else { return false }
        // If the server responds at its own address, the machines have lost the one that they share.
        guard state.desired.spec.cloud.provider.traits.sharesAPIAddress else { return true }
        return await api.health(of: machine, state: state).status == .unreachable
    }
}
