import Addons
public import ClusterModel
import Foundation
import Planning
import SpecFormat
import StateStore

/// Creates a cluster, resumes an interrupted create, or does nothing if the cluster is complete.
public struct CreateCluster: Sendable {
    private let context: OperationContext

    public init(_ context: OperationContext) { self.context = context }

    /// Stores the spec, plans, and with `yes` applies the plan.
    /// - Throws: `.exists` if a different spec is stored under this name, unless a preview stored it; any error from planning or the run.
    public func callAsFunction(_ wanted: Cluster, yes: Bool, preview: @Sendable (Plan) -> Void) async throws -> OperationResult {
        if let recovery = context.recovery { try await RecoverCluster(context, recovery)(wanted.name, spec: wanted) }
        return try await create(wanted, yes: yes, preview: preview)
    }

    /// Creates or previews the cluster if it is new. Returns nil if it exists.
    public func ifNeeded(_ wanted: Cluster, opensToWorld: Bool, yes: Bool, preview: @Sendable (Plan) -> Void) async throws
        -> OperationResult?
    {
        guard try await isNeeded(for: wanted.name) else { return nil }
        try OpenToWorld.check(wanted, allowed: opensToWorld)
        return try await create(wanted, yes: yes, preview: preview)
    }

    /// Returns whether the store lacks the cluster, or has only the spec of a preview. A recovery is for a cluster that exists.
    func isNeeded(for name: String) async throws -> Bool {
        guard context.recovery == nil else { return false }
        guard let state = try await context.store.readState(name) else { return true }
        return try await context.isOnlyPreviewed(state)
    }

    /// - Parameter isResolved: whether the defaults are filled in already. Doing that again would repeat its notes.
    private func create(_ wanted: Cluster, isResolved: Bool = false, yes: Bool, preview: @Sendable (Plan) -> Void) async throws
        -> OperationResult
    {
        // Taking the lock would already create a store in the wrong folder.
        let existing = try? await context.store.readState(wanted.name)
        if existing?.isOnlyPlanned ?? true { try await context.checkCreatesNoTwin(named: wanted.name, planned: existing) }
        var filled = wanted
        let result: OperationResult? = try await context.locked(wanted.name, for: .create(isNew: true)) { session in
            let stored = await session.state?.desired
            let previewed = try await context.isOnlyPreviewed(await session.state)
            if !isResolved {
                filled = try await RunContext.waiting { try await resolved(wanted, stored: previewed ? nil : stored, yes: yes) }
            }
            let cluster = try await context.versioningSecretFiles(in: filled)
            if previewed, let stored, try await forget(stored, for: cluster, in: session) { return nil }
            let isNew = await session.state == nil
            // Don't store a cluster that can't be created here.
            if isNew {
                try EvenControlPlane.check(cluster, existing: 0)
                try context.checkKeeper(of: cluster)
                let cloud = try context.infrastructure(cluster.spec.place).cloud
                if cloud.provider.traits.runsChecks(isPreview: !yes) {
                    let announced = try await cloud.preflight(cluster).filter { $0.degree == .ending }
                    for warning in announced.warnings { context.say("warning: \(warning)") }
                }
                if yes { try await cloud.checks.prepare() }
            }
            try await refuseSecond(cluster, state: await session.state, yes: yes)
            if isNew { try await ImageStore(cluster.name, in: context.store).check(cluster) }
            try await store(cluster, in: session)
            try await context.recordOrigin(in: session)
            let run = PlanRun(
                command: .create(isNew: isNew), planner: { try await $0.plan(intent: .create) },
                desired: { $0.desired.attaching(secretContents: cluster.spec.secretContents) })
            return try await context.execute(run, in: session, yes: yes, preview: preview).finalResult
        }
        // A nil result means that the previewed spec was removed, so start over.
        if let result { return result }
        return try await create(filled, isResolved: true, yes: yes, preview: preview)
    }

    /// - Returns: whether the previewed spec differed and was removed.
    private func forget(_ previewed: Cluster, for cluster: Cluster, in session: any StateSession) async throws -> Bool {
        guard previewed != cluster else { return false }
        let differences = SpecDiff.differences(old: previewed, new: cluster).map { "\($0)" }.joined(separator: "; ")
        context.say("this replaces the spec that was only previewed" + (differences.isEmpty ? "" : ": \(differences)"))
        try await session.remove()
        return true
    }

