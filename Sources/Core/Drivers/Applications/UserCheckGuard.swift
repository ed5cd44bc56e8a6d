package import ClusterModel
import Foundation
import Planning

/// Runs the user's check at one stage of each working machine's turn. A broken machine isn't checked, because its replacement may be
/// the cure.
package struct UserCheckGuard: StepGuard {
    private static let interval = 5.0

    private let runner: UserCheck.Runner
    private let stage: UserCheck.Stage
    private let cluster: ClusterDriver
    private let machines: Set<String>

    /// Returns nil if the user has no check.
    package init?(_ runner: UserCheck.Runner?, before stage: UserCheck.Stage, in plan: Plan, seen: Observation?, cluster: ClusterDriver) {
        guard let runner, let seen else { return nil }
        self.runner = runner
        self.stage = stage
        self.cluster = cluster
        let targets = plan.targets(of: stage == .drain ? .drainNode : .deleteMachine)
        machines = targets.intersection(seen.machines(where: \.isWorking))
    }

    package func perform(_ step: Step, in context: StepContext, by next: () async throws -> StepOutcome) async throws -> StepOutcome {
        guard machines.contains(step.machineName) else { return try await next() }
        if stage == .drain, step.podEffect == .announcesDrain {
            try await check(step.machineName, context)
        }
        let outcome = try await next()
        // The end of the drain is the last moment at which the machine can simply be uncordoned.
        if stage == .delete, step.action.name == .drainNode {
            try await check(step.machineName, context)
        }
        return outcome
    }

    private func check(_ machine: String, _ context: StepContext) async throws {
        let wait = try await cluster.wait(on: machine, context)
        let start = context.run.now()
        let timeout = Double(wait.drain.timeout.value)
        if stage == .delete {
            try await cluster.keepFromAutoscaler(machine, until: start.addingTimeInterval(timeout), context)
        }

        let doing = "running --check before the machine is \(stage == .drain ? "drained" : "deleted")"
        let lines = ProgressOnChange(context.progress)
        lines.report(doing)

        var left = timeout
        while true {
            let attempt = UserCheck(cluster: wait.state.name, machine: machine, stage: stage, timeout: .seconds(max(left, Self.interval)))
            let result = try await RunContext.waiting { try await runner(attempt) }
            guard case .failed(let reason, let output, let isFinal) = result else { return }

            let waited = context.run.now().timeIntervalSince(start)
            guard !isFinal, waited < timeout else {
                let cause = isFinal ? "the check \(reason)" : "the check didn't pass within \(wait.drain.timeout): it \(reason)"
                let hint: Advice = "the machine stays in service; fix that, then run the same command again"
                throw SlipwayError(.refused, doing: doing, cause: cause, hint: hint, log: output)
                    .addingWayBack(to: cluster.applications?.harmed.baseline, from: wait.state)
            }

            let problem = "the check \(reason)" + (output.last.map { ": \($0)" } ?? "")
            lines.report("waiting: \(problem)")
            await wait.explain(doing, waited: waited, left: timeout - waited, wayOut: "--drain-timeout changes that time") { problem }
            try await context.run.pause(.seconds(min(Self.interval, timeout - waited)))
            left = timeout - context.run.now().timeIntervalSince(start)
        }
    }
}
