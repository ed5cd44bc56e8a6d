public import ClusterModel

/// A drain's decision for one pod.
public enum DrainVerdict: Sendable, Equatable {
    case evict
    /// The pod is left alone and deleted with its node.
    case leave
    /// The pod or its data would be lost, and the user hasn't allowed that.
    case refuse(why: String, flag: String)

    /// - Parameter isOrphan: Whether the pod's DaemonSet no longer exists.
    public init(_ pod: PodObservation, options: DrainOptions, isOrphan: Bool = false) {
        let belongsToDaemonSet = pod.controller?.kind == "DaemonSet"
        let isUnmanaged = pod.controller == nil || (belongsToDaemonSet && isOrphan)
        self =
            if pod.isMirror {
                .leave
            } else if belongsToDaemonSet, !isOrphan {
                .leave
            } else if pod.isFinished || pod.isEnding {
                .evict
            } else if isUnmanaged, !options.deletesUnmanagedPods {
                .refuse(why: "no controller will re-create it", flag: "--delete-unmanaged-pods")
            } else if pod.usesEmptyDir, !options.deletesEmptyDirData {
                .refuse(why: "its emptyDir volumes would be lost", flag: "--delete-emptydir-data")
            } else {
                .evict
            }
    }
}
