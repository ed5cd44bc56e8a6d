import Addons
import ClusterModel

extension AddonDriver {
    /// The annotation that holds the add-on digest a hook ran for, so that a resumed run recognizes a running or finished hook.
    private static let annotation = "slipway.dev/digest"
    /// The timeout for a hook that has no running pod.
    private static let hookTimeout: Duration = .seconds(180)

    /// Runs a chart's hooks in order, each to completion.
    /// - Returns: The hooks that were deleted after they succeeded.
    /// - Throws: If a hook fails, because later objects depend on it.
    func run(
        _ moment: ChartHook.Moment, of objects: [JSONValue], upgrade: Bool, digest: String, state: ClusterState,
        cluster access: any ClusterAccess, context: StepContext
    ) async throws -> [AddonRecord.Reference] {
        let cluster = RetryingAccess(access: access, run: context.run)
        let hooks = ChartHook.all(in: objects, moment, upgrade: upgrade)
        let earlier = moment == .after ? ChartHook.all(in: objects, .before, upgrade: upgrade).map(\.object) : []
        for hook in hooks {
            // A hook for both moments runs twice.
            let digest = earlier.contains(hook.object) ? "\(digest)-after" : digest
            guard hook.runsToCompletion else {
                try await cluster.apply(hook.object)
                continue
            }
            let object = hook.object.merging(["metadata": ["annotations": .object([Self.annotation: .string(digest)])]])
            let there = try await cluster.get(object)
            if there?["metadata"]?["annotations"]?[Self.annotation]?.text != digest || there.map(HookProgress.init) == .failed {
                if there != nil {
                    try await cluster.delete(object)
                    try await ObjectWriter(access, state: state, context: context).waitUntilDeleted(object)
                }
                try await cluster.apply(object)
            }
            try await waitForEnd(of: object, state: state, cluster: access, context: context)
        }
        let ended = hooks.filter(\.isDeletedOnSuccess)
        for hook in ended { try await cluster.delete(hook.object) }
        return ended.map { AddonRecord.Reference($0.object) }
    }

    /// Waits for a hook to finish. There is no timeout while one of its pods is running, because a migration can take any time.
    private func waitForEnd(of hook: JSONValue, state: ClusterState, cluster: any ClusterAccess, context: StepContext) async throws {
        let reference = AddonRecord.Reference(hook)
        let namespace = reference.namespace.isEmpty ? "default" : reference.namespace
        try await waitForPodNetwork(before: hook, state: state, cluster: cluster, context: context)
        context.progress("waiting for \(reference.title) to finish")
        // A Job with a TTL may be deleted before the next poll sees it finish.
        let hasTTL = hook["spec"]?["ttlSecondsAfterFinished"] != nil
        var progress = HookProgress.runs
        var pods: [PodObservation] = []
        var standstill: Duration = .zero
        var isProgressing = true
        repeat {
            let ended = try await context.run.poll(every: .milliseconds(500), for: Self.hookTimeout, onTransientError: { _ in }) {
                () async throws -> HookProgress? in
                let progress = try await cluster.get(hook).map(HookProgress.init)
                return progress == .runs ? nil : progress ?? (hasTTL ? .succeeded : .failed)
            }
            progress = ended ?? .runs
            if progress == .succeeded { return }
            pods = try await cluster.explainedPods(namespace: namespace).filter { pod in
                pod.name == reference.name || pod.controller?.kind == "Job" && pod.controller?.name == reference.name
            }
            let isAtWork = pods.contains { $0.phase == "Running" && $0.waiting == nil }
            standstill = isAtWork ? .zero : standstill + Self.hookTimeout
            isProgressing = isAtWork || standstill < ClusterDriver.pullTimeout && pods.contains(where: \.mayRunYet)
        } while progress == .runs && isProgressing
        throw await SlipwayError(
            .failed, doing: "waiting for the chart hook \(reference.title) to finish",
            cause: pods.compactMap(\.waiting).first ?? (progress == .failed ? "the hook failed" : "none of its pods is running"),
            hint: "\(state.kubectl) logs \(reference.option)\(reference.kind.lowercased())/\(reference.name)"
        ).quotingCrash(among: pods, state: state, cluster: cluster)
    }
}

extension PodObservation {
    /// Whether the pod may still run. Its images may be slow to pull, and a Job retries failed pods with backoff and reports when it gives
    /// up.
    fileprivate var mayRunYet: Bool { node != nil && !isEnding && waiting?.hasPrefix("CrashLoopBackOff") != false }
}

/// The status of a hook's Job or Pod.
private enum HookProgress {
    case runs, succeeded, failed

    init(_ object: JSONValue) {
        let status = object["status"]
        func has(_ condition: String) -> Bool {
            status?["conditions"]?.elements.contains { $0["type"]?.text == condition && $0["status"] == "True" } == true
        }
        self =
            status?["phase"] == "Succeeded" || has("Complete")
            ? .succeeded : status?["phase"] == "Failed" || has("Failed") ? .failed : .runs
    }
}
