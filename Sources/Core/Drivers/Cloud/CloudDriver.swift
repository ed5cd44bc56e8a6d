import Bootstrap
public import ClusterModel
import PKI

/// Performs the steps that change cloud resources: the network, machines and routes.
public struct CloudDriver: Driver {
    private let cloud: any Cloud
    private let secretsCache: SecretsCache
    private let assets: @Sendable (String, Architecture) throws -> any AssetSource
    /// The name of the state store, which every resource is tagged with.
    private let store: String
    private let storeID: String?
    /// Serializes writes to the network's tags, so that an older high-water mark never overwrites a newer one.
    private let networkTags = WorkQueue()
    /// The machines that this run will create.
    private let unintended: UnintendedMachines
    /// The replacement machines that this run will create, keyed by the machine they replace.
    private let successors: [String: DesiredMachine]
    private let intents = WorkQueue()

    public init(
        cloud: any Cloud, secretsCache: SecretsCache, assets: @escaping @Sendable (String, Architecture) throws -> any AssetSource,
        store: String,
        storeID: String? = nil, machines: [DesiredMachine] = []
    ) {
        self.cloud = cloud
        self.secretsCache = secretsCache
        self.assets = assets
        self.store = store
        self.storeID = storeID
        unintended = UnintendedMachines(machines)
        successors = Dictionary(machines.compactMap { new in new.replaces.map { ($0, new) } }, uniquingKeysWith: { first, _ in first })
    }

    public func perform(_ step: Step, in context: StepContext) async throws -> StepOutcome {
        let state = await context.state()
        let cluster = state.identity
        if step.guards.contains(.ownership) { try await checkOwnership(step, state: state) }
        guard case .cloud(let action) = step.action else { throw step.wrongDriverError(to: .cloud) }
        switch action {
        case .ensureNetwork(let cidr, let podCIDR, let serviceCIDR):
            return try await ensureNetwork(networkRequest(cidr, podCIDR, serviceCIDR, state: state), context: context)
        case .replacePolicies:
            let ranges = state.desired.spec.network
            var request = networkRequest(state.network?.cidr, ranges.podCIDR, ranges.serviceCIDR, state: state)
            request.replacesPolicies = true
            return try await ensureNetwork(request, context: context)
        case .createMachine(let definition):
            if definition.market == .spot || hasOtherTypes(definition, in: state.desired.spec) {
                return try await createMachineOfAnyType(definition, cluster: cluster, context: context)
            }
            return try await createMachine(definition, cluster: cluster, context: context)
        case .startMachine: return try await PowerSteps(cloud: cloud, context: context, name: step.address.name).start()
        case .stopMachine: return try await PowerSteps(cloud: cloud, context: context, name: step.address.name).stop()
        case .resizeMachine(let instanceType):
            return try await PowerSteps(cloud: cloud, context: context, name: step.address.name).resize(to: instanceType)
        case .deleteMachine:
            try await cloud.deleteMachine(cluster, name: step.address.name)
            try await intendSuccessor(of: step.address.name, spec: state.desired.spec, context: context)
            if let change = try await deletion(of: step.address.name, state: state) { try await context.record(change) }
            return .changed
        case .setRoute(let podCIDR, let machine):
            try await cloud.setRoute(cluster, podCIDR: podCIDR, machine: machine)
            return .changed
        case .deleteRoute(let podCIDR):
            try await cloud.deleteRoute(cluster, podCIDR: podCIDR)
            return .changed
        case .deleteNetwork:
            try await cloud.deleteNetwork(cluster)
            if state.network != nil { try await context.record(.network(nil)) }
            return .changed
        case .publishIssuer:
            return try await IssuerSteps(cloud: cloud, context: context).publish(try await secretsCache.secrets())
        case .withdrawIssuers(let providers, let stores):
            return try await IssuerSteps(cloud: cloud, context: context).withdraw(providers: providers, stores: stores)
        case .deleteVolume:
            try await cloud.volumeService?.deleteVolume(cluster, id: step.address.name)
            return .changed
        }
    }

