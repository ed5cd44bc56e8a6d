public import ClusterModel
import Synchronization

/// The API's load balancer, and those that the cloud controller creates for Services.
extension HetznerCloud {
    /// The shortest interval that Hetzner allows, so that a dead server gets no connections after about ten seconds.
    private static let apiService: JSONValue = [
        "protocol": "tcp", "listen_port": .int(NodePorts.api), "destination_port": .int(NodePorts.api), "proxyprotocol": false,
        "health_check": ["protocol": "tcp", "port": .int(NodePorts.api), "interval": 3, "timeout": 2, "retries": 2],
    ]

    func ensureLoadBalancer(_ cluster: ClusterIdentity, spec: ClusterSpec, _ found: Inventory) async throws -> Hetzner.LoadBalancer {
        guard let network = found.network else { throw Self.missing("network", of: cluster) }
        var balancer = found.loadBalancer
        if balancer == nil {
            let fields: JSONValue = [
                "load_balancer_type": .string(HetznerCloudSpec.loadBalancerType), "location": .string(spec.controlPlane.zones.first ?? ""),
                "network": .int(network.id), "services": [Self.apiService],
            ]
            let created = try await create(Hetzner.LoadBalancer.self, named: HetznerCloudSpec.resourceName(cluster), of: cluster, fields)
            try await actions.wait(for: created.actions ?? [])
            // It has its address and its network only now.
            balancer = try await api.find(Hetzner.LoadBalancer.self, id: created.item.id)
        }
        guard let balancer else { throw Self.missing("load balancer", of: cluster) }
        if !balancer.isAttached(to: network.id) {
            try await perform("attach_to_network", on: balancer, ["network": .int(network.id)], unless: { $0.isAttached(to: network.id) })
        }
        func serves(_ balancer: Hetzner.LoadBalancer) -> Bool { balancer.services.contains { $0.port == NodePorts.api } }
        if !serves(balancer) { try await perform("add_service", on: balancer, Self.apiService, unless: serves) }
        return balancer
    }

    public func joinEndpoint(_ cluster: ClusterIdentity, machine: String) async throws {
        try await changing(Address(.machine, machine), doing: "adding it to the API's load balancer") {
            let server = try await locate(machine, of: cluster).id
            let target: JSONValue = ["type": "server", "server": ["id": .int(server)], "use_private_ip": true]
            try await changeTargets("add_target", target, of: cluster) { $0.hasTarget(server) }
        }
    }

    public func leaveEndpoint(_ cluster: ClusterIdentity, machine: String) async throws {
        try await changing(Address(.machine, machine), doing: "removing it from the API's load balancer") { () async throws -> Void in
            guard let server = try await self.server(machine, of: cluster)?.id else { return }
            try await changeTargets("remove_target", ["type": "server", "server": ["id": .int(server)]], of: cluster) {
                !$0.hasTarget(server)
            }
        }
    }

    private func changeTargets(
        _ command: String, _ target: JSONValue, of cluster: ClusterIdentity, unless isDone: @Sendable (Hetzner.LoadBalancer) -> Bool
    ) async throws {
        let balancer = try await part("load balancer", of: cluster) { $0.loadBalancer }
        try await targetChanges.runUnlessCancelled { try await self.perform(command, on: balancer, target, unless: isDone) }
    }

    public func endpointRoutes(_ cluster: ClusterIdentity, to machine: String) async throws -> Bool {
        let (balancers, names) = try await readLoadBalancers(cluster)
        let healthy = balancers.first { $0.belongs(to: cluster) }?.healthyServers(on: NodePorts.api) ?? []
        return healthy.contains { names[$0] == machine }
    }

    /// Hetzner has no state for a target that is draining. One that was removed is gone at once.
    public func targets(_ cluster: ClusterIdentity) async throws -> [String: TargetState] {
        let (balancers, names) = try await readLoadBalancers(cluster)
        var states: [String: TargetState] = [:]
        for target in balancers.flatMap(\.targets) {
            guard let name = target.server.flatMap({ names[$0.id] }) else { continue }
            let state: TargetState = target.health?.contains { $0.status == "unknown" } == true ? .initial : .registered
            states[name] = max(state, states[name] ?? state)
        }
        return states
    }

    /// A load balancer reaches every location of its network zone, and so does a cluster.
    public func serviceBalancers(_ cluster: ClusterIdentity) async throws -> [ServiceBalancer] {
        let (balancers, names) = try await readLoadBalancers(cluster)
        return balancers.filter(\.isOfService).flatMap { balancer in
            balancer.services.map { service in
                let healthy = balancer.healthyServers(on: service.port).compactMap { names[$0] }
                return ServiceBalancer(name: balancer.name, id: "\(balancer.id):\(service.port)", healthy: Set(healthy))
            }
        }
    }

    public func balancerHealth(_ cluster: ClusterIdentity) async throws -> [BalancerHealth] {
        let (balancers, names) = try await readLoadBalancers(cluster)
        let network = try await part("network", of: cluster) { $0.network }
        // The project may have other clusters, and the controller labels nothing with the cluster's name.
        let own = balancers.filter { $0.isOfService && ($0.isAttached(to: network.id) || names.keys.contains(where: $0.hasTarget)) }
        let statuses: [String?: BalancerHealth.Status] = ["healthy": .healthy, "unhealthy": .failing]
        return own.flatMap { balancer in
            balancer.services.map { service in
                BalancerHealth(
                    name: balancer.name, nodePorts: service.destination.map { [$0] } ?? [],
                    targets: balancer.targets.map { statuses[$0.health?.first { $0.port == service.port }?.status] ?? .starting })
            }
        }
    }

    /// Returns the load balancers that Slipway or a controller manages, and the cluster's machines by server ID. Callers that poll share
    /// one request.
    private func readLoadBalancers(_ cluster: ClusterIdentity) async throws -> (balancers: [Hetzner.LoadBalancer], names: [Int: String]) {
        try await at(Address(.cluster, cluster.name), doing: "asking load balancers for their targets") {
            _ = try await part("network", of: cluster) { $0.network }
            let (changes, names) = known.withLock { ($0.machineChanges, $0.names[cluster.uid] ?? [:]) }
            let all = try await recentLoadBalancers.value(for: .init(cluster: cluster, changes: changes), context: context) {
                try await self.api.list(Hetzner.LoadBalancer.self)
            }
            return (all.filter { $0.isOfService || $0.belongs(to: cluster) }, names)
        }
    }
}
