public import Bootstrap
public import ClusterModel

/// Decides which tests each machine runs. Each has a fixed number of peers, so the work is linear in the number of machines.
public enum ProbePlan {
    /// With two peers, a failure can be attributed to one end of the connection.
    private static let peerCount = 2

    /// - Parameters:
    ///   - machines: the machines that accept logins.
    ///   - networked: the names of the machines whose network should work. The others only report their clocks and disks.
    ///   - pods: the pods that may be pinged or sent DNS queries. Nil if they weren't read.
    ///   - protectedNamespaces: the namespaces with network policies, which may drop pings.
    ///   - floatingAddress: the API's address, if the machines pass it between them.
    ///   - controlPlane: the names of all control plane machines, to test that no other server answers at the API's address.
    public static func probes(
        for machines: [MachineEntry], networked: Set<String>, spec: ClusterSpec, pods: [PodObservation]? = nil,
        protectedNamespaces: Set<String> = [], floatingAddress: IPv4Address? = nil, controlPlane: [String] = []
    ) -> [String: MachineProbe] {
        let sorted = machines.filter(\.isNode).sorted { $0.name < $1.name }
        // On AWS, a control plane without workloads accepts no pings from pods.
        let workers = sorted.filter { spec.runsWorkloads(on: $0.role) && networked.contains($0.name) }
        let positions = Dictionary(uniqueKeysWithValues: workers.enumerated().map { ($1.name, $0) })
        let ready = (pods ?? []).filter {
            $0.isReady && !$0.isEnding && $0.details?.usesHostNetwork != true && networked.contains($0.node ?? "")
        }
        let targets = Dictionary(grouping: ready.filter { !protectedNamespaces.contains($0.namespace) }) { $0.node ?? "" }
        let forwarded = Dictionary(grouping: ready.filter { $0.details?.forwardedPorts != nil }) { $0.node ?? "" }
        let hasDNS = pods == nil || ready.contains(where: \.isDNS)
        // A policy may admit only real pods to DNS. A roll reads neither pods nor policies.
        let mayPoseAsPod = pods != nil && !protectedNamespaces.contains(Validation.systemNamespace)
        // The test of the Service covers a single API server.
        let servers = sorted.filter { $0.role == .controlPlane && networked.contains($0.name) }
        var apiServers: [String: IPv4Address] = [:]
        for server in servers where pods != nil && servers.count > 1 { apiServers[server.name] = server.address }

        var probes: [String: MachineProbe] = [:]
        for machine in sorted {
            var probe = MachineProbe(role: machine.role)
            if machine.role == .controlPlane { probe.components = ProbeRules.components }
            probe.floatingAddress = floatingAddress
            // Only existing hosts can outlive their machines.
            if machine.role == .controlPlane, !controlPlane.isEmpty, let name = spec.cloud.hosts?.dnsName {
                probe.apiName = name
                probe.controlPlane = controlPlane
            }
            defer { probes[machine.name] = probe }
            guard networked.contains(machine.name) else { continue }
            probe.apiService = spec.network.apiServiceAddress
            probe.proxy = spec.network.runsKubeProxy ? machine.address : nil
            probe.dnsService = hasDNS ? spec.dnsAddress : nil
            guard spec.network.connectsPods else { continue }
            probe.source = machine.podCIDR.address(at: 1)
            if mayPoseAsPod, spec.runsWorkloads(on: machine.role) { probe.podPrefix = machine.podCIDR.prefix }
            probe.apiServers = apiServers
            probe.mtu = spec.cloud.settings.podMTU
            probe.countsLosses = pods != nil
            probe.hostPorts = hostPorts(of: forwarded[machine.name] ?? [], on: machine)
            let first = positions[machine.name].map { $0 + 1 } ?? 0
            probe.peers = (0..<min(peerCount, workers.count)).map { workers[(first + $0) % workers.count] }.compactMap { peer in
                guard peer.name != machine.name, let bridge = peer.podCIDR.address(at: 1) else { return nil }
                let addresses = (targets[peer.name] ?? []).lazy.compactMap(\.address).filter(peer.podCIDR.contains).prefix(2)
                return MachineProbe.Peer(name: peer.name, bridge: bridge, pods: Array(addresses))
            }
        }
        guard let server = spec.dnsAddress else { return probes }
        // Query each DNS pod from its own machine, so that a network failure isn't blamed on it.
        let dnsPods = ready.filter(\.isDNS)
        for pod in dnsPods { probes[pod.node ?? ""]?.dnsPods += [pod.address].compactMap(\.self) }
        if spec.hasEgress, let node = dnsPods.first?.node {
            probes[node]?.outsideDNS = server
        }
        return probes
    }

    /// Returns one port of each pod, because a pod's ports are lost together and its program may log each connection.
    private static func hostPorts(of pods: [PodObservation], on machine: MachineEntry) -> [MachineProbe.HostPort] {
        pods.prefix(16).compactMap { pod in
            guard let port = pod.details?.forwardedPorts?.first, let address = pod.address, let host = machine.address else { return nil }
            return MachineProbe.HostPort(port, of: address, on: host)
        }
    }
}

extension PodObservation {
    var address: IPv4Address? { podIP.flatMap { IPv4Address($0) } }
    var isDNS: Bool { namespace == Validation.systemNamespace && labels["k8s-app"] == "kube-dns" }
}

extension Observation {
    /// Returns the machines with no observed problems. Testing the network of the others would only repeat their problems.
    public func networkedMachines(of state: ClusterState) -> Set<String> {
        guard cluster.api.status == .ready else { return [] }
        let services = state.desired.spec.network.nodeServices
        let nodes = cluster.nodes.filter { node in
            guard node.isServing, let machine = state.machines[node.name], let facts = hosts[node.name]?.facts else { return false }
            return cloud.routes["\(machine.podCIDR)"] == node.name && services.allSatisfy { facts.services[$0] == .active }
        }
        return Set(nodes.map(\.name))
    }
}