    /// Returns the change that records a deleted machine, or nil if the state doesn't know it.
    private func deletion(of name: String, state: ClusterState) async throws -> StateChange? {
        guard let entry = state.machines[name] ?? state.removedHosts.first(where: { $0.machine.name == name })?.machine else { return nil }
        guard entry.host != nil, entry.address != nil, !state.deleting, let hosts = cloud.services.existingHosts else {
            return .machineGone(name: name)
        }
        guard await hosts.keepsData(of: name, in: state.identity) else { return .hostLeft(HostRecord(entry, .cleaned)) }
        return .hostLeft(HostRecord(entry, .removed, keys: try await secretsCache.secrets().keyIDs(on: entry.role)))
    }

    private func tags(_ cluster: ClusterIdentity) -> [String: String] {
        var tags = [Tag.cluster: cluster.name, Tag.clusterUID: cluster.uid, Tag.store: store]
        tags[Tag.storeID] = storeID
        return tags
    }

    private func networkRequest(_ cidr: IPv4CIDR?, _ podCIDR: IPv4CIDR, _ serviceCIDR: IPv4CIDR, state: ClusterState) -> NetworkRequest {
        var tags = tags(state.identity)
        if state.desired.spec.deletionProtection { tags[Tag.deletionProtection] = "true" }
        return NetworkRequest(
            cluster: state.identity, cidr: cidr, podCIDR: podCIDR, serviceCIDR: serviceCIDR, tags: tags,
            spec: state.networkSpec(state.desired.spec))
    }

    private func ensureNetwork(_ request: NetworkRequest, context: StepContext) async throws -> StepOutcome {
        let record = try await cloud.ensureNetwork(request)
        if await context.state().network != record { try await context.record(.network(record)) }
        return .changed
    }

    func createMachine(_ definition: DesiredMachine, cluster: ClusterIdentity, context: StepContext) async throws -> StepOutcome {
        let secrets = try await secretsCache.secrets()
        let hostKey = secrets.hostKey(for: definition.name)
        let spec = await context.state().desired.spec
        let make = try await make(definition, spec, cluster: cluster, context: context)
        let entry = entry(definition, make, cluster: cluster, hostKey: hostKey.fingerprint)
        let token = entry.token
        // Record the intent before calling the cloud, so that the machine is known to be ours whatever happens next.
        try await intents.run {
            try await intend(definition.pool, below: definition.ordinal, context: context)
            if await context.state().machines[definition.name] != entry { try await context.record(.machineIntended(entry)) }
        }
        try await networkTags.run { [cloud] in
            let highWater = await context.state().highWater[definition.pool] ?? definition.ordinal
            try await cloud.tagNetwork(cluster, tags: [Tag.highWaterPrefix + definition.pool: "\(highWater)"])
        }
        var tags = tags(cluster)
        tags[Tag.pool] = definition.pool
        tags[Tag.role] = definition.role.rawValue
        tags[Tag.token] = token
        tags[Tag.podCIDR] = "\(definition.podCIDR)"
        tags[Tag.hostKey] = hostKey.fingerprint
        tags.merge(make?.tags ?? [:]) { _, new in new }
        let (binaries, notes) = try await RunContext.waiting { try await self.binaries(for: definition, spec) }
        var request = MachineRequest(
            cluster: cluster, definition: definition, token: token, tags: tags, hostKey: hostKey.privateKeyFile,
            authorizedKeys: secrets.authorizedKeys(comment: "slipway-\(cluster.name)") + spec.access.sshPublicKeys,
            toolsCheck: definition.role.isNodeRole
                ? RequiredTools.check(
                    for: definition.role, version: definition.version ?? spec.kubernetesVersion, sharesAPIAddress: cloud.sharesAPIAddress)
                : nil, wantedFiles: binaries, markerFiles: notes, cloud: spec.cloud.applying(make))
        request.poolTags = spec.group(definition.pool)?.tags ?? [:]
        request.hasOtherTypes = hasOtherTypes(definition, in: spec)
        request.proxy = await context.state().proxy
        let record = try await cloud.createMachine(request)
        if definition.host != nil, let own = record.tags[Tag.hostKey] {
            try await context.record(.hostKeyPinned(name: definition.name, fingerprint: own))
        }
        try await context.record(.machineMade(record))
        return .changed
    }

