import ClusterModel

extension KubernetesClient {
    /// Sends a request and retries transient failures until the deadline. Throws `KubernetesAPIError` for any status other than 2xx.
    func send(_ request: APIRequest) async throws -> APIResponse {
        do {
            return try await send(request, within: limits.call)
        } catch KubernetesAPIError.timedOut(let time) where request.method != .get {
            // A ready server is probably waiting for a webhook, and names it only after the webhook's own timeout.
            let readiness = try? await transport.exchange(APIRequest(.get, "/readyz"), within: limits.call / 5)
            guard readiness?.status == 200 else { throw KubernetesAPIError.timedOut(time) }
            return try await send(request, within: limits.call * 1.5, attempts: 1)
        }
    }

    private func send(_ request: APIRequest, within time: Duration, attempts: Int? = nil) async throws -> APIResponse {
        let deadline = ContinuousClock.now + time
        var attempt = 1
        while true {
            do {
                let answer = try await transport.exchange(request, within: deadline - ContinuousClock.now)
                guard (200...299).contains(answer.status) else {
                    throw KubernetesAPIError.refused(HTTPFailure(answer, withholdingMessage: request.carriesSecret))
                }
                return answer
            } catch let error as KubernetesAPIError where error.isTransient && attempt < attempts ?? limits.attempts {
                let delay = error.retryAfter ?? .milliseconds(100 << attempt)
                // If the delay would pass the deadline, fail now and let the caller decide.
                guard ContinuousClock.now + delay < deadline else { throw error }
                try await context.sleep(delay)
                attempt += 1
            }
        }
    }

    /// Runs a public call and converts its failures to `SlipwayError`s that name the operation.
    func reporting<Value>(
        _ doing: String, at address: Address? = nil, _ work: () async throws -> Value
    ) async throws -> Value {
        do {
            return try await work()
        } catch let error as KubernetesAPIError {
            throw error.report(doing: doing, at: address, server: transport.server)
        }
    }

    /// Returns the result, or nil if the API reports that the object doesn't exist.
    ///
    /// Only a Kubernetes `NotFound` status counts. A server that hasn't registered its paths yet also returns a bare 404.
    func unlessMissing<Value>(_ work: () async throws -> Value) async throws -> Value? {
        do {
            return try await work()
        } catch KubernetesAPIError.refused(let failure) where failure.isMissingObject {
            return nil
        }
    }
}
