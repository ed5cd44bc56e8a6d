import ClusterModel
import Planning

extension StagePlanner {
    /// Observes and plans a keeper's repair. Skips spare hosts that can't be claimed, because no operator is there to fix them.
    func plan(for repair: KeeperRepair, failedHosts: [IPv4Address]) async throws -> Planned {
        let known = try await state().machines
        var unfit: Set<IPv4Address> = []
        // The loop terminates, because each iteration excludes hosts that the previous plan used.
        while true {
            let leftOut = unfit
            let made = try await plan { (facts: PlanningInput) throws -> Plan in
                var input = facts
                input.unfitHosts = leftOut
                input.failedHosts = failedHosts
                return try Planner.keep(input, repair: repair)
            }
            let claims: [DesiredMachine] = made.plan.newMachines.filter { $0.host != nil && known[$0.name] == nil }
            guard !claims.isEmpty else { return made }
            // Hosts that were removed while unreachable pass the checks, because an update cleans them first. The keeper doesn't.
            let returned: [IPv4Address] = made.seen.cloud.machines.filter { known[$0.name] == nil }.map(\.loginAddress)
            unfit.formUnion(returned)
            if unfit == leftOut { unfit.formUnion(try await unfitHosts(of: claims)) }
            if unfit == leftOut { return made }
        }
    }

    /// The checks take seconds, so hosts are added one by one only if some fail. Two copies of one disk fail only together.
    private func unfitHosts(of claims: [DesiredMachine]) async throws -> [IPv4Address] {
        if claims.count > 1, try await preflightRefusal(to: claims) == nil { return [] }
        var fit: [DesiredMachine] = []
        var unfit: [IPv4Address] = []
        for claim in claims {
            guard let address = claim.host?.address, let cause = try await preflightRefusal(to: fit + [claim]) else {
                fit.append(claim)
                continue
            }
            open.context.say("skipping the spare host \(address): \(cause)")
            unfit.append(address)
        }
        return unfit
    }

    private func preflightRefusal(to claims: [DesiredMachine]) async throws -> String? {
        do {
            try await open.cloud.checks.checkNewMachines(claims, of: desired)
            return nil
        } catch let error as SlipwayError where error.code == .refused {
            return error.cause
        }
    }
}

extension Planned {
    /// The machines whose removal would lose a volume or a pod.
    var machinesWithLosses: [String] {
        let volumes: [String] = Planner.refusedVolumes(plan, seen: seen).flatMap(\.nodes)
        return volumes + Planner.refusedPods(plan, workload: seen.cluster.workload).compactMap { $0.pod.node }
    }
}
