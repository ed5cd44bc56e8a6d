public import ClusterModel

extension KubernetesClient {
    public func probe(_ probe: APIProbeRequest) async throws -> String? {
        do {
            let answer: APIResponse
            switch probe {
            case .createPod(let pod):
                let path = try APIPath.pods(namespace: pod["metadata"]?["namespace"]?.text ?? "default")
                answer = try await dryRun(.post, path, pod, as: "application/json")
            case .create(let object, let path): answer = try await dryRun(.post, path, object, as: "application/json")
            case .update(let path): answer = try await dryRun(.patch, path, [:], as: "application/merge-patch+json")
            case .service(let namespace, let name, let port): return try await connectionFailure(to: "\(name):\(port)", in: namespace)
            case .kubelet(let node):
                answer = try await transport.exchange(APIRequest(.get, "\(try APIPath.node(node))/proxy/healthz"), within: limits.call)
                // The report lists the checks that pass, too.
                let failures = APIHealth.failures(in: String(decoding: answer.body, as: UTF8.self))
                if !failures.isEmpty { return TerminalText.clean(failures.joined(separator: ", ")) }
            case .authorize(let user, let verb, let resource):
                let review: JSONValue = [
                    "apiVersion": "authorization.k8s.io/v1", "kind": "SubjectAccessReview",
                    "spec": ["user": .string(user), "resourceAttributes": ["verb": .string(verb), "resource": .string(resource)]],
                ]
                let request = APIRequest(
                    .post, "/apis/authorization.k8s.io/v1/subjectaccessreviews",
                    body: .init(type: "application/json", bytes: try review.canonicalBytes()))
                do {
                    let isAllowed = try await send(request).decoded(JSONValue.self)["status"]?["allowed"] == true
                    return isAllowed ? nil : "\(user) may not \(verb) \(resource)"
                } catch KubernetesAPIError.refused(let failure) where failure.webhook != nil {
                    return TerminalText.clean(failure.message)
                }
            }
            return (200...299).contains(answer.status) ? nil : TerminalText.clean(HTTPFailure(answer).message)
        } catch KubernetesAPIError.timedOut {
            return "the request timed out"
        } catch let error as KubernetesAPIError {
            throw error.report(doing: "checking the cluster", at: nil, server: transport.server)
        }
    }

    private func dryRun(_ method: APIRequest.Method, _ path: String, _ body: JSONValue, as type: String) async throws -> APIResponse {
        var request = try APIRequest(target: "\(path)?dryRun=All")
        request.method = method
        request.body = .init(type: type, bytes: try body.canonicalBytes())
        // A webhook may take 30 seconds to time out, and only then does the API server's response name it.
        return try await transport.exchange(request, within: limits.call * 3.5)
    }

    private func connectionFailure(to service: String, in namespace: String) async throws -> String? {
        let request = try APIRequest(target: "/api/v1/namespaces/\(namespace)/services/https:\(service)/proxy/")
        let failure = HTTPFailure(try await transport.exchange(request, within: limits.connect))
        // Only the API server's own responses have a reason. A server that demands a client certificate has been reached.
        let isUnreachable = ["ServiceUnavailable", "NotFound"].contains(failure.reason) && !failure.message.contains("remote error")
        // A webhook for all operations also gets this request.
        return isUnreachable || failure.webhook != nil ? TerminalText.clean(failure.message) : nil
    }
}
