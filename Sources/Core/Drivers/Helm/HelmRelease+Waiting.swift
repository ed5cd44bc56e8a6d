import Addons
import ClusterModel
import Foundation

/// Helm says nothing while it waits, and afterwards only that it gave up.
extension HelmRelease {
    /// Runs Helm, and reports what keeps the release from becoming ready. An interrupt stops Helm, as it ends every other wait.
    func runWatching(
        _ operation: HelmRevision.Operation, _ chart: (files: [String: Data], values: JSONValue)?, _ options: [String],
        stuck: StuckPods? = nil, context: StepContext
    ) async throws {
        let doing = "helm \(operation.rawValue)"
        context.progress("waiting for \(doing)")
        do {
            try await withThrowingTaskGroup(of: Void.self) { group in
                group.addTask { try await run(operation, chart, options) }
                group.addTask { try await watch(doing, stuck: stuck, context: context) }
                defer { group.cancelAll() }
                try await group.next()
            }
        } catch let failure as HelmFailure {
            let pods = (try? await unreadyPods()) ?? []
            let reason = (try? await obstacle(among: pods)).map { "; \($0)" } ?? ""
            var error = SlipwayError(
                .failed, doing: "running \(doing)", cause: failure.message + reason,
                hint: "\(command: "\(state.kubectl) get pods,jobs --namespace \(namespace)")"
            ).explainingCrash(among: pods, state: state)
            error.cause = TerminalText.clean(error.cause)
            error.hint = error.hint.map { "\($0); then run the same command again, or undo the change in the spec" }
            throw error
        }
    }

    /// Never returns. Throws once the API has been unreachable for the release's timeout, because Helm may wait for it forever.
    private func watch(_ doing: String, stuck: StuckPods?, context: StepContext) async throws {
        let lines = ProgressOnChange(context.progress)
        var lastResponse = context.run.now()
        while true {
            try await context.run.pause(.seconds(10))
            do {
                try await stuck?.delete()
                let reason = try await obstacle(among: try await unreadyPods())
                lastResponse = context.run.now()
                if let reason { lines.report("waiting for \(doing): \(TerminalText.clean(reason))") }
            } catch var error as SlipwayError {
                lines.report("waiting for \(doing): \(error.cause)")
                guard error.code == .unreachable, context.run.now().timeIntervalSince(lastResponse) > Double(timeout.value) else {
                    continue
                }
                error.doing = "running \(doing)"
                error.retry = .permanent
                throw error
            }
        }
    }

    /// Most charts put the release's name into the names or labels of their objects.
    private func isOwn(name: String, labels: [String: String]) -> Bool {
        let workloads = (entry?.objects?.outline ?? []).map(AddonRecord.Reference.init).filter(\.isWorkload)
        return name.contains(self.name) || labels.values.contains(self.name) || workloads.contains { name.hasPrefix("\($0.name)-") }
    }

    private func unreadyPods() async throws -> [PodObservation] {
        try await cluster.access.explainedPods(namespace: namespace)
            .filter { !$0.isReady && !$0.isEnding && $0.phase != "Succeeded" && isOwn(name: $0.name, labels: $0.labels) }
    }

    private func obstacle(among pods: [PodObservation]) async throws -> String? {
        let explained = pods.lazy.compactMap { pod in (pod.waiting ?? pod.details?.unschedulable).map { "\(pod.title): \($0)" } }.first
        if let reason = explained ?? pods.first.map({ "\($0.title) is \($0.phase), and not ready" }) { return reason }
        let claims = try await cluster.access.get(path: "/api/v1/namespaces/\(namespace)/persistentvolumeclaims")?["items"]?.elements ?? []
        let pending = claims.first { $0.helmRelease == id && $0["status"]?["phase"] == "Pending" }
        return pending?["metadata"]?["name"]?.text.map { "the claim \(namespace)/\($0) has no volume" }
    }
}
