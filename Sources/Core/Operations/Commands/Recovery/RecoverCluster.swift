import Bootstrap
public import ClusterModel
import Foundation
import PKI
import Planning
import StateStore

/// Rebuilds a cluster's state, its secrets or both, if the store has lost them or has an outdated copy.
///
/// The cloud's tags list the machines and show whether etcd was initialised. Control plane nodes keep the spec and secrets, readable only
/// by root. They are reached with the cluster's SSH key if the store still has it and they accept it, or else with the operator's key.
/// Nodes and etcd members reveal machines that no longer exist. Only the store is changed, and nothing is guessed.
public struct RecoverCluster: Sendable {
    /// Added to the serial, because a bundle predates the last state and the new serial must exceed every earlier one.
    private static let serialGap = 1000
    /// How long restarted machines may take to respond, and after that their API.
    private static let startupTimeout: Duration = .seconds(120)

    private let context: OperationContext
    private let request: RecoveryRequest

    public init(_ context: OperationContext, _ request: RecoveryRequest) {
        self.context = context
        self.request = request
    }

    /// Recovers the cluster. Does nothing if the store is complete and current.
    /// - Parameter spec: the spec to use if no control plane node has one.
    /// - Throws: `.notFound` if the cloud doesn't have the cluster either; `.refused` if there are neither secrets nor an SSH key, or if no
    ///   control plane machine is reachable.
    public func callAsFunction(_ name: String, spec: Cluster? = nil) async throws {
        let isLost = try await isLost(name)
        if let uid = request.uid, let stored = try? await context.store.readState(name), stored.uid != uid {
            throw SlipwayError(
                .exists, at: Address(.cluster, name), doing: "recovering the cluster",
                cause: "the store has another cluster of this name (\(stored.uid))", hint: "recover \(uid) into another store, with --state"
            )
        }
        if !isLost, try await !isOlder(name, spec: spec) { return }
        try await context.locked(name, "recover") { session in
            guard let state = await session.state else { return try await recoverState(of: name, spec: spec, into: session) }
            let secrets = try await session.secrets()
            if secrets == nil, state.dependsOnSecrets { return try await recoverSecrets(of: state, into: session) }
            // Another process may have recovered the cluster while this one waited for the lock.
            guard await isOlder(state, secrets, spec: spec) else { return }
            var spec = spec
            if let given = spec { spec = try await context.identifyingMovedHosts(in: given, state: state) }
            try await recoverState(of: name, spec: spec, after: state, into: session)
        }
    }

    private func isOlder(_ name: String, spec: Cluster?) async throws -> Bool {
        guard let state = try await context.store.readState(name) else { return false }
        let secrets = try? await context.store.readSecrets(name)
        // A copy from before the first run has no secrets yet.
        guard secrets != nil || !state.dependsOnSecrets else { return false }
        return await isOlder(state, secrets, spec: spec)
    }

    /// Returns whether the cluster is ahead of this state. Returns false if it is unreachable; later steps report that error.
    private func isOlder(_ state: ClusterState, _ secrets: [String: Secret]?, spec: Cluster?) async -> Bool {
        guard !state.deleting, state.movingTo == nil, let place = try? await context.place(of: state, following: spec?.spec.place),
            let infrastructure = try? context.infrastructure(place)
        else { return false }
        let mark = try? secrets.map { try ClusterSecrets(decoding: $0).mark }
        let clients = ClusterClients(infrastructure, secrets: secrets, run: context.run)
        guard let seen = try? await clients.closing(after: { try await clients.observe(state) }) else { return false }
        return (try? await Admission(context).checkAge(state, secrets: mark, seen: seen)) == nil
    }

    private func isLost(_ name: String) async throws -> Bool {
        do {
            guard let state = try await context.store.readState(name) else { return true }
            guard state.dependsOnSecrets else { return false }
        } catch let error as SlipwayError where error.code == .notFound {
            return true
        }
        do {
            return try await context.store.readSecrets(name) == nil
        } catch {
            // The secrets exist but can't be read. The step that needs them reports the error.
            return false
        }
    }

    // MARK: The state

