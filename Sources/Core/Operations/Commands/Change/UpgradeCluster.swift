public import ClusterModel
public import Planning

/// Upgrades a cluster one minor Kubernetes release at a time. Each step takes a backup, then rolls the control plane and the workers.
public struct UpgradeCluster: Sendable {
    private let context: OperationContext

    public init(_ context: OperationContext) { self.context = context }

    /// The user's options for an upgrade.
    public struct Options: Sendable {
        /// The target release. Nil selects the newest patch of the next minor release, or of the current one if the next is unsupported.
        public var version: KubernetesVersion?
        /// The asset source for the new binaries, if it differs from the spec's.
        public var assets: String?
        public var consents: Consents
        /// Whether to upgrade even if clients use APIs that the release has removed.
        public var breaksClients: Bool

        public init(
            version: KubernetesVersion? = nil, assets: String? = nil, consents: Consents = Consents(), breaksClients: Bool = false
        ) {
            self.version = version
            self.assets = assets
            self.consents = consents
            self.breaksClients = breaksClients
        }
    }

    /// Without `yes`, shows the roll to the first release on the path and lists the later ones.
    /// - Throws: `.refused` if there is no upgrade path to the release, or if it would break clients; any error from planning or the runs.
    public func callAsFunction(
        _ name: String, options: Options = Options(), yes: Bool, preview: @Sendable (Plan) -> Void
    ) async throws -> [OperationResult] {
        var results: [OperationResult] = []
        let versions = try await path(name, options)
        // An empty result would claim that the cluster runs the newest release.
        if versions.isEmpty, try await context.recoveredState(of: name).hasNeverServed {
            throw SlipwayError(
                .failed, at: Address(.cluster, name), doing: "planning the upgrade", cause: "the cluster has not been created yet",
                hint: "create it with: \(slipway: "update cluster \(name) --yes")")
        }
        for (index, version) in versions.enumerated() {
            let state = try await context.recoveredState(of: name)
            let stored = state.desired.spec.kubernetesVersion ?? version
            if stored != version {
                context.say("Kubernetes \(state.releaseBeforeUpgrade ?? stored) -> \(version)")
            } else if state.isBetweenReleases || options.version == nil {
                context.say("continuing the upgrade to Kubernetes \(version)")
            }
            var run = PlanRun(
                command: .upgrade,
                planner: { try await $0.plan(Planner.reconcile) },
                desired: { [seen = state.desired.spec.kubernetesVersion] state in
                    var desired = state.desired
                    // The upgrade path was computed before the lock was taken.
                    guard desired.spec.kubernetesVersion == seen else {
                        throw SlipwayError(
                            .tryAgain, at: Address(.cluster, name), doing: "planning the upgrade",
                            cause: "another command changed the Kubernetes version in the meantime", hint: "run the same command again")
                    }
                    desired.spec.kubernetesVersion = version
                    if let assets = options.assets { desired.spec.assets.source = assets }
                    return desired
                }, consents: options.consents, acceptedRisks: options.breaksClients ? [.breakClients] : [])
            run.unplanned = versions.dropFirst(index + 1).map { "the upgrade to \($0) rolls every machine again, including the new ones" }
            do {
                results += try await context.execute(run, on: name, yes: yes, preview: preview)
            } catch let error as SlipwayError where error.code == .refused && index > 0 {
                throw error.after("the upgrade to \(versions[index - 1])")
            }
            // Later upgrades depend on the result of this one, so they can't be previewed.
            guard yes else { break }
        }
        return results
    }

    /// Returns the releases on the upgrade path. Each is fully installed before the next.
    private func path(_ name: String, _ options: Options) async throws -> [KubernetesVersion] {
        let state = try await context.recoveredState(of: name)
        // With --to, skip a release that the spec names but no machine runs.
        let running = options.version == nil ? nil : state.releaseBeforeUpgrade
        guard let now = running ?? state.desired.spec.kubernetesVersion else {
            throw SlipwayError(.bug, doing: "planning the upgrade", cause: "the Kubernetes version was not resolved")
        }
        // An upgrade that has begun is finished first.
        let target = try await context.store.notes(of: state).upgradeTarget
        let isMixed = running == nil && (state.isBetweenReleases || target == now)
        let source = try context.infrastructure(state.place).assets(options.assets ?? state.desired.spec.assets.source, .host)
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
                    hint: "update Slipway, or accept the risk: \(slipway: "set cluster \(name) spec.allowUntestedVersion=true")")
            }
            var path = isMixed && wanted != now ? [now] : []
            for minor in stride(from: now.minor + 1, to: wanted.minor, by: 1) {
                let passage = "an upgrade from \(now) to \(wanted) has to pass through 1.\(minor)"
                guard status(ofMinor: minor) != nil else { throw refusal(name, "\(passage), which Slipway does not support") }
                guard let step = try await newest(ofMinor: minor) else {
                    throw SlipwayError(
                        .refused, at: Address(.cluster, name), doing: "planning the upgrade",
                        cause: "\(passage), which \(source.name) does not have",
                        hint: "add that release to the mirror, or name another assets.source")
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
                "\(slipway: "get versions") lists what can be installed; "
                + "if there is no upgrade path, create a new cluster and move your workloads"
        )
    }

}
