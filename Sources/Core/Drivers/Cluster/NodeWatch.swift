import ClusterModel
import Foundation

/// A run's cache of all nodes. In a large cluster, it lists them once and then reads only changes, so that the cost of a cordon doesn't
/// grow with the cluster.
actor NodeWatch {
    /// The seconds for which a refresh counts as having just ended.
    private static let freshTime = 1.0

    private var version: String?
    /// The nodes that accept pods, by pool.
    private var available: [String: Set<String>] = [:]
    private var open: [String: NodeObservation] = [:]
    /// Ready nodes that load balancers may route to.
    private var balanced: Set<String> = []
    private var unschedulable: Set<String> = []
    /// Nodes that this run has cordoned. A watch may lag behind the run's own changes.
    private var cordoned: Set<String> = []

    private(set) var hasTaintedSurplus = false
    /// The number of refreshes that have begun.
    private(set) var generation = 0
    /// The end of the last refresh, or nil if it hasn't succeeded.
    private var refreshed: Date?

    /// Refreshes the nodes, unless a refresh that began after `earlier` has just ended. A watch takes a second, so the cordons that
    /// have queued up meanwhile share the next one. Calls must not overlap.
    /// - Parameter earlier: the `generation` at which the caller began to wait for its turn.
    func refresh(after earlier: Int, from cluster: any ClusterAccess, state: ClusterState, clock: RunContext) async throws {
        if generation > earlier, let refreshed, abs(clock.now().timeIntervalSince(refreshed)) < Self.freshTime {
            return
        }
        generation = generation + 1
        refreshed = nil

        var changes: NodeChanges?
        if version != nil {
            changes = try await cluster.nodeChanges(since: version)
        }
        if changes == nil {
            changes = try await cluster.nodeChanges(since: nil)
            forgetAll()
        }
        version = changes?.version
        refreshed = clock.now()

        for name in changes?.deleted ?? [] {
            forget(name)
            cordoned.remove(name)
        }
        for node in changes?.changed ?? [] {
            forget(node.name)
            remember(node, state: state)
        }
    }

    /// Returns how many other nodes of the pool accept pods, or nil if this node accepts none, so that removing it costs no capacity.
    func availableNodes(in pool: String, besides name: String) -> Int? {
        guard let nodes = available[pool], nodes.contains(name), !cordoned.contains(name) else { return nil }
        let others = nodes.count - 1
        return others - cordoned.count(where: nodes.contains)
    }

    /// The nodes that accepted pods at the last refresh, and that this run hasn't cordoned since.
    var openNodes: [NodeObservation] { open.values.filter { !cordoned.contains($0.name) } }

    func unavailable(among names: [String]) -> [String] {
        names.filter { name in
            !available.values.contains { $0.contains(name) }
        }
    }

    /// Returns whether an earlier run or a user has cordoned one of the nodes.
    func hasOtherCordon(among names: [String]) -> Bool { !unschedulable.subtracting(cordoned).isDisjoint(with: names) }

    func hasBalancedNode(besides name: String) -> Bool { balanced.contains { $0 != name && !cordoned.contains($0) } }

    func balancedNodes(besides name: String) -> [String] { balanced.subtracting(cordoned).filter { $0 != name }.sorted() }

    func recordTaintedSurplus() { hasTaintedSurplus = true }

    func recordCordoned(_ name: String) { cordoned.insert(name) }

    func recordReleased(_ name: String) { cordoned.remove(name) }

    private func remember(_ node: NodeObservation, state: ClusterState) {
        if node.isReady, node.labels[DesiredNode.excludeFromLoadBalancersLabel] == nil {
            balanced.insert(node.name)
        }
        if node.unschedulable {
            unschedulable.insert(node.name)
        }

        guard node.takesPods else { return }
        open[node.name] = node
        if let pool = state.machines[node.name]?.pool {
            available[pool, default: []].insert(node.name)
        }
    }

    private func forgetAll() {
        available = [:]
        open = [:]
        balanced = []
        unschedulable = []
    }

    private func forget(_ name: String) {
        for pool in Array(available.keys) {
            available[pool]?.remove(name)
        }
        balanced.remove(name)
        unschedulable.remove(name)
        open[name] = nil
    }
}
