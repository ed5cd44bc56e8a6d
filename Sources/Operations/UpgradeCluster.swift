public import ClusterModel
import Drivers
public import Planning
import StateStore

/// Brings a cluster to a later release of Kubernetes, one minor release after the other: a backup first, then a rolling update,
/// the control plane before the workers.
public struct UpgradeCluster: Sendable {
    private let context: OperationContext

    public init(_ context: OperationContext) { self.context = context }

    /// What a person may decide about it.
    public struct Options: Sendable {
        /// Nil for the newest patch of the next minor release, or of this one where the next is not supported.
        public var version: KubernetesVersion?
        /// Where its programs come from, if it is another asset source than the spec's.
        public var assets: String?
        public var drain: DrainOverrides
        /// Whether interfaces of the API may be in use that the release no longer has.
        public var breaksClients: Bool

        public init(
            version: KubernetesVersion? = nil, assets: String? = nil, drain: DrainOverrides = DrainOverrides(), breaksClients: Bool = false
        ) {
            self.version = version
            self.assets = assets
            self.drain = drain
            self.breaksClients = breaksClients
        }
    }

    /// Without `yes` it shows the first plan that has something to do.
    /// - Throws: `.refused` for a release that cannot be reached from here, and for one that would break clients; what planning and runs
    ///   throw.
    public func callAsFunction(
        _ name: String, options: Options = Options(), yes: Bool, preview: @Sendable (Plan) -> Void
    ) async throws -> [OperationResult] {
        var results: [OperationResult] = []
        for version in try await path(name, options) {
            let state = try await context.recoveredState(of: name)
            let stored = state.desired.spec.kubernetesVersion ?? version
            let continues = stored == version && state.isBetweenReleases
            context.say(continues ? "continuing the upgrade to Kubernetes \(version)" : "Kubernetes \(stored) -> \(version)")
            try await refuseRemoved(state, version, allowed: options.breaksClients)
            let run = PlanRun(
                operation: "upgrade",
                planners: [
                    { open, desired, before in
                        if before == nil {
                            let roll: Plan?
                            do {
                                roll = try await open.plan(desired, drain: options.drain) { try Planner.roll($0, .differing) }
                            } catch let error as SlipwayError where error.code != .invalidSpec {
                                roll = nil
                            }
                            if yes {
                                // What the roll would lose, or that it has no room, is said before the release is stored.
                                if let roll { try await open.refuseLosses(roll, accepting: nil) }
                                try await backUp(name, isBetweenReleases: continues)
                            } else if let roll {
                                // A preview shows only one plan, and the update alone would hide the replacements.
                                return roll
                            }
                        }
                        return try await open.plan(desired, intent: .update, drain: options.drain)
                    },
                    { open, desired, _ in try await open.plan(desired, drain: options.drain) { try Planner.roll($0, .differing) } },
                ],
                desired: { [seen = state.desired.spec.kubernetesVersion] state in
                    var desired = state.desired
                    // The way was worked out before the lock was taken.
                    guard desired.spec.kubernetesVersion == seen else {
                        throw SlipwayError(
                            .tryAgain, at: Address(.cluster, name), doing: "planning the upgrade",
                            cause: "somebody else has changed the release meanwhile", hint: "run the same command again")
                    }
                    desired.spec.kubernetesVersion = version
                    if let assets = options.assets { desired.spec.assets.source = assets }
                    return desired
                })
            results += try await context.execute(run, on: name, yes: yes, preview: preview)
            // What comes next depends on what comes of this.
            guard yes else { break }
        }
        return results
    }

    /// Runs under the cluster's lock, so that an upgrade that can't start writes nothing.
    private func backUp(_ name: String, isBetweenReleases: Bool) async throws {
        var context = context
        // A recovery is already done, and another one would wait for this lock.
        context.recovery = nil
        let backup = try await BackupCluster(context)(name)
        context.say(
            isBetweenReleases
                ? "backup \(backup.id) has the cluster as it is now, between two releases"
                : "backup \(backup.id) has everything as it was: slipway restore cluster \(name) --backup \(backup.id)")
    }

