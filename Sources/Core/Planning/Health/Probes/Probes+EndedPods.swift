public import Bootstrap
public import ClusterModel

/// A deploy may end a pod while it is pinged or queried, which says nothing about the network.
extension Probes {
    /// Returns the nodes with a pod that has failed such a test.
    public func nodesOfSilentPods(in plan: [String: MachineProbe]) -> Set<String> {
        var nodes: Set<String> = []
        for (name, machine) in machines {
            nodes.formUnion(machine.result.peers.filter(\.value.isAboutPods).keys)
            if plan[name]?.dnsPods.contains(where: { machine.result.dns["\($0)"] == false }) == true { nodes.insert(name) }
        }
        return nodes
    }

    /// Drops the failures of tests whose pods no longer serve.
    /// - Parameter current: the pods of those nodes, read after the tests.
    public mutating func dropFailuresOfEndedPods(in plan: [String: MachineProbe], current: [String: [PodObservation]]) {
        let serving = current.mapValues { pods in Set(pods.filter(\.isServing).compactMap(\.address)) }
        for (name, probe) in plan {
            for peer in probe.peers where machines[name]?.result.peers[peer.name]?.isAboutPods == true {
                if serving[peer.name]?.isSuperset(of: peer.pods) == false { machines[name]?.result.peers[peer.name] = nil }
            }
            for pod in probe.dnsPods where serving[name]?.contains(pod) == false { machines[name]?.result.dns["\(pod)"] = nil }
        }
    }
}

extension MachineProbe.Result.Reach {
    /// Whether the peer's bridge has answered, and the test failed after that.
    fileprivate var isAboutPods: Bool { [.pods, .noTCP, .lossy].contains(self) }
}
