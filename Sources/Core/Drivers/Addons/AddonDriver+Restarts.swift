import Addons
import ClusterModel
import Foundation

extension AddonDriver {
    private static let restartAnnotation = "slipway.dev/restarted-at"

    /// Returns the object with an annotation that makes its controller replace its pods, if repairing the add-on leaves them stale. Their
    /// tokens end with their service account, and they read a ConfigMap late or only at startup. Call it before applying the account.
    /// - Parameter reset: the objects whose edits are being discarded.
    func restartingStalePods(
        of object: JSONValue, reset: [AddonRecord.Reference], cluster: RetryingAccess, now: Date
    ) async throws -> JSONValue {
        let workload = AddonRecord.Reference(object)
        guard ["Deployment", "DaemonSet"].contains(workload.kind), let spec = object["spec"]?["template"]?["spec"],
            let live = try await cluster.get(object)
        else { return object }
        // Dropping an earlier annotation would replace the pods again.
        var stamp = live["spec"]?["template"]?["metadata"]?["annotations"]?[Self.restartAnnotation]
        let mounted = (spec["volumes"]?.elements ?? []).compactMap { $0["configMap"]?["name"]?.text }
        let isReconfigured = reset.contains { $0.kind == "ConfigMap" && $0.namespace == workload.namespace && mounted.contains($0.name) }
        let account = spec["serviceAccountName"]?.text
        if try await isReconfigured ? true : hasPodsOlder(than: account, workload, cluster: cluster) {
            stamp = .string(now.formatted(.iso8601))
        }
        guard let stamp else { return object }
        return object.merging(["spec": ["template": ["metadata": ["annotations": .object([Self.restartAnnotation: stamp])]]]])
    }

    private func hasPodsOlder(than account: String?, _ workload: AddonRecord.Reference, cluster: RetryingAccess) async throws -> Bool {
        guard let account else { return false }
        let live = try await cluster.get([
            "apiVersion": "v1", "kind": "ServiceAccount", "metadata": ["namespace": .string(workload.namespace), "name": .string(account)],
        ])
        let stamp = live?["metadata"]?["creationTimestamp"]?.text.flatMap { try? Date($0, strategy: .iso8601) }
        guard let created = live == nil ? Date.distantFuture : stamp else { return false }
        return try await cluster.pods(of: workload).contains { pod in
            !pod.isEnding && !pod.isFinished && Double(pod.traits?.created ?? 0) < created.timeIntervalSince1970
        }
    }
}
