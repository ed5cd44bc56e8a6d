import ClusterModel
import Engine
import Planning
import StateStore

extension SlipwayError {
    /// Returns the error of a command that stops between two of its parts, with the work that it has completed.
    func after(_ work: String) -> SlipwayError {
        var error = self
        error.cause += "\nalready done: \(work)"
        return error
    }

    mutating func appendHint(_ advice: Advice) {
        hint = [hint, advice].compactMap(\.self).joined(separator: "; ")
    }
}

/// Advice that a driver can't give, because it knows neither the command nor the health of machines before the run.
extension RunFailure {
    /// For a command without drain flags, names the command that has them wherever a hint suggests one.
    func namingCommandForFlags(_ command: ShellCommand?) -> RunFailure {
        guard let command else { return self }
        var failure = self
        for (index, error) in report.errors.enumerated() {
            let parts = error.hint?.parts.map { part -> Advice in
                guard case .consent(let consent) = part else { return Advice(parts: [part]) }
                return "\(slipway: "\(command) \(consent.rawValue)")"
            }
            failure.report.errors[index].hint = parts?.joined(separator: "")
        }
        return failure
    }

    /// Puts a lasting loss of quorum first among a run's errors, because the steps that it fails can only report a timeout.
    /// - Parameter seen: the observation that the run was planned with.
    func addingLostQuorum(in open: OpenCluster, plannedWith seen: Observation) async -> RunFailure {
        guard let state = await open.session.state, LeaderlessEtcd.error(in: seen, state: state) != nil else { return self }
        do {
            try await open.context.run.pause(LeaderlessEtcd.electionTimeout)
        } catch {
            return self
        }
        guard let now = try? await open.clients.observe(state) else { return self }
        guard let error = LeaderlessEtcd.error(in: now, state: state) else { return self }

        var failure = self
        failure.report.errors.insert(error, at: 0)
        return failure
    }

    /// Suggests replacing machines that were broken before the run or accept no login, because a retry may fail in the same way.
    func advisingToReplace(brokenIn seen: Observation, after plan: Plan, state: ClusterState) -> RunFailure {
        let broken = Self.possiblyBrokenMachines(in: seen, state: state).subtracting(plan.targets(of: .deleteMachine))
        // The error of a host that is down already says how to remove it, together with any others.
        let adviseThemselves = Set(plan.steps.filter { $0.guards.contains(.hostResponds) }.map(\.machineName))
        let lockedOut = workersRejectingLogins(after: plan, state: state)

        var failure = self
        for (index, error) in report.errors.enumerated() {
            // A roll of one of them would fail at the others, which it has to update too.
            if lockedOut.count > 1, lockedOut.contains(error.address?.machine ?? "") {
                let roll: Advice = "\(slipway: "rolling-update cluster \(state.name) --role worker --force --yes")"
                failure.report.errors[index].appendHint("if these machines stay locked, replace all workers: \(roll)")
                continue
            }

            // A refusal is about other machines or about pods.
            guard error.code != .refused, let address = error.address else { continue }
            guard [.host, .service, .node].contains(address.kind), !adviseThemselves.contains(address.machine) else { continue }
            guard let machine = state.machines[address.machine], machine.isNode, state.etcd.isInitialised else { continue }
            let isUnreachable = error.code == .unreachable && address.kind == .host
            guard broken.contains(machine.name) || isUnreachable else { continue }
            guard let advice = state.replacementAdvice(for: machine), error.hint?.parts.contains(advice.parts) != true else { continue }
            failure.report.errors[index].appendHint("if the machine stays broken, \(advice)")
        }
        return failure
    }

    private static func possiblyBrokenMachines(in seen: Observation, state: ClusterState) -> Set<String> {
        let broken = seen.machines(of: state) { $0.isBroken || ($0.runsPods && $0.awaitsRepair) }
        guard seen.cluster.api.status != .ready else { return broken }
        // Without the API, as during a restore, any machine that has served may have been broken.
        let served = state.machines.values.filter { $0.isNew != true }
        return broken.union(served.map(\.name))
    }

    /// Returns the workers that responded but didn't accept the login, and that a roll would replace.
    private func workersRejectingLogins(after plan: Plan, state: ClusterState) -> Set<String> {
        let spec = state.desired.spec
        guard spec.cloud.provider.traits.createsMachines, state.etcd.isInitialised else { return [] }

        let unconnected = Set(plan.steps.filter { $0.action.name == .connect && report.outcomes[$0.id] == nil }.map(\.address))
        let rejecting = report.errors.filter { $0.code == .failed }.compactMap(\.address).filter(unconnected.contains)
        let replacingPools = Set(spec.pools.filter { $0.update.strategy != .inPlace }.map(\.name))
        let workers = rejecting.compactMap { state.machines[$0.machine] }.filter { $0.role == .worker && $0.isNew != true }
        return Set(workers.filter { replacingPools.contains($0.pool) }.map(\.name))
    }
}
