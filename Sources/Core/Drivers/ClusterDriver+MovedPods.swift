import ClusterModel
import Foundation

/// Pods of one controller that a drain moves.
struct MovedPods: Codable, Sendable, Equatable {
    /// The node annotation that lists the pods which must be running again before the node is deleted. It lets the next run resume an
    /// interrupted wait.
    static let annotation = "slipway.dev/moved-pods"
    /// The equivalent annotation for an in-place change. It outlasts the cordon, because the wait starts once the node is back.
    static let returningAnnotation = "slipway.dev/returning-pods"

    var namespace: String
    var controller: PodObservation.Controller
    /// The number of ready replicas before the drain.
    var ready: Int

    var title: String { "\(namespace)/\(controller.name)" }
    var path: String? { Self.path(of: controller, in: namespace) }

    static func recorded(in annotation: String, of node: NodeObservation?) -> [MovedPods] {
        node?.annotations[annotation].flatMap { try? JSONDecoder().decode([MovedPods].self, from: Data($0.utf8)) } ?? []
    }

    static func path(of controller: PodObservation.Controller, in namespace: String) -> String? {
        let resources = ["ReplicaSet": "replicasets", "StatefulSet": "statefulsets"]
        return resources[controller.kind].map { "/apis/\(controller.apiVersion)/namespaces/\(namespace)/\($0)/\(controller.name)" }
    }
}

/// The nodes that this run has drained for an in-place change.
actor ReturningNodes {
    private var names: Set<String> = []

    func insert(_ name: String) { names.insert(name) }
    func contains(_ name: String) -> Bool { names.contains(name) }
}

/// Waiting for evicted pods to run again before the next drain. Otherwise each machine in a rolling update would take more replicas down.
extension ClusterDriver {
    /// Returns the node's pods that can run elsewhere, grouped by controller, plus those that an earlier run evicted. Records them on the
    /// node before any is evicted.
    func podsToMove(from node: String, cluster: any ClusterAccess, context: StepContext) async throws -> [MovedPods] {
        try await recordPods(on: node, in: MovedPods.annotation, cluster: cluster, context: context) { NodePatch.leaving($0, moved: $1) }
    }

    /// Prepares the drain for an in-place change: waits for pods that an interrupted run didn't wait for, then records this node's pods.
    func prepareReturn(of node: String, state: ClusterState, cluster: any ClusterAccess, context: StepContext) async throws -> [MovedPods] {
        for other in await watch.returned.sorted() where other != node {
            guard await !returning.contains(other) else { continue }
            try await waitForReturn(of: other, state: state, cluster: cluster, context: context)
        }
        await returning.insert(node)
        return try await recordPods(on: node, in: MovedPods.returningAnnotation, cluster: cluster, context: context) {
            NodePatch.returning($0, pods: $1)
        }
    }

    /// Waits for the pods that were evicted from a node that is back in service, then removes its annotation.
    func waitForReturn(of node: String, state: ClusterState, cluster: any ClusterAccess, context: StepContext) async throws {
        let moved = MovedPods.recorded(in: MovedPods.returningAnnotation, of: try await find(node, cluster))
        guard !moved.isEmpty else { return }
        try await waitForPods(moved, state: state, cluster: cluster, context: context)
        try await update(node, cluster: cluster, context: context) { NodePatch.returning($0, pods: nil) }
    }

    private func recordPods(
        on node: String, in annotation: String, cluster: any ClusterAccess, context: StepContext,
        patch: @Sendable (NodeObservation, _ record: String) -> JSONValue?
    ) async throws -> [MovedPods] {
        guard let found = try await find(node, cluster) else { return [] }
        var moved = Dictionary(MovedPods.recorded(in: annotation, of: found).map { ($0.path, $0) }, uniquingKeysWith: { first, _ in first })
        // A pod whose volume is on the node runs again only if the node comes back.
        let isReturning = annotation == MovedPods.returningAnnotation
        for pods in try await readyPods(on: node, includingBound: isReturning, cluster: cluster)
        where pods.ready > moved[pods.path]?.ready ?? 0 {
            moved[pods.path] = pods
        }
        let all = moved.values.sorted { $0.title < $1.title }
        guard !all.isEmpty else { return [] }
        let encoder = JSONEncoder()
        encoder.outputFormatting = [.sortedKeys, .withoutEscapingSlashes]
        let record = String(decoding: try encoder.encode(all), as: UTF8.self)
        try await update(node, cluster: cluster, context: context) { patch($0, record) }
        return all
    }

