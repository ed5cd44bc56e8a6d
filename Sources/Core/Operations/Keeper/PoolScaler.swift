import ClusterModel
public import Planning
import Synchronization

/// Connects cluster-autoscaler to a cluster's keeper. Responds from memory, and wakes the keeper on a scale request.
public final class PoolScaler: Sendable {
    private struct Hardware: Sendable {
        var type: InstanceType
        var architecture: Architecture
    }

    private struct Memory: Sendable {
        var state: ClusterState?
        var status: KeeperStatus?
        var pools: [String: ScaledPool] = [:]
        var hardware: [String: Hardware] = [:]
        var wakeSignal = Interrupt()
        /// Pools with a scale request that arrived after the keeper's round began, so the round's verdict doesn't apply to it.
        var unseen: Set<String> = []

        mutating func track(_ state: ClusterState, history: KeeperHistory) {
            let before: [String: ScaledPool] = state.uid == self.state?.uid ? pools : [:]
            self.state = state
            pools = [:]
            for spec in state.desired.spec.pools where spec.scales {
                var pool = before[spec.name] ?? ScaledPool(spec)
                pool.track(spec, of: state, leaving: history.leaving)
                if before[spec.name] == nil { pool.recall(history) }
                pools[spec.name] = pool
            }
        }
    }

    private let memory = Mutex(Memory())

    private let stop: Interrupt

    init(stop: Interrupt = Interrupt()) { self.stop = stop }

    // MARK: For the autoscaler

    /// The pools, sorted by name.
    public var pools: [ScaledPool] { memory.withLock { $0.pools }.values.sorted { $0.spec.name < $1.spec.name } }

    /// - Throws: `.tryAgain` while the autoscaler should do nothing, because it drains nodes before it requests their removal.
    public func checkKeeperIsActive() throws {
        try checkNotStopping()
        let status = memory.withLock { $0.status }
        let absent: [KeeperStatus.Phase] = [.paused, .stopped, .standingBy, .ended]
        guard absent.contains(status?.phase ?? .ended) else { return }
        throw SlipwayError(.tryAgain, doing: "asking the keeper", cause: status?.text ?? "it has not checked the cluster yet")
    }

    /// - Throws: `.notFound`.
    public func pool(_ name: String) throws -> ScaledPool {
        guard let pool = memory.withLock({ $0.pools[name] }) else { throw Self.unknown(name) }
        return pool
    }

    /// Refuses requests during shutdown. Running steps may take minutes to finish, and a request accepted meanwhile would be lost.
    private func checkNotStopping() throws {
        if stop.isRequested { throw SlipwayError(.tryAgain, doing: "asking the keeper", cause: "it is shutting down") }
    }

    /// - Throws: `.notFound`; `.tryAgain` once the keeper is stopping; any error from `change`.
    public func requestChange(_ name: String, _ change: (inout ScaledPool) throws -> Void) throws {
        try checkNotStopping()
        try memory.withLock { memory in
            guard var pool = memory.pools[name] else { throw Self.unknown(name) }
            try change(&pool)
            // The keeper reports the blocker again if it still applies.
            pool.obstacle = nil
            memory.unseen.insert(name)
            memory.pools[name] = pool
        }
        wakeKeeper()
    }

    /// - Throws: `.notFound`; `.tryAgain` until the cloud has described the instance type.
    public func template(of name: String) throws -> TemplateNode {
        let spec = try pool(name).spec
        let known = memory.withLock { $0 }
        guard let cluster = known.state?.desired, let version = cluster.spec.kubernetesVersion,
            let hardware = known.hardware[spec.instanceType]
        else { throw SlipwayError(.tryAgain, doing: "describing pool \(name)", cause: "the cloud has not described \(spec.instanceType)") }
        return TemplateNode(spec, of: cluster, version: version, type: hardware.type, architecture: hardware.architecture)
    }

    private static func unknown(_ name: String) -> SlipwayError {
        SlipwayError(.notFound, doing: "scaling", cause: "there is no pool \(TerminalText.quoted(name)) with a max")
    }

    // MARK: For the keeper

    var scaleRequests: [KeeperRepair] { pools.flatMap(\.scaleRequests) }

    /// Returns a new interrupt that the next scale request triggers.
    func newWakeSignal() -> Interrupt {
        let wakeSignal = Interrupt()
        memory.withLock { $0.wakeSignal = wakeSignal }
        return wakeSignal
    }

    func beginRound() { memory.withLock { $0.unseen = [] } }

    func wakeKeeper() { memory.withLock { $0.wakeSignal }.request() }

    func track(_ state: ClusterState, history: KeeperHistory) { memory.withLock { $0.track(state, history: history) } }

    /// Applies a newer state during a pass. Two tasks deliver states, and an older one would bring back a deleted machine.
    func follow(_ state: ClusterState?) {
        memory.withLock { memory in
            guard let state, let known = memory.state, state.serial > known.serial else { return }
            memory.track(state, history: KeeperHistory())
        }
    }

    func track(_ status: KeeperStatus) {
        let obstacle: String? = status.phase == .held || status.phase == .needsPerson ? status.text : nil
        memory.withLock { memory in
            memory.status = status
            // The scale requests would be stale by the time this keeper is active again.
            if status.phase == .standingBy { memory.pools = [:] }
            for name in Set(memory.pools.keys).subtracting(memory.unseen) { memory.pools[name]?.obstacle = obstacle }
        }
    }

    func begin(_ repair: KeeperRepair) { track(repair, failure: nil) }

    func fail(_ repair: KeeperRepair, because error: SlipwayError) {
        track(repair, failure: ScaledPool.Failure("\(error)", lacksCapacity: error.lacksCapacity))
    }

    private func track(_ repair: KeeperRepair, failure: ScaledPool.Failure?) {
        memory.withLock { memory in
            guard var pool = memory.pools[repair.pool] else { return }
            pool.track(repair, failure: failure)
            memory.pools[repair.pool] = pool
        }
    }

    /// Queries the cloud once per instance type. A failure blocks no repair, and the next round tries again.
    func loadInstanceTypes(of state: ClusterState, by context: OperationContext) async {
        let known = memory.withLock { $0.hardware }
        let missing = Set(state.desired.spec.pools.filter(\.scales).map(\.instanceType)).subtracting(known.keys)
        guard !missing.isEmpty, let cloud = try? context.infrastructure(state.place).cloud, let offers = try? await cloud.instanceTypes()
        else { return }
        for offer in offers where missing.contains(offer.type.name) {
            guard let architecture = try? await cloud.architecture(of: offer.type.name) else { continue }
            memory.withLock { $0.hardware[offer.type.name] = Hardware(type: offer.type, architecture: architecture) }
        }
    }
}

/// Serves a scaler to cluster-autoscaler while it has pools. A standby keeper has none, and leaves the socket to the active one.
struct AutoscalerListener {
    let cluster: String
    let scaler: PoolScaler
    let keeper: Keeper
    var close: (@Sendable () async -> Void)?
    var lastMessage = ""

    mutating func open() async {
        if scaler.pools.isEmpty {
            await close?()
            close = nil
            lastMessage = ""
        }
        guard close == nil, let listen = keeper.listen, !scaler.pools.isEmpty else { return }
        var update = "answering cluster-autoscaler"
        do {
            close = try await listen(cluster, scaler)
        } catch {
            let failure = SlipwayError(wrapping: error, doing: "listening for cluster-autoscaler")
            update = "\(failure)" + (failure.hint.map { "; \($0)" } ?? "")
        }
        if update != lastMessage { keeper.say(update, of: cluster) }
        lastMessage = update
    }
}