    /// - Parameter old: the outdated state, or nil if the state is lost.
    private func recoverState(of name: String, spec: Cluster?, after old: ClusterState? = nil, into session: any StateSession) async throws
    {
        let (cluster, open) =
            if let old { (old.identity, try context.infrastructure(RecoveryPlace(old, given: spec).first)) } else {
                try await find(name, spec: spec)
            }
        let fence = Fence(session, interrupt: context.interrupt)
        var infrastructure = open.behind(fence)
        let stored = try await knownSecrets(of: cluster, in: session)
        let identities = identities(stored, on: infrastructure.cloud)
        guard !identities.isEmpty else {
            throw Self.noKey(
                name, on: infrastructure.cloud, "the state and the secrets are lost, and there is no SSH key that its machines accept")
        }
        var survey = try await surveyControlPlane(cluster, infrastructure, identities: identities, known: stored)
        let bundle = newest(survey.answers)
        // If no control plane machine is left, the outdated state stands in for its bundle.
        let isAlone = old != nil && !survey.hasControlPlane
        let hasOlderSpec = if let old { try await Admission(context).hasOlderSpec(old, seen: survey.seen) } else { false }
        if bundle == nil, !isAlone {
            try refuse(
                cluster, survey, on: infrastructure.cloud, spec: spec ?? (hasOlderSpec ? nil : old?.desired), hasSecrets: stored != nil)
        }
        // Edits that were never applied may have raised the older copy's serial above the bundle's.
        let isBundleNewer = bundle.map { hasOlderSpec || $0.serial > old?.serial ?? -1 } ?? false
        let given = try hasOlderSpec && !isBundleNewer ? old.flatMap { try spec?.merged(with: $0.desired) } : old == nil ? spec : nil
        guard var secrets = try newestSecrets(survey.answers, stored, prefersBundles: old != nil && isBundleNewer),
            var desired = isBundleNewer ? bundle?.desired : given ?? old?.desired
        else {
            throw SlipwayError(.bug, doing: "rebuilding the state", cause: "the secrets or the spec are missing")
        }
        let isSpecLost = hasOlderSpec && !isBundleNewer && given == nil
        if isSpecLost, survey.seen.network?.tags[Tag.deletionProtection] == "true" { desired.spec.deletionProtection = true }
        guard desired.spec.kubernetesVersion != nil else {
            throw SlipwayError(
                .refused, at: Address(.cluster, name), doing: "recovering the cluster",
                cause: "the spec that was given does not name the Kubernetes version that its machines run",
                hint: "add spec.kubernetesVersion to it")
        }
        let place: RecoveryPlace = if let old { RecoveryPlace(old, given: spec) } else { RecoveryPlace(spec ?? desired) }
        if let wider = place.widened(by: desired) {
            infrastructure = try context.infrastructure(wider).behind(fence)
            survey.seen = try await infrastructure.cloud.observe(cluster)
        }
        var rebuilt = try StateRebuild(
            cluster, lineage: old?.lineage ?? bundle?.lineage ?? UUID().uuidString.lowercased(),
            serial: max(bundle?.serial ?? 0, old?.serial ?? 0, survey.seen.appliedSerial ?? 0) + Self.serialGap, desired: desired,
            cloud: survey.seen)
        if let old, !survey.hasMarks(on: infrastructure.cloud) { rebuilt.keepMarks(of: old) }
        let warning = try await addLost(to: &rebuilt, infrastructure: infrastructure, secrets: &secrets, survey)
        try rebuilt.checkWorkers()
        if warning != nil || isAlone, let strict = place.strict {
            // A machine on an unreachable host is known only by its node. Without the API, every listed host must therefore respond.
            _ = try await context.infrastructure(strict).cloud.observe(cluster)
        }
        if infrastructure.cloud.provider.traits.listsHosts { warnOfSilentControlPlane(in: rebuilt.state, seen: survey.seen) }
        var state = rebuilt.state
        if let recorded = old?.issuers {
            // No machine knows where issuers were published.
            var entry = state.issuerRecord
            entry.providers = recorded.providers + entry.providers.filter { !recorded.providers.contains($0) }
            entry.stores = recorded.stores
            state.issuers = entry
        }
        // The cluster's tags were found in this account.
        state.account = try await infrastructure.cloud.checks.account()
        context.reportIfCreated(try await session.rebuild(state, secrets: secrets.encoded()))
        // An older copy of the store doesn't know what was applied last.
        try await session.note(
            .stateRebuilt(appliedSerial: survey.seen.appliedSerial ?? 0, knowsAppliedSpec: !isBundleNewer && !hasOlderSpec),
            in: context.store)
        var text = "rebuilt the state of cluster \(name): \(rebuilt.state.machines.count) machines by their tags"
        let taken = [isBundleNewer ? "the spec" : nil, stored?.versionID == secrets.versionID ? nil : "the secrets"].compactMap(\.self)
            .joined(separator: " and ")
        if !taken.isEmpty { text += ", \(taken) from its control plane" }
        if !isBundleNewer { text += ", the spec as \(given == nil ? "it was stored" : "given")" }
        if isSpecLost { text += "; a newer spec was applied and is lost, so check the next plan before you apply it" }
        if !rebuilt.lost.isEmpty { text += "; lost, and to be replaced by update: \(rebuilt.lost.joined(separator: ", "))" }
        // A bundle keeps the last stage of a rotation that has ended.
        let rotation: Advice? =
            secrets.rotation == nil ? nil : "a key rotation may be unfinished: \(slipway: "rotate cluster \(name) --yes") finishes it"
        let lines: [String] = [text] + rebuilt.warnings + [warning].compactMap(\.self)
        await say(lines.map(Advice.init(text:)) + [rotation].compactMap(\.self), log: session)
        if isBundleNewer {
            await context.showDifferences(of: desired, stored: old?.desired, given: spec)
        }
    }

