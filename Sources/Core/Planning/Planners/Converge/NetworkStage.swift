import ClusterModel

struct NetworkSteps {
    /// The steps that everything else waits for. Empty if the secrets and the network already exist.
    var prerequisites: [String] = []
    /// The steps that logins to nodes wait for. Empty if the nodes are already reachable.
    var bastions: [String] = []
}

/// Creates the secrets, the network and the bastions.
struct NetworkStage {
    let fleet: FleetSituation
    let builder: PlanBuilder

    func plan(cleaning returnedHosts: ReturnedHosts? = nil) throws -> NetworkSteps {
        var prerequisites = try planSecrets()
        prerequisites += returnedHosts?.clean() ?? []
        prerequisites += try planNetwork(after: prerequisites)
        let bastions = BastionSteps(fleet: fleet, builder: builder, prerequisites: prerequisites).plan()
        return NetworkSteps(prerequisites: prerequisites, bastions: bastions)
    }

    private func planSecrets() throws -> [String] {
        guard !fleet.input.hasSecrets else { return [] }
        if fleet.mark != .none || fleet.input.state.dependsOnSecrets {
            throw fleet.input.state.lostSecrets(doing: "planning")
        }
        let reason = Reason("certificate authorities and keys", new: "created once, stored encrypted")
        return [builder.add(Address(.secrets, fleet.name), .record(.ensureSecrets), reason: reason)]
    }

    private func planNetwork(after: [String]) throws -> [String] {
        let spec = fleet.input.state.networkSpec(fleet.spec)
        let known = fleet.input.state.network
        let observed = fleet.input.observation.cloud.network
        var differences: [Reason] = []
        if let parts = try spec.networkParts() {
            differences = NetworkDifference.reasons(on: spec.cloud.provider, desired: parts, observed: observed?.parts ?? [:])
        }
        let isUpAndRecorded = observed?.isUp == true && known == observed?.record
        guard !isUpAndRecorded || !differences.isEmpty else { return [] }

        let cidr = known?.cidr ?? spec.cloud.settings.machineRange
        let reason: Reason
        if observed == nil {
            let summary = try spec.networkSummary()
            let range = cidr.map { "\($0)" } ?? "a free range"
            builder.networkSummary = summary
            reason = Reason("network", new: summary ?? range)
        } else {
            reason = NetworkDifference.summary(differences) ?? Reason("network", old: "down", new: "up")
        }
        let action = Action.cloud(.ensureNetwork(cidr: cidr, podCIDR: spec.network.podCIDR, serviceCIDR: spec.network.serviceCIDR))
        return [builder.add(Address(.network, fleet.name), action, after: after, reason: reason)]
    }
}
