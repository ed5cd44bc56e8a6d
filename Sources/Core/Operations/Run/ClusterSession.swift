import Bootstrap
import ClusterModel
import Drivers
import Foundation
import PKI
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
    var helmTurn = HelmTurn.never
    var isPreview = false

    /// Results that the session keeps between plans.
    actor Memory {
        /// The observation that the last plan was based on.
        var observation: Observation?
        /// Whether the run has taken its backup before an upgrade.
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
        try await admit(state, seen: observation)
        await memory.track(observation)
        return observation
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
            (input.fullZones, input.helmTurn) = (full, helmTurn)
            return Planner.addingLastSteps(to: try planner(input), input)
        }
        guard assumedPlans.isEmpty else { return made.plan }
        let seen = made.seen
        var plan = made.plan
        plan.noteUntouchedHosts(in: seen.cloud)
        try RollbackGuard.check(plan, seen: seen)
        try await requireHelm(for: desired, state: state, seen: seen)
        if let note = plan.noteOnOtherRestarts { plan.notes = (plan.notes ?? []) + [note] }
        // For existing machines these warnings would come too late.
        if plan.steps.contains(where: { [.createMachine, .resizeMachine].contains($0.action.name) }) {
            plan.warnings += try await cloud.warnings(on: sized.fallingBack(from: full)).map(Advice.init(text:))
            if seen.cloud.machines.isEmpty {
                plan.warnings += try await cloud.warnings(onCreating: sized.fallingBack(from: full)).map(Advice.init(text:))
            }
            if let uploads = await uploadWarning(onUploadsOf: plan, for: desired.spec) { plan.warnings.append("\(uploads)") }
        }
        for step in plan.steps where step.action.name == .applyAddon {
            guard let blocker = await cloud.blocker(to: step.address.name) else { continue }
            plan.warnings.append("\(step.address.name): \(blocker)")
        }
        await memory.track(drain)
        // A saved plan is planned again with the pods of its time, but it would take down those of today.
        let current = await memory.observation ?? seen
        return try await RunContext.waiting { [plan] in
            var plan = try await addingOutages(to: plan, towards: desired, seen: current, drain: drain)
            plan = await addingWebhookNotice(to: plan, state: state, seen: current)
            plan = try await addingDrift(plan, desired: desired, state: state, seen: seen)
            plan = try await addingDroppedImages(plan, desired: desired, state: state, seen: seen)
            plan = try await addingHelmForecast(plan, desired: desired, state: state, seen: seen, drain: drain)
            return try await addingObjectForecast(plan, desired: desired, state: state, seen: seen, drain: drain)
        }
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
}
