import ArgumentParser
import ClusterModel
import Planning

/// Options that override how a plan drains nodes.
struct DrainLimits: ParsableArguments {
    @Option(
        name: .long,
        help: ArgumentHelp("How long a drain may take, for example 5m. Default: the pool's update.drainTimeout", valueName: "duration"))
    var drainTimeout: Seconds?

    @Flag(name: .customLong("delete-emptydir-data"), help: "Evict pods with emptyDir volumes, losing their data.")
    var deleteEmptyDirData = false

    @Flag(name: .long, help: "Evict pods that no controller will re-create.")
    var deleteUnmanagedPods = false

    @Flag(name: .long, help: "Copy the persistent volumes on a removed machine's disk to another one. Their pods are briefly down.")
    var moveVolumes = false

    @Flag(name: .long, help: "Remove machines even if their disks hold persistent volumes, losing their data.")
    var deleteVolumes = false

    @Flag(
        name: .long,
        help: "Also delete custom resources that were removed from spec.manifests. This may delete data.")
    var deleteCustomObjects = false

    @Flag(name: .long, help: "Also delete the CRDs, volume claims and custom resources that were removed from charts, with their data.")
    var deleteManifestData = false

    @Flag(name: .long, help: "Let manifests and charts replace generated passwords in Secrets, and remove fields from CRDs.")
    var overwriteManifestData = false

    @Flag(name: .long, help: "Delete pods that still can't be evicted when the drain times out, even against a PodDisruptionBudget.")
    var forceDrain = false
    @Flag(name: .long, help: "Allow downtime: evict an application's last pod, and don't wait for pods to run again.")
    var skipPodWait = false

    /// The options as they were given, for a hint that repeats them.
    var words: [String] {
        let flags: [(name: String, isSet: Bool)] = [
            ("--delete-emptydir-data", deleteEmptyDirData), ("--delete-unmanaged-pods", deleteUnmanagedPods),
            ("--delete-volumes", deleteVolumes), ("--delete-custom-objects", deleteCustomObjects), ("--force-drain", forceDrain),
            ("--skip-pod-wait", skipPodWait), ("--delete-manifest-data", deleteManifestData),
            ("--overwrite-manifest-data", overwriteManifestData), ("--move-volumes", moveVolumes),
        ]
        let timeout: [String] = drainTimeout.map { ["--drain-timeout", $0.description] } ?? []
        return timeout + flags.filter { $0.isSet }.map { $0.name }
    }

    var consents: Consents {
        var consents = Consents(
            timeout: drainTimeout, deletesEmptyDirData: deleteEmptyDirData, deletesUnmanagedPods: deleteUnmanagedPods,
            deletesVolumes: deleteVolumes ? true : nil, deletesCustomObjects: deleteCustomObjects ? true : nil)
        if moveVolumes { consents.movesVolumes = true }
        if deleteManifestData { consents.deletesManifestData = true }
        if overwriteManifestData { consents.overwritesManifestData = true }
        if forceDrain { consents.isForced = true }
        if skipPodWait { consents.skipsPodWait = true }
        return consents
    }
}