    /// Hosts that were removed while they were down don't know that, and describe the cluster as it was then.
    private func warnOfSilentControlPlane(in state: ClusterState, seen: CloudObservation) {
        let responding = Set(seen.machines.map(\.name))
        let silent = state.machines.controlPlane.filter { !responding.contains($0.name) }.compactMap { $0.host?.address }.sorted()
        guard !silent.isEmpty else { return }
        context.say(
            "warning: recovered without \(silent.map(\.description).joined(separator: " and ")); if the other control plane hosts were "
                + "removed earlier, this is their outdated cluster: turn them off, and recover again before you change anything")
    }

    /// Adds the machines that survive only as nodes or etcd members.
    /// - Returns: a warning about anything that couldn't be queried.
    private func addLost(
        to rebuilt: inout StateRebuild, infrastructure: Infrastructure, secrets: inout ClusterSecrets, _ survey: ControlPlaneSurvey
    ) async throws -> String? {
        guard case .initialised = rebuilt.state.etcd else { return nil }
        let clients = ClusterClients(infrastructure, secrets: secrets.encoded(), run: context.run)
        let state = rebuilt.state
        let seen = try await clients.closing { () -> Observation? in
            if survey.isWaking {
                let awake = try await context.run.poll(every: .seconds(2), for: Self.startupTimeout) { () -> Observation? in
                    let seen = try? await clients.observe(state)
                    return seen?.cluster.api.status == .ready ? seen : nil
                }
                if let awake { return awake }
            }
            do {
                return try await clients.observe(state)
            } catch let error as CancellationError {
                // Store nothing after an interrupt, because the state would be incomplete.
                throw error
            } catch {
                return nil
            }
        }
        guard let seen else { return "the nodes and etcd members could not be listed" }
        secrets = try follow(secrets, seen.hosts, survey)
        rebuilt.add(seen)
        return seen.cluster.api.status == .ready ? nil : "the API does not answer, so nodes of deleted machines were not found"
    }

    // MARK: The secrets

    /// Returns the most recently rotated secrets, out of the store's and those on the control plane nodes.
    /// - Parameter prefersBundles: whether bundles win if neither side was rotated later. Registry logins may still differ.
    private func newestSecrets(
        _ answers: [String: RecoveryBundleReader.ReadResult], _ stored: ClusterSecrets?, prefersBundles: Bool
    ) throws -> ClusterSecrets? {
        let kept = try bundles(answers).sorted { $0.serial > $1.serial }.map { try ClusterSecrets(decoding: $0.secrets) }
        let all = prefersBundles ? kept + [stored].compactMap(\.self) : [stored].compactMap(\.self) + kept
        let newest = all.dropFirst().reduce(all.first) { newest, next in newest.map { next.isNewer(than: $0) ? next : $0 } }
        // The spec may come from another copy than the keys do. The next update drops the objects that it doesn't need.
        return all.reduce(newest) { $0?.adding(manifests: $1.manifests) }
    }

