public import ClusterModel

/// The rollout status of a Deployment, DaemonSet or StatefulSet. Completion follows the rules of `kubectl rollout status`.
public struct Rollout: Sendable {
    /// Returns whether objects of a kind have a rollout. Custom resources can reuse these names, such as an API gateway's `Deployment`.
    public static func exists(for kind: String, isCustom: Bool) -> Bool {
        !isCustom && ["Deployment", "DaemonSet", "StatefulSet"].contains(kind)
    }

    public let wanted: Int
    public let ready: Int
    /// The number of pods that should run the newest version, and the number that do.
    let toUpdate: Int
    let updated: Int
    /// The number of outdated pods that a Deployment still has.
    let old: Int
    /// Whether the status describes the object's current generation.
    let isSeen: Bool
    public let isDone: Bool

    public init(_ object: JSONValue) {
        let spec = object["spec"]
        let status = object["status"]
        let kind = object["kind"]?.text ?? ""
        let isSet = kind == "DaemonSet"
        wanted = (isSet ? status?["desiredNumberScheduled"] : spec?["replicas"])?.number ?? 1
        let readies = ["DaemonSet": "numberAvailable", "StatefulSet": "readyReplicas"]
        ready = status?[readies[kind] ?? "availableReplicas"]?.number ?? 0
        // Don't wait for pods that are replaced manually or that are below a partition.
        let isByHand = spec?["updateStrategy"]?["type"] == "OnDelete"
        let partition = kind == "StatefulSet" ? spec?["updateStrategy"]?["rollingUpdate"]?["partition"]?.number ?? 0 : 0
        toUpdate = isByHand ? 0 : max(0, wanted - partition)
        updated = status?[isSet ? "updatedNumberScheduled" : "updatedReplicas"]?.number ?? 0
        old = kind == "Deployment" ? max(0, (status?["replicas"]?.number ?? 0) - updated) : 0
        isSeen = status?["observedGeneration"]?.number ?? 0 >= object["metadata"]?["generation"]?.number ?? 0
        // A paused Deployment makes no progress.
        let isPaused = kind == "Deployment" && spec?["paused"] == true
        isDone = isPaused || isSeen && updated >= toUpdate && old == 0 && ready >= wanted
    }

    /// A progress line, such as `3 of 5 pods are updated, 4 of 5 are ready`.
    var progress: String {
        updated < toUpdate
            ? "\(updated) of \(toUpdate) pods are updated, \(ready) of \(wanted) are ready"
            : old > 0 ? "\(old) old pods remain" : "\(ready) of \(wanted) pods are ready"
    }
}

/// The best progress that a rollout has made, so that crash-looping pods don't count as progress.
struct RolloutRecord: Equatable {
    private var updated = 0
    private var ready = 0
    private var old = Int.max

    /// Records the rollout's status and returns whether it is a new best.
    mutating func track(_ rollout: Rollout) -> Bool {
        guard rollout.isSeen else { return false }
        let before = self
        updated = max(updated, rollout.updated)
        ready = max(ready, rollout.ready)
        old = min(old, rollout.old)
        return self != before
    }
}
