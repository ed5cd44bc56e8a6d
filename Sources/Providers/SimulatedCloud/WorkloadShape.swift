import Bootstrap
import ClusterModel

/// The kinds of application that generated tests run commands against. Each one loses its last pod to a different mistake.
public enum WorkloadShape: String, Sendable, CaseIterable {
    /// Two pods in different pools, if there are several.
    case spread
    /// Four pods, two of which never become ready.
    case halfReady
    /// Two pods, one of which never becomes ready.
    case lastPod
    case cannotStart
    case slowToStop
    case stateful
    /// Two pods that have stayed on the control plane since before it was tainted.
    case controlPlane
    case slowDaemonSet
    /// Two pods, one of them on a worker that the user has cordoned. It is drained first, so both end up on the other.
    case cordoned

    public var workload: Simulator.Workload {
        var workload = Simulator.Workload("shop")
        // This is longer than the rest of a simulated drain, so a command that doesn't wait for the pod is caught.
        workload.startSeconds = 20
        workload.spreading = .preferred
        switch self {
        case .spread, .cordoned: break
        case .halfReady:
            workload.replicas = 4
            workload.neverReady = 2
        case .lastPod: workload.neverReady = 1
        case .cannotStart: workload.canStart = false
        case .slowToStop: workload.stopSeconds = 45
        case .stateful: workload.kind = .statefulSet
        case .controlPlane: workload.startSeconds = 60
        case .slowDaemonSet:
            workload.kind = .daemonSet
            workload.startSeconds = 70
        }
        return workload
    }
}

extension Simulator.Network {
    /// Deploys the shape's workload, and prepares the nodes for it.
    public mutating func deploy(_ shape: WorkloadShape) {
        let controlPlane = nodes.filter { $0.labels[DesiredNodes.poolLabel] == MachineRole.controlPlanePool }.map(\.name)
        deploy(shape.workload, on: shape == .controlPlane ? controlPlane : [])
        guard shape == .cordoned, let first = nodes.firstIndex(where: { !controlPlane.contains($0.name) }) else { return }
        nodes[first].unschedulable = true
    }
}
