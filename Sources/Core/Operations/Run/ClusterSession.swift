import Bootstrap
import ClusterModel
import Drivers
import Engine
import Foundation
import PKI
import PlanAudit
import Planning
import StateStore

/// Observes, plans and runs on one locked cluster.
struct ClusterSession: Sendable {
    let context: OperationContext
    let session: any StateSession
    let clients: ClusterClients
    var infrastructure: Infrastructure { clients.infrastructure }
    var secretsCache: SecretsCache { clients.secretsCache }
    private var digests: NodeDigests { context.digests }
    let memory = Memory()
    let fullZones = FullZones()
    /// The observation that a preview plans with, so that it doesn't observe the cluster again for each phase.
    var fixedObservation: Observation?
    /// Plans that a preview takes as applied. Further plans are then predictions, which only serve to list disruptions.
    var assumedPlans: [Plan] = []

    /// Results that the session keeps between plans.
    actor Memory {
        /// The observation that the last plan was based on.
        var observation: Observation?
        private(set) var isAdmitted = false
        private(set) var isUpgradePrepared = false
        private var firstState: ClusterState?
        /// The options that the last plan was created with.
        private(set) var drain = DrainOverrides()
        /// The applications that were running when the command first read the pods.
        private(set) var runningApplications: Set<Application>?
        /// The nodes that each application had pods on then.
        private(set) var formerNodes: [Application: Set<String>]?
        /// The baseline that the command is held to.
        private(set) var baseline: Baseline?
        /// The baseline of a change that the command takes back.
        private(set) var droppedBaseline: Baseline?
        /// The saved plan whose limits apply to this session.
        private(set) var review: PlanReview?
        /// The record of earlier attempts to apply the session's saved plan, or nil on the first attempt.
        private(set) var startedPlan: StartedPlan?

        func drop(_ baseline: Baseline?) { droppedBaseline = baseline }

        func hold(to baseline: Baseline?) { self.baseline = baseline }

        func track(_ review: PlanReview) { self.review = review }

        func track(_ started: StartedPlan) { startedPlan = started }

        func track(_ observation: Observation) {
            self.observation = observation
            runningApplications = runningApplications ?? observation.runningApplications
            formerNodes = formerNodes ?? observation.cluster.workload?.pods.byApplication.mapValues { Set($0.compactMap(\.node)) }
        }

        fileprivate func track(_ drain: DrainOverrides) { self.drain = drain }

        fileprivate func recordAdmitted() { isAdmitted = true }

        func recordUpgradePrepared() { isUpgradePrepared = true }

        /// Returns the state that the first plan was based on.
        func first(or state: ClusterState) -> ClusterState {
            let first = firstState ?? state
            firstState = first
            return first
        }
    }

    var cloud: any Cloud { infrastructure.cloud }

    /// Opens a locked cluster for `work` and closes its connections afterwards, even if it fails.
    static func open<Result: Sendable>(
        _ context: OperationContext, _ session: any StateSession, place: CloudLocation,
        _ work: (ClusterSession) async throws -> Result
    ) async throws -> Result {
        let open = try ClusterSession(context, session: session, place: place)
        return try await open.clients.closing { try await work(open) }
    }

    private init(_ context: OperationContext, session: any StateSession, place: CloudLocation) throws {
        self.context = context
        self.session = session
        var infrastructure = try context.infrastructure(place).behind(Fence(session, interrupt: context.interrupt))
        let images = LoadedImages(ImageStore(session.cluster, in: context.store)) { await session.state?.desired.spec.images ?? [] }
        infrastructure.assets = { [assets = infrastructure.assets] in SourceWithImages(base: try assets($0, $1), images: images) }
        clients = ClusterClients(
            infrastructure,
            secretsCache: SecretsCache(
                load: { try await session.secrets() },
                save: { context.reportIfCreated(try await session.saveSecrets($0)) }), run: context.run)
    }

    func observe() async throws -> Observation { try await addingWorkload(to: try await observeWithoutWorkload()) }

    private func observeWithoutWorkload() async throws -> Observation {
        let state = try await session.known()
        let observation = try await clients.observe(state, .dnsPlacement)
        try await AccountCheck.check(state, seen: observation.cloud, by: cloud, doing: "inspecting the cluster")
        try await Admission(context).check(state, secrets: try await secretsCache.existing()?.mark, seen: observation, in: cloud)
        await memory.recordAdmitted()
        await memory.track(observation)
        return observation
    }

