public import ClusterModel
import Drivers
public import Foundation
import SpecFormat
import StateStore

/// What `get` shows. Reads only; takes no lock.
public struct Inspect: Sendable {
    let context: OperationContext

    public init(_ context: OperationContext) { self.context = context }

    public struct ClusterSummary: Codable, Sendable, Equatable {
        public var name: String
        public var uid: String
        /// Nil when the state cannot be read.
        public var provider: CloudProvider?
        public var kubernetesVersion: String
        public var controlPlane: Int
        public var workers: Int
        /// `planned`, `forming`, `created`, `deleting`, `moving`, or `damaged` when the state cannot be read.
        public var phase: String
        public var api: String?
        public var network: NetworkRecord?
        /// Why the state cannot be read.
        public var problem: String?
        /// Nil for a cluster without one.
        public var keeper: KeeperSummary?
    }

    public struct KeeperSummary: Codable, Sendable, Equatable {
        /// As `KeeperStatus.Phase`, or `silent`.
        public var phase: String
        public var detail: String
        public var who: String
        /// When it last said so.
        public var time: Date
    }

    public struct MachineSummary: Codable, Sendable, Equatable {
        public var name: String
        public var pool: String
        public var role: MachineRole
        public var zone: String
        public var instanceType: String
        /// Nil: at the cloud's usual price.
        public var market: MachineMarket?
        public var status: String
        public var address: String?
        /// Where to log in from outside of the network; nil when at `address` as well.
        public var accessAddress: String?
        public var podCIDR: String
        public var providerID: String?
        public var hostKey: String?
    }

    public struct PoolSummary: Codable, Sendable, Equatable {
        public var name: String
        public var count: Int
        public var machines: Int
        public var instanceType: String
        /// Nil: at the cloud's usual price.
        public var market: MachineMarket?
        public var zones: [String]
    }

    /// Every cluster of the store. One that cannot be read hides none of the others.
    public func clusters() async throws -> [ClusterSummary] {
        var all: [ClusterSummary] = []
        for name in try await context.store.clusters() {
            do {
                async let status = KeeperFiles(name, in: context.store).status(uid: nil)
                if let state = try await context.store.readState(name) { all.append(summary(state, keeper: await status)) }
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
        async let status = KeeperFiles(name, in: context.store).status(uid: nil)
        let state = try await context.recoveredState(of: name)
        return summary(state, keeper: await status)
    }

    public func spec(_ name: String) async throws -> Cluster { try await context.recoveredState(of: name).desired }

    /// Every machine of the state and of the cloud.
    public func machines(_ name: String) async throws -> [MachineSummary] {
        let state = try await context.recoveredState(of: name)
        let cloud = try context.infrastructure(state.place).cloud
        let records = try await cloud.observe(state.identity).machines
        let known = state.machines.values.map { entry in
            let record = records.first { $0.name == entry.name }
            return MachineSummary(
                name: entry.name, pool: entry.pool, role: entry.role, zone: entry.zone, instanceType: entry.instanceType,
                market: entry.market,
                status: record.map { $0.isSilent == true ? "silent" : $0.status.rawValue }
                    ?? (entry.providerID == nil ? "planned" : "gone"),
                address: entry.address.map { "\($0)" },
                accessAddress: (record == nil ? entry.accessAddress : record?.accessAddress).map { "\($0)" }, podCIDR: "\(entry.podCIDR)",
                providerID: entry.providerID,
                hostKey: entry.hostKeyFingerprint)
        }
        let foreign = records.filter { state.machines[$0.name] == nil }.map { record in
            MachineSummary(
                name: record.name, pool: record.tags[Tag.pool] ?? "", role: record.role, zone: record.zone,
                instanceType: record.instanceType, market: record.market, status: record.status.rawValue, address: "\(record.address)",
                accessAddress: record.accessAddress.map { "\($0)" }, podCIDR: record.tags[Tag.podCIDR] ?? "", providerID: record.providerID,
                hostKey: record.tags[Tag.hostKey])
        }
        return (known + foreign).sorted { $0.name < $1.name }
    }

    public func pools(_ name: String) async throws -> [PoolSummary] {
        let state = try await context.recoveredState(of: name)
        let control = state.desired.spec.controlPlane
        func count(_ pool: String) -> Int { state.machines.values.count { $0.pool == pool } }
        let bastion = state.desired.spec.cloud.settings.bastionType.map { type in
            PoolSummary(
                name: MachineRole.bastionPool, count: 1, machines: count(MachineRole.bastionPool), instanceType: type, zones: control.zones)
        }
        return [
            PoolSummary(
                name: MachineRole.controlPlanePool, count: control.count, machines: count(MachineRole.controlPlanePool),
                instanceType: control.instanceType, zones: control.zones)
        ] + [bastion].compactMap { $0 }
            + state.desired.spec.pools.map {
                PoolSummary(
                    name: $0.name, count: state.size(of: $0), machines: count($0.name), instanceType: $0.instanceType, market: $0.market,
                    zones: $0.zones)
            }
    }

    /// A state that the store still has, as it differs from the one before.
    public struct StateSummary: Codable, Sendable, Equatable {
        public var serial: Int
        /// When it was written; nil for the one of now.
        public var written: Date?
        public var machines: [String]
        public var phase: String
        /// What is not as in the state before it.
        public var changes: [String]
    }

    /// Oldest first; the last one is the state of now.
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

    /// - Parameter serial: nil for the state of now.
    public func state(_ name: String, serial: Int?) async throws -> ClusterState {
        let now = try await context.recoveredState(of: name)
        guard let serial, serial != now.serial else { return now }
        let kept = try await context.store.history(name).map(\.state)
        guard let found = kept.first(where: { $0.serial == serial }) else {
            throw SlipwayError(
                .notFound, at: Address(.state, name), doing: "reading the state", cause: "there is none of serial \(serial)",
                hint: "there are: \(kept.map { "\($0.serial)" }.joined(separator: ", "))")
        }
        return found
    }

    /// - Throws: `.notFound` for a cluster that never was, or was deleted.
    public func runs(_ name: String) async throws -> [String] {
        let runs = try await context.store.runs(name)
        guard runs.isEmpty, try await context.store.readState(name) == nil else { return runs }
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

    /// - Parameter word: of the keeper of any cluster of this name.
    private func summary(_ state: ClusterState, keeper word: KeeperStatus?) -> ClusterSummary {
        let status: KeeperStatus? = word?.concerning(state, at: context.run.now())
        let keeper = status.map { status in
            KeeperSummary(
                phase: status.isSilent(at: context.run.now()) ? "silent" : status.phase.rawValue, detail: status.detail, who: status.who,
                time: status.time)
        }
        return ClusterSummary(
            name: state.name, uid: state.uid, provider: state.desired.spec.cloud.provider,
            kubernetesVersion: state.desired.spec.kubernetesVersion.map { "\($0)" } ?? "",
            controlPlane: state.desired.spec.controlPlane.count,
            workers: state.desired.spec.pools.map { state.size(of: $0) }.reduce(0, +), phase: phase(state),
            api: state.apiURL, network: state.network, keeper: keeper)
    }
}
