public import ClusterModel

/// How far the API is with the pods of a Deployment, a DaemonSet or a StatefulSet. When it is done is what `kubectl rollout status` says.
public struct Rollout: Sendable {
    /// Whether objects of a kind have one. Others call kinds of their own by these names, as a `Deployment` of an API gateway.
    public static func exists(for kind: String, isCustom: Bool) -> Bool {
        !isCustom && ["Deployment", "DaemonSet", "StatefulSet"].contains(kind)
    }

    public let wanted: Int
    public let ready: Int
    /// Pods that are to be of the newest version, and those that are.
    let toUpdate: Int
    let updated: Int
    /// Pods of older versions that a Deployment still has.
    let old: Int
    /// Whether the numbers are about the object as it is.
    let isSeen: Bool
    public let isDone: Bool

    public init(_ object: JSONValue) {
        let (spec, status) = (object["spec"], object["status"])
        let kind = object["kind"]?.text ?? ""
        let isSet = kind == "DaemonSet"
        wanted = (isSet ? status?["desiredNumberScheduled"] : spec?["replicas"])?.number ?? 1
        let readies = ["DaemonSet": "numberAvailable", "StatefulSet": "readyReplicas"]
        ready = status?[readies[kind] ?? "availableReplicas"]?.number ?? 0
        // Whoever replaces pods by hand is not waited for, nor are pods below a partition.
        let isByHand = spec?["updateStrategy"]?["type"] == "OnDelete"
        let partition = kind == "StatefulSet" ? spec?["updateStrategy"]?["rollingUpdate"]?["partition"]?.number ?? 0 : 0
        toUpdate = isByHand ? 0 : max(0, wanted - partition)
        updated = status?[isSet ? "updatedNumberScheduled" : "updatedReplicas"]?.number ?? 0
        old = kind == "Deployment" ? max(0, (status?["replicas"]?.number ?? 0) - updated) : 0
        isSeen = status?["observedGeneration"]?.number ?? 0 >= object["metadata"]?["generation"]?.number ?? 0
        // Nothing moves in a Deployment that somebody has paused.
        let isPaused = kind == "Deployment" && spec?["paused"] == true
        isDone = isPaused || isSeen && updated >= toUpdate && old == 0 && ready >= wanted
    }

    /// As `3 of 5 pods are updated, 4 of 5 are ready`.
    var progress: String {
        updated < toUpdate
            ? "\(updated) of \(toUpdate) pods are updated, \(ready) of \(wanted) are ready"
            : old > 0 ? "\(old) old pods are still to go" : "\(ready) of \(wanted) pods are ready"
    }
}

/// The furthest that a rollout has come. Pods that start and fail again and again move, too, but not on.
struct RolloutRecord: Equatable {
    private var updated = 0
    private var ready = 0
    private var old = Int.max

    /// Whether it has come further than ever.
    mutating func note(_ rollout: Rollout) -> Bool {
        guard rollout.isSeen else { return false }
        let before = self
        (updated, ready, old) = (max(updated, rollout.updated), max(ready, rollout.ready), min(old, rollout.old))
        return self != before
    }
}