    /// Observes only the cloud, for a delete.
    /// - Parameters:
    ///   - state: nil for a cluster that was found by its tags.
    ///   - isNamedByUID: whether the user has confirmed the cluster. Then an older copy of the store may delete it unless it is protected.
    func observeForDelete(_ cluster: ClusterIdentity, state: ClusterState?, isNamedByUID: Bool) async throws -> CloudObservation {
        let seen = try await cloud.observe(cluster)
        if let state {
            try await Admission(context).checkStore(state, seen: seen)
            let isProtected = seen.network?.tags[Tag.deletionProtection].map { $0 != "false" } ?? false
            do {
                if !isNamedByUID || isProtected {
                    try await Admission(context).checkAge(state, secrets: nil, seen: Observation(cloud: seen))
                }
            } catch var error as SlipwayError where error.code == .refused && !isProtected {
                let deletion = LostCluster.deletion(of: state.name, on: .byDefault, uid: state.uid)
                error.hint = (error.hint ?? "") + "; or, to delete the cluster and all of its current data: \(deletion)"
                throw error
            }
        }
        await memory.recordAdmitted()
        return seen
    }

    private func addingWorkload(to seen: Observation) async throws -> Observation {
        let observation = try await clients.addingWorkload(to: seen, state: try await session.known())
        await memory.track(observation)
        return observation
    }

    /// Returns the observation that the last plan was based on, or observes the cluster if there is none.
    func lastObservation() async throws -> Observation {
        if let observation = await memory.observation { return observation }
        return try await observe()
    }

    /// Observes and plans towards `desired`.
    func plan(
        _ desired: Cluster, intent: Plan.Intent, drain: DrainOverrides = DrainOverrides(), observation: Observation? = nil
    ) async throws -> Plan {
        try await plan(desired, drain: drain, observation: observation) { try Planner.converge($0, intent: intent) }
    }

    /// Plans with a custom planner. Observes the cluster first, unless `observation` is given.
    func plan(
        _ desired: Cluster, drain: DrainOverrides = DrainOverrides(), observation: Observation? = nil,
        _ planner: (PlanningInput) throws -> Plan
    ) async throws -> Plan {
        let desired = try await clients.objects.loading(into: desired)
        let version = try await secretsCache.existing()?.versionID
        let stored = try await session.known()
        var observation = observation ?? fixedObservation
        var prediction: Prediction?
        if let seen = observation, !assumedPlans.isEmpty {
            prediction = try Prediction(after: assumedPlans, towards: desired, state: stored, seen: seen)
            observation = prediction?.observation
        }
        let state = prediction?.state ?? stored
        var content = try DesiredContent(desired: desired, state: state, secretsVersion: version, digests: digests)
        content.issuer = try await issuerFacts(state, desired: desired)
        let full = await fullZones.byPool
        // A pool may be short of machines between two plans of one command. That must not lower its desired size.
        let sized = desired.sized(by: await memory.first(or: stored))
        if let names = drain.resetsAddons {
            let seen = if let observation { observation } else { try await observe() }
            observation = try await addingEdits(of: names, to: seen, desired: desired)
        }
        let made = try await planned(from: observation) { facts in
            var input = PlanningInput(
                desired: sized, state: state, observation: facts, hasSecrets: version != nil, content: content,
                now: context.run.now(), drain: drain)
            input.fullZones = full
            return Planner.addingLastSteps(to: try planner(input), input)
        }
        guard assumedPlans.isEmpty else { return made.plan }
        let seen = made.seen
        var plan = made.plan
        try RollbackGuard.check(plan, seen: seen)
        if let note = plan.noteOnOtherRestarts { plan.notes = (plan.notes ?? []) + [note] }
        // For existing machines these warnings would come too late.
        if plan.steps.contains(where: { [.createMachine, .resizeMachine].contains($0.action.name) }) {
            plan.warnings += try await cloud.warnings(on: sized.fallingBack(from: full))
            if seen.cloud.machines.isEmpty { plan.warnings += try await cloud.warnings(onCreating: sized.fallingBack(from: full)) }
            if let uploads = await uploadWarning(onUploadsOf: plan, for: desired.spec) { plan.warnings.append(uploads) }
        }
        for step in plan.steps where step.action.name == .applyAddon {
            guard let blocker = await cloud.blocker(to: step.address.name) else { continue }
            plan.warnings.append("\(step.address.name): \(blocker)")
        }
        await memory.track(drain)
        // A saved plan is planned again with the pods of its time, but it would take down those of today.
        let current = await memory.observation ?? seen
        return try await RunContext.waiting { [plan] in
            let plan = try await addingOutages(to: plan, towards: desired, seen: current, drain: drain)
            return try await addingObjectForecast(plan, desired: desired, state: state, seen: seen, drain: drain)
        }
    }

