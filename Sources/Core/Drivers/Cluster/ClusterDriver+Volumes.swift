import ClusterModel

extension ClusterDriver {
    private static let attachments = "/apis/storage.k8s.io/v1/volumeattachments"
    /// The timeout for the volumes of evicted pods to detach.
    private static let detachment: Duration = .seconds(120)

    /// Waits for volumes to detach while kubelet can still report them unused. Without that report, Kubernetes waits six minutes before
    /// attaching a volume to the pod's new machine. A volume that stays attached, such as a DaemonSet pod's, is not an error.
    func waitForVolumes(toLeave node: String, cluster: any ClusterAccess, context: StepContext) async throws {
        let all = try await cluster.get(path: Self.attachments)?["items"]?.elements ?? []
        let own = all.filter { $0["spec"]?["nodeName"]?.text == node }.compactMap { $0["metadata"]?["name"]?.text }
        guard !own.isEmpty else { return }
        let areDetached = try await context.pollUntilDone(every: .seconds(2), for: Self.detachment) {
            guard try await cluster.node(node)?.isReady == true else { return nil }
            for name in own where try await cluster.get(path: "\(Self.attachments)/\(name)") != nil {
                return "waiting for volumes to detach"
            }
            return nil
        }
        if !areDetached { context.warn("volumes are still attached to \(node): continuing") }
    }
}
