import ClusterModel
import Operations
import StateStore
import TestSupport

@testable import SimulatedCloud

extension RandomScenario {
    /// Runs `update`, and any command that its errors suggest, until it succeeds. Returns the problems that remain.
    mutating func recover() async throws -> [String] {
        log.append("the end")
        // Power-cycle the machines that hang.
        harness.simulator.with { contents in for name in contents.machines.keys { contents.machines[name]?.hangs = false } }
        var command = try await isGone ? Command.create : .update()
        var failed: [Command] = []
        var skipsPodWait = false
        for _ in 1...12 {
            repairWorkload()
            // A user waits a little before retrying.
            try await harness.clock.context.sleep(.seconds(10))
            let spec: Cluster? =
                switch command {
                case .create: Harness.initialCluster(controlPlane: 1, on: harness.simulator.provider)
                case .update(_, _, ownSpec: true): specInFile
                default: nil
                }
            try await forgetUnrecordedLosses()
            let promise = try await preview(command, spec: spec, skipsPodWait: skipsPodWait)
            harness.simulator.changes.clear()
            let (failure, plans) = await RandomScenario.end(command, spec, harness.context(), skipsPodWait: skipsPodWait)
            log.append("\(command): \(RandomScenario.text(failure))")
            await hold(promise, calls: harness.simulator.changes.all, failure: failure, isUndisturbed: true)
            try await take(plans, deletes: command.isDelete)
            if failure == nil, case .update = command { return try await problems(wasUpdateEmpty: plans.allSatisfy(\.isEmpty)) }
            // A random spec may leave no node for an application, and the user accepts that.
            let hints = Command.errors(in: failure).compactMap(\.hint)
            if hints.contains(where: { $0.contains("--skip-pod-wait") || $0.contains("to accept the loss") }) { skipsPodWait = true }
            if failure != nil { failed.append(command) }
            command = try await isGone ? .create : failure.flatMap { Command.advised(by: $0, after: failed) } ?? .update()
            if case .restore = command, lostMachines.isEmpty, !wasRestoreAttempted { return ["a restore was advised without any loss"] }
        }
        try await describeControlPlane()
        return ["no update succeeded"]
    }

    /// Fixes what only the user can fix. A restore may bring the cordon back.
    private func repairWorkload() {
        guard let shape, let uid = harness.simulator.with({ $0.networks.keys.first }) else { return }
        harness.simulator.network(uid) { network in
            network.workloads[shape.workload.name]?.canStart = true
            guard shape == .cordoned else { return }
            for index in network.nodes.indices where network.nodes[index].annotations[DesiredNode.cordonAnnotation] == nil {
                network.nodes[index].unschedulable = false
            }
        }
    }

    /// Logs the control plane and the next plan, which most dead ends depend on.
    private mutating func describeControlPlane() async throws {
        let (contents, state) = (harness.contents, try await harness.store.readState("demo"))
        log.append("the state lists \(state?.machines.controlPlane.map(\.name) ?? [])")
        for (name, machine) in contents.machines.sorted(by: { $0.key < $1.key }) where machine.record.role == .controlPlane {
            log.append(
                "\(name): \(machine.record.status), etcd \(machine.services[.etcd]?.rawValue ?? "absent"), has data: \(machine.hasEtcdData)"
            )
        }
        log += contents.networks.values.flatMap { $0.etcd.members }.map { "etcd has \($0)" }
        let plan = try? await UpdateCluster(harness.context())("demo", yes: false) { _ in }.plan
        log.append("the next plan: \(plan?.steps.map(\.id) ?? [])")
    }

    /// Whether the cluster has been deleted.
    private var isGone: Bool {
        get async throws { try await harness.store.readState("demo") == nil && harness.simulator.isEmpty }
    }

    /// An older or rebuilt state may not list a lost machine, so its route stays until another machine gets the range. That is harmless,
    /// because real providers don't report such a route and the range counts as free.
    private var contentsWithoutDeadRoutes: Simulator.Contents {
        var contents = harness.contents
        let lost = lostMachines.subtracting(contents.machines.keys)
        for (uid, network) in contents.networks { contents.networks[uid]?.routes = network.routes.filter { !lost.contains($0.value) } }
        return contents
    }

    private func problems(wasUpdateEmpty: Bool) async throws -> [String] {
        guard var state = try await harness.store.readState("demo") else { return ["there is no state"] }
        let contents = wasStoreReplaced ? contentsWithoutDeadRoutes : harness.contents
        // An update with nothing to do doesn't record new public addresses, because every login reads them from the cloud.
        for (name, machine) in contents.machines where wasUpdateEmpty {
            state.machines[name]?.accessAddress = machine.record.accessAddress
        }
        var problems = EndState.problems(contents, state)
        let lost = notes.subtracting(contents.networks.values.flatMap(\.objects.keys))
        if !lost.isEmpty { problems.append("written objects are lost: \(lost.sorted())") }
        let next = try await UpdateCluster(harness.context())("demo", yes: true) { _ in }.plan
        if !next.isEmpty { problems.append("the next update would do: \(next.steps.map(\.id))") }
        // Count the machines independently of the planner, unless it warns that the surplus waits for a roll.
        let spec = state.desired.spec
        let wanted = spec.pools.map { ($0.name, $0.count) } + [(MachineRole.controlPlanePool, spec.controlPlane.count)]
        for (pool, count) in wanted where !next.warnings.contains(where: { $0.contains("until machines of its new instance type") }) {
            let there = state.machines.values.count { $0.pool == pool }
            if there != count { problems.append("\(pool) has \(there) machines, not \(count)") }
        }
        for entry in state.machines.values where contents.machines[entry.name]?.record.instanceType != entry.instanceType {
            problems.append("\(entry.name) is not a \(entry.instanceType)")
        }
        for node in contents.networks.values.flatMap(\.nodes) where node.unschedulable || !node.isReady {
            problems.append("node \(node.name) can't run pods: \(node.annotations) \(node.conditions.map(\.status))")
        }
        return problems
    }
}

extension Command {
    var isDelete: Bool { if case .delete = self { true } else { false } }
}