    /// Audits a plan against the observation that it was based on, and against the limits of a saved plan.
    func audit(_ plan: Plan, towards desired: Cluster? = nil, permissions: Permissions) async throws -> AuditedPlan {
        let (state, seen) = (try await session.known(), try await lastObservation())
        try await memory.review?.check(plan, seen: seen)
        return try AuditedPlan(plan, state: state, desired: desired, observation: seen, permissions: permissions)
    }

    func clusterAccess(_ state: ClusterState) async throws -> any ClusterAccess { try await clients.api.access(state) }

    /// Runs `planner`, and reads pods, budgets and volumes only if there is something to do or report. Those are a cluster's longest lists.
    /// They affect which machines are removed and the warnings about that, but never whether the plan is empty.
    private func planned(
        from observation: Observation?, by planner: (Observation) throws -> Plan
    ) async throws -> (plan: Plan, seen: Observation) {
        if let observation { return (try planner(observation), observation) }
        let bare = try await observeWithoutWorkload()
        // A refusal may depend on which machine was chosen, so only the second attempt's refusal counts.
        if let plan = try? planner(bare), plan.isEmpty, plan.warnings.isEmpty, plan.notes == nil, !plan.isDeferred {
            return (plan, bare)
        }
        let whole = try await addingWorkload(to: bare)
        return (try planner(whole), whole)
    }

    /// Returns the problems of the control plane and of one machine. Other machines may be joining or leaving.
    /// - Parameters:
    ///   - leaving: machines that the plan removes. It doesn't update their content.
    ///   - broken: machines that were already broken when the plan was created.
    private func problems(_ machine: String, leaving: Set<String>, broken: Set<String>, checks: RollChecks) async throws -> [String] {
        var state = try await session.known()
        // Without the other workers, the cost of this check doesn't grow with the cluster.
        state.machines = state.machines.droppingWorkers(except: machine)
        // A successor enters the state before its turn if one with a higher ordinal is created first.
        for other in state.machines.controlPlane where other.providerID == nil && other.name != machine { state.machines[other.name] = nil }
        let content = try DesiredContent(
            desired: state.desired, state: state, secretsVersion: try await secretsCache.existing()?.versionID, digests: digests)
        let concerned = Set(state.machines.controlPlane.map(\.name) + [machine])
        let entry = state.machines[machine]
        // Damage on the control plane doesn't count against a worker.
        let inspection = Observer.Inspection(thorough: entry?.role == .worker ? [machine] : nil)
        let seen = try await clients.observe(state, only: concerned, inspecting: inspection)
        let report = Validation.report(
            desired: state.desired, state: state, observation: seen.ignoringCordonsAndBackups, content: content, now: context.run.now())
        // Ignore the machine being replaced, whose problems may be the reason for the roll. A worker needs only the API, so one unhealthy
        // control plane node out of three must not block its replacement.
        let ignored = broken.intersection(leaving)
        let counted: Set<String> = entry?.role == .worker ? [machine] : concerned.subtracting(ignored).filter { $0 != entry?.replaces }
        let problems = report.conditions.filter { !Self.conditionsForLater.contains($0.name) }.flatMap { condition in
            let machines = condition.name == "content" ? counted.subtracting(leaving) : counted
            return condition.problems.filter { problem in
                let parts = problem.address.split(separator: "/").map(String.init)
                return parts.count > 1 && (parts[1] == state.name || machines.contains(parts[1]))
            }
        }
        return (problems.isEmpty ? try await checks.problems(of: machine, state: state) : problems).map { "\($0.address): \($0.cause)" }
    }

    /// The machine count and the network's zones differ from the spec until a roll ends. Certificates, add-ons and their pods can wait.
    private static let conditionsForLater: Set<String> = ["network", "machines", "certificates", "addons", "system-pods"]

