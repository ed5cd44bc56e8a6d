import ClusterModel
public import Foundation
import PKI
import StateStore

/// Takes an etcd snapshot and saves it in the store, with everything needed to recreate the cluster.
public struct BackupCluster: Sendable {
    private let context: OperationContext

    public init(_ context: OperationContext) { self.context = context }

    /// - Parameter keep: how many of the cluster's backups to keep in the store; nil keeps all.
    /// - Throws: `.unreachable` if no etcd member responds.
    public func callAsFunction(_ name: String, keep: Int? = nil) async throws -> BackupSummary {
        let state = try await context.recoveredState(of: name)
        guard let secrets = try await context.secretsIfCreated(of: state, doing: "creating a backup"),
            let sealed = try await context.store.sealedSecrets(name),
            state.etcd.isInitialised
        else {
            throw SlipwayError(
                .refused, at: Address(.cluster, name), doing: "creating a backup", cause: "the cluster has not been created yet",
                hint: "create it with: \(slipway: "update cluster \(name) --yes")")
        }
        let machines = try await ControlPlaneMachines(admitting: state, secrets: secrets, context: context)
        let snapshot = try await snapshot(machines)
        let backupStore = BackupStore(name, in: context.store)
        let record = BackupRecord(
            id: snapshot.id, cluster: state.identity, lineage: state.lineage, machine: snapshot.machine,
            size: try await machines.backups()[snapshot.id]?.first { $0.machine == snapshot.machine }?.size ?? 0,
            partSize: BackupStore.partSize,
            sha256: try await machines.digest(of: snapshot.id, on: snapshot.machine), desired: state.specOfData, highWater: state.highWater)
        let key = BackupKey(try ClusterSecrets(decoding: secrets))
        try await backupStore.save(record, secrets: sealed, key: key) { part in
            try await RunContext.waiting { try await machines.read(record.id, part: part, size: record.partSize, on: record.machine) }
        } progress: { done in
            if record.parts > 1 { context.say("backup \(record.id): \(done) of \(record.parts) parts") }
        }
        if let keep {
            let others = try await backupStore.records(uid: state.uid).filter { $0.id != record.id }
            try await backupStore.remove(Array(others.dropLast(max(1, keep) - 1)))
        }
        try await backupStore.removeUnfinished(besides: record.id)
        return BackupSummary(id: record.id, taken: BackupID.date(record.id), size: record.size, places: [backupStore.files.location])
    }

    /// Takes a snapshot on the leader. Without a leader, returns the newest snapshot that any machine can take.
    private func snapshot(_ machines: ControlPlaneMachines) async throws -> ControlPlaneMachines.Snapshot {
        let name = machines.state.name
        let facts = try await machines.facts()
        if let leader = ControlPlaneMachines.leader(facts) {
            return ControlPlaneMachines.Snapshot(id: try await machines.snapshot(on: leader, atRest: false), machine: leader)
        }
        let (snapshots, failures) = try await machines.snapshots(onAllWithData: facts)
        for failure in failures where !snapshots.isEmpty { context.say("\(failure)") }
        guard let newest = snapshots.last else {
            if let failure = failures.first { throw failure }
            throw SlipwayError(
                .unreachable, at: Address(.etcd, name), doing: "creating a backup", cause: "no machine with etcd's data is reachable",
                hint: "\(slipway: "validate cluster \(name)") says why; earlier backups: \(slipway: "get backups \(name)")")
        }
        context.say("etcd has no leader: the backup was taken from \(newest.machine) and may be missing the latest writes")
        return newest
    }
}

/// An etcd backup and its locations.
public struct BackupSummary: Codable, Sendable, Equatable {
    public var id: String
    public var taken: Date?
    /// The size in bytes.
    public var size: Int
    /// The machines and store folder that hold the backup.
    public var places: [String]
    /// The uid of the source cluster, if that is an earlier cluster with the same name.
    public var earlierCluster: String?
}

extension Inspect {
    /// Returns the backups in the store, including those of deleted clusters, and on reachable machines. Oldest first.
    public func backups(_ name: String) async throws -> [BackupSummary] {
        let state = try await context.stateIfStored(of: name)
        let backupStore = BackupStore(name, in: context.store)
        var found: [String: BackupSummary] = [:]
        for record in try await backupStore.records(uid: nil) {
            found[record.id] = BackupSummary(
                id: record.id, taken: BackupID.date(record.id), size: record.size, places: [record.sent ?? backupStore.files.location],
                earlierCluster: state.map { $0.uid != record.cluster.uid } == true ? record.cluster.uid : nil)
        }
        if state == nil, found.isEmpty { try await context.checkIsNotElsewhere(name) }
        if let state {
            func add(_ id: String, _ size: Int, _ places: [String]) {
                var summary = found[id] ?? BackupSummary(id: id, taken: BackupID.date(id), size: size, places: [])
                summary.places += places.filter { !summary.places.contains($0) }
                found[id] = summary
            }
            let sent = await UploadedBackups.all(of: state, context)
            for (id, size) in sent.sizes { add(id, size, [sent.url]) }
            let secrets = try await context.store.readSecrets(name)
            for (id, snapshots) in try await ControlPlaneMachines(state, secrets: secrets, context: context).backups() {
                add(id, snapshots.first?.size ?? 0, snapshots.map(\.machine))
            }
        } else if found.isEmpty {
            _ = try await context.recoveredState(of: name)
        }
        // Revisions of different clusters can't be compared.
        let earlier = found.values.filter { $0.earlierCluster != nil }.sorted { $0.id < $1.id }
        return earlier + found.values.filter { $0.earlierCluster == nil }.sorted { BackupID.isOlder($0.id, than: $1.id) }
    }
}
