import ClusterModel
import Engine
import Foundation
import PlanAudit
import Planning

extension ClusterSession {
    /// - Parameter accepting: the command that takes the flags which allow the loss of pods, or nil for the running command.
    /// - Throws: `.refused`, before anything is changed, if the plan would lose pods, volumes or applications without the user's consent.
    func refuseLosses(_ plan: Plan, accepting: String?) async throws {
        try await refuseLostData(plan, accepting: accepting)
        try await refuseOutages(plan, accepting: accepting)
    }

    private func refuseLostData(_ plan: Plan, accepting: String?) async throws {
        guard plan.mayEndPods else { return }
        let seen = try await lastObservation()
        let volumes = Planner.refusedVolumes(plan, seen: seen)
        if let first = volumes.first {
            throw SlipwayError(
                .refused, at: first.nodes.first.map { Address(.node, $0) }, doing: "planning its removal",
                cause: volumes.map { volume in
                    "the volume of claim \(volume.namespace)/\(volume.claim) is on the disk of \(volume.nodes.joined(separator: ", "))"
                }.joined(separator: "; "),
                hint: "copy the data and delete the claim, or allow its loss: "
                    + ([accepting].compactMap(\.self) + ["--delete-volumes"]).joined(separator: " "))
        }
        let refused =
            Planner.refusedPods(plan, workload: seen.cluster.workload).filter { !$0.pod.belongsToJob }
            + Planner.refusedPods(taintedBy: plan, seen: seen, drain: await memory.drain)
        guard let first = refused.first else { return }
        throw SlipwayError(
            .refused, at: first.pod.node.map { Address(.node, $0) }, doing: "planning its drain",
            cause: refused.map { "the pod \($0.pod.title): \($0.why)" }.joined(separator: "; "),
            hint: "move them, or allow it: "
                + ([accepting].compactMap(\.self) + Set(refused.map(\.flag)).sorted()).joined(separator: " "))
    }

    /// Applies a plan. If steps fail, makes the nodes that it left marked schedulable again. With `removes`, also deletes new machines that
    /// never served.
    func runCleaningUpOnFailure(_ audited: AuditedPlan, operation: String, removes: Bool) async throws -> RunReport {
        let plan = audited.plan
        do {
            return try await run(audited, operation: operation)
        } catch let failure as RunFailure {
            guard !context.interrupt.isRequested, plan.steps.contains(where: { $0.action.name == .drainNode }) else { throw failure }
            // Otherwise the machine's release would keep the spec from going back to the one that works.
            let removes = removes || failure.report.errors.contains(where: \.isIncompatibleRelease)
            do {
                let cleanup = try await self.plan(try await session.known().desired) { input in
                    Planner.giveUp(input, made: removes ? plan.neverServed(failure.report, input) : [])
                }
                if !cleanup.isEmpty {
                    var event = RunEvent(
                        time: context.run.now(), elapsed: 0, kind: .message, message: "cleaning up nodes after the failed run")
                    event.isOfStalePlan = failure.report.errors.allSatisfy(\.isStalePlan)
                    context.emit(event)
                    _ = try await run(audit(cleanup, permissions: .removeMachines), operation: "\(operation)-give-up")
                }
            } catch {
                let cause = SlipwayError(wrapping: error, doing: "cleaning up").description
                context.say("some nodes may still be cordoned: \(cause); slipway update cluster \(plan.cluster.name) --yes uncordons them")
            }
            throw failure
        }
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
        return Set(begun.map(\.address.name)).subtracting(admitted).sorted().filter {
            report.outcomes[Step.id(Address(.node, $0), .admitNode)] == nil
        }
    }
}

extension Observation {
    /// The observation without cordons and backup ages, which say nothing about whether machines are serving.
    var ignoringCordonsAndBackups: Observation {
        var copy = self
        for index in copy.cluster.nodes.indices { copy.cluster.nodes[index].unschedulable = false }
        copy.hosts = hosts.mapValues { host in
            guard case .reached(var facts) = host else { return host }
            (facts.backupAge, facts.unsentBackupAge) = (nil, nil)
            return .reached(facts)
        }
        return copy
    }
}