    /// Returns the secrets, marked as successors of those on the machines.
    /// - Throws: `.refused` if a machine has newer secrets, and a control plane node that returned no bundle may hold them.
    private func follow(
        _ secrets: ClusterSecrets, _ hosts: [String: HostObservation], _ survey: ControlPlaneSurvey
    ) throws -> ClusterSecrets {
        let known = hosts.values.compactMap(\.facts?.secrets) + [survey.seen.latestSecrets].compactMap(\.self)
        let later = known.filter(secrets.mark.isBehind).max { $0.generation < $1.generation }
        guard let later else { return secrets }
        // A rotation was interrupted after it updated a machine's files, but before it updated the bundle.
        let next = secrets.advanced(now: context.run.now())
        if next.mark == later { return next }
        // Each stage ends by updating every bundle. So if there is one, the missing keys are those of a first stage, which nothing uses.
        let areUnused = !bundles(survey.answers).isEmpty
        let silent = survey.seen.machines.filter { machine in
            guard machine.role == .controlPlane, machine.status != .terminated else { return false }
            return switch survey.answers[machine.name] {
            case .bundle: false
            case .without: !areUnused
            case .silent, .locked, nil: true
            }
        }.map(\.name).sorted()
        guard silent.isEmpty else {
            throw SlipwayError(
                .refused, at: Address(.secrets, survey.cluster.name), doing: "recovering the secrets",
                cause:
                    "machines have newer keys and certificate authorities than the store, "
                    + "and \(silent.joined(separator: ", ")) cannot provide them",
                hint: "bring back a control plane machine, then run the same command again; or use a newer copy of the store")
        }
        context.say("the latest keys and certificate authorities no longer exist anywhere: using those that were found")
        return secrets.following(later)
    }

    /// Returns the store's secrets or, if they are lost, its spare copy or those of the newest backup. Unless it was rotated since, that
    /// SSH key still opens the machines, which hold the newer secrets.
    private func knownSecrets(of cluster: ClusterIdentity, in session: any StateSession) async throws -> ClusterSecrets? {
        if let stored = try await session.secrets() { return try ClusterSecrets(decoding: stored) }
        if await session.state?.uid == cluster.uid, let sealed = try await context.store.spareSecrets(cluster.name),
            let opened = try? await context.store.openSecrets(sealed, cluster: cluster.name)
        {
            return try ClusterSecrets(decoding: opened)
        }
        let backupStore = BackupStore(cluster.name, in: context.store)
        for record in try await backupStore.records(uid: cluster.uid).reversed() {
            guard let sealed = try await backupStore.secrets(of: record),
                let opened = try? await context.store.openSecrets(sealed, cluster: cluster.name)
            else { continue }
            return try ClusterSecrets(decoding: opened)
        }
        return nil
    }

    private func recoverSecrets(of state: ClusterState, into session: any StateSession) async throws {
        let infrastructure = try context.infrastructure(state.place).behind(Fence(session, interrupt: context.interrupt))
        let known = try await knownSecrets(of: state.identity, in: session)
        let identities = identities(known, on: infrastructure.cloud)
        guard !identities.isEmpty else {
            throw Self.noKey(state.name, on: infrastructure.cloud, "the secrets are lost, and there is no SSH key that its machines accept")
        }
        let survey = try await surveyControlPlane(state.identity, infrastructure, identities: identities, known: known)
        // Without a control plane, there is nothing newer to find, and a restore needs these secrets.
        if let known, !survey.hasControlPlane {
            context.reportIfCreated(try await session.saveSecrets(try follow(known, [:], survey).encoded()))
            return await say(["recovered the secrets of cluster \(state.name) from a copy in the store"], log: session)
        }
        guard let bundle = newest(survey.answers), let secrets = try newestSecrets(survey.answers, nil, prefersBundles: true) else {
            try refuse(state.identity, survey, on: infrastructure.cloud, spec: nil, hasSecrets: false)
            return
        }
        guard bundle.lineage == state.lineage else {
            throw SlipwayError(
                .refused, at: Address(.secrets, state.name), doing: "recovering the secrets",
                cause: "the state's lineage differs from the one in its machines' recovery bundles",
                hint: "move state.json and journal.jsonl away and run the same command again: the state is rebuilt, too")
        }
        context.reportIfCreated(try await session.saveSecrets(secrets.encoded()))
        await say(["recovered the secrets of cluster \(state.name) from its control plane"], log: session)
    }

    // MARK: Helpers

    /// Returns the SSH keys to try. User-provided hosts use their own login, whichever key is given.
    private func identities(_ secrets: ClusterSecrets?, on cloud: any Cloud) -> [Secret] {
        cloud.provider.traits.usesExistingHosts ? [Secret([])] : [secrets?.sshKey.privateKeyFile, request.sshKey].compactMap(\.self)
    }

