public import ClusterModel
public import Foundation
import SpecFormat
import StateStore

/// Provides the data for `slipway get`. Read-only, and takes no lock.
public struct Inspect: Sendable {
    let context: OperationContext

    public init(_ context: OperationContext) { self.context = context }

    public struct ClusterSummary: Codable, Sendable, Equatable {
        public var name: String
        public var uid: String
        /// The cloud provider, or nil if the state can't be read.
        public var provider: CloudProvider?
        /// The oldest release that a node runs, or the spec's if there are no nodes.
        public var kubernetesVersion: String
        /// Every release that a node runs, oldest first. Nil if all nodes have the spec's release.
        public var runningVersions: [String]?
        /// The spec's release. Nil if all nodes have it.
        public var desiredVersion: String?
        public var controlPlane: Int
        public var workers: Int
        /// `planned`, `forming`, `created`, `deleting`, `moving`, or `damaged` when the state cannot be read.
        public var phase: String
        public var api: String?
        public var network: NetworkRecord?
        /// The reason the state can't be read.
        public var problem: String?
        /// The keeper's status, or nil if the cluster has no keeper.
        public var keeper: KeeperSummary?
        /// True if its last run was a stop that succeeded, and otherwise nil.
        public var isStopped: Bool?
        /// True if its last run was a create that hasn't succeeded, and otherwise nil.
        public var isUnfinished: Bool?
    }

    public struct KeeperSummary: Codable, Sendable, Equatable {
        /// A `KeeperStatus.Phase`, or `silent`.
        public var phase: String
        public var detail: Advice
        public var who: String
        /// The time of the keeper's last report.
        public var time: Date
    }

    /// Returns every cluster in the store. An unreadable one is listed as damaged and doesn't hide the others.
    public func clusters() async throws -> [ClusterSummary] {
        var all: [ClusterSummary] = []
        for name in try await context.store.clusters() {
            do {
                let (state, status) = try await KeeperFiles(name, in: context.store).status { try await context.store.readState(name) }
                if let state { all.append(await addingLastRun(summary(state, keeper: status))) }
            } catch let error as SlipwayError {
                all.append(
                    ClusterSummary(
                        name: name, uid: "", kubernetesVersion: "", controlPlane: 0, workers: 0, phase: "damaged",
                        problem: error.description))
            }
        }
        return all
    }

    public func cluster(_ name: String) async throws -> ClusterSummary {
        let (state, status) = try await KeeperFiles(name, in: context.store).status { try await context.recoveredState(of: name) }
        return await addingLastRun(summary(state, keeper: status))
    }

    /// Sets `isStopped` and `isUnfinished` from the run logs, because listing clusters must work without access to their clouds.
    private func addingLastRun(_ cluster: ClusterSummary) async -> ClusterSummary {
        let stop = CommandKind.stop.name
        let create = CommandKind.create(isNew: true).name
        guard cluster.phase == "created", let id = try? await context.store.runs(cluster.name).last,
            [stop, create, "apply"].contains(where: { id.hasSuffix("-\($0)") }),
            let last = try? await context.summaries(ofRuns: [id], of: cluster.name).last
        else { return cluster }
        var marked = cluster
        if last.kind == stop, last.outcome == .succeeded { marked.isStopped = true }
        if last.kind == create, last.outcome != .succeeded { marked.isUnfinished = true }
        return marked
    }

    public func spec(_ name: String) async throws -> Cluster { try await context.recoveredState(of: name).desired }

    /// One entry in the state's history.
    public struct StateSummary: Codable, Sendable, Equatable {
        public var serial: Int
        /// The time it was written, or nil for the current state.
        public var written: Date?
        public var machines: [String]
        public var phase: String
        /// The differences from the previous state.
        public var changes: [String]
    }

    /// Returns the state's history, oldest first and ending with the current state.
    public func history(_ name: String) async throws -> [StateSummary] {
        _ = try await context.recoveredState(of: name)
        var before: ClusterState?
        return try await context.store.history(name).map { kept in
            defer { before = kept.state }
            return StateSummary(
                serial: kept.state.serial, written: kept.written, machines: kept.state.machines.keys.sorted(), phase: phase(kept.state),
                changes: before.map { StateDiff.differences(old: $0, new: kept.state) } ?? [])
        }
    }

    /// - Parameter serial: nil for the current state.
    public func state(_ name: String, serial: Int?) async throws -> ClusterState {
        let now = try await context.recoveredState(of: name)
        guard let serial, serial != now.serial else { return now }
        let kept = try await context.store.history(name).map(\.state)
        guard let found = kept.first(where: { $0.serial == serial }) else {
            throw SlipwayError(
                .notFound, at: Address(.state, name), doing: "reading the state", cause: "there is no state with serial \(serial)",
                hint: "there are: \(kept.map { "\($0.serial)" }.joined(separator: ", "))")
        }
        return found
    }

    /// - Throws: `.notFound` if the cluster never existed or was deleted.
    public func runs(_ name: String) async throws -> [RunSummary] {
        let runs = try await context.recentRuns(name, limit: .max)
        guard runs.isEmpty, try await context.stateIfStored(of: name) == nil else { return runs }
        throw SlipwayError(
            .notFound, at: Address(.cluster, name), doing: "listing the runs", cause: "\(context.store.location) has no such cluster",
            hint: "a store in a folder keeps the logs of a deleted one in .deleted/\(name)-UID/runs")
    }

    public func events(_ name: String, run: String) async throws -> [RunEvent] { try await context.store.runEvents(name, run: run) }

    private func phase(_ state: ClusterState) -> String {
        switch (state.movingTo, state.deleting, state.etcd) {
        case (.some, _, _): "moving"
        case (nil, true, _): "deleting"
        case (nil, false, .none): "planned"
        case (nil, false, .initialising): "forming"
        case (nil, false, .initialised): "created"
        }
    }

    /// - Parameter keeperStatus: the keeper's status, which may belong to an earlier cluster with this name.
    func summary(_ state: ClusterState, keeper keeperStatus: KeeperStatus?) -> ClusterSummary {
        let status: KeeperStatus? = keeperStatus?.ifApplicable(state, at: context.run.now())
        let keeper = status.map { status in
            let isGone = status.isSilent(at: context.run.now()) || status.keeper.isHolderDead
            return KeeperSummary(
                phase: isGone ? "silent" : status.phase.rawValue, detail: status.advice, who: status.who, time: status.time)
        }
        let desired = state.desired.spec.kubernetesVersion.map { "\($0)" } ?? ""
        let nodes = state.machines.values.filter { $0.isNode && $0.providerID != nil }
        let running = Set(nodes.compactMap(state.version(of:))).sorted().map { "\($0)" }
        let differs = running.contains { $0 != desired }
        return ClusterSummary(
            name: state.name, uid: state.uid, provider: state.desired.spec.cloud.provider,
            kubernetesVersion: running.first ?? desired, runningVersions: differs ? running : nil, desiredVersion: differs ? desired : nil,
            controlPlane: state.desired.spec.controlPlane.count,
            workers: state.desired.spec.pools.map { state.size(of: $0) }.reduce(0, +), phase: phase(state),
            api: state.apiURL, network: state.network, keeper: keeper)
    }
}
