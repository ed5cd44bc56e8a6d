public import ClusterModel

extension KubernetesClient {
    public func probe(_ probe: APIProbeRequest) async throws -> String? {
        do {
            let answer: APIResponse
            switch probe {
            case .createPod(let pod):
                let request = APIRequest(
                    .post, try APIPath.pods(namespace: pod["metadata"]?["namespace"]?.text ?? "default"), query: [("dryRun", "All")],
                    body: .init(type: "application/json", bytes: try pod.canonicalBytes()))
                // A webhook may take 30 seconds to time out, and only then does the API server's response name it.
                answer = try await transport.exchange(request, within: limits.call * 3.5)
            case .kubelet(let node):
                answer = try await transport.exchange(APIRequest(.get, "\(try APIPath.node(node))/proxy/healthz"), within: limits.call)
            case .authorize(let user, let verb, let resource):
                let review: JSONValue = [
                    "apiVersion": "authorization.k8s.io/v1", "kind": "SubjectAccessReview",
                    "spec": ["user": .string(user), "resourceAttributes": ["verb": .string(verb), "resource": .string(resource)]],
                ]
                let request = APIRequest(
                    .post, "/apis/authorization.k8s.io/v1/subjectaccessreviews",
                    body: .init(type: "application/json", bytes: try review.canonicalBytes()))
                let isAllowed = try await send(request).decoded(JSONValue.self)["status"]?["allowed"] == true
                return isAllowed ? nil : "\(user) may not \(verb) \(resource)"
            }
            return (200...299).contains(answer.status) ? nil : TerminalText.clean(HTTPFailure(answer).message)
        } catch KubernetesAPIError.timedOut {
            return "the request timed out"
        } catch let error as KubernetesAPIError {
            throw error.report(doing: "checking the cluster", at: nil, server: transport.server)
        }
    }
}
