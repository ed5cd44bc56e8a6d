import ClusterModel
import Planning

/// Compares the zones that a plan leaves workers in with those of the Services' load balancers. A load balancer sends nothing to a zone
/// that it lacks, and AWS's cloud controller never adds one.
struct LoadBalancerCheck {
    let planned: Planned
    let cloud: any Cloud
    /// The command that takes `--skip-pod-wait`, or nil for the running command.
    let accepting: ShellCommand?

    /// Returns nil if every load balancer reaches all zones that the plan adds, and keeps a worker.
    func verdict() async throws -> Verdict? {
        let state = planned.state
        let workers = state.machines.values.filter { $0.role == .worker }
        let deleted = planned.plan.targets(of: .deleteMachine)
        let added = planned.plan.newMachines.filter { $0.role == .worker }.map(\.zone)
        // The repair of a broken worker takes nothing down, wherever its replacement goes.
        let broken = planned.seen.machines(of: state) { $0.isBroken || $0.power == .absent }
        let before = Set(workers.filter { !broken.contains($0.name) }.map(\.zone))
        let after = Set(workers.filter { !deleted.contains($0.name) }.map(\.zone) + added)
        // Without any worker, the applications' own outages need the consent.
        guard !before.isEmpty, !after.isEmpty else { return nil }
        guard before != after, let service = cloud.loadBalancerService else { return nil }

        let balancers = try await service.serviceBalancers(state.identity).uniqued { $0.name }
        let stranded = balancers.filter { $0.reaches(anyOf: before) && !$0.reaches(anyOf: after) }
        if !stranded.isEmpty {
            return verdict(onStranding: stranded, movingTo: after)
        }
        let newZones = Set(added).subtracting(workers.map(\.zone))
        return verdict(onAdding: newZones, behind: balancers)
    }

    private func verdict(onAdding newZones: Set<String>, behind balancers: [ServiceBalancer]) -> Verdict? {
        let lacking = balancers.filter { $0.zones?.isSuperset(of: newZones) == false }
        guard !lacking.isEmpty else { return nil }
        let unreached = newZones.filter { zone in lacking.contains { !$0.reaches(anyOf: [zone]) } }
        return .informs(
            "the load balancer \(Self.names(lacking)) sends nothing to \(Self.list(unreached)) until you add a subnet there to it")
    }

    private func verdict(onStranding balancers: [ServiceBalancer], movingTo zones: Set<String>) -> Verdict {
        let reached = Set(balancers.flatMap { $0.zones ?? [] })
        let cause = "the load balancer \(Self.names(balancers)) reaches only \(Self.list(reached)), where no worker is left"
        guard planned.consents.skipsPodWait != true else { return .informs("\(cause), so its Service goes offline") }

        let flag = ShellCommand([Plan.Consent.skipPodWait.rawValue])
        let consent: Advice = accepting.map { "\(slipway: "\($0) \(flag)")" } ?? "\(flag)"
        let hint: Advice =
            "keep a worker there, or move in three steps: apply a spec with both zones, add the subnet of \(Self.list(zones)) to the "
            + "load balancer, and then remove the old zone; to take its Service offline: \(consent)"
        let address = Address(.cluster, planned.state.name)
        return .refuses(SlipwayError(.refused, at: address, doing: "checking that Services stay reachable", cause: cause, hint: hint))
    }

    private static func names(_ balancers: [ServiceBalancer]) -> String { TerminalText.listed(balancers.map(\.name), atMost: 3) }

    private static func list(_ zones: Set<String>) -> String { zones.sorted().joined(separator: ", ") }
}

extension ServiceBalancer {
    fileprivate func reaches(anyOf others: Set<String>) -> Bool { zones?.isDisjoint(with: others) != true }
}