    /// Mirrors deletion protection in a network tag, so that it survives the loss of the state.
    private func protectTags(_ state: ClusterState, seen: CloudObservation) async throws {
        let wanted = state.desired.spec.deletionProtection
        guard let tags = seen.network?.tags, (tags[Tag.deletionProtection] == "true") != wanted else { return }
        try await cloud.tagNetwork(state.identity, tags: [Tag.deletionProtection: "\(wanted)"])
    }

    /// Removes the cluster from the store. A keeper that was deleted with its machine couldn't remove its own files. Those are removed
    /// first, because a rerun after a kill finds the cluster only by its state.
    func forget() async throws {
        try await KeeperFiles(session.cluster, in: context.store).removeAll()
        try await session.remove()
    }

    /// Applies a plan and writes every event to the run's log. This is the only place that runs the engine on a real cluster.
    /// - Parameter journal: nil to use the state store's journal.
    func run(_ audited: AuditedPlan, operation: String, journal: (any RunJournal)? = nil) async throws -> RunReport {
        let plan = audited.plan
        let (isAdmitted, isUpgradePrepared) = await (memory.isAdmitted, memory.isUpgradePrepared)
        guard isAdmitted, audited.newRelease == nil || isUpgradePrepared else {
            throw SlipwayError(.bug, doing: "applying the plan", cause: "the checks that come before it were skipped")
        }
        let journal: any RunJournal =
            if let journal { journal } else { SessionJournal(session: session, initial: try await session.known()) }
        try await checkAssets(for: plan)
        context.announce(plan)
        // From here on, machine addresses come from the state, because starting a machine in this run may change them again.
        if let seen = await memory.observation?.cloud {
            for change in await journal.state().drift(in: seen) { try await journal.record(change) }
            // Unobserved machines may belong to another account. Failing to identify the account doesn't block the run.
            let state = await journal.state()
            if state.account == nil, !state.hasUnseenMachines(in: seen), let account = try? await cloud.account() {
                try await journal.record(.account(account))
            }
            try await protectTags(state, seen: seen)
            // The recovery bundles are rewritten whenever the spec differs from the one that was applied last.
            if !plan.targets(of: .keepRecoveryKit).isEmpty {
                try await Admission(context).recordAppliedSpec(state, seen: seen, in: cloud, session: session)
            }
        }
        let broken = await memory.observation?.machines(of: await journal.state(), where: \.isBroken) ?? []
        let leaving = Set(plan.targets(of: .deleteMachine))
        let checks = RollChecks(Prober(clients: clients, run: context.run), plan: plan, state: await journal.state(), broken: broken)
        let runID = RunID.text(operation, at: context.run.now())
        let log = try await session.runLog(runID)
        let drain = await memory.drain
        let applications = ApplicationGuard(for: plan, seen: await memory.observation, baseline: await memory.baseline, drain: drain)
        let drivers = clients.drivers(
            for: plan, store: context.store.location, storeID: try await context.store.id(), runID: runID, backup: context.backup,
            digests: digests, applications: applications, drain: drain, seen: await memory.observation,
            problems: { try await problems($0, leaving: leaving, broken: broken, checks: checks) },
            blockers: { try await checks.blockers(toDraining: $0, state: $1) }, forget: { try await forget() })
        let questions = context.approve.map { approve in
            { @Sendable [questions = plan.questions] (step: Step) async -> Bool in
                guard let question = questions[step.id] else { return true }
                return await approve(question)
            }
        }
        let engine = Engine(
            drivers: DisruptionGate(for: plan, api: clients.api, cloud: cloud).wrapping(drivers), journal: journal, run: context.run,
            limits: EngineLimits(parallelism: context.parallelism, plan: plan),
            interrupt: context.interrupt, approve: questions,
            emit: { event in
                var event = event
                // This includes the calls made while observing and planning.
                if event.kind == .runFinished { event.calls = cloud.calls }
                applications?.track(event)
                log.append(event)
                context.emit(event)
            })
        do {
            let report = try await Plan.$running.withValue(plan) { try await engine.run(plan) }
            await log.close()
            return report
        } catch {
            await log.close()
            // If a lost lock caused the interrupt, report that instead.
            if (error as? SlipwayError)?.code == .tryAgain { try await session.ensureHeld(for: .zero) }
            throw error
        }
    }
}
