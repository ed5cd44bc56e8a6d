import ClusterModel
import Foundation
public import Planning
import Synchronization

/// Connects cluster-autoscaler to a cluster's keeper. Responds from memory, and wakes the keeper on a scale request.
public final class PoolScaler: Sendable {
    private struct Memory: Sendable {
        var state: ClusterState?
        var status: KeeperStatus?
        var pools: [String: ScaledPool] = [:]
        var hardware: [String: Hardware] = [:]
        var wakeSignal = Interrupt()
        /// Pools with a scale request that arrived after the keeper's round began, so the round's verdict doesn't apply to it.
        var unseen: Set<String> = []
        var lastCall: Date?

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
    private let now: @Sendable () -> Date

    init(stop: Interrupt = Interrupt(), now: @escaping @Sendable () -> Date = { Date() }) {
        self.stop = stop
        self.now = now
    }

    // MARK: For the autoscaler

    /// The pools, sorted by name.
    public var pools: [ScaledPool] { memory.withLock { $0.pools }.values.sorted { $0.spec.name < $1.spec.name } }

    /// The autoscaler calls this at the start of each loop.
    /// - Throws: `.tryAgain` while the autoscaler should do nothing, because it drains nodes before it requests their removal.
    public func checkKeeperIsActive() throws {
        let time = now()
        memory.withLock { $0.lastCall = time }
        try checkNotStopping()
        let status = memory.withLock { $0.status }
        let absent: [KeeperStatus.Phase] = [.paused, .stopped, .standingBy, .ended]
        guard absent.contains(status?.phase ?? .ended) else { return }
        throw SlipwayError(.tryAgain, doing: "asking the keeper", cause: status?.text.text ?? "it has not checked the cluster yet")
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
            pool.obstacles.growth = nil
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

    /// When the autoscaler last began a loop.
    var lastCall: Date? { memory.withLock { $0.lastCall } }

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
        memory.withLock { $0.status = status }
        // The scale requests would be stale by the time this keeper is active again.
        if status.phase == .standingBy { forgetPools() }
    }

    func forgetPools() { memory.withLock { $0.pools = [:] } }

    /// - Parameter obstacles: Returns the obstacles of the pool with this name.
    func track(obstacles: (String) -> PoolObstacles) {
        memory.withLock { memory in
            for name in Array(memory.pools.keys) {
                var own = obstacles(name)
                if memory.unseen.contains(name) { own.growth = nil }
                memory.pools[name]?.obstacles = own
            }
        }
    }

    /// Drops the requests to remove these machines.
    func keep(_ machines: [String]) {
        memory.withLock { memory in
            for name in Array(memory.pools.keys) { memory.pools[name]?.keep(machines) }
        }
    }

    func begin(_ repair: KeeperRepair) { track(repair, failure: nil) }

    func fail(_ repair: KeeperRepair, because error: SlipwayError) {
        track(repair, failure: ScaledPool.Failure("\(error)", lacksCapacity: error.lacksCapacity))
    }

    private func track(_ repair: KeeperRepair, failure: ScaledPool.Failure?) {
        memory.withLock { $0.pools[repair.pool]?.track(repair, failure: failure) }
    }

    /// Queries the cloud once per instance type. A failure blocks no repair, and the next round tries again.
    func loadInstanceTypes(of state: ClusterState, by context: OperationContext) async {
        let known = memory.withLock { $0.hardware }
        let missing = Set(state.desired.spec.pools.filter(\.scales).map(\.instanceType)).subtracting(known.keys)
        guard !missing.isEmpty, let found = try? await context.infrastructure(state.place).cloud.hardware(of: missing) else { return }
        memory.withLock { $0.hardware.merge(found) { $1 } }
    }
}
