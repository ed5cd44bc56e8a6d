package import ClusterModel
package import Planning

/// Finds the applications whose quotas would reject another pod. The API server decides that, in a dry run, because it alone knows the
/// scopes and defaults that apply.
package struct QuotaCheck: Sendable {
    private let cluster: any ClusterAccess

    package init(_ cluster: any ClusterAccess) { self.cluster = cluster }

    /// - Parameters:
    ///   - evicted: one pod of each application to check.
    ///   - pods: all pods of the cluster.
    package func limits(of evicted: [Application: PodObservation], among pods: [PodObservation]) async throws -> [Application: QuotaLimit] {
        let all = try await cluster.get(path: "/api/v1/resourcequotas")?["items"]?.elements ?? []
        guard !all.isEmpty else { return [:] }

        let quotas = Dictionary(grouping: all) { $0["metadata"]?["namespace"]?.text }
        let counts = pods.filter { !$0.isEnding && !$0.isFinished }.byApplication.mapValues(\.count)
        let limited = evicted.filter { quotas[$0.key.namespace] != nil }.map { (application: $0.key, pod: $0.value) }

        let found = try await limited.concurrentMap(atOnce: 8) { application, pod -> (Application, QuotaLimit)? in
            guard let rejection = try await rejection(ofCopyOf: pod) else { return nil }
            let limit = Self.limit(after: rejection, under: quotas[pod.namespace] ?? [])
            // A rollout's second pod may be what fills the quota.
            if limit == .noSecondPod, counts[application] != 1 {
                return nil
            }
            return (application, limit)
        }
        return Dictionary(uniqueKeysWithValues: found.compactMap(\.self))
    }

    /// Returns a quota's reason for rejecting a pod like this one, or nil if none does.
    func rejection(ofCopyOf pod: PodObservation) async throws -> String? {
        guard let original = try await cluster.get(pod.reference) else { return nil }
        var metadata = (original["metadata"]?.members ?? [:]).filter { ["namespace", "labels", "annotations"].contains($0.key) }
        metadata["generateName"] = "slipway-dry-run-"
        let spec = (original["spec"]?.members ?? [:]).filter { !["nodeName", "ephemeralContainers"].contains($0.key) }
        let copy: JSONValue = ["apiVersion": "v1", "kind": "Pod", "metadata": .object(metadata), "spec": .object(spec)]

        let message = try await cluster.probe(.createPod(copy))
        return message?.firstMatch(of: /(?:exceeded|failed) quota: .*/).map { String($0.output) }
    }

    /// An evicted pod frees what its replacement needs, unless the quota was lowered or added after the pods had started.
    static func limit(after rejection: String, under quotas: [JSONValue]) -> QuotaLimit {
        let lacksRequests = rejection.hasPrefix("failed quota")
        let isOverdrawn = quotas.contains { quota in
            guard rejection.hasPrefix("exceeded quota: \(quota["metadata"]?["name"]?.text ?? ""),") else { return false }
            return overdrawnResources(of: quota).contains { rejection.contains(" \($0)=") || rejection.contains(",\($0)=") }
        }
        return lacksRequests || isOverdrawn ? .noReplacement(reason: rejection) : .noSecondPod
    }

    private static func overdrawnResources(of quota: JSONValue) -> [String] {
        func amounts(_ field: String) -> [String: Double] {
            let quantities = quota["status"]?[field]?.members ?? [:]
            return quantities.compactMapValues { $0.text.flatMap(ComputeResources.value) }
        }
        let used = amounts("used")
        let overdrawn = amounts("hard").filter { resource, limit in (used[resource] ?? 0) > limit }
        return overdrawn.map(\.key)
    }
}
