import ClusterModel

extension ClusterDriver {
    /// The timeout for the volumes of evicted pods to detach.
    private static let detachment: Duration = .seconds(120)

    /// Waits for volumes to detach while kubelet can still report them unused. Without that report, Kubernetes waits six minutes before
    /// attaching a volume to the pod's new machine. A volume that stays attached, such as a DaemonSet pod's, is not an error.
    func waitForVolumes(toLeave node: String, cluster: any ClusterAccess, context: StepContext) async throws {
        // VolumeAttachments can't be selected by node, so every drain would have to list them all.
        let areDetached = try await context.pollUntilDone(every: .seconds(2), for: Self.detachment) {
            let attached = try await cluster.get(path: "/api/v1/nodes/\(node)")?["status"]?["volumesAttached"]?.elements ?? []
            guard !attached.isEmpty, try await cluster.node(node)?.isReady == true else { return nil }
            return "waiting for volumes to detach"
        }
        if !areDetached { context.warn("volumes are still attached to \(node): continuing") }
    }
}
