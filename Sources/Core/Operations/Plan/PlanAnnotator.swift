import Addons
import Bootstrap
import ClusterModel
import Drivers
import Planning

/// Adds to a plan what its pure planner can't know: the answers of the cloud, the API and Helm. It changes no step's action.
struct PlanAnnotator: Sendable {
    let open: OpenCluster
    let desired: Cluster
    let state: ClusterState
    let seen: Observation
    let consents: Consents
    let helmTurn: HelmTurn
    let fullZones: [String: Set<String>]
    let isPreview: Bool

    /// - Parameter stages: the plans that `plan` combines, if it stands for a whole command.
    /// - Throws: `.refused` if the plan would downgrade Slipway's files; `.failed` if it needs Helm, and that doesn't work.
    func annotate(_ plan: Plan, combining stages: [Plan] = []) async throws -> Plan {
        // A stop must work whatever the state of the cluster.
        guard plan.intent != .stop else { return plan }
        var plan = plan
        plan.noteUntouchedHosts(in: seen.cloud)
        try RollbackGuard.check(plan, seen: seen)
        try await requireHelm()
        if let note = plan.noteOnOtherRestarts { plan.notes = (plan.notes ?? []) + [note] }
        plan.warnings += try await cloudWarnings(on: plan)
        return try await RunContext.waiting { [plan] in
            var plan = try await addingVolumeMoves(to: plan, combining: stages)
            plan = try await addingOutages(to: plan, combining: stages)
            plan = await addingWebhookNotice(to: plan)
            plan = try await addingDrift(to: plan)
            plan = try await addingDroppedImages(to: plan)
            plan = try await addingHelmForecast(to: plan)
            plan = try await addingObjectForecast(to: plan)
            // Warnings quote Helm and the API, and are saved in plan files.
            plan.warnings = plan.warnings.map { open.context.run.secretFilter.hiding($0) }
            return plan
        }
    }

    private func cloudWarnings(on plan: Plan) async throws -> [Advice] {
        var warnings: [Advice] = []
        // For existing machines these warnings would come too late.
        if plan.steps.contains(where: { [.createMachine, .resizeMachine].contains($0.action.name) }) {
            let priced = desired.sized(by: state).fallingBack(from: fullZones)
            warnings += try await open.cloud.warnings(on: priced).map(Advice.init(text:))
            if seen.cloud.machines.isEmpty { warnings += try await open.cloud.warnings(onCreating: priced).map(Advice.init(text:)) }
            if let uploads = await uploadWarning(onUploadsOf: plan, for: desired.spec) { warnings.append("\(uploads)") }
        }
        for step in plan.steps where step.action.name == .applyAddon {
            guard let blocker = await open.cloud.blocker(to: step.address.name) else { continue }
            warnings.append("\(step.address.name): \(blocker)")
        }
        return warnings
    }

    /// Returns a warning about how much this host has to upload because new machines can't download it, or nil if there is no upload.
    private func uploadWarning(onUploadsOf plan: Plan, for spec: ClusterSpec) async -> String? {
        guard open.cloud.provider.traits.alwaysHasEgress, spec.assets.isFolder else { return nil }
        var bytes = 0
        do {
            for machine in plan.newMachines where machine.role.isNodeRole {
                guard let version = machine.version ?? spec.kubernetesVersion else { continue }
                let source = try open.infrastructure.assets(spec.assets.source, try await open.cloud.architecture(of: machine.instanceType))
                // The first request for a binary also computes its checksum, which takes seconds for all of them.
                let binaries = try NodeBinaries(for: machine.role, version, of: spec).all
                bytes += try await binaries.concurrentMap { try await source.binary($0).size }.reduce(0, +)
                for image in spec.addonImages(on: machine.role) { bytes += try await source.image(image).size }
            }
        } catch {
            // `AssetCheck` reports missing assets before the run starts.
            return nil
        }
        guard bytes > 0 else { return nil }
        return "\(bytes / 1_000_000) MB will be uploaded from this host to the new machines: an asset source with a URL avoids that"
    }

    /// Announces the webhooks that `WebhookGate` sets aside.
    private func addingWebhookNotice(to plan: Plan) async -> Plan {
        guard plan.startsNodes, state.etcd.isInitialised, state.canSetWebhooksAside else { return plan }
        var plan = plan
        // Without the API, no webhook is known. The run reports each one that it sets aside.
        guard seen.cluster.api.status == .ready, let blockers = try? await blockingWebhooks(in: state.refreshed(by: seen.cloud)) else {
            return plan
        }
        for entry in blockers {
            plan.warnings.append(
                "the webhook \(entry.webhook.name) fails closed and doesn't answer, so it is set aside for the cluster's own requests, "
                    + "and put back at the end")
        }
        return plan
    }

    private func blockingWebhooks(in state: ClusterState) async throws -> [ServedWebhooks.Entry] {
        let cluster = try await open.clusterAccess(state)
        let served = try await cluster.served(among: cluster.admissionWebhooks())
        return served.blockers(among: try await cluster.downIfAnyCanBlock(served))
    }
}

extension StagePlanner {
    func annotator(for planned: Planned, isPreview: Bool = false) -> PlanAnnotator {
        PlanAnnotator(
            open: open, desired: planned.desired, state: planned.state, seen: planned.seen, consents: planned.consents, helmTurn: helmTurn,
            fullZones: fullZones, isPreview: isPreview)
    }

    func annotating(_ planned: Planned, isPreview: Bool = false) async throws -> Planned {
        var planned = planned
        planned.plan = try await annotator(for: planned, isPreview: isPreview).annotate(planned.plan)
        return planned
    }
}

extension Cluster {
    /// Returns the cluster with the pools that have fallen back as on-demand pools, so that the plan's price includes them.
    fileprivate func fallingBack(from fullZones: [String: Set<String>]) -> Cluster {
        var cluster = self
        for (index, pool) in spec.pools.enumerated() where pool.fallsBack(from: fullZones) { cluster.spec.pools[index].spot = false }
        return cluster
    }
}
