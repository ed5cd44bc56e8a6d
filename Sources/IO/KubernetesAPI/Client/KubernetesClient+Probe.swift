public import ClusterModel

extension KubernetesClient {
    public func probe(_ probe: APIProbeRequest) async throws -> String? {
        do {
            let answer: APIAnswer
            switch probe {
            case .createPod(let pod):
                let request = APIRequest(
                    .post, try APIPath.pods(namespace: pod["metadata"]?["namespace"]?.text ?? "default"), query: [("dryRun", "All")],
                    body: .init(type: "application/json", bytes: try pod.canonicalBytes()))
                // A webhook may take 30 seconds to time out, and only then does the API server's response name it.
                answer = try await transport.exchange(request, within: limits.call * 3.5)
            case .kubelet(let node):
                answer = try await transport.exchange(APIRequest(.get, "\(try APIPath.node(node))/proxy/healthz"), within: limits.call)
            }
            return (200...299).contains(answer.status) ? nil : TerminalText.clean(HTTPFailure(answer).message)
        } catch KubernetesAPIError.timedOut {
            return "the request timed out"
        } catch let error as KubernetesAPIError {
            throw error.report(doing: "checking the cluster", at: nil, server: transport.server)
        }
    }
}
