import Foundation

/// Idle pods that request more than half of a small node's memory, so only one fits on each node. An optional pod is too large for a small
/// node, and runs on the memory-heavy pool.
struct SpreadPods: Sendable {
    let cluster: HACluster

    /// Deploys the pods, and waits until `running` of them run, plus the heavy pod if requested.
    func deploy(replicas: Int, running: Int, heavy: Bool) async throws {
        _ = try await cluster.kubectl("apply", "-f", "-", input: Self.manifest(replicas: replicas) + (heavy ? Self.heavy : ""))
        _ = try await until("\(running) pods run") { () -> Bool? in
            let places = try await nodes()
            return places.spread.count == running && (!heavy || !places.heavy.isEmpty) ? true : nil
        }
    }

    /// Returns the names of the nodes that run the pods.
    func nodes() async throws -> (spread: [String], heavy: [String]) {
        func places(_ app: String) async throws -> [String] {
            try await cluster.kubectl(
                "get", "pods", "-l", "app=\(app)", "-o",
                "jsonpath={range .items[?(@.status.phase==\"Running\")]}{.metadata.deletionTimestamp},{.spec.nodeName}{\"\\n\"}{end}"
            ).split(separator: "\n").filter { $0.hasPrefix(",") }.map { String($0.dropFirst()) }.sorted()
        }
        return (try await places("spread"), try await places("heavy"))
    }

    private static func manifest(replicas: Int) -> String {
        """
        apiVersion: apps/v1
        kind: Deployment
        metadata: {name: spread}
        spec:
          replicas: \(replicas)
          selector: {matchLabels: {app: spread}}
          template:
            metadata: {labels: {app: spread}}
            spec:
              terminationGracePeriodSeconds: 1
              # Shorter than Kubernetes' own five minutes, so that the test need not wait for them.
              tolerations:
                - {key: node.kubernetes.io/not-ready, operator: Exists, effect: NoExecute, tolerationSeconds: 2}
                - {key: node.kubernetes.io/unreachable, operator: Exists, effect: NoExecute, tolerationSeconds: 2}
              containers:
                - name: wait
                  image: slipway.invalid/pause:1
                  # Every node has it, and no registry does.
                  imagePullPolicy: Never
                  resources: {requests: {memory: 1Gi}}

        """
    }

    private static let heavy = """
        ---
        apiVersion: apps/v1
        kind: Deployment
        metadata: {name: heavy}
        spec:
          replicas: 1
          selector: {matchLabels: {app: heavy}}
          template:
            metadata: {labels: {app: heavy}}
            spec:
              terminationGracePeriodSeconds: 1
              nodeSelector: {example.com/heavy: memory}
              tolerations: [{key: example.com/heavy, operator: Exists}]
              containers:
                - name: wait
                  image: slipway.invalid/pause:1
                  # Every node has it, and no registry does.
                  imagePullPolicy: Never
                  resources: {requests: {memory: 3Gi}}

        """
}
