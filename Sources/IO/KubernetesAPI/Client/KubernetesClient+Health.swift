public import ClusterModel

extension KubernetesClient {
    public func health() async -> APIHealth {
        do {
            let answer = try await readiness()
            guard answer.status != 200 else { return APIHealth(status: .ready) }
            return APIHealth(status: .notReady, details: ReadinessReport(answer).failures)
        } catch let error as KubernetesAPIError {
            return APIHealth(status: .unreachable, details: [error.cause(server: transport.server)])
        } catch {
            return APIHealth(status: .unreachable, details: ["not checked: the run was interrupted"])
        }
    }

    /// Requests `/readyz` once, because callers poll. Retries only a broken connection, which happens to pooled connections after a server
    /// restart.
    private func readiness() async throws -> APIResponse {
        let request = APIRequest(.get, "/readyz", query: [("verbose", "")])
        do {
            return try await transport.exchange(request, within: limits.call)
        } catch KubernetesAPIError.interrupted {
            return try await transport.exchange(request, within: limits.call)
        }
    }
}
