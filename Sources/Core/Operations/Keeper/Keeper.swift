public import ClusterModel
import Foundation
public import StateStore
import Synchronization

/// Monitors and repairs a store's clusters until it is stopped, each in its own loop.
public struct Keeper: Sendable {
    /// The clients for one round. Each round gets new ones, because connections, credentials and resolved images go stale, and an interrupt
    /// fires only once.
    public struct ConnectionScope: Sendable {
        var context: OperationContext
        var close: @Sendable () async -> Void

        public init(_ context: OperationContext, close: @escaping @Sendable () async -> Void) {
            self.context = context
            self.close = close
        }
    }

    /// An open socket for cluster-autoscaler.
    public struct Listener: Sendable {
        /// Returns false once clients can no longer connect.
        var isReachable: @Sendable () -> Bool
        var close: @Sendable () async -> Void

        public init(isReachable: @escaping @Sendable () -> Bool, close: @escaping @Sendable () async -> Void) {
            self.isReachable = isReachable
            self.close = close
        }
    }

    public let board: KeeperBoard
    /// Starts serving a cluster's scaler to cluster-autoscaler.
    public var listen: (@Sendable (_ cluster: String, PoolScaler) async throws -> Listener)?
    /// Opens a connection to a cluster's scaler, and returns the client's socket. If nil, the autoscaler add-on isn't served.
    public var connect: (@Sendable (PoolScaler) async throws -> Int32)?
    /// Whether the keeper runs in its clusters' network, like one started by `spec.keeper`.
    public var isInside = false
    let store: any StateStore
    let run: RunContext
    /// Whether the keeper makes repairs. If false, it writes nothing and takes no lock.
    let acts: Bool
    let stop: Interrupt
    let emit: @Sendable (RunEvent) -> Void
    let open: @Sendable (Interrupt) -> ConnectionScope
    var identity: LockInfo
    /// How often a pass checks for a request to stop. Measured in real time, because requests come from other processes.
    var pollInterval = Duration.seconds(1)

    /// How often the store is checked for new clusters.
    private static let listing = Duration.seconds(60)

    public init(
        store: any StateStore, run: RunContext, acts: Bool, stop: Interrupt, emit: @escaping @Sendable (RunEvent) -> Void,
        open: @escaping @Sendable (Interrupt) -> ConnectionScope
    ) {
        board = KeeperBoard(now: run.now)
        self.store = store
        self.run = run
        self.acts = acts
        self.stop = stop
        self.emit = emit
        self.open = open
        identity = LockInfo.current(operation: "serve", version: SlipwayVersion.text, context: run)
    }

    /// Returns once `stop` is requested and all passes have ended.
    /// - Parameter names: empty for all of the store's clusters, including future ones.
    /// - Throws: `.notFound` for a name that the store does not have at the start.
    public func serve(_ names: [String]) async throws {
        // A keeper that can't read its store would appear healthy, and have nothing to alert on.
        if names.isEmpty, try await store.clusters().isEmpty { say("\(store.location) has no cluster yet (is --state right?)") }
        let roundContext = open(stop)
        for name in names { _ = try await roundContext.context.recoveredState(of: name) }
        await roundContext.close()
        let which = names.isEmpty ? "all clusters" : names.joined(separator: ", ")
        say(acts ? "keeping \(which) of \(store.location)" : "watching \(which) of \(store.location); without --yes nothing is repaired")
        let kept = Names()
        await withDiscardingTaskGroup { group in
            repeat {
                for name in await clusters(among: names) where kept.insert(name) {
                    group.addTask {
                        await KeptCluster(name, by: self, isNamed: !names.isEmpty).keep()
                        kept.remove(name)
                    }
                }
            } while await rest(Self.listing)
        }
    }

    private func clusters(among names: [String]) async -> [String] {
        // Listing reads other clusters' objects, which a keeper may not have permission to do.
        guard names.isEmpty else { return names }
        do {
            return try await store.clusters()
        } catch {
            say("\(SlipwayError(wrapping: error, doing: "listing the clusters"))")
            return []
        }
    }

    /// Sleeps for `time`. Returns false if the keeper should stop.
    func rest(_ time: Duration) async -> Bool {
        do {
            try await stop.cancelling { try await run.sleep(time) }
            return true
        } catch {
            return false
        }
    }

    func say(_ message: Advice, of cluster: String? = nil) {
        emit(RunEvent(saying: message, about: cluster.map { Address(.cluster, $0) }, at: run.now()))
    }
}

private final class Names: Sendable {
    private let names = Mutex<Set<String>>([])

    /// Returns false if the name was already present.
    func insert(_ name: String) -> Bool { names.withLock { $0.insert(name).inserted } }
    func remove(_ name: String) { names.withLock { _ = $0.remove(name) } }
}
