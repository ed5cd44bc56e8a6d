import ClusterModel
import Engine
import Foundation
import PlanAudit
import Planning

/// Tidies up after a plan whose steps have failed. It only reports its own failures, so that the command ends with the plan's error.
struct FailureCleanup {
    let open: OpenCluster
    let failed: ReviewedPlan
    let report: RunReport
    let operation: String
    /// The state before the command.
    let initial: ClusterState

    /// The most plans that starting the machines may take. A bastion, then etcd, then the API: each reveals more.
    private static let startStageLimit = 4

    private var plan: Plan { failed.plan }

    /// Starts the machines that the plan has left off, and makes the nodes that it has left marked schedulable again.
    /// - Parameter removesMachines: whether to delete new machines that never served, too.
    func run(removesMachines: Bool) async {
        guard !open.context.interrupt.isRequested else { return }
        // A plan that resumes a resize drains nothing, but its machine is still cordoned.
        let wasResizing = await startMachines()
        let mayHaveCordons = wasResizing || !plan.targets(of: .drainNode).isEmpty
        guard !open.context.interrupt.isRequested, mayHaveCordons else { return }

        // Otherwise the machine's release would keep the spec from going back to the one that works.
        let removes = removesMachines || report.errors.contains(where: \.isIncompatibleRelease)
        do {
            let cleanup = try await planned { input in
                let unwanted = removes ? plan.neverServed(report, input) : []
                return Planner.giveUp(input, made: unwanted)
            }
            guard !cleanup.plan.isEmpty else { return }
            var event = RunEvent(
                time: open.context.run.now(), elapsed: 0, kind: .message, message: "cleaning up nodes after the failed run")
            event.isOfStalePlan = report.errors.allSatisfy(\.isStalePlan)
            open.context.emit(event)
            try await apply(cleanup, as: "give-up", permissions: .removeMachines)
        } catch {
            let cause = SlipwayError(wrapping: error, doing: "cleaning up").description
            open.context.say(
                "some nodes may still be cordoned: \(cause); \(slipway: "update cluster \(plan.cluster.name) --yes") uncordons them")
        }
    }

    /// Starts the machines that were stopped for a resize. One that the cloud couldn't start gets its former type back first.
    /// - Returns: whether there were any.
    private func startMachines() async -> Bool {
        func isDone(_ action: Action.Name, on name: String) -> Bool { report.outcomes[Step.id(Address(.machine, name), action)] != nil }
        let broken = Set(report.errors.filter { $0.address?.kind == .machine }.compactMap { $0.address?.name })
        let known = (try? await open.session.known()) ?? initial
        let resumed = plan.targets(of: .startMachine).filter { known.machines[$0]?.formerInstanceType != nil }
        let off = plan.targets(of: .resizeMachine).union(resumed).filter { name in
            let mayHaveStopped = isDone(.stopMachine, on: name) || broken.contains(name)
            return mayHaveStopped && !isDone(.startMachine, on: name)
        }
        guard !off.isEmpty else { return false }

        let unstartable = (failed.seen?.cloud.machines ?? []).filter { off.contains($0.name) && broken.contains($0.name) }
        let formerTypes = unstartable.keyed(by: \.name).mapValues { known.machines[$0.name]?.formerInstanceType ?? $0.instanceType }
        let names = off.sorted().joined(separator: ", ")
        open.context.say("the resize failed: starting \(names) again")
        do {
            let undo = try await planned { Planner.undoResizes($0, to: formerTypes) }
            try await apply(undo, as: "undo", permissions: .rollMachines)
            for _ in 1...Self.startStageLimit {
                let start = try await planned { try Planner.start($0) }
                try await apply(start, as: "start", permissions: [])
                guard start.plan.isDeferred else { break }
            }
        } catch {
            let cause = SlipwayError(wrapping: error, doing: "starting it").description
            open.context.say("\(names) may still be off: \(cause); to try again: \(slipway: "update cluster \(plan.cluster.name) --yes")")
        }
        return true
    }

    private func planned(by make: (PlanningInput) throws -> Plan) async throws -> Planned {
        let desired = try await open.session.known().desired
        let planner = StagePlanner(open: open, initial: initial, desired: desired)
        return try await planner.annotating(planner.plan(make))
    }

    private func apply(_ planned: Planned, as name: String, permissions: Permissions) async throws {
        guard !planned.plan.isEmpty else { return }
        let reviewed = try ReviewedPlan(cleanup: planned, permissions: permissions, baseline: failed.baseline)
        _ = try await open.run(reviewed, operation: "\(operation)-\(name)")
    }
}

extension Plan {
    /// Returns the new machines whose nodes were never admitted, including those that an earlier run kept.
    func neverServed(_ report: RunReport, _ input: PlanningInput) -> [String] {
        let members = Set((ControlPlaneMembers.known(input.observation) ?? []).map(\.name))
        let begun = steps.filter { step in
            let name = step.address.name
            return switch step.action.name {
            case .createMachine: true
            // An earlier run created the machine. An etcd member is in service even without a node.
            case .startMachine, .connect: input.state.machines[name]?.isNew == true && !members.contains(name)
            default: false
            }
        }
        // The step may have failed after it made the node schedulable.
        let admitted = input.observation.cluster.nodes.filter(\.isServing).map(\.name)
        let notServing = Set(begun.map(\.address.name)).subtracting(admitted)
        return notServing.sorted().filter {
            report.outcomes[Step.id(Address(.node, $0), .admitNode)] == nil
        }
    }
}

extension Observation {
    /// The observation without cordons and backup ages, which say nothing about whether machines are serving.
    var ignoringCordonsAndBackups: Observation {
        var copy = self
        for index in copy.cluster.nodes.indices {
            copy.cluster.nodes[index].unschedulable = false
        }
        copy.hosts = hosts.mapValues { host in
            guard case .reached(var facts) = host else { return host }
            facts.backupAge = nil
            facts.unsentBackupAge = nil
            return .reached(facts)
        }
        return copy
    }
}
