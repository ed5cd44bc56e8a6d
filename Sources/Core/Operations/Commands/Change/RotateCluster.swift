public import ClusterModel
import Drivers
import Foundation
public import PKI
public import Planning
import StateStore

/// Rotates a running cluster's certificate authorities and keys in stages (`KeyRotation`). If it is killed, the next run resumes at the
/// same stage.
public struct RotateCluster: Sendable {
    private let context: OperationContext

    public init(_ context: OperationContext) { self.context = context }

    /// Without `yes`, shows the plan for the next stage.
    /// - Parameter kinds: the keys to rotate. Empty resumes the rotation in progress.
    /// - Throws: `.usage` if there is nothing to rotate; `.refused` during a different rotation, or if the release doesn't support this
    ///   one; any error from planning or the run.
    public func callAsFunction(
        _ name: String, _ kinds: Set<KeyRotation.Kind>, consents: Consents = Consents(), yes: Bool,
        preview: @Sendable (Plan) -> Void
    ) async throws -> [OperationResult] {
        _ = try await context.recoveredState(of: name)
        return try await context.locked(name, "rotate") { session in
            var secrets = try await begin(kinds, in: session, yes: yes)
            guard yes else {
                let isRolling = try await session.known().rolling != nil && secrets.rotation?.restartsPods == true
                let run = isRolling ? roll(with: secrets, consents: consents) : delivery(of: secrets, consents: consents)
                let results = try await execute(run, in: session, yes: false, preview: preview)
                if results.isEmpty { context.say("the machines have the keys of this stage; --yes continues the rotation") }
                return results
            }
            var results: [OperationResult] = []
            while secrets.rotation != nil {
                do {
                    try await refuseSilentWorkers(in: session)
                    results += try await execute(secrets, in: session, consents: consents, preview: preview)
                } catch let error as SlipwayError where error.code == .refused {
                    // A resumed rotation may have restarted pods before it has any result.
                    guard !results.isEmpty || secrets.rotation?.restartsPods == true else { throw error }
                    throw error.after("the machines have the new keys beside the old ones, and the rotation is stored as unfinished")
                }
                secrets = secrets.advanced(now: context.run.now())
            }
            context.reportIfCreated(try await session.saveSecrets(secrets.encoded()))
            return results
        }
    }

    /// Refuses if a ready node rejects logins. Plans skip such a worker, so it would lose access to the API in the next stage.
    private func refuseSilentWorkers(in session: any StateSession) async throws {
        let state = try await session.known()
        guard state.desired.spec.cloud.provider.traits.usesExistingHosts else { return }
        let seen = try await OpenCluster.open(context, session, place: state.place) { try await $0.observe() }
        for node in seen.cluster.nodes where node.isReady {
            guard case .unreachable(let reason) = seen.hosts[node.name] else { continue }
            throw SlipwayError(
                .unreachable, at: Address(.machine, node.name), doing: "rotating keys",
                cause: "the node is running, but Slipway can't log in to install the new keys: \(reason)",
                hint: "fix the login, then run the same command again")
        }
    }

    // MARK: Starting a rotation

