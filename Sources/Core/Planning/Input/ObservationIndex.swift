import ClusterModel

/// An observation indexed by name, so that planning needs no linear search for each machine.
struct ObservationIndex: Sendable {
    private(set) var machines: [String: MachineRecord]
    private(set) var nodes: [String: NodeObservation]
    /// The pods of each node, in the order in which they were listed.
    private(set) var pods: [String: [PodObservation]]
    /// Machines that have persistent volumes on their disks.
    private(set) var volumeMachines: Set<String>
    /// Machines with a volume on their disk that Slipway can't reassign to another node.
    private(set) var fixedVolumeMachines: Set<String>
    /// Machines that can reach a persistent volume which not every machine can.
    private(set) var boundMachines: Set<String>
    let etcdMembers: [EtcdFacts.Member]?

    init(_ observation: Observation) {
        etcdMembers = ControlPlaneMembers.known(observation)
        machines = observation.cloud.machines.keyed(by: \.name)
        nodes = observation.cluster.nodes.keyed(by: \.name)
        let onDisks = (observation.cluster.workload?.boundVolumes ?? []).filter(\.isOfMachine)
        volumeMachines = Set(onDisks.flatMap(\.nodes))
        fixedVolumeMachines = Set(onDisks.filter { $0.followsHost != true }.flatMap(\.nodes))
        boundMachines = Set((observation.cluster.workload?.boundVolumes ?? []).flatMap(\.nodes))
        pods = [:]
        for pod in observation.cluster.workload?.pods ?? [] {
            if let node = pod.node { pods[node, default: []].append(pod) }
        }
    }
}
