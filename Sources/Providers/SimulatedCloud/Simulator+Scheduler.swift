import Bootstrap
import ClusterModel

extension Simulator.Network {
    /// Schedules each pending pod on the eligible node with the fewest pods, preferring nodes that aren't about to be removed.
    /// - Returns: The indices of the scheduled pods.
    mutating func bindPods(on host: (String) -> PodHost) -> [Int] {
        var bound: [Int] = []
        for index in pods.indices where pods[index].node == nil && !pods[index].isEnding && !pods[index].isFinished {
            let node = bestNode(for: pods[index], host)
            pods[index].node = node
            if node != nil { bound.append(index) }
            guard workload(of: pods[index]) != nil else { continue }
            let reason = "0/\(nodes.count) nodes are available"
            pods[index].details = node == nil ? .init(targetNode: pods[index].details?.targetNode, unschedulable: reason) : nil
        }
        return bound
    }

    private func bestNode(for pod: PodObservation, _ host: (String) -> PodHost) -> String? {
        let placement = pod.placement
        let spreading = workload(of: pod)?.spreading
        let target = pod.details?.targetNode
        var counts: [String: Int] = [:]
        var siblings: [String: Int] = [:]
        var siblingsInPool: [String?: Int] = [:]
        for other in pods where !other.isFinished {
            guard let name = other.node else { continue }
            counts[name, default: 0] += 1
            // A terminating pod still counts for a required anti-affinity.
            guard spreading != nil, other.controller == pod.controller, !other.isEnding || spreading == .onePerNode else { continue }
            siblings[name, default: 0] += 1
            siblingsInPool[node(name)?.labels[DesiredNodes.poolLabel], default: 0] += 1
        }
        var best: (rank: (Int, Int, Int, Int), name: String)?
        // A DaemonSet's pod has only one candidate, and tolerates its cordon.
        for node in target.map({ [self.node($0)].compactMap(\.self) }) ?? nodes where target != nil || !node.unschedulable {
            let count = counts[node.name] ?? 0
            let beside = siblings[node.name] ?? 0
            let isAvoided = node.taints.contains { $0.effect == .preferNoSchedule }
            let rank = (isAvoided ? 1 : 0, siblingsInPool[node.labels[DesiredNodes.poolLabel]] ?? 0, beside, count)
            if let best, best.rank <= rank { continue }
            guard node.isReady, placement.allows(labels: node.labels, taints: node.taints), spreading != .onePerNode || beside == 0 else {
                continue
            }
            guard canMountVolumes(of: pod, on: node.name) else { continue }
            let machine = host(node.name)
            if machine.isUp, count < machine.maxPods { best = (rank, node.name) }
        }
        return best?.name
    }
}