    /// Returns the node's ready pods that can run elsewhere, grouped by controller.
    /// - Parameter includingBound: whether to include pods whose volumes only this node can mount.
    func readyPods(on node: String, includingBound: Bool = false, cluster: any ClusterAccess) async throws -> [MovedPods] {
        let pods = try await cluster.pods(onNode: node).filter { $0.isReady && !$0.isEnding }
        let claims =
            !includingBound && pods.contains { $0.claims?.isEmpty == false } ? try await claimsBound(to: node, cluster: cluster) : []
        var moved: [String: MovedPods] = [:]
        for pod in pods where claims.isDisjoint(with: (pod.claims ?? []).map { "\(pod.namespace)/\($0)" }) {
            guard let controller = pod.controller, let path = MovedPods.path(of: controller, in: pod.namespace), moved[path] == nil,
                let object = try await cluster.get(path: path)
            else { continue }
            moved[path] = MovedPods(namespace: pod.namespace, controller: controller, ready: Rollout(object).ready)
        }
        return Array(moved.values)
    }

    /// Returns the claims whose volumes only this node can mount.
    private func claimsBound(to node: String, cluster: any ClusterAccess) async throws -> Set<String> {
        Set(try await cluster.volumes(onlyFor: node).map { "\($0.namespace)/\($0.claim)" })
    }

    /// Waits until each controller has as many ready pods as before, or as many as it now wants if that is fewer.
    /// - Throws: `.refused` on timeout, with the reason the pods aren't ready.
    func waitForPods(_ moved: [MovedPods], state: ClusterState, cluster: any ClusterAccess, context: StepContext) async throws {
        guard !moved.isEmpty else { return }
        let lines = ProgressOnChange(context.progress)
        // Check twice, because controllers may not yet have noticed the pods that just terminated.
        for _ in 1...2 {
            try await context.run.pause(.seconds(1))
            var areBack: Bool?
            for round in 1...max(1, Int(Self.pullTimeout / Self.readyTimeout)) where areBack == nil {
                if round > 1, (try? await areStarting(moved, cluster: cluster)) == false { break }
                areBack = try await context.run.poll(
                    every: .seconds(2), for: Self.readyTimeout, onTransientError: { lines.report($0.cause) }
                ) {
                    () async throws -> Bool? in
                    guard let lacking = try await lacking(moved, cluster: cluster) else { return true }
                    lines.report("waiting: \(lacking.problem)")
                    return nil
                }
            }
            guard areBack == nil, let lacking = try await lacking(moved, cluster: cluster) else { continue }
            let unready = (try? await cluster.pods(namespace: lacking.pods.namespace))?.filter {
                $0.controller == lacking.pods.controller && !$0.isReady && !$0.isEnding
            }
            var error = await SlipwayError(
                .refused, doing: "waiting for the node's pods to run elsewhere",
                cause: lacking.problem + (await reason(lacking.pods, waiting: unready?.first, cluster: cluster))
            ).explainingCrash(among: unready ?? [], state: state, cluster: cluster)
            error.hint =
                "fix that, then run the same command again; the node is schedulable again; --skip-pod-wait continues without them"
                + (error.hint.map { "; see \($0)" } ?? "")
            throw error
        }
    }

    /// Returns the first controller that has fewer ready pods than before.
    private func lacking(_ moved: [MovedPods], cluster: any ClusterAccess) async throws -> (pods: MovedPods, problem: String)? {
        for pods in moved {
            guard let path = pods.path, let now = try await cluster.get(path: path).map({ Rollout($0) }) else { continue }
            let least = min(pods.ready, now.wanted)
            if now.ready < least { return (pods, "\(now.ready) of \(least) pods of \(pods.title) are ready") }
        }
        return nil
    }

    /// Returns whether a missing replica is scheduled and reports no error, as during a slow image pull.
    private func areStarting(_ moved: [MovedPods], cluster: any ClusterAccess) async throws -> Bool {
        guard let lacking = try await lacking(moved, cluster: cluster)?.pods else { return false }
        return try await cluster.explainedPods(namespace: lacking.namespace).contains { pod in
            pod.controller == lacking.controller && !pod.isReady && pod.isStarting
        }
    }

    /// Returns the Kubernetes event that explains why the controller can't create a pod, or why its pod isn't running.
    private func reason(_ pods: MovedPods, waiting: PodObservation?, cluster: any ClusterAccess) async -> String {
        let events =
            if let waiting {
                try? await cluster.events(kind: "Pod", name: waiting.name)
            } else {
                try? await cluster.events(kind: pods.controller.kind, name: pods.controller.name)
            }
        let message = events?.last { $0.hasPrefix("Warning ") }?.dropFirst("Warning ".count)
        return [waiting.map { "; \($0.title)" }, message.map { ": \($0)" }].compactMap(\.self).joined()
    }
}
