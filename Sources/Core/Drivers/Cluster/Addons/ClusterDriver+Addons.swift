import Addons
import ClusterModel
import Foundation

extension ClusterDriver {
    /// The timeout for an object to disappear after it is deleted.
    static let deletionTimeout: Duration = .seconds(180)

    func applyAddon(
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
        if state.restoring != nil { try await setWebhooksAside(for: .everything, in: access, state: state, context: context) }
        let isUpgrade = before?.wasInstalled ?? false
        if isUpgrade, lacksToken { try await cloud?.checkThatTokenCanWrite(state, now: context.run.now()) }
        let all = try addon.objects(input)
        let objects = all.filter { ChartHook($0)?.isFor(upgrade: isUpgrade) != false }
        let ownership = AddonOwnership(name: name, state: state, access: access, run: context.run)
        let live = try await ownership.check(objects)
        let present = Set(live.keys)
        let isUsers = ownership.entry != nil
        var forecast = ObjectForecast(spec: state.desired.spec, overrides: overrides)
        if isUsers {
            try await forecast.checkData(of: objects, live: live, ownership: ownership, renderings: renderings)
            try await forecast.addLeftovers(of: before, wanted: all, ownership: ownership, renderings: renderings)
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
        try await createNamespaces(for: objects, of: name, state: state, cluster: access, context: context)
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
            try await apply(object, replacing: present, state: state, cluster: access, context: context)
        }
        if addon.stored != nil || name == Addon.usersName { try await createMissingNamespaces(for: objects, of: name, cluster: cluster) }
        if isUsers {
            // Only now do the namespaces exist. A migration must not run for objects that can't follow it.
            await forecast.findRejections(among: objects, ownership: ownership, changingKinds: DefinedKind.all(in: objects))
            try forecast.requireSafe(asReviewedIn: step)
        }
        var ended = try await run(.before, of: objects, upgrade: isUpgrade, digest: digest, state: state, cluster: access, context: context)
        for object in AddonOrder.injectorsFirst(own) where !isPrerequisite(object) {
            try await apply(object, replacing: present, state: state, cluster: access, context: context)
        }
        // Removed objects may hold a port, volume or address that the new pods are waiting for.
        try await remove(left, named: step.deletes, ownership: ownership, context: context)
        ended += try await run(.after, of: objects, upgrade: isUpgrade, digest: digest, state: state, cluster: access, context: context)
        // If the spec's manifests provide the pod network, it is one of the workloads to wait for.
        let hasManifests = state.desired.spec.manifests?.isEmpty == false
        if hasManifests ? true : try await hasNetwork(state, access) {
            for object in own { try await waitUntilServing(object, state: state, cluster: access, context: context) }
        }
        // The plan has a step for this only if it could observe DNS pods.
        if name == AddonSpec.dns, !isUpgrade, try await hasNetwork(state, access) {
            _ = try await spreadDNS(state: state, cluster: access, context: context)
        }
        var done = AddonRecord(name: name, digest: digest, objects: wanted.filter { !ended.contains($0) } + earlier)
        done.machinesWithoutImages = withoutImages
        try await cluster.apply(done.object(cluster: state.identity))
        return .changed
    }

