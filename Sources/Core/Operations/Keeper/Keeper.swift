public import ClusterModel
import Foundation
import Planning
public import StateStore
import Synchronization

/// Looks after clusters of a store until it is told to stop, each in a loop of its own.
public struct Keeper: Sendable {
    /// The ways to the world for one round. Each round has new ones: connections, credentials and resolved images get old, and an interrupt
    /// works once.
    public struct Ways: Sendable {
        var context: OperationContext
        var close: @Sendable () async -> Void

        public init(_ context: OperationContext, close: @escaping @Sendable () async -> Void) {
            self.context = context
            self.close = close
        }
    }

    public let board: KeeperBoard
    /// Opens a cluster's scaler to cluster-autoscaler, and returns what closes it again.
    public var listen: (@Sendable (_ cluster: String, PoolScaler) async throws -> @Sendable () async -> Void)?
    /// Whether it runs in the network of its clusters, as one that `spec.keeper` starts does.
    public var isInside = false
    let store: any StateStore
    let run: RunContext
    /// Without it nothing is written anywhere, and no lock is taken.
    let acts: Bool
    let stop: Interrupt
    let emit: @Sendable (RunEvent) -> Void
    let open: @Sendable (Interrupt) -> Ways
    var identity: LockInfo
    /// How often a pass looks whether somebody wants it to end, in real time: it is about other processes.
    var glance = Duration.seconds(1)

    /// How often the store is asked for new clusters.
    private static let listing = Duration.seconds(60)

    public init(
        store: any StateStore, run: RunContext, acts: Bool, stop: Interrupt, emit: @escaping @Sendable (RunEvent) -> Void,
        open: @escaping @Sendable (Interrupt) -> Ways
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
    /// - Parameter names: empty for every cluster that the store has, or gets.
    /// - Throws: `.notFound` for a name that the store does not have at the start.
    public func serve(_ names: [String]) async throws {
        // A keeper that cannot read its store would look healthy, and have nothing to alert on.
        if names.isEmpty, try await store.clusters().isEmpty { say("\(store.location) has no cluster yet (is --state right?)") }
        let ways = open(stop)
        for name in names { _ = try await ways.context.recoveredState(of: name) }
        await ways.close()
        let which = names.isEmpty ? "all clusters" : names.joined(separator: ", ")
        say(acts ? "keeping \(which) of \(store.location)" : "looking at \(which) of \(store.location); without --yes nothing is repaired")
        let kept = Names()
        await withDiscardingTaskGroup { group in
            repeat {
                for name in await clusters(among: names, besides: kept) where kept.insert(name) {
                    group.addTask {
                        await KeptCluster(name, by: self).keep()
                        kept.remove(name)
                    }
                }
            } while await rest(Self.listing)
        }
    }

    /// - Parameter kept: the store is not asked for these: their loops notice when they are gone.
    private func clusters(among names: [String], besides kept: Names) async -> [String] {
        do {
            guard !names.isEmpty else { return try await store.clusters() }
            // A listing reads objects of other clusters, and a keeper may have no right to those.
            var present: [String] = []
            for name in names where !kept.contains(name) {
                if await has(name) { present.append(name) }
            }
            return present
        } catch {
            say("\(SlipwayError(wrapping: error, doing: "listing the clusters"))")
            return []
        }
    }

    /// A state that cannot be read counts: its loop says what is wrong with it.
    private func has(_ name: String) async -> Bool {
        do {
            return try await store.readState(name) != nil
        } catch {
            return true
        }
    }

    /// False when it is time to end.
    func rest(_ time: Duration) async -> Bool {
        do {
            try await stop.cancelling { try await run.sleep(time) }
            return true
        } catch {
            return false
        }
    }

    func say(_ message: String, of cluster: String? = nil) {
        emit(RunEvent(time: run.now(), elapsed: 0, kind: .message, address: cluster.map { Address(.cluster, $0) }, message: message))
    }
}

private final class Names: Sendable {
    private let names = Mutex<Set<String>>([])

    /// False when it was there already.
    func insert(_ name: String) -> Bool { names.withLock { $0.insert(name).inserted } }
    func contains(_ name: String) -> Bool { names.withLock { $0.contains(name) } }
    func remove(_ name: String) { names.withLock { _ = $0.remove(name) } }
}
