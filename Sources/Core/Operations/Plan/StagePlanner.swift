import Addons
import Bootstrap
import ClusterModel
import Drivers
import PKI
import Planning

/// Gathers the input of a pure planner, for one stage of a command. It changes nothing.
struct StagePlanner: Sendable {
    let open: OpenCluster
    /// The state before the command. A pool may be short of machines between two stages, which must not lower its desired size.
    let initial: ClusterState
    var desired: Cluster
    var consents = Consents()
    var helmTurn = HelmTurn.never
    var isReconciling = false
    /// The plans that this stage's planner has already made, as far as they were applied.
    var earlier: [Plan] = []
    /// If set, the stage is planned against this, and the cluster isn't observed.
    var prediction: Prediction?
    /// An observation that is still current, so that planning the same stage again doesn't repeat it. It may lack the workload.
    var observation: Observation?
    /// The zones that had no capacity for any of a pool's instance types, by pool. The next command tries every zone again.
    var fullZones: [String: Set<String>] = [:]
    var unrepaired: Set<String> = []
    var protected: Set<String> = []

    func state() async throws -> ClusterState {
        if let prediction { return prediction.state }
        return try await open.session.known()
    }

    /// Returns the observation with its workload, for a planner that needs it before it can choose what to plan.
    func observe() async throws -> Observation { try await addingWorkload(to: observeWithoutWorkload()) }

    private func observeWithoutWorkload() async throws -> Observation {
        if let known = prediction?.observation ?? observation { return known }
        return try await open.observeWithoutWorkload()
    }

    /// Reads the workload unless the observation has it already. A prediction has all that can be known.
    func addingWorkload(to seen: Observation) async throws -> Observation {
        guard prediction == nil, seen.cluster.workload == nil else { return seen }
        return try await open.addingWorkload(to: seen)
    }

    func plan(intent: Plan.Intent) async throws -> Planned {
        try await plan { try Planner.converge($0, intent: intent) }
    }

    /// - Parameters:
    ///   - seen: the result of `observe()`, if the caller has called that.
    ///   - workload: the pods and budgets to plan with, instead of the observed ones.
    func plan(
        seen: Observation? = nil, workload: ClusterObservation.Workload?? = nil, _ planner: (PlanningInput) throws -> Plan
    ) async throws -> Planned {
        let loaded = try await open.clients.objects.loading(into: desired)
        let version = try await open.secretsCache.existing()?.versionID
        let state = try await state()
        var content = try DesiredContent(desired: loaded, state: state, secretsVersion: version, digests: open.context.digests)
        content.issuer = try await issuerFacts(state, desired: loaded)

        func plan(with seen: Observation) throws -> Planned {
            var observation = seen
            if let workload { observation.cluster.workload = workload }
            var input = PlanningInput(
                desired: loaded.sized(by: initial), state: state, observation: observation,
                hasSecrets: version != nil || prediction?.createdSecrets == true, content: content, now: open.context.run.now(),
                consents: consents)
            input.fullZones = fullZones
            input.helmTurn = helmTurn
            input.isReconciling = isReconciling
            input.unrepaired = unrepaired
            input.protected = protected
            input.reusesReleasedHosts = prediction != nil
            var plan = Planner.addingLastSteps(to: try planner(input), input)
            let isAPIDown = state.etcd.isInitialised && seen.cluster.api.status != .ready
            if isAPIDown, plan.steps.contains(where: \.needsAPIToPlan) { plan.addonsAreUnknown = true }
            return Planned(plan: plan, desired: loaded, state: state, seen: seen, facts: input.observation, consents: consents)
        }

        if let names = consents.resetsAddons, prediction == nil {
            let current = if let seen { seen } else { try await observe() }
            return try plan(with: try await addingEdits(of: names, to: current, desired: loaded))
        }
        if let seen { return try plan(with: seen) }
        let bare = try await observeWithoutWorkload()
        guard prediction == nil, bare.cluster.workload == nil else { return try plan(with: bare) }
        // Pods affect which machines are removed and the warnings about that, but never whether the plan is empty. A refusal may depend
        // on which machine was chosen, so only that of the second attempt counts.
        if let planned = try? plan(with: bare), planned.plan.hasNothingToReport { return planned }
        return try plan(with: try await open.addingWorkload(to: bare))
    }

    /// Adds the edits to the add-ons that the user wants to reset. Other plans keep edits, so they don't read them.
    /// - Throws: `.usage` for a name that isn't in the spec.
    private func addingEdits(of names: [String], to seen: Observation, desired: Cluster) async throws -> Observation {
        let known = desired.spec.wantedAddons.map(\.name)
        if let unknown = names.first(where: { !known.contains($0) }) {
            throw SlipwayError(
                .usage, at: Address(.cluster, desired.name), doing: "resetting an add-on", cause: "the spec has no add-on named \(unknown)",
                hint: known.isEmpty ? "run the command without --reset-addon" : "choose one of: \(known.joined(separator: ", "))")
        }
        guard let installed = seen.cluster.addons?.filter({ names.contains($0.key) }) else { return seen }
        let state = try await open.session.known().refreshed(by: seen.cloud)
        let access = try await open.clusterAccess(state)
        let edited = try await Addon.editedObjects(of: installed, state: state.showing(desired), in: access)
        var seen = seen
        seen.cluster.editedObjects = edited.isEmpty ? nil : edited
        return seen
    }

    /// Returns the status of the token issuer. Queries the cloud only if the spec has an issuer.
    private func issuerFacts(_ state: ClusterState, desired: Cluster) async throws -> IssuerFacts {
        var facts = IssuerFacts()
        guard state.issuers != nil || TokenIssuer(desired.spec, uid: state.uid) != nil, let secrets = try await open.secretsCache.existing()
        else { return facts }
        if let rotation = secrets.rotation { facts.retiresOldKey = rotation.stage == .ended && rotation.kinds.contains(.serviceAccountKey) }
        guard let request = IssuerRequest(state.identity, spec: desired.spec, keys: try secrets.tokenKeys()) else { return facts }
        do {
            facts.difference = try await open.cloud.issuerService?.difference(ofIssuer: request)
        } catch let error as SlipwayError where error.code != .tryAgain {
            // The step that publishes the issuer then fails with the full error, and the rest of the plan continues.
            facts.difference = "not known"
        }
        return facts
    }
}

extension Plan {
    fileprivate var hasNothingToReport: Bool { isEmpty && warnings.isEmpty && notes == nil && !isDeferred }
}