    func removeAddon(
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
                    try await absent.unlessRemoved(name) { try await images.bring(wanted, for: addon.name, to: name, state: state) }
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

    /// Creates namespaces that this add-on uses but another one defines. The other add-on can't go first, since its pods may depend on this
    /// one.
    func createNamespaces(
        for objects: [JSONValue], of name: String, state: ClusterState, cluster: any ClusterAccess, context: StepContext
    ) async throws {
        let used = Set(objects.compactMap { $0["metadata"]?["namespace"]?.text })
        let input = try AddonInput(state.desired, of: state, for: state.heldVersion)
        for other in state.desired.spec.wantedAddons where other.name != name {
            for object in try other.outline(input) where object["kind"] == "Namespace" {
                guard let namespace = object["metadata"]?["name"]?.text, used.contains(namespace) else { continue }
                try await waitUntilDeleted(object, state: state, cluster: cluster, context: context)
                let access = RetryingAccess(access: cluster, run: context.run)
                if try await access.get(object) == nil { try await access.apply(object) }
            }
        }
    }

    /// Creates the namespaces that the objects need and nothing defines. They belong to no add-on, because several may share one.
    func createMissingNamespaces(for objects: [JSONValue], of entry: String, cluster: RetryingAccess) async throws {
        let used = Set(objects.compactMap { $0["metadata"]?["namespace"]?.text })
        for name in used.subtracting(AddonOwnership.builtInNamespaces).sorted() {
            let metadata: JSONValue = ["name": .string(name), "annotations": [AddonOwnership.createdForAnnotation: .string(entry)]]
            let namespace: JSONValue = ["apiVersion": "v1", "kind": "Namespace", "metadata": metadata]
            if try await cluster.get(namespace) == nil { try await cluster.apply(namespace) }
        }
    }

    /// - Parameter present: The objects that existed before this step.
    func apply(
        _ object: JSONValue, replacing present: Set<AddonRecord.Reference>, state: ClusterState, cluster access: any ClusterAccess,
        context: StepContext
    ) async throws {
        let cluster = RetryingAccess(access: access, run: context.run)
        if object["kind"] == "Namespace" { try await waitUntilDeleted(object, state: state, cluster: access, context: context) }
        let reference = AddonRecord.Reference(object)
        if reference.isReplaceable, present.contains(reference), try await cluster.forecast(applying: object).needsRecreation {
            try await cluster.delete(object)
            try await waitUntilDeleted(object, state: state, cluster: access, context: context)
        }
        try await cluster.apply(object)
        if object["kind"] == "CustomResourceDefinition" {
            try await waitUntilServed(object, state: state, cluster: access, context: context)
        }
    }

    /// Waits for a pending deletion to finish. A terminating object rejects changes, and a terminating namespace rejects new objects.
    func waitUntilDeleted(_ object: JSONValue, state: ClusterState, cluster: any ClusterAccess, context: StepContext) async throws {
        let reference = AddonRecord.Reference(object)
        let title = reference.title
        let isGone = try await context.pollUntilDone(every: .milliseconds(500), for: Self.deletionTimeout) {
            try await cluster.get(object)?["metadata"]?["deletionTimestamp"] == nil ? nil : "the old \(title) is still being deleted"
        }
        guard !isGone else { return }
        throw SlipwayError(
            .failed, doing: "waiting for the old \(title) to be deleted", cause: "the object still existed after \(Self.deletionTimeout)",
            hint: "check its finalizers: "
                + "\(state.kubectl) get \(reference.kind.lowercased()) \(reference.option)\(reference.name) -o yaml")
    }

    /// Waits until the API serves a new kind, because it rejects objects of that kind until then.
    private func waitUntilServed(
        _ definition: JSONValue, state: ClusterState, cluster: any ClusterAccess, context: StepContext
    ) async throws {
        let spec = definition["spec"]
        let versions = spec?["versions"]?.elements.filter { $0["served"] != false }.compactMap { $0["name"]?.text } ?? []
        guard let group = spec?["group"]?.text, let kind = spec?["names"]?["kind"]?.text, let version = versions.first else { return }
        let path = "/apis/\(group)/\(version)"
        let isServed = try await context.run.poll(every: .milliseconds(250), for: .seconds(60), onTransientError: { _ in }) {
            () async throws -> Bool? in
            try await cluster.get(path: path)?["resources"]?.elements.contains { $0["kind"]?.text == kind } == true ? true : nil
        }
        guard isServed == nil else { return }
        throw SlipwayError(
            .failed, doing: "waiting for the API to serve \(kind)", cause: "the API server does not serve \(path)",
            hint: "\(state.kubectl) describe customresourcedefinition \(definition["metadata"]?["name"]?.text ?? "")")
    }
}
