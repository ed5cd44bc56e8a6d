import Addons
import ClusterModel

/// Deletes the failing pods that keep a release's StatefulSets from rolling. Kubernetes replaces such a pod only once it is ready, even if
/// its outdated template is the problem.
actor StuckPods {
    private let release: HelmRelease
    private let context: StepContext
    /// Each pod is deleted only once.
    private(set) var deleted: Set<String> = []

    init(of release: HelmRelease, context: StepContext) {
        self.release = release
        self.context = context
    }

    func delete() async throws {
        let cluster = release.cluster
        let path = "/apis/apps/v1/namespaces/\(release.namespace)/statefulsets"
        for listed in try await cluster.get(path: path)?["items"]?.elements ?? [] where listed.helmRelease == release.id {
            let strategy = listed["spec"]?["updateStrategy"]
            guard strategy?["type"] == "RollingUpdate", strategy?["rollingUpdate"]?["partition"]?.number ?? 0 == 0 else { continue }
            // The items of a list have no kind.
            let set = AddonRecord.Reference(listed.merging(["apiVersion": "apps/v1", "kind": "StatefulSet"]))
            let failing = try await cluster.pods(of: set).filter { !$0.isReady && !$0.isStarting && !$0.isEnding }
            guard !failing.isEmpty, let wanted = try await newestRevision(of: set) else { continue }
            for pod in failing where pod.labels["controller-revision-hash"] != wanted && deleted.insert(pod.name).inserted {
                context.progress("deleting \(pod.title), which fails with an outdated template")
                try await cluster.delete(pod.reference)
                try await ObjectWriter(cluster.access, state: release.state, context: context).waitUntilDeleted(pod.reference)
            }
        }
    }

    private func newestRevision(of set: AddonRecord.Reference) async throws -> String? {
        try await context.run.poll(every: .milliseconds(250), for: .seconds(10)) { [release] () -> String? in
            let live = try await release.cluster.get(set.object)
            let isCurrent = live?["status"]?["observedGeneration"] == live?["metadata"]?["generation"]
            return isCurrent ? live?["status"]?["updateRevision"]?.text : nil
        }
    }
}
