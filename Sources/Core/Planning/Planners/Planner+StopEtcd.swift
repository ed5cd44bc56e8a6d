public import ClusterModel

extension Planner {
    /// Plans stopping etcd and its dependents when the members can't reach each other. No member is healthy after restarting alone, so all
    /// are updated while stopped and then start together. Empty if they have a leader or there is only one.
    public static func rest(_ input: PlanningInput) throws -> Plan {
        try refuseDeleting(input.state)
        let members = input.state.machines.values.filter { $0.role == .controlPlane && $0.providerID != nil }
        let lacksLeader = members.count > 1 && ControlPlaneMembers.known(input.observation) == nil
        guard lacksLeader else { return Plan(intent: .update, cluster: input.state.identity, steps: []) }

        let builder = PlanBuilder()
        for name in members.map(\.name).sorted() {
            let services = input.observation.hosts[name]?.facts?.etcdAndDependentsToStop ?? []
            guard !services.isEmpty else { continue }
            builder.add(
                Address(.service, "\(name)/control-plane"), .machine(.stopServices(services: services)),
                reason: Reason("services", old: "without a quorum", new: "stopped for new content"))
        }
        return Plan(intent: .update, cluster: input.state.identity, steps: builder.steps)
    }

    /// Plans the first stage for a cluster whose etcd members reject each other's certificates, as when those from earlier releases expire
    /// after a year. Returns nil for any other cluster.
    static func stopForCertificateRenewal(_ input: PlanningInput, intent: Plan.Intent) throws -> Plan? {
        let members = input.state.machines.controlPlane.filter { $0.providerID != nil }
        let hasExpired = members.contains { machine in
            let facts = input.observation.hosts[machine.name]?.facts
            return facts?.certificatesFrom != nil || CertificateRenewal.hasEnded(facts?.certificatesUntil, now: input.now)
        }
        guard hasExpired, members.count > 1, ControlPlaneRules.mark(input).isInitialised else { return nil }
        let hasLeader = ControlPlaneMembers.known(input.observation) != nil
        guard !hasLeader else { return nil }

        let converge = try Converge(input, fleet: Fleet(input, scope: .start))
        try converge.buildOfflineRenewal()
        return Plan(
            intent: intent, cluster: input.state.identity, steps: converge.builder.steps,
            tokens: [TokenGrant(.unavailable(pool: MachineRole.controlPlanePool), count: 1)],
            warnings: ["etcd's certificates have expired: its members stop, get new ones, and start together"],
            deferrals: [.certificatesExpired])
    }
}

extension HostFacts {
    /// The control plane services that must be stopped: each one that is installed and not inactive. etcd comes last.
    var etcdAndDependentsToStop: [NodeService] {
        [NodeService.apiserver, .controllerManager, .scheduler, .etcd].filter { service in
            guard let status = services[service] else { return false }
            return status != .inactive
        }
    }
}