    /// Refuses if the cloud has a cluster of this name that the user probably means, such as one whose state this store has lost.
    private func refuseSecond(_ cluster: Cluster, state: ClusterState?, yes: Bool) async throws {
        // Once resources exist, the cluster's uid identifies them.
        guard state.map({ $0.network == nil && $0.machines.isEmpty }) ?? true else { return }
        let tagged: [ClusterFootprint]
        let found: ClusterFootprint?
        do {
            tagged = try await context.infrastructure(cluster.spec.place).cloud.clusters()
            found = try await LostCluster(name: cluster.name, store: context.store).find(among: tagged)
        } catch let error where !yes && !(error is CancellationError) {
            // A preview may be run by a user with limited read permissions.
            return
        }
        try await context.checkCreatesNoTwin(named: cluster.name, planned: state, tagged: tagged)
        guard let found, found.identity.uid != state?.identity.uid else { return }
        let isOurs = try await LostCluster.isSurelyOf(context.store, found)
        var hint: Advice = isOurs ? "" : "if it belongs to another user, choose another name; else "
        if state != nil { hint += "first forget the one that was only planned: \(slipway: "delete cluster \(cluster.name) --yes"); then " }
        throw SlipwayError(
            .refused, at: Address(.cluster, cluster.name), doing: "creating the cluster",
            cause: "a cluster of this name (\(found.identity.uid)) was created from "
                + (isOurs ? "this store, which has lost its state" : "a store at this path, which may be this one before it was lost"),
            hint: hint + "rebuild its state: \(slipway: "update cluster \(cluster.name) --recover"); or, if it is no longer needed: "
                + LostCluster.deletion(of: cluster.name, on: cluster.spec.cloud.provider, uid: found.identity.uid))
    }

    private func store(_ cluster: Cluster, in session: any StateSession) async throws {
        guard let state = await session.state else {
            try await session.create(ClusterState(lineage: UUID().uuidString.lowercased(), uid: context.run.randomHex(8), desired: cluster))
            return
        }
        let differences = SpecDiff.differences(old: state.desired, new: cluster)
        guard differences.isEmpty else {
            // A cluster that was described with flags has no file to replace its spec with.
            let change: Advice =
                SpecEdit.assignments(from: state.desired, to: cluster).map { "\(slipway: "set cluster \(cluster.name) \(words: $0)")" }
                ?? "\(slipway: "edit cluster \(cluster.name)"); or, from a file: \(slipway: "replace -f FILE")"
            throw SlipwayError(
                .exists, at: Address(.cluster, cluster.name), doing: "creating the cluster",
                cause: "a cluster of this name exists with a different spec:\n" + differences.map { "  \($0)" }.joined(separator: "\n"),
                hint: "change it with: \(change); then: \(slipway: "update cluster \(cluster.name)"); or choose another name")
        }
    }

    /// Fills in the fields that the spec leaves to Slipway, using the stored values if there are any. Otherwise chooses the asset source's
    /// newest version and the add-ons that it has images for.
    private func resolved(_ wanted: Cluster, stored: Cluster?, yes: Bool) async throws -> Cluster {
        var cluster = wanted
        if let stored {
            // Repeating a create that fell back to a local mirror must produce the same spec.
            let isLeftOpen = cluster.spec.kubernetesVersion == nil && cluster.spec.assets.source == AssetsSpec.official
            if isLeftOpen, let newest = newestMirror(try context.infrastructure(stored.spec.cloud.place)),
                isNewest(newest.version), newest.folder == stored.spec.assets.source
            {
                cluster.spec.assets.source = newest.folder
            }
            return try cluster.merged(with: stored)
        }
        let infrastructure = try context.infrastructure(cluster.spec.cloud.place)
        if cluster.spec.kubernetesVersion == nil {
            try await chooseRelease(&cluster, infrastructure)
            try SpecValidation.checkRelease(of: cluster)
        }
        cluster = try await context.readingMirrorVersions(of: cluster, state: nil)
        cluster.spec.cloud.hosts?.firewall = wanted.spec.cloud.hosts?.firewall ?? true
        guard !cluster.spec.cloud.provider.isSimulated else { return cluster }
        if cluster.spec.network.egress == nil { cluster.spec.network.egress = await egress(infrastructure) }
        if cluster.spec.hasDefaultAddons, let defaults = try await addons(for: cluster, infrastructure, yes: yes) {
            cluster.spec.addons = defaults + (cluster.spec.addons ?? [])
        }
        return cluster
    }