    /// Returns the cluster's secrets with the rotation in progress, or with a new one.
    private func begin(_ kinds: Set<KeyRotation.Kind>, in session: any StateSession, yes: Bool) async throws -> ClusterSecrets {
        let state = try await session.known()
        func refusal(_ code: SlipwayError.Code, _ cause: String, _ hint: Advice) -> SlipwayError {
            SlipwayError(code, at: Address(.secrets, state.name), doing: "planning the rotation", cause: cause, hint: hint)
        }
        guard let stored = try await session.secretsIfCreated(doing: "planning the rotation") else {
            throw refusal(
                .failed, "the secrets have not been created yet", "create them with: \(slipway: "update cluster \(state.name) --yes")")
        }
        var secrets = try ClusterSecrets(decoding: stored)
        var kinds = kinds
        if let rotation = secrets.rotation, rotation.kinds.contains(.authorities), secrets.latestCAStart > context.run.now() {
            _ = try await context.observeComparingClocks(in: session)
            context.say("certificate authorities are not valid yet, because a clock was ahead: creating them again")
            secrets = try secrets.replacingFutureCAs(clusterName: state.name, now: context.run.now())
            // Machines that were replaced already have pods that don't trust the new ones.
            if yes, state.rolling != nil { try await session.record(.rolling(nil)) }
            // Validation advises --authorities, whatever else is being rotated.
            if kinds.isEmpty || kinds == [.authorities] { kinds = secrets.rotation?.kinds ?? [.authorities] }
        }
        if let rotation = secrets.rotation {
            guard kinds.isEmpty || kinds == rotation.kinds else {
                let words = rotation.kinds.map(\.rawValue).sorted().joined(separator: ", ")
                throw refusal(
                    .refused, "another rotation is under way: \(words)", "finish it first: \(slipway: "rotate cluster \(state.name) --yes")"
                )
            }
            return secrets.retiringExpiredCAs(now: context.run.now())
        }
        guard !kinds.isEmpty else {
            throw refusal(
                .usage, "no keys were specified, and no rotation is under way",
                "specify --authorities, --service-account-key, --encryption-key, --login-key, or --all")
        }
        guard kinds == [.authorities] || secrets.caExpiry > context.run.now() else {
            throw refusal(
                .refused, "its certificate authorities have expired, and nothing works until they are rotated",
                "rotate them first: \(slipway: "rotate cluster \(state.name) --authorities --yes")")
        }
        if kinds != [.authorities], let early = CertificateRenewal.start(ofCAs: secrets.caStart, of: state, now: context.run.now()) {
            throw refusal(.refused, early.cause, "check this machine's clock; if it is right: \(early.command)")
        }
        if kinds.contains(.serviceAccountKey) { try await checkTokens(state, secrets, refusal) }
        // Observe before storing anything, or an outdated copy of the store would only be refused by the first plan. Also, an earlier
        // Slipway release may have lost count of the secrets' generation.
        let seen =
            if kinds.contains(.authorities) { try await context.observeComparingClocks(in: session) } else {
                try await OpenCluster.open(context, session, place: state.place) { try await $0.observe() }
            }
        let latest = (seen.hosts.values.compactMap(\.facts?.secrets) + [seen.cloud.latestSecrets].compactMap(\.self))
            .max { $0.generation < $1.generation }
        return try (latest.map(secrets.following) ?? secrets).introducing(kinds, clusterName: state.name, now: context.run.now())
            .replacingFutureCAs(clusterName: state.name, now: context.run.now()).retiringExpiredCAs(now: context.run.now())
    }

    /// Checks for tokens stored in Secrets, which never expire. Old Kubernetes releases have no other kind.
    private func checkTokens(
        _ state: ClusterState, _ secrets: ClusterSecrets, _ refusal: (SlipwayError.Code, String, Advice) -> SlipwayError
    ) async throws {
        if state.desired.spec.hasNonExpiringTokens {
            let release = state.desired.spec.kubernetesVersion.map { "\($0)" } ?? ""
            throw refusal(
                .refused, "all pods of Kubernetes \(release) have tokens that never expire, which a new key would invalidate",
                "leave --service-account-key out")
        }
        let list = try await withAPI(state, secrets) { api in try await RunContext.waiting { try await api.get(path: Self.tokens) } }
        let found = list?["items"]?.elements ?? []
        guard !found.isEmpty else { return }
        let names = found.map { "\($0["metadata"]?["namespace"]?.text ?? "")/\($0["metadata"]?["name"]?.text ?? "")" }
        context.say("tokens in Secrets will stop working; re-create these afterwards: \(names.sorted().joined(separator: ", "))")
    }

    // MARK: A stage

