import ClusterModel
import Drivers
import Engine
import Foundation
import Planning
import StateStore

extension OpenCluster {
    /// Mirrors deletion protection in a network tag, so that it survives the loss of the state.
    private func protectTags(_ state: ClusterState, seen: CloudObservation) async throws {
        let wanted = state.desired.spec.deletionProtection
        guard let tags = seen.network?.tags else { return }
        let isProtected = tags[Tag.deletionProtection] == "true"
        guard isProtected != wanted else { return }
        try await cloud.tagNetwork(state.identity, tags: [Tag.deletionProtection: "\(wanted)"])
    }

    /// Removes the cluster from the store. A keeper that was deleted with its machine couldn't remove its own files. Those are removed
    /// first, because a rerun after a kill finds the cluster only by its state.
    func forget() async throws {
        try await KeeperFiles(session.cluster, in: context.store).removeAll()
        if let state = await session.state {
            context.otherStores?.index.remove(state.identity)
        }
        try await session.remove()
    }

    /// Applies a plan and writes every event to the run's log. This is the only place that runs the engine on a real cluster.
    /// - Parameter journal: nil to use the state store's journal.
    func run(_ reviewed: ReviewedPlan, operation: String, journal: (any RunJournal)? = nil) async throws -> RunReport {
        let plan = reviewed.plan
        let journal: any RunJournal =
            if let journal {
                journal
            } else {
                SessionJournal(session: session, initial: try await session.known())
            }
        context.announce(plan)
        // A first run that is killed must leave a cluster that other folders can find.
        if plan.intent != .delete {
            context.otherStores?.index.add(plan.cluster, in: context.store.location)
        }
        if let seen = reviewed.seen?.cloud {
            try await recordObservation(seen, before: plan, in: journal)
        }

        let guards = await guards(for: reviewed, state: journal.state())
        let runID = RunID.text(operation, at: context.run.now())
        let log = try await session.runLog(runID)
        let storeID = try await context.store.id()
        let drivers = clients.drivers(
            for: plan, guardedBy: guards, store: context.store.location, storeID: storeID, runID: runID,
            backup: context.backup, digests: context.digests, forget: { try await forget() })
        let engine = makeEngine(for: plan, drivers: drivers, journal: journal, guards: guards, log: log)

        do {
            let report = try await Plan.$running.withValue(plan) { try await engine.run(plan) }
            await log.close()
            return report
        } catch {
            await log.close()
            // If a lost lock caused the interrupt, report that instead.
            if (error as? SlipwayError)?.code == .tryAgain {
                try await session.ensureHeld(for: .zero)
            }
            throw error
        }
    }

    /// Brings the state and the network's tags up to date with the observation that the plan was based on.
    private func recordObservation(_ seen: CloudObservation, before plan: Plan, in journal: any RunJournal) async throws {
        // From here on, machine addresses come from the state, because starting a machine in this run may change them again.
        for change in await journal.state().drift(in: seen) {
            try await journal.record(change)
        }

        let state = await journal.state()
        if let change = await AccountCheck.change(to: state, seen: seen, by: cloud) {
            try await journal.record(change)
        }
        try await protectTags(state, seen: seen)
        // The recovery bundles are rewritten whenever the spec differs from the one that was applied last.
        if !plan.targets(of: .storeRecoveryBundle).isEmpty {
            try await Admission(context).recordAppliedSpec(state, seen: seen, in: cloud, session: session)
        }
    }

    private func makeEngine(
        for plan: Plan, drivers: [Action.Kind: any Driver], journal: any RunJournal, guards: RunGuards, log: any RunLog
    ) -> Engine {
        Engine(
            drivers: drivers, journal: journal, run: context.run,
            limits: EngineLimits(parallelism: context.parallelism, plan: plan),
            interrupt: context.interrupt, approve: approval(ofStepsIn: plan),
            emit: { event in
                var event = event
                // This includes the calls made while observing and planning.
                if event.kind == .runFinished {
                    event.calls = cloud.calls
                }
                guards.applications?.track(event)
                log.append(event)
                context.emit(event)
            })
    }

    /// Returns the function that asks the user before each step that has a question, or nil if the command asks nothing.
    private func approval(ofStepsIn plan: Plan) -> (@Sendable (Step) async -> Bool)? {
        guard let approve = context.approve else { return nil }
        let questions = plan.questions
        return { step in
            guard let question = questions[step.id] else { return true }
            return await approve(question)
        }
    }
}
