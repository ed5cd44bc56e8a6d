import ClusterModel
import Drivers
import Engine
import PKI
import Planning

/// The check that a command has done to the machines what it promised.
extension Verification {
    private typealias Gap = MachinePromise.Gap

    /// What a command promises besides the effects of its steps.
    private enum Goal {
        case stepsOnly
        case rolled(RollSelection)
        case allStopped
        case allRunning
    }

    /// Nil for a command that verifies its result elsewhere.
    private var goal: Goal? {
        switch command {
        case .create, .update, .amend, .apply, .rotateKeys, .restore, .patch, .deleteMachine, .deletePool, .cleanHost: .stepsOnly
        case .roll(let selection): .rolled(selection)
        case .applyWithinLimits, .upgrade, .reconcile, .rotateMachines: .rolled(.differing)
        case .stop: .allStopped
        case .start: .allRunning
        // A delete has no state left to compare with, and the keeper observes again in its next round.
        case .delete, .keeper: nil
        }
    }

    /// Observes the cluster again, unless no step changed a machine. It doesn't plan again, because a command may leave other changes
    /// pending on purpose.
    /// - Throws: `.failed` with what is missing on each machine, or `.tryAgain` after an interrupt.
    func verifyMachines(after results: [OperationResult]) async throws {
        guard let goal else { return }
        let state = try await open.session.known()
        let steps = results.flatMap { result in result.plan.steps.filter { result.report?.outcomes[$0.id] != nil } }
        // A plan that failed and was planned again has no result, but may have removed machines.
        var promises = MachinePromise.all(of: steps).filter { state.machines[$0.key] != nil || $0.value.status == .terminated }
        if !open.cloud.sharesAPIAddress { for name in Array(promises.keys) { promises[name]?.services.remove(.apiAddress) } }
        for name in Array(promises.keys) where promises[name]?.instanceType != nil {
            // The cloud may have had only one of the pool's other types.
            guard let entry = state.machines[name], let pool = state.desired.spec.pools.first(where: { $0.name == entry.pool }),
                pool.otherInstanceTypes?.contains(entry.instanceType) == true
            else { continue }
            promises[name]?.instanceType = entry.instanceType
        }
        var gaps: [Gap] = []
        if !promises.isEmpty {
            gaps = try await open.context.observeUntilNone(on: open.cloud.provider) { [open, promises] in
                try await Self.gaps(in: promises, goal: goal, state: state, open: open)
            }
        }
        if case .rolled(let selection) = goal { gaps += Self.skipped(of: selection, in: state) }
        guard !gaps.isEmpty else { return }
        var hints: [Advice] = []
        for hint in gaps.map({ hint(for: $0.remedy, goal: goal) }) where !hints.contains(hint) { hints.append(hint) }
        throw SlipwayError(
            .failed, at: Address(.cluster, state.name), doing: "verifying the result",
            cause: gaps.map { "\($0.machine) \($0.cause)" }.joined(separator: "; "), hint: hints.joined(separator: "; "))
    }

    private static func gaps(in promises: [String: MachinePromise], goal: Goal, state: ClusterState, open: OpenCluster) async throws
        -> [Gap]
    {
        // No promise is about damage. The facts of a control plane machine may depend on which of the others holds the API's address.
        let promised = Set(promises.filter { $0.value.needsFacts }.keys)
        let areWorkers = promised.allSatisfy { state.machines[$0]?.role == .worker }
        let inspection = Observer.Inspection(logins: areWorkers ? promised : nil, thorough: [])
        let seen =
            promises.values.contains(where: \.needsInspection)
            ? try await open.clients.observe(state, inspecting: inspection)
            : Observation(cloud: try await open.cloud.observe(state.identity))
        let records = Dictionary(seen.cloud.machines.map { ($0.name, $0) }) { $0.status == .terminated ? $1 : $0 }
        let nodes = seen.cluster.nodes.keyed(by: \.name)
        var promises = promises
        for record in seen.cloud.machines where promises[record.name]?.status == nil {
            switch goal {
            case .stepsOnly, .rolled: break
            // The plan has warned about hosts that don't respond.
            case .allStopped:
                if record.status == .running, record.isSilent != true { promises[record.name] = MachinePromise(status: .stopped) }
            // A host that has no node may be on its way out of the cluster, and isn't started then.
            case .allRunning:
                guard record.status == .stopped, let entry = state.machines[record.name], entry.isNode, entry.providerID != nil,
                    entry.host == nil || nodes[record.name] != nil
                else { continue }
                promises[record.name] = MachinePromise(status: .running)
            }
        }
        let version = try await open.secretsCache.existing()?.versionID
        var content: DesiredContent?
        return try promises.sorted { $0.key < $1.key }.compactMap { name, promise in
            try promise.gap(
                of: name, record: records[name], host: seen.hosts[name], node: nodes[name], api: seen.cluster.api,
                expectsReady: state.desired.spec.network.connectsPods
            ) {
                content =
                    try content
                    ?? DesiredContent(desired: state.desired, state: state, secretsVersion: version, digests: open.context.digests)
                return try state.machines[name].flatMap { try content?.specDigest($0.definition) }
            }
        }
    }

    /// Returns the selected machines that still differ from the spec, such as a host that didn't respond.
    private static func skipped(of selection: RollSelection, in state: ClusterState) -> [Gap] {
        state.requiredRolls.sorted { $0.key < $1.key }.compactMap { name, reason in
            guard let entry = state.machines[name] else { return nil }
            return selection.includes(entry) ? Gap(machine: name, cause: "was skipped (\(reason))", remedy: .roll) : nil
        }
    }

    private func hint(for remedy: Gap.Remedy, goal: Goal) -> Advice {
        let name = desired.name
        switch (goal, remedy) {
        case (.allStopped, _), (.allRunning, _), (_, .patch): return "run the same command again"
        case (_, .update): return "repair it: \(slipway: "update cluster \(name) --yes")"
        case (_, .roll): return "once the machine responds, change it: \(slipway: "rolling-update cluster \(name) --yes")"
        case (_, .deleteByHand): return "delete the machine with the cloud's own tools"
        }
    }
}

extension OperationContext {
    /// Calls `find` until it finds nothing, for up to two minutes, because clouds lag and services restart. Returns its last findings.
    /// - Throws: `.tryAgain` after an interrupt.
    func observeUntilNone<Finding: Sendable>(on provider: CloudProvider, _ find: @Sendable () async throws -> [Finding]) async throws
        -> [Finding]
    {
        let pause = ObservationPace.pause(.seconds(2), on: provider)
        do {
            return try await Interrupt.$current.withValue(interrupt) {
                let isSettled = try await run.poll(every: pause, for: .seconds(120), onTransientError: { _ in }) {
                    try await find().isEmpty ? true : nil
                }
                return isSettled == nil ? try await RunContext.waiting(find) : []
            }
        } catch is CancellationError {
            throw SlipwayError(wrapping: CancellationError(), doing: "verifying the result")
        }
    }
}