    /// The releases on the way, each to be reached whole.
    private func path(_ name: String, _ options: Options) async throws -> [KubernetesVersion] {
        let state = try await context.recoveredState(of: name)
        guard let now = state.desired.spec.kubernetesVersion else {
            throw SlipwayError(.bug, doing: "planning the upgrade", cause: "the Kubernetes version was not resolved")
        }
        // One that was begun is finished first.
        let isMixed = state.isBetweenReleases
        let source = try context.infrastructure(state.place).assets(
            options.assets ?? state.desired.spec.assets.source, .host)
        func newest(ofMinor minor: Int) async throws -> KubernetesVersion? {
            try await RunContext.waiting { try await source.newestVersion(ofMinor: minor) }
        }
        func status(ofMinor minor: Int) -> SupportedVersions.Status? {
            SupportedVersions.status(of: KubernetesVersion(major: now.major, minor: minor, patch: 0))
        }
        let allowsUntested = state.desired.spec.allowUntestedVersion == true
        if let wanted = options.version {
            guard SupportedVersions.status(of: wanted) != nil else { throw refusal(name, "Kubernetes \(wanted) is not supported") }
            guard SupportedVersions.status(of: wanted) != .unknown || allowsUntested else {
                throw SlipwayError(
                    .refused, at: Address(.cluster, name), doing: "planning the upgrade",
                    cause: "Kubernetes \(wanted) is newer than every release that this Slipway knows",
                    hint: "update Slipway, or accept the risk: slipway set cluster \(name) spec.allowUntestedVersion=true")
            }
            var path = isMixed && wanted != now ? [now] : []
            for minor in stride(from: now.minor + 1, to: wanted.minor, by: 1) {
                let passage = "an upgrade from \(now) to \(wanted) has to pass through 1.\(minor)"
                guard status(ofMinor: minor) != nil else { throw refusal(name, "\(passage), which Slipway does not support") }
                guard let step = try await newest(ofMinor: minor) else {
                    throw SlipwayError(
                        .refused, at: Address(.cluster, name), doing: "planning the upgrade",
                        cause: "\(passage), which \(source.name) does not have",
                        hint: "add that release to the mirror, or name another source with --assets")
                }
                path.append(step)
            }
            return path + [wanted]
        }
        guard !isMixed else { return [now] }
        let nextStatus = status(ofMinor: now.minor + 1)
        let next = nextStatus == nil ? nil : try await newest(ofMinor: now.minor + 1)
        if let next, nextStatus == .tested || allowsUntested { return [next] }
        if let next {
            let consent = nextStatus == .unknown ? "set spec.allowUntestedVersion to true and " : ""
            context.say("Kubernetes \(next) is available but untested; to install it, \(consent)add --to \(next)")
        }
        if let patch = try await newest(ofMinor: now.minor), patch > now { return [patch] }
        return []
    }

    private func refusal(_ name: String, _ cause: String) -> SlipwayError {
        SlipwayError(
            .refused, at: Address(.cluster, name), doing: "planning the upgrade", cause: cause,
            hint:
                "slipway get versions lists what can be installed; "
                + "if there is no upgrade path, create a new cluster and move your workloads"
        )
    }

    /// Nothing is touched while somebody uses what the release no longer has.
    private func refuseRemoved(_ state: ClusterState, _ version: KubernetesVersion, allowed: Bool) async throws {
        guard !allowed, state.etcd.isInitialised, let secrets = try await context.store.readSecrets(state.name) else { return }
        let infrastructure = try context.infrastructure(state.place)
        let clients = ClusterClients(infrastructure, secrets: secrets, run: context.run)
        let found = try await clients.closing {
            let located = state.refreshed(by: try await infrastructure.cloud.observe(state.identity))
            let controlPlane = located.machines.values.filter { $0.role == .controlPlane && $0.address != nil }
            var found: Set<RemovedAPI> = []
            // Each server knows of its own clients only. A broken one is no reason to stop: the upgrade replaces it.
            for machine in controlPlane.sorted(by: { $0.name < $1.name }) {
                do {
                    let metrics = try await RunContext.waiting { try await clients.deprecatedAPIMetrics(of: machine, state: located) }
                    found.formUnion(RemovedAPI.inUse(metrics, upTo: version.minor))
                } catch let error as SlipwayError {
                    context.say("clients of \(machine.name) were not checked for removed APIs: \(error.cause)")
                }
            }
            return found.sorted()
        }
        guard !found.isEmpty else { return }
        throw SlipwayError(
            .refused, at: Address(.cluster, state.name), doing: "planning the upgrade",
            cause: "clients use what Kubernetes \(version) no longer has: \(found.map(\.description).joined(separator: ", "))",
            hint: "the audit log (slipway ssh) names them; bring them up to date, restart the API servers, which remember it, or take the "
                + "risk with --break-clients")
    }
}
