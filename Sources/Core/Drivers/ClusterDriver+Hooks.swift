import Addons
import ClusterModel

extension ClusterDriver {
    /// On a hook's object, the digest of the add-on that it ran for: a run that was interrupted finds it at work, or done.
    private static let annotation = "slipway.dev/digest"
    /// How long a hook may stand still without a pod at work.
    private static let hookPatience: Duration = .seconds(180)

    /// Runs the hooks of a chart, one after the other, each to its end.
    /// - Returns: those that are gone again.
    /// - Throws: when one fails. What comes after it relies on it.
    func run(
        _ moment: ChartHook.Moment, of objects: [JSONValue], upgrade: Bool, digest: String, state: ClusterState,
        cluster access: any ClusterAccess, context: StepContext
    ) async throws -> [AddonNote.Reference] {
        let cluster = PatientAccess(access: access, run: context.run)
        let hooks = ChartHook.all(in: objects, moment, upgrade: upgrade)
        for hook in hooks {
            guard hook.runsToItsEnd else {
                try await cluster.apply(hook.object)
                continue
            }
            let object = hook.object.annotated(Self.annotation, digest)
            let there = try await cluster.get(object)
            if there?["metadata"]?["annotations"]?[Self.annotation]?.text != digest || there.map(HookProgress.init) == .failed {
                if there != nil {
                    try await cluster.delete(object)
                    try await waitUntilGone(object, state: state, cluster: access, context: context)
                }
                try await cluster.apply(object)
            }
            try await waitForEnd(of: object, state: state, cluster: access, context: context)
        }
        let ended = hooks.filter(\.isDeletedOnSuccess)
        for hook in ended { try await cluster.delete(hook.object) }
        return ended.map { AddonNote.Reference($0.object) }
    }

    /// Waits for as long as a pod of it is at work: nobody knows how long a migration takes.
    private func waitForEnd(of hook: JSONValue, state: ClusterState, cluster: any ClusterAccess, context: StepContext) async throws {
        let reference = AddonNote.Reference(hook)
        let namespace = reference.namespace.isEmpty ? "default" : reference.namespace
        context.progress("waiting for \(reference.title) to end")
        // One that is deleted once it has ended may be gone before anybody looks.
        let goesByItself = hook["spec"]?["ttlSecondsAfterFinished"] != nil
        var progress = HookProgress.runs
        var pods: [PodObservation] = []
        var standstill: Duration = .zero
        var getsOn = true
        repeat {
            let ended = try await context.run.poll(every: .milliseconds(500), for: Self.hookPatience, ridingOut: { _ in }) {
                () async throws -> HookProgress? in
                let progress = try await cluster.get(hook).map(HookProgress.init)
                return progress == .runs ? nil : progress ?? (goesByItself ? .succeeded : .failed)
            }
            progress = ended ?? .runs
            if progress == .succeeded { return }
            pods = try await cluster.explainedPods(namespace: namespace).filter { pod in
                pod.name == reference.name || pod.controller?.kind == "Job" && pod.controller?.name == reference.name
            }
            let isAtWork = pods.contains { $0.phase == "Running" && $0.waiting == nil }
            standstill = isAtWork ? .zero : standstill + Self.hookPatience
            getsOn = isAtWork || standstill < Self.pullPatience && pods.contains(where: \.mayRunYet)
        } while progress == .runs && getsOn
        throw await SlipwayError(
            .failed, doing: "waiting for \(reference.title), a hook of its chart, to end",
            cause: pods.compactMap(\.waiting).first ?? (progress == .failed ? "the hook failed" : "no pod of it runs"),
            hint: "\(state.kubectl) logs \(reference.option)\(reference.kind.lowercased())/\(reference.name)"
        ).explainingCrash(among: pods, state: state, cluster: cluster)
    }
}

extension PodObservation {
    /// Its images may come over a slow line. After one that has failed, a Job waits longer each time before it tries again, and says itself
    /// when it gives up.
    fileprivate var mayRunYet: Bool { node != nil && !isEnding && waiting?.hasPrefix("CrashLoopBackOff") != false }
}

/// How far a Job or a Pod is.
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

extension JSONValue {
    fileprivate func annotated(_ name: String, _ value: String) -> JSONValue {
        var members = members
        var metadata = members["metadata"]?.members ?? [:]
        var annotations = metadata["annotations"]?.members ?? [:]
        annotations[name] = .string(value)
        metadata["annotations"] = .object(annotations)
        members["metadata"] = .object(metadata)
        return .object(members)
    }
}