    private func execute(
        _ secrets: ClusterSecrets, in session: any StateSession, consents: Consents, preview: @Sendable (Plan) -> Void
    ) async throws -> [OperationResult] {
        guard let rotation = secrets.rotation else { return [] }
        let restartsPods = rotation.restartsPods
        var results: [OperationResult] = []
        // An interrupted roll resumes where it stopped. The work before it is already done.
        let isRolling = try await session.known().rolling != nil
        if !restartsPods || !isRolling {
            results += try await execute(delivery(of: secrets, consents: consents), in: session, yes: true, preview: preview)
            let state = try await session.known()
            // Also in the second stage, where authorities that weren't valid yet may just have been replaced.
            if [.introduced, .keysUsed].contains(rotation.stage), rotation.kinds.contains(.authorities) {
                try await waitForCABundle(secrets, state)
            }
            if rotation.stage == .keysUsed, rotation.kinds.contains(.encryptionKey) {
                try await withAPI(state, secrets) { try await $0.rewriteSecrets() }
            }
        }
        if rotation.stage == .ended, rotation.kinds.contains(.authorities) { try await forgetPublished(secrets, in: session) }
        guard restartsPods else { return results }
        var roll = roll(with: secrets, consents: consents)
        roll.prepare = { open, stage in
            guard !isRolling else { return try await save(secrets, before: stage, by: open) }
            // A pod keeps the CAs it read at startup for its lifetime, and its token for an hour.
            try await restartPods(leftBy: stage.planned.plan, consents, by: open)
        }
        results += try await context.execute(roll, in: session, yes: true, preview: preview)
        // The interrupted roll may have been a rolling-update --all, which rewrites no Secrets.
        if isRolling, rotation.kinds.contains(.encryptionKey) {
            try await withAPI(try await session.known(), secrets) { try await $0.rewriteSecrets() }
        }
        return results
    }

    private func forgetPublished(_ secrets: ClusterSecrets, in session: any StateSession) async throws {
        try await withAPI(try await session.known(), secrets) { api in
            try await api.forgetPublishedAuthorities()
        }
    }

    /// Restarts the pods on machines that the roll doesn't replace, such as a single control plane machine.
    private func restartPods(leftBy roll: Plan, _ consents: Consents, by open: OpenCluster) async throws {
        let state = try await open.session.known()
        let going = roll.targets(of: .deleteMachine)
        let staying = state.machines.values.filter { $0.isNode && $0.providerID != nil && !going.contains($0.name) }.map(\.name).sorted()
        for machine in staying {
            context.say("\(machine) stays: restarting its pods one at a time")
            let restart = PodRestart(api: try await open.clusterAccess(state), run: context.run, consents: consents, say: context.say)
            let left = try await restart(on: machine)
            guard !left.isEmpty else { continue }
            context.say(
                "these pods on \(machine) would lose data, or would not come back, "
                    + "and will soon lose access to the API; restart them yourself: \(left.map(\.title).joined(separator: ", "))")
        }
    }

    /// Leaves out the plans that have nothing to do.
    private func execute(_ run: PlanRun, in session: any StateSession, yes: Bool, preview: @Sendable (Plan) -> Void) async throws
        -> [OperationResult]
    {
        let results = try await context.execute(run, in: session, yes: yes) { if $0.hasWork { preview($0) } }
        return results.filter(\.plan.hasWork)
    }

    private func roll(with secrets: ClusterSecrets, consents: Consents) -> PlanRun {
        let planner: PlanRun.PlanMaker = { stage in
            await stage.open.secretsCache.assume(secrets)
            return try await stage.plan { try Planner.roll($0, .all) }
        }
        var run = PlanRun(command: .rotateMachines, planner: planner, consents: consents)
        run.unplanned = [Self.laterStages]
        return run
    }

    /// Installs this stage's secrets on all machines, one control plane node at a time.
    private func delivery(of secrets: ClusterSecrets, consents: Consents) -> PlanRun {
        let planner: PlanRun.PlanMaker = { stage in
            await stage.open.secretsCache.assume(secrets)
            var planned = try await stage.plan(intent: .update)
            if let warning = secrets.warning(onCopiesOf: stage.desired) { planned.plan.warnings.append("\(warning)") }
            if let note = secrets.rotation?.note { planned.plan.notes = ["\(note)"] + (planned.plan.notes ?? []) }
            return planned
        }
        var run = PlanRun(command: .rotateKeys, planner: planner, consents: consents)
        run.prepare = { open, stage in try await save(secrets, before: stage, by: open) }
        if let rotation = secrets.rotation, rotation.stage != .ended {
            run.unplanned = [Self.laterStages]
            if rotation.replacesMachines {
                run.laterRun = Stages.Stage(planner: roll(with: secrets, consents: consents).planner, command: .rotateMachines)
            }
        }
        if secrets.hasRetiredExpiredCAs(now: context.run.now()) {
            run.opening = { stage in
                await stage.open.secretsCache.assume(secrets)
                return try await stage.plan(Planner.rest)
            }
        }
        return run
    }