    /// Finds the cluster by its tags.
    private func find(_ name: String, spec: Cluster?) async throws -> (ClusterIdentity, Infrastructure) {
        let lost = LostCluster(name: name, store: context.store, uid: request.uid, isRecovering: true)
        var clouds: [any Cloud] = []
        var unanswered: SlipwayError?
        let places = spec.map { [RecoveryPlace($0).first] } ?? request.places
        for place in places {
            do {
                let infrastructure = try context.infrastructure(place)
                if let found = try await lost.find(in: infrastructure.cloud) {
                    return (found.identity, infrastructure)
                }
                clouds.append(infrastructure.cloud)
            } catch let error as SlipwayError where error.code == .unreachable && places.count > 1 {
                context.say("\(place.provider.rawValue) could not be searched for the cluster: \(error.cause)")
                unanswered = error
            }
        }
        // The cluster may be on the cloud that didn't respond.
        if let unanswered { throw unanswered }
        throw try await lost.unknown(clouds, doing: "recovering the cluster")
    }

    /// The cloud's observation, and the result for each control plane node.
    private struct ControlPlaneSurvey {
        var cluster: ClusterIdentity
        var seen: CloudObservation
        var answers: [String: RecoveryBundleReader.ReadResult]
        /// Whether control plane nodes were just started, and need time to come up.
        var isWaking: Bool

        var hasControlPlane: Bool { seen.machines.contains { $0.role == .controlPlane && $0.status != .terminated } }

        /// Whether the network's marks could be read. Existing hosts keep them on the control plane.
        func hasMarks(on cloud: any Cloud) -> Bool { hasControlPlane || !cloud.provider.traits.listsHosts }
    }

    /// Reads the bundle of every running control plane node. Starts stopped ones first, if that is allowed.
    /// - Parameter identities: the SSH keys to try in order, because a rotation may have invalidated the first.
    /// - Parameter known: the store's secrets, which the bundles are verified with.
    private func surveyControlPlane(
        _ cluster: ClusterIdentity, _ infrastructure: Infrastructure, identities: [Secret], known: ClusterSecrets?
    ) async throws
        -> ControlPlaneSurvey
    {
        var seen = try await infrastructure.cloud.observe(cluster)
        let isWaking = request.mayStart ? try await wake(cluster, seen, infrastructure.cloud) : false
        if isWaking { seen = try await infrastructure.cloud.observe(cluster) }
        let controlPlane = seen.machines.filter { $0.role == .controlPlane && $0.status == .running }
        let reading = RecoveryBundleReader(
            cluster: cluster, hosts: infrastructure.hosts, identities: identities,
            hasOwnHostKeys: infrastructure.cloud.hostKeysAreSeeds || infrastructure.cloud.provider.traits.usesExistingHosts,
            known: known, bastion: seen.machines.first { $0.role == .bastion && $0.status == .running })
        var answers: [String: RecoveryBundleReader.ReadResult]?
        if isWaking {
            answers = try await context.run.poll(every: .seconds(2), for: Self.startupTimeout) {
                () -> [String: RecoveryBundleReader.ReadResult]? in
                let answers = await reading.answers(of: controlPlane)
                let isSilent = answers.values.allSatisfy { if case .silent = $0 { true } else { false } }
                return isSilent && !controlPlane.isEmpty ? nil : answers
            }
        }
        if answers == nil { answers = try await RunContext.waiting { await reading.answers(of: controlPlane) } }
        for (name, answer) in (answers ?? [:]).sorted(by: { $0.key < $1.key }) {
            if case .without(let why) = answer, why == RecoveryBundleReader.unverified { context.say("ignoring \(name): \(why)") }
        }
        return ControlPlaneSurvey(cluster: cluster, seen: seen, answers: answers ?? [:], isWaking: isWaking)
    }

    /// Brings up the network and starts stopped control plane nodes, as is needed after their host reboots. Returns whether it did
    /// anything.
    private func wake(_ cluster: ClusterIdentity, _ seen: CloudObservation, _ cloud: any Cloud) async throws -> Bool {
        guard let network = seen.network, let pods = IPv4CIDR(NetworkSpec.defaultPodCIDR),
            let services = IPv4CIDR(NetworkSpec.defaultServiceCIDR)
        else { return false }
        let stopped = seen.machines.filter { $0.role == .controlPlane && $0.status == .stopped }
        guard !network.isUp || !stopped.isEmpty else { return false }
        context.say("bringing up the network and the control plane of cluster \(cluster.name) to read its recovery bundle")
        // The network exists, so it keeps its own ranges whatever is requested.
        _ = try await cloud.ensureNetwork(
            NetworkRequest(cluster: cluster, cidr: network.record.cidr, podCIDR: pods, serviceCIDR: services, tags: [:]))
        for machine in stopped { _ = try await cloud.startMachine(cluster, name: machine.name) }
        return true
    }