    /// Chooses the asset source's newest release. If the official sources are unreachable, falls back to a local mirror of the newest
    /// supported release. An older release must be requested explicitly.
    private func chooseRelease(_ cluster: inout Cluster, _ infrastructure: Infrastructure) async throws {
        let source = cluster.spec.assets.source
        do {
            cluster.spec.kubernetesVersion = try await infrastructure.assets(source, .host).defaultVersion()
        } catch let error as SlipwayError where error.code == .unreachable && source == AssetsSpec.official {
            guard let (version, folder) = newestMirror(infrastructure) else { throw error }
            guard isNewest(version) else {
                throw SlipwayError(
                    .unreachable, doing: "choosing the Kubernetes release", cause: error.cause,
                    hint: "this host has a mirror of Kubernetes \(version): run the same command with \(command: "--assets \(folder)")",
                    retry: error.retry)
            }
            context.say("the official releases are unreachable: using Kubernetes \(version) from \(folder)")
            cluster.spec.kubernetesVersion = version
            cluster.spec.assets.source = folder
        }
    }

    private func isNewest(_ version: KubernetesVersion) -> Bool {
        SupportedVersions.release(of: version) == SupportedVersions.tested.last
    }

    /// Returns this host's newest mirror of a supported release.
    private func newestMirror(_ infrastructure: Infrastructure) -> (version: KubernetesVersion, folder: String)? {
        infrastructure.mirrors().filter { SupportedVersions.status(of: $0.key) == .tested }.max { $0.key < $1.key }.map {
            ($0.key, $0.value)
        }
    }

    /// Returns nil if the cloud can't provide egress, in which case the cluster has none.
    private func egress(_ infrastructure: Infrastructure) async -> Bool? {
        guard let blocker = await infrastructure.cloud.egressBlocker() else { return true }
        context.say("machines and pods will have no internet access: \(blocker)")
        return nil
    }

    /// Returns the default add-ons whose images the asset source has and that nothing in the spec replaces, or nil if there are none.
    private func addons(for cluster: Cluster, _ infrastructure: Infrastructure, yes: Bool) async throws -> [AddonSpec]? {
        guard let version = cluster.spec.kubernetesVersion else { return nil }
        let source = try infrastructure.assets(cluster.spec.assets.source, .host)
        var addons: [AddonSpec] = []
        var without: [(name: String, image: String)] = []
        let replaced = Manifests.replacedAddons(in: try await context.versioningSecretFiles(in: cluster).spec)
        let hasOwnNetwork = cluster.spec.network.provider != .other
        let known = Addon.all(on: cluster.spec.cloud.provider).filter {
            Addon.isDefault($0.name) && !replaced.contains($0.name) && $0.isConfigured(in: cluster.spec)
                && (hasOwnNetwork || !$0.isForOwnNetwork)
        }
        for addon in known {
            guard addon.oldestMinor <= version.minor else {
                context.say("no \(addon.name): it needs Kubernetes 1.\(addon.oldestMinor)")
                continue
            }
            if let blocker = await infrastructure.cloud.blocker(to: addon.name) {
                context.say("the cluster gets no \(addon.name): \(blocker)")
                continue
            }
            var lacking: ContainerImage?
            for image in addon.images(version, tags: cluster.spec.assets.versions(for: version).images) where lacking == nil {
                do {
                    if try await !source.has(image) { lacking = image }
                } catch  where !yes {
                    // A preview may be unable to reach the source. It keeps the add-on, because a later update builds what it stores.
                    break
                }
            }
            guard let lacking else {
                addons.append(AddonSpec(name: addon.name))
                continue
            }
            without.append((addon.name, "\(lacking)"))
        }
        if !without.isEmpty {
            let names = without.map(\.name).joined(separator: ", ")
            context.say("the cluster gets no \(names): \(source.name) lacks \(without.map(\.image).joined(separator: ", "))")
        }
        return addons.isEmpty ? nil : addons
    }
}

extension OperationContext {
    /// Returns whether only a preview has stored this cluster, so that another may replace it. That ends when the user edits the stored
    /// spec or a run starts, which creates the secrets first.
    func isOnlyPreviewed(_ state: ClusterState?) async throws -> Bool {
        guard let state, state.serial == 0, state.machines.isEmpty, state.network == nil else { return false }
        return try await store.sealedSecrets(state.name) == nil
    }
}
