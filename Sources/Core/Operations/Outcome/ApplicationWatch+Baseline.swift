import ClusterModel
import Drivers
import Foundation
import Planning

/// Holds every command to the baseline of an unfinished change.
extension ApplicationWatch {
    /// Stores the baseline that a plan is held to. Call this before its first step.
    mutating func recordBaseline(before plan: Plan, seen: Observation) async throws {
        // A delete must work whatever has become of the notes.
        guard ![.stop, .delete].contains(command) else { return }
        let own = Baseline(before: plan, towards: desired.spec, state: try await open.session.known(), seen: seen)
        let stored = try await open.notes().baseline
        let earlier = binding(stored)
        if earlier == nil { isBaselineNew = true }
        baseline = isBaselineWaived ? nil : earlier?.including(own) ?? own
        if baseline != stored { try await open.note(.baseline(baseline)) }
    }

    /// Waits for the applications that ran before the command, if the command is one that does.
    mutating func verify(after plans: [Plan], isResumed: Bool) async throws {
        guard command.awaitsApplications else { return await dropBaselineIfUnharmed() }
        try await verifyBaseline(after: plans)
        let stopped = command == .start ? Set(try await open.notes().stoppedApplications ?? []) : []
        await awaitUnwatchedApplications(after: plans, stopped: stopped, isResumed: isResumed)
        try await verifyRunning(after: plans, stopped: stopped)
        // Applying a spec starts a stopped cluster too.
        let hasStarted = (command.updatesAllMachines || command == .amend) && startsMachines
        if !stopped.isEmpty || hasStarted { try await open.note(.started) }
        await warnOfRemainingHarm()
    }

    /// Waits until no application is below the baseline, and then drops it.
    /// - Throws: `.failed` if one stays there.
    private mutating func verifyBaseline(after plans: [Plan]) async throws {
        guard let stored = try await open.notes().baseline else { return }
        if let baseline = binding(stored), !isBaselineWaived {
            let state = try await open.session.known()
            let cluster = try await open.clusterAccess(state)
            let harms = try await awaitingApplications(in: cluster) { [clock = open.context.run] in
                try await baseline.harms(in: cluster, now: clock.now()).map { ($0.status, $0.problem) }
            }
            if let first = harms.first {
                let more = harms.count > 1 ? " (and \(harms.count - 1) more applications lack pods)" : ""
                throw SlipwayError(
                    .failed, doing: "checking that applications run again",
                    cause: await first.status.explaining(first.problem, cluster: cluster) + more,
                    hint: "all steps are done; \(baseline.remedy(for: first.status.application, in: state))")
            }
            try await soakAgain(since: baseline, after: plans, state: state)
        }
        try await open.note(.baseline(nil))
    }

    /// In place, the last soak comes after the last change, so a run that ends during it leaves no drain that would repeat it.
    private func soakAgain(since baseline: Baseline, after plans: [Plan], state: ClusterState) async throws {
        guard command.appliesSpec, !isBaselineNew, plans.allSatisfy({ $0.targets(of: .drainNode).isEmpty }) else { return }
        guard let time = state.machines.values.compactMap(desired.spec.soak).max() else { return }
        let context = StepContext(
            run: open.context.run, state: { state }, record: { _ in }, progress: { [open] in open.context.say("\($0)") })
        do {
            try await Interrupt.$current.withValue(open.context.interrupt) {
                try await SoakGuard.soakEarlierMoves(since: baseline, for: time, in: context) { try await open.clusterAccess(state) }
            }
        } catch is CancellationError {
            throw SlipwayError(
                .tryAgain, doing: "soaking the moved applications", cause: "interrupted", hint: "run the same command again to resume")
        }
    }

    /// Names the applications that taking a change back hasn't cured. Going back must always work, so this fails nothing.
    private func warnOfRemainingHarm() async {
        guard let baseline = droppedBaseline else { return }
        do {
            let cluster = try await open.clusterAccess(open.session.known())
            for harm in try await baseline.harms(in: cluster, now: open.context.run.now()) {
                open.context.say("warning: the former size is back, but \(await harm.status.explaining(harm.problem, cluster: cluster))")
            }
        } catch {
            open.context.say("warning: applications may still lack pods: \(SlipwayError(wrapping: error, doing: "reading them").cause)")
        }
    }

    /// Drops the baseline if the run has harmed nothing, so that the change isn't blamed for later failures. In doubt, it stays.
    func dropBaselineIfUnharmed() async {
        guard let baseline, !open.context.interrupt.isRequested,
            let cluster = try? await open.clusterAccess(open.session.known()),
            (try? await baseline.harms(in: cluster, now: open.context.run.now()))?.isEmpty == true
        else { return }
        try? await open.note(.baseline(nil))
    }

    /// A restore brings back other pods than the baseline knows.
    private var isBaselineWaived: Bool { consents.skipsPodWait == true || command == .restore }

    private mutating func binding(_ stored: Baseline?) -> Baseline? {
        guard command.appliesSpec, stored?.isTakenBack(by: desired.spec) == true else { return stored }
        droppedBaseline = stored
        return nil
    }
}

extension Baseline {
    /// Returns the condition of `validate` that fails while an application is below the baseline.
    func condition(among pods: [PodObservation], state: ClusterState, cluster: any ClusterAccess, now: Date) async throws
        -> ValidationReport.Condition
    {
        let problems = try await harms(among: pods, in: cluster, now: now).concurrentMap(atOnce: 8) { harm in
            ValidationReport.Problem(
                Address(.cluster, state.name), await harm.status.explaining(harm.problem, cluster: cluster),
                remedy(for: harm.entry.application, in: state))
        }
        return ValidationReport.Condition(
            name: .applications, summary: "the unfinished change has cost no application a pod", problems: problems)
    }

    fileprivate func remedy(for application: Application, in state: ClusterState) -> Advice {
        let back: Advice? = wayBack(from: state.desired).map { "; \($0)" }
        return
            "fix the pods, or scale the application down\(back ?? ""); to accept the loss: \(application.exemption(using: state.kubectl))"
    }
}
