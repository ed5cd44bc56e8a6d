import ClusterModel
import Engine
import Planning

/// Advice that a driver can't give, because it knows neither the command nor the health of machines before the run.
extension RunFailure {
    /// For a command without drain flags, names the command that has them wherever a hint suggests one.
    func namingCommandForFlags(_ command: String?) -> RunFailure {
        guard let command else { return self }
        var failure = self
        for index in report.errors.indices {
            failure.report.errors[index].hint = report.errors[index].hint?.replacing(/--force-drain|--skip-pod-wait/) {
                "\(command) \($0.output)"
            }
        }
        return failure
    }

    /// Suggests replacing machines that were broken before the run or accept no login, because a retry may fail in the same way.
    func advisingToReplace(brokenIn seen: Observation, after plan: Plan, state: ClusterState) -> RunFailure {
        // Without the API, as during a restore, any machine that has served may have been broken.
        let unknown = seen.cluster.api.status == .ready ? [] : state.machines.values.filter { $0.isNew != true }
        let broken = seen.machines(of: state, where: \.isBroken).union(unknown.map(\.name))
            .subtracting(plan.targets(of: .deleteMachine))
        var failure = self
        for (index, error) in report.errors.enumerated() {
            // A refusal is about other machines or about pods.
            guard error.code != .refused, let address = error.address, [.host, .service, .node].contains(address.kind),
                let machine = state.machines[String(address.name.prefix { $0 != "/" })], machine.isNode, state.etcd.isInitialised,
                broken.contains(machine.name) || error.code == .unreachable && address.kind == .host,
                let advice = state.replacementAdvice(for: machine), error.hint?.contains(advice) != true
            else { continue }
            failure.report.errors[index].hint = (error.hint.map { "\($0); " } ?? "") + "if the machine stays broken, \(advice)"
        }
        return failure
    }
}
