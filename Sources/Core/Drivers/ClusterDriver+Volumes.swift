import ClusterModel

extension ClusterDriver {
    private static let attachments = "/apis/storage.k8s.io/v1/volumeattachments"
    /// How long the volumes of pods that have gone may take to leave the machine.
    private static let detachment: Duration = .seconds(120)

    /// Only a kubelet that runs says that a volume is no longer in use. Without its word Kubernetes waits six minutes before the volume may go
    /// to the pod's new machine. What does not leave in time, as the volume of a DaemonSet's pod, holds nothing up.
    func waitForVolumes(toLeave node: String, cluster: any ClusterAccess, context: StepContext) async throws {
        let all = try await cluster.get(path: Self.attachments)?["items"]?.elements ?? []
        let own = all.filter { $0["spec"]?["nodeName"]?.text == node }.compactMap { $0["metadata"]?["name"]?.text }
        guard !own.isEmpty else { return }
        let lines = ProgressOnChange(context.progress)
        _ = try await context.run.poll(every: .seconds(2), for: Self.detachment, ridingOut: { lines.say($0.cause) }) {
            () async throws -> Bool? in
            guard try await find(node, cluster)?.isReady == true else { return true }
            for name in own where try await cluster.get(path: "\(Self.attachments)/\(name)") != nil {
                lines.say("waiting for volumes to leave the machine")
                return nil
            }
            return true
        }
    }
}
