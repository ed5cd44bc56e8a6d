import ArgumentParser
import ClusterModel
import Planning

/// What a person may decide about the drains of a plan.
struct DrainLimits: ParsableArguments {
    @Option(
        name: .long,
        help: ArgumentHelp("How long a drain may take, for example 5m. Default: the pool's update.drainTimeout", valueName: "duration"))
    var drainTimeout: Seconds?

    @Flag(name: .customLong("delete-emptydir-data"), help: "Evict pods with emptyDir volumes, whose content is lost.")
    var deleteEmptyDirData = false

    @Flag(name: .long, help: "Evict pods that no controller will re-create.")
    var deleteUnmanagedPods = false

    @Flag(name: .long, help: "Remove machines although persistent volumes are on their disks, whose content is lost.")
    var deleteVolumes = false

    @Flag(
        name: .long,
        help: "Delete objects that left spec.manifests also if their kind is not Kubernetes' own; data may go with them.")
    var deleteCustomObjects = false

    @Flag(name: .long, help: "Delete pods that still can't be evicted when the drain times out, even against a PodDisruptionBudget.")
    var forceDrain = false
    @Flag(name: .long, help: "Move on after a drain without waiting for the evicted pods to run again.")
    var skipPodWait = false

    var overrides: DrainOverrides {
        var overrides = DrainOverrides(
            timeout: drainTimeout, deletesEmptyDirData: deleteEmptyDirData, deletesUnmanagedPods: deleteUnmanagedPods,
            deletesVolumes: deleteVolumes ? true : nil, deletesCustomObjects: deleteCustomObjects ? true : nil)
        if forceDrain { overrides.isForced = true }
        if skipPodWait { overrides.skipsPodWait = true }
        return overrides
    }
}