    /// Saves the keys before any machine gets them. A key that only a machine has can be lost, with everything it encrypted.
    private func save(_ secrets: ClusterSecrets, before stage: ReviewedStage, by open: OpenCluster) async throws {
        context.reportIfCreated(try await open.session.saveSecrets(secrets.encoded()))
        // From this stage on, an outdated copy of the store can't log in, so only this tag reveals it. Before the first stage there may be
        // no network to tag.
        guard secrets.rotation?.stage == .ended else { return }
        try await open.cloud.tagNetwork(stage.planned.state.identity, tags: [Tag.secrets: "\(secrets.mark)"])
    }

    private static let laterStages = "the rotation's later stages give every machine new files again"

    private static let tokens = "/api/v1/secrets?fieldSelector=type=kubernetes.io/service-account-token"
    private static let authorities = "/api/v1/configmaps?fieldSelector=metadata.name=kube-root-ca.crt"

    /// Waits until the controller manager has written the new CA bundle to every namespace. A pod that starts earlier trusts only the old
    /// CA.
    private func waitForCABundle(_ secrets: ClusterSecrets, _ state: ClusterState) async throws {
        let trusted = secrets.trusted(.kubernetes)
        let encoded = Data(trusted.utf8).base64EncodedString()
        let known = try await withAPI(state, secrets) { api in
            try await context.run.poll(every: .milliseconds(500), for: .seconds(120), onTransientError: { _ in }) {
                () async throws -> Bool? in
                let maps = try await api.get(path: Self.authorities)?["items"]?.elements ?? []
                let tokens = try await api.get(path: Self.tokens)?["items"]?.elements ?? []
                let isKnown =
                    !maps.isEmpty && maps.allSatisfy { $0["data"]?["ca.crt"]?.text == trusted }
                    && tokens.allSatisfy { $0["data"]?["ca.crt"]?.text == encoded }
                return isKnown ? true : nil
            }
        }
        guard known == nil else { return }
        throw SlipwayError(
            .failed, at: Address(.cluster, state.name), doing: "waiting for every namespace to have the new certificate authority",
            cause: "the controller manager has not written it within two minutes",
            hint: "\(slipway: "validate cluster \(state.name)"); then run the same command again")
    }

    private func withAPI<Answer: Sendable>(
        _ state: ClusterState, _ secrets: ClusterSecrets, _ question: (any ClusterAccess) async throws -> Answer
    ) async throws -> Answer {
        let clients = ClusterClients(try context.infrastructure(state.place), secrets: secrets.encoded(), run: context.run)
        return try await clients.closing { try await clients.withAPI(of: state, question) }
    }
}

extension ClusterSpec {
    /// Whether all pods get their tokens from Secrets. Those never expire, and a new key would invalidate them.
    var hasNonExpiringTokens: Bool { kubernetesVersion.map { $0.minor < 24 } ?? false }
}

extension KeyRotation {
    /// Whether pods hold a key that changes, so that the rotation has to replace their machines.
    fileprivate var replacesMachines: Bool { !kinds.isDisjoint(with: [.authorities, .serviceAccountKey]) }

    /// Whether that happens in this stage.
    fileprivate var restartsPods: Bool { stage == .keysUsed && replacesMachines }

    /// Says what the rotation replaces, which the steps of its first plan don't show. Nil in later stages.
    fileprivate var note: String? {
        guard stage == .introduced else { return nil }
        let names = Kind.allCases.filter(kinds.contains).map { kind -> String in
            switch kind {
            case .authorities: "the certificate authorities"
            case .serviceAccountKey: "the service account key"
            case .encryptionKey: "the encryption key"
            case .loginKey: "the login key"
            }
        }
        return "the rotation replaces \(names.joined(separator: ", ")); this is its first stage"
            + (kinds.contains(.authorities) ? "; afterwards, older kubeconfigs stop working" : "")
    }
}

extension ClusterSecrets {
    /// Returns a warning if the only login key is rotated, which locks older copies of the store out. User-provided hosts never use it.
    func warning(onCopiesOf cluster: Cluster) -> String? {
        guard !cluster.spec.cloud.provider.traits.usesExistingHosts else { return nil }
        guard let rotation, rotation.stage == .introduced, rotation.kinds.contains(.loginKey), cluster.spec.access.sshPublicKeys.isEmpty
        else { return nil }
        return "earlier copies of the store will no longer be able to log in, and access.sshPublicKeys is empty: "
            + "add a key of yours there first, or copy the store again as soon as this is done"
    }
}
