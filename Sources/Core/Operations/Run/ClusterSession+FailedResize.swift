import ClusterModel
import Engine
import PlanAudit
import Planning

extension ClusterSession {
    /// Starts the machines that a failed run has stopped for a resize. One that the cloud couldn't start gets its former type back first.
    /// It only reports its own failure, so that the command ends with the run's error.
    func startMachines(leftOffBy reviewed: ReviewedPlan, _ report: RunReport, operation: String) async {
        let plan = reviewed.plan
        func isDone(_ action: Action.Name, on name: String) -> Bool { report.outcomes[Step.id(Address(.machine, name), action)] != nil }
        let failed = Set(report.errors.filter { $0.address?.kind == .machine }.compactMap { $0.address?.name })
        let off = plan.targets(of: .resizeMachine).filter { name in
            (isDone(.stopMachine, on: name) || failed.contains(name)) && !isDone(.startMachine, on: name)
        }
        guard !off.isEmpty else { return }
        let former = (reviewed.seen?.cloud.machines ?? []).filter { off.contains($0.name) && failed.contains($0.name) }
        let types = former.keyed(by: \.name).mapValues(\.instanceType)
        let names = off.sorted().joined(separator: ", ")
        context.say("the resize failed: starting \(names) again")
        do {
            let desired = try await session.known().desired
            let undo = try await self.plan(desired) { Planner.undoResizes($0, to: types) }
            if !undo.isEmpty { _ = try await run(reviewCleanup(undo, permissions: .rollMachines), operation: "\(operation)-undo") }
            // A bastion, then etcd, then the API: each reveals more.
            for _ in 1...4 {
                let start = try await self.plan(desired) { try Planner.start($0) }
                if !start.isEmpty { _ = try await run(reviewCleanup(start, permissions: []), operation: "\(operation)-start") }
                guard start.isDeferred else { break }
            }
        } catch {
            let cause = SlipwayError(wrapping: error, doing: "starting it").description
            context.say("\(names) may still be off: \(cause); to try again: \(slipway: "update cluster \(plan.cluster.name) --yes")")
        }
    }
}