    /// Records intents for the pool's lower ordinals first, regardless of which step runs first. A gap below the highest ordinal would make
    /// a resumed run choose different names. Must be called on the `intents` queue.
    private func intend(_ pool: String, below ordinal: Int, context: StepContext) async throws {
        let secrets = try await secretsCache.secrets()
        let state = await context.state()
        let earlier = await unintended.of(pool, below: ordinal, state: state)
        guard !earlier.isEmpty else { return }
        let ranges = Set(state.machines.values.lazy.map(\.definition.podCIDR))
        for definition in earlier {
            // This machine has to wait until the current owner of its pod range is deleted.
            guard !ranges.contains(definition.podCIDR) else { continue }
            let hostKey = secrets.hostKey(for: definition.name)
            try await context.record(
                .machineIntended(
                    entry(
                        definition, state.desired.spec.template(of: definition.pool), cluster: state.identity, hostKey: hostKey.fingerprint)
                ))
        }
    }

    /// Records the replacement before the old machine leaves the state, because an autoscaled pool takes its size from the state.
    private func intendSuccessor(of name: String, spec: ClusterSpec, context: StepContext) async throws {
        guard let successor = successors[name],
            spec.pools.contains(where: { $0.name == successor.pool && $0.scales })
        else { return }
        try await intents.run { try await intend(successor.pool, below: successor.ordinal + 1, context: context) }
    }

    /// Returns the spec's machine configuration, unless an earlier run created the machine with a different one and failed to record it.
    private func make(
        _ definition: DesiredMachine, _ spec: ClusterSpec, cluster: ClusterIdentity, context: StepContext
    ) async throws -> MachineTemplate? {
        let name = definition.name
        let wanted = spec.template(of: definition.pool)
        guard let intended = await context.state().machines[name]?.make, intended != wanted else { return wanted }
        return try await cloud.tags(cluster, machine: name).flatMap { MachineTemplate(tags: $0) } ?? wanted
    }

    private func binaries(
        for definition: DesiredMachine, _ spec: ClusterSpec
    ) async throws -> (files: [String: AssetFile], notes: [String: String]) {
        // Only a local disk can be populated before the first boot. Other machines download their binaries or receive them later.
        guard cloud.provider.traits.sharesHost else { return ([:], [:]) }
        guard definition.role.isNodeRole, let version = definition.version ?? spec.kubernetesVersion else { return ([:], [:]) }
        let source = try assets(spec.assets.source, try await cloud.architecture(of: definition.instanceType))
        var files: [String: AssetFile] = [:]
        let binaries = try NodeBinaries(for: definition.role, version, of: spec)
        for binary in binaries.all { files[binary.path] = try await source.binary(binary) }
        return (files, [NodePaths.binariesVersion: binaries.versionFileText])
    }

    private func entry(_ definition: DesiredMachine, _ make: MachineTemplate?, cluster: ClusterIdentity, hostKey: String) -> MachineEntry {
        var entry = MachineEntry(
            definition, make: make, token: cluster.token(of: definition.name), hostKeyFingerprint: definition.host == nil ? hostKey : nil)
        if definition.role.isNodeRole { entry.isNew = true }
        return entry
    }

    /// Verifies the ownership tag again right before a resource is destroyed.
    private func checkOwnership(_ step: Step, state: ClusterState) async throws {
        let tags = try await cloud.tags(state.identity, machine: step.address.kind == .machine ? step.address.name : nil)
        guard let tags, tags[Tag.clusterUID] != state.uid else { return }
        throw SlipwayError(
            .refused, at: step.address, doing: "checking who owns it",
            cause: "its tag \(Tag.clusterUID) is \(tags[Tag.clusterUID] ?? "absent"), not \(state.uid)",
            hint: "the resource belongs to someone else and is left alone")
    }
}

/// The planned machines that aren't in the state yet.
private actor UnintendedMachines {
    private var byPool: [String: ArraySlice<DesiredMachine>]

    init(_ machines: [DesiredMachine]) {
        byPool = Dictionary(grouping: machines, by: \.pool).mapValues { $0.sorted { $0.ordinal < $1.ordinal }[...] }
    }

    func of(_ pool: String, below ordinal: Int, state: ClusterState) -> [DesiredMachine] {
        byPool[pool] = byPool[pool]?.drop { state.machines[$0.name] != nil }
        return byPool[pool]?.prefix { $0.ordinal < ordinal }.filter { state.machines[$0.name] == nil } ?? []
    }
}
