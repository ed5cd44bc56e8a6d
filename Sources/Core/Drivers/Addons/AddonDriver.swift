import Addons
package import ClusterModel
import Foundation
package import Planning

/// Applies and removes add-ons, including the entries of `manifests`.
package struct AddonDriver: Driver {
    let api: APIConnection
    let stored: any StoredObjectSource
    /// The importer for add-on images. If nil, machines pull them themselves.
    let images: ImageImport?
    let cloud: (any Cloud)?
    /// The cloud's API token, for the add-ons that need it.
    let cloudToken: Secret?
    let absent: AbsentMachines
    let consents: Consents
    let webhooks: WebhookGate?

    package init(
        api: APIConnection, stored: any StoredObjectSource, images: ImageImport?, cloud: (any Cloud)?, cloudToken: Secret?,
        absent: AbsentMachines, consents: Consents, webhooks: WebhookGate?
    ) {
        self.api = api
        self.stored = stored
        self.images = images
        self.cloud = cloud
        self.cloudToken = cloudToken
        self.absent = absent
        self.consents = consents
        self.webhooks = webhooks
    }

    package func perform(_ step: Step, in context: StepContext) async throws -> StepOutcome {
        let state = try await stored.loading(into: context.state())
        let cluster = try await api.access(state)
        switch step.action {
        case .cluster(.applyAddon(let digest, let version, let resets)):
            do {
                return try await applyAddon(
                    step, digest: digest, for: version, resets: resets == true, state: state, cluster: cluster, context: context)
            } catch var error as SlipwayError {
                let entry = state.desired.spec.manifests?.first { $0.name == step.address.name }
                // An application may log any piece of a secret, in any form. The hint has the command that prints the log.
                if entry != nil { error.log = [] }
                throw error.pointingToHelm(for: entry)
            }
        case .cluster(.removeAddon): return try await removeAddon(step, state: state, cluster: cluster, context: context)
        case .cluster(.deleteKeptObjects):
            let ownership = AddonOwnership(name: step.address.name, state: state, access: cluster, run: context.run)
            try await remove([], named: step.deletes, ownership: ownership, context: context)
            return .changed
        default: throw step.wrongDriverError(to: .cluster)
        }
    }

    private func applyAddon(
        _ step: Step, digest: String, for version: KubernetesVersion?, resets: Bool, state: ClusterState,
        cluster access: any ClusterAccess, context: StepContext
    ) async throws -> StepOutcome {
        let name = step.address.name
        let cluster = RetryingAccess(access: access, run: context.run)
        guard let addon = state.desired.spec.wantedAddons.first(where: { $0.name == name }) else {
            throw SlipwayError(
                .refused, doing: "installing the add-on", cause: "this version of Slipway does not support it", hint: "use a newer Slipway")
        }
        let input = try AddonInput(state.desired, of: state, for: version)
        // The API's address may have been unknown to the plan.
        let digest = addon.storedDigest(input) ?? digest
        let before = try await addonRecord(of: name, state: state, cluster: cluster)
        let lacksToken = try await addon.lacks(cloudToken, in: access)
        let lacksImages = (before?.machinesWithoutImages ?? []).contains { state.machines[$0] != nil }
        if !resets, !lacksToken, !lacksImages, let before, before.digest == digest,
            try await AddonRecord.lostObjects(of: [before], in: access).isEmpty
        {
            return .unchanged
        }
        if state.restoring != nil { try await webhooks?.open(for: .everything, in: access, state: state, context: context) }
        let isUpgrade = before?.wasInstalled ?? false
        if isUpgrade, lacksToken { try await cloud?.checkThatTokenCanWrite(state, now: context.run.now()) }
        let all = try addon.objects(input)
        let objects = all.filter { ChartHook($0)?.isFor(upgrade: isUpgrade) != false }
        let ownership = AddonOwnership(name: name, state: state, access: access, run: context.run)
        let live = try await ownership.check(objects)
        let present = Set(live.keys)
        let isUsers = ownership.entry != nil
        var forecast = ObjectForecast(spec: state.desired.spec, consents: consents)
        if isUsers {
            try await forecast.checkData(of: objects, live: live, ownership: ownership, renderings: stored.renderings)
            try await forecast.addLeftovers(of: before, wanted: all, ownership: ownership, renderings: stored.renderings)
            try forecast.requireSafe(asReviewedIn: step)
        }
        let withoutImages = try await importImages(of: addon, for: version, state: state, context: context)
        if name == Addon.imagesName { try await restartPodsWaitingForImages(state: state, cluster: cluster, context: context) }
        let wanted = objects.map(AddonRecord.Reference.init)
        // Keep objects that install hooks created, because upgrades rely on them.
        let others = all.map(AddonRecord.Reference.init).filter { !wanted.contains($0) }
        let earlier = try await (before?.objects ?? []).filter(others.contains).concurrentMap { reference in
            try await cluster.get(reference.object) == nil ? nil : reference
        }.compactMap(\.self)
        let left = (before?.objects ?? []).filter { !wanted.contains($0) && !others.contains($0) }
        // Record every object up front, so that an interrupted run never loses track of one it applied.
        let begun = AddonRecord(name: name, digest: "", wasInstalled: isUpgrade, objects: wanted + earlier + left)
        try await cluster.apply(begun.object(cluster: state.identity))
        var reset: [AddonRecord.Reference] = []
        if resets {
            // An apply overwrites changed fields, but removes an added one only if Slipway owns it.
            let edited = try await addon.edits(to: objects, spec: state.desired.spec) { try await cluster.get($0) }
            for (reference, edits) in edited { try await cluster.takeOverFields(of: reference.object, from: edits.managers) }
            reset = edited.map(\.reference)
        }
        let writer = ObjectWriter(access, state: state, context: context)
        try await writer.createNamespaces(for: objects, of: name)
        var own = objects.filter { ChartHook($0) == nil }
        if state.desired.spec.lists(addon: name) {
            own = try await addingWebhookCertificate(to: own, cluster: cluster, now: context.run.now())
            own = try await addingCloudToken(to: own, of: addon, cluster: cluster)
        }
        // A restart might take a user's own workload down.
        if isUpgrade, !isUsers {
            for index in own.indices {
                own[index] = try await restartingStalePods(of: own[index], reset: reset, cluster: cluster, now: context.run.now())
            }
        }
        func isPrerequisite(_ object: JSONValue) -> Bool { ["Namespace", "CustomResourceDefinition"].contains(object["kind"]?.text) }
        for object in own where isPrerequisite(object) {
            try await writer.apply(object, replacing: present)
        }
        if addon.stored != nil || name == Addon.usersName { try await writer.createMissingNamespaces(for: objects, of: name) }
        if isUsers {
            // Only now do the namespaces exist. A migration must not run for objects that can't follow it.
            await forecast.findRejections(among: objects, ownership: ownership, changingKinds: DefinedKind.all(in: objects))
            try forecast.requireSafe(asReviewedIn: step)
        }
        var ended = try await run(.before, of: objects, upgrade: isUpgrade, digest: digest, state: state, cluster: access, context: context)
        for object in AddonOrder.injectorsFirst(own) where !isPrerequisite(object) {
            try await writer.apply(object, replacing: present)
        }
        // Removed objects may hold a port, volume or address that the new pods are waiting for.
        try await remove(left, named: step.deletes, ownership: ownership, context: context)
        ended += try await run(.after, of: objects, upgrade: isUpgrade, digest: digest, state: state, cluster: access, context: context)
        // If the spec's manifests provide the pod network, it is one of the workloads to wait for.
        let hasManifests = state.desired.spec.manifests?.isEmpty == false
        if hasManifests ? true : try await access.hasPodNetwork(state) {
            for object in own { try await waitUntilServing(object, state: state, cluster: access, context: context) }
        }
        // The plan has a step for this only if it could observe DNS pods.
        if name == AddonSpec.dns, !isUpgrade, try await access.hasPodNetwork(state) {
            _ = try await DNSPods.spread(state: state, cluster: access, context: context)
        }
        var done = AddonRecord(name: name, digest: digest, objects: wanted.filter { !ended.contains($0) } + earlier)
        done.machinesWithoutImages = withoutImages
        try await cluster.apply(done.object(cluster: state.identity))
        return .changed
    }

    private func removeAddon(
        _ step: Step, state: ClusterState, cluster access: any ClusterAccess, context: StepContext
    ) async throws -> StepOutcome {
        let name = step.address.name
        let cluster = RetryingAccess(access: access, run: context.run)
        guard let record = try await addonRecord(of: name, state: state, cluster: cluster) else { return .unchanged }
        let ownership = AddonOwnership(name: name, state: state, access: access, run: context.run)
        try await remove(record.objects, named: step.deletes, ownership: ownership, context: context)
        try await cluster.delete(record.object(cluster: state.identity))
        try await releaseImages(state)
        return .changed
    }

    /// Unpins images that are no longer needed, so that kubelet can remove them when the disk fills up.
    private func releaseImages(_ state: ClusterState) async throws {
        guard let images else { return }
        let machines = state.machines.values.filter { $0.providerID != nil && $0.isNode && !absent.startsNoPods($0.name) }
        _ = try await machines.concurrentMap { machine in
            // An unreachable machine catches up on its next image import.
            try? await absent.unlessRemoved(machine.name) { try await images.release(on: machine.name, state: state) }
        }
    }

    private func addonRecord(of name: String, state: ClusterState, cluster: RetryingAccess) async throws -> AddonRecord? {
        try await cluster.get(path: AddonRecord.path(of: name)).flatMap { AddonRecord($0, cluster: state.identity) }
    }

    /// Imports the add-on's images on existing machines, which were created without them.
    /// - Returns: The machines that were left out, and that a later plan has to bring the images to.
    private func importImages(
        of addon: Addon, for version: KubernetesVersion?, state: ClusterState, context: StepContext
    ) async throws -> [String] {
        guard let images else { return [] }
        let spec = state.desired.spec
        let all = state.machines.values.filter { $0.providerID != nil && !spec.images(of: addon, on: $0.role, for: version).isEmpty }
        let machines = all.filter { !absent.startsNoPods($0.name) }
        if !machines.isEmpty { context.progress("copying its images to \(TerminalText.counted(machines.count, "machine"))") }
        let missed = try await machines.concurrentMap { machine -> String? in
            let name = machine.name
            // This worker has an upgrade pending, which imports the images and must not be blocked by a failed login or a full disk.
            let awaitsUpgrade = machine.role == .worker && machine.version != nil && state.heldVersion == nil
            let wanted = spec.images(of: addon, on: machine.role, for: version)
            for attempt in 1...3 {
                do {
                    try await absent.unlessRemoved(name) {
                        try await images.bring(wanted, for: addon.name, to: name, state: state, warn: context.warn)
                    }
                    return nil
                } catch let error as SlipwayError {
                    let isDown = await hasGoneDown(machine, after: error, state: state)
                    guard isDown || awaitsUpgrade || absent.planRemoves(name) else { throw error }
                    guard isDown || attempt == 3 else { continue }
                    context.progress("could not copy images to \(name): \(error.cause)")
                    break
                }
            }
            // A machine imports all images when Slipway starts its kubelet.
            return awaitsUpgrade || absent.planStarts(name) ? nil : name
        }
        return (all.map(\.name).filter(absent.startsNoPods) + missed.compactMap(\.self)).sorted()
    }

    /// Returns whether an error means that the machine has gone down since the plan was created.
    private func hasGoneDown(_ machine: MachineEntry, after error: SlipwayError, state: ClusterState) async -> Bool {
        // No cloud reports the status of a host.
        guard machine.host == nil else { return error.code != .failed }
        guard error.code == .unreachable, let seen = try? await cloud?.observe(state.identity, only: [machine.name]) else { return false }
        let status: MachineRecord.Status = seen.machines.first { $0.name == machine.name }?.status ?? .terminated
        return status == .stopped || status == .terminated
    }

    /// Kubelet waits up to five minutes before it retries a pod that crashed or lacked its image. A new pod uses the loaded image at once.
    private func restartPodsWaitingForImages(state: ClusterState, cluster: RetryingAccess, context: StepContext) async throws {
        let loaded = Set((state.desired.spec.images ?? []).map(\.name))
        let input = try AddonInput(state.desired, of: state, for: state.heldVersion)
        for object in try state.desired.spec.wantedAddons.flatMap({ try $0.outline(input) }) {
            let workload = AddonRecord.Reference(object)
            let template = object["spec"]?["template"]?["spec"]
            let images = ["initContainers", "containers"].flatMap { template?[$0]?.elements ?? [] }.compactMap { $0["image"]?.text }
            guard Rollout.exists(for: workload.kind, isCustom: workload.isCustom),
                images.contains(where: { ContainerImage($0).map { loaded.contains("\($0)") } == true })
            else { continue }
            for pod in try await cluster.pods(of: workload) where !pod.isEnding && (pod.crash != nil || pod.waiting != nil) {
                context.progress("restarting \(pod.title), so that it uses the loaded image")
                try await cluster.delete(pod.reference)
            }
        }
    }
}
