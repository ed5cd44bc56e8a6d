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
        if !areDetached {
            context.warn("volumes are still attached to \(node): continuing")
        }
    }

    /// Throws if the node has local volumes. One may have been created since planning.
    /// - Parameter moving: the claims whose volumes the drain is about to move.
    func refuseVolumes(
        on name: String, besides moving: Set<String>, _ options: DrainOptions, state: ClusterState, cluster: any ClusterAccess
    ) async throws {
        let volumes = try await cluster.volumes(onlyFor: name) { $0.isOfMachine && !moving.contains($0.claimTitle) }
        guard !volumes.isEmpty else { return }
        let canMove = state.desired.spec.cloud.provider.traits.movesVolumes && volumes.allSatisfy { $0.movableFolder != nil }
        let remedy: Advice =
            if !canMove {
                "copy the data and delete the claims"
            } else if options.movesVolumes == true {
                "run the same command again, which plans their move too"
            } else {
                "move them with \(consent: .moveVolumes)"
            }
        throw SlipwayError(
            .refused, doing: "draining the node",
            cause: "its disk holds the volumes of these claims: " + volumes.map(\.claimTitle).joined(separator: ", "),
            hint: "\(remedy), or allow its loss: --delete-volumes")
    }
}
