import ClusterModel
import Drivers
import PKI
import Planning

/// The checks that the steps of one run pass through. None has a default.
package struct RunGuards: Sendable {
    /// The observation that the plan was based on, or nil if it needs none.
    let seen: Observation?
    let consents: Consents
    let gate: DisruptionGate?
    let applications: ApplicationGuard?
    let soaks: SoakTimes?
    let check: UserCheck.Runner?
    let leaving: LeavingWorkers?
    /// Returns the problems of the control plane and of one machine.
    let problems: @Sendable (_ machine: String) async throws -> [String]
    let blockers: ClusterDriver.DrainCheck

    /// A rehearsal has only simulated machines, and no workloads to protect.
    package static let forRehearsal = RunGuards(
        seen: nil, consents: Consents(), gate: nil, applications: nil, soaks: nil, check: nil, leaving: nil, problems: { _ in [] },
        blockers: { _, _ in [] })
}

extension OpenCluster {
    /// Returns the problems of the control plane and of one machine. Other machines may be joining or leaving.
    /// - Parameters:
    ///   - leaving: machines that the plan removes. It doesn't update their content.
    ///   - validated: machines that the plan checks one by one. They may get their content only in their own turn.
    ///   - broken: machines that already needed a repair when the plan was created.
    func problems(
        _ machine: String, leaving: Set<String>, validated: Set<String>, broken: Set<String>, checks: RollChecks
    ) async throws -> [String] {
        var state = try await session.known()
        // Without the other workers, the cost of this check doesn't grow with the cluster.
        state.machines = state.machines.droppingWorkers(except: machine)
        // A successor enters the state before its turn if one with a higher ordinal is created first.
        for other in state.machines.controlPlane where other.providerID == nil && other.name != machine {
            state.machines[other.name] = nil
        }

        let secretsVersion = try await secretsCache.existing()?.versionID
        let content = try DesiredContent(desired: state.desired, state: state, secretsVersion: secretsVersion, digests: context.digests)
        var concerned = Set(state.machines.controlPlane.map(\.name) + [machine])
        let entry = state.machines[machine]
        let isWorker = entry?.role == .worker
        // Damage on the control plane doesn't count against a worker.
        let inspection = Observer.Inspection(thorough: isWorker ? [machine] : nil)
        let seen = try await clients.observe(state, only: concerned, inspecting: inspection)
        // A leaving machine that is outside etcd won't join it again, so the members are right not to list it.
        if let members = ControlPlaneMembers.known(seen) {
            let outsiders = concerned.intersection(leaving).subtracting(members.map(\.name) + [machine])
            concerned.subtract(outsiders)
            for name in outsiders { state.machines[name] = nil }
        }
        let report = Validation.report(
            desired: state.desired, state: state, observation: seen.ignoringCordonsAndBackups, content: content, now: context.run.now())

        // Ignore the machine being replaced, whose problems may be the reason for the roll. A worker needs only the API, so one unhealthy
        // control plane node out of three must not block its replacement.
        let ignored = broken.intersection(leaving)
        let counted: Set<String> =
            if isWorker {
                [machine]
            } else {
                concerned.subtracting(ignored).filter { $0 != entry?.replaces }
            }
        let expectedToBeCurrent = counted.filter { !leaving.contains($0) && ($0 == machine || !validated.contains($0)) }
        var problems: [ValidationReport.Problem] = []
        for condition in report.conditions where !Self.conditionsForLater.contains(condition.name) {
            let machines = condition.name == .content ? expectedToBeCurrent : counted
            problems += condition.problems.filter { $0.address.machine == state.name || machines.contains($0.address.machine) }
        }
        if problems.isEmpty {
            problems = try await checks.problems(of: machine, state: state)
        }
        return problems.map { "\($0.address): \($0.cause)" }
    }

    /// The machine count and the network's zones differ from the spec until a roll ends. Certificates, add-ons and their pods can wait.
    private static let conditionsForLater: Set<ValidationReport.Condition.Name> = [
        .network, .machines, .certificates, .addons, .systemPods,
    ]
}