    /// Returns the most recently written bundle.
    private func newest(_ answers: [String: RecoveryBundleReader.ReadResult]) -> RecoveryBundle? {
        bundles(answers).max { $0.serial < $1.serial }
    }

    private func bundles(_ answers: [String: RecoveryBundleReader.ReadResult]) -> [RecoveryBundle] {
        answers.sorted { $0.key < $1.key }.compactMap { answer -> RecoveryBundle? in
            if case .bundle(let bundle) = answer.value { bundle } else { nil }
        }
    }

    /// Throws an error that explains why recovery can't continue when no control plane node returned a bundle.
    /// - Parameters:
    ///   - hasSecrets: whether the store has the secrets. With those and a spec, no bundle is needed.
    private func refuse(_ cluster: ClusterIdentity, _ survey: ControlPlaneSurvey, on cloud: any Cloud, spec: Cluster?, hasSecrets: Bool)
        throws
    {
        let seen = survey.seen
        let answers = survey.answers
        let controlPlane = seen.machines.filter { $0.role == .controlPlane }
        let isInitialised = try NetworkMarks.etcd(seen.network?.tags ?? [:], of: cluster.name).isInitialised
        let isReached = answers.values.contains { if case .without = $0 { true } else { false } }
        if hasSecrets, spec != nil, isReached || !isInitialised && survey.hasMarks(on: cloud) { return }
        let each = controlPlane.map { controlPlaneNode in
            let why =
                switch answers[controlPlaneNode.name] {
                case .bundle: "it has one"
                case .without(let why), .silent(let why), .locked(let why): why
                case nil: "it is \(controlPlaneNode.status.rawValue)"
                }
            return "\(controlPlaneNode.name): \(why)"
        }
        let isStopped = controlPlane.contains { $0.status == .stopped } || seen.network?.isUp == false
        let isLocked = !isReached && answers.values.contains { if case .locked = $0 { true } else { false } }
        if isLocked, !hasSecrets {
            throw Self.noKey(cluster.name, on: cloud, "no control plane machine accepts the SSH key (\(each.joined(separator: "; ")))")
        }
        throw SlipwayError(
            .refused, at: Address(.cluster, cluster.name), doing: "recovering the cluster",
            cause: (isReached
                ? "no control plane machine has a usable recovery bundle" : "no control plane machine is reachable")
                + (each.isEmpty ? ": it has none" : " (\(each.joined(separator: "; ")))")
                + (isInitialised ? "; it was initialised once, and is never initialised again" : ""),
            hint: isLocked
                ? "their key was rotated since this store was copied: bring a newer copy of the store; or give the private key of one of "
                    + "access.sshPublicKeys: \(slipway: "update cluster \(cluster.name) --recover --ssh-key FILE")"
                : isStopped && !request.mayStart
                    ? "add --yes to bring up the network and start the control plane, so that it can be read"
                    : isReached && spec == nil && hasSecrets
                        ? "only the spec is missing, so pass the one that was applied last: "
                            + "\(slipway: "update cluster \(cluster.name) --recover -f FILE")"
                        : "bring the control plane back, or a copy of the store; otherwise the only option is: "
                            + LostCluster.deletion(of: cluster.name, on: cloud.provider))
    }

    private static func noKey(_ name: String, on cloud: any Cloud, _ cause: String) -> SlipwayError {
        SlipwayError(
            .refused, at: Address(.cluster, name), doing: "recovering the cluster", cause: cause,
            hint: "bring a copy of the store back; or give the private key of one of the spec's access.sshPublicKeys: "
                + "\(slipway: "update cluster \(name) --recover --ssh-key FILE"); "
                + "otherwise the only option is: \(LostCluster.deletion(of: name, on: cloud.provider))")
    }

    /// Prints the lines, and also writes them to a new run log.
    private func say(_ lines: [Advice], log session: any StateSession) async {
        for line in lines { context.say(line) }
        guard let log = try? await session.runLog(RunID.text("recover", at: context.run.now())) else { return }
        for line in lines { log.append(RunEvent(saying: context.run.secretFilter.hiding(line), at: context.run.now())) }
        await log.close()
    }
}
