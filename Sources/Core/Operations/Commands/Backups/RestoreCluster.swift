public import ClusterModel
import Crypto
import Drivers
import Foundation
import HostFiles
import PKI
import Planning
import StateStore

/// Replaces the cluster's etcd data with a backup, whatever is left of its control plane, and then makes the cluster match its spec.
/// Recreates a deleted cluster.
public struct RestoreCluster: Sendable {
    let context: OperationContext

    public init(_ context: OperationContext) { self.context = context }

    /// Resumes the restore if it was interrupted or failed. Once the cluster matches its spec, the same command starts a new restore.
    /// - Parameters:
    ///   - source: another cluster whose backup to restore, which makes this cluster a copy of it.
    ///   - spec: the spec of a new copy, or else one that replaces the stored spec. Nil changes nothing.
    ///   - wanted: a backup's id, or the path of a file created by `etcdctl snapshot save`. Nil restores the newest available data.
    /// - Throws: `.notFound` if there is no such backup; any error from planning or the run.
    public func callAsFunction(
        _ name: String, from source: String? = nil, spec: Cluster? = nil, backup wanted: String? = nil, yes: Bool,
        preview: @Sendable (Plan) -> Void
    ) async throws -> [OperationResult] {
        let original: Original? = if let source { try await original(source, wanted) } else { try await begunOriginal(of: name, wanted) }
        let brought = try original == nil ? wanted.flatMap { BackupID.date($0) == nil ? try Self.file($0, of: name) : nil } : nil
        if context.recovery == nil, original == nil, try await context.isOnlyPreviewed(try await context.store.readState(name)) {
            try await recreate(name, wanted, yes: yes)
        } else if context.recovery == nil, try await context.store.readState(name) == nil {
            if let original {
                try await begin(name, as: original, spec: spec, yes: yes)
            } else {
                try await recreate(name, wanted, yes: yes)
            }
        }
        let file = source == nil ? spec : nil
        _ = try await context.recoveredState(of: name, spec: file)
        return try await context.locked(name, "restore") { session in
            var context = context
            var state = try await session.known()
            // The planner would refuse too, but only after the search for the newest data has taken snapshots.
            try Planner.refuseDeleting(state)
            if let file {
                let desired = try await context.identifyingMovedHosts(in: file.merged(with: state.desired), state: state)
                try Planner.checkUnchangeable(state, desired: desired)
                state = state.followingHosts(of: desired.spec).showing(desired)
            }
            let secrets = try await context.secretsIfCreated(of: state, doing: "planning the restore")
            let machines = try await ControlPlaneMachines(admitting: state, secrets: secrets, context: context)
            // This plan adds the other members and starts everything else. Only then is it known which nodes the backup brought back.
            var run = PlanRun(command: .restore, planner: { try await $0.plan(intent: .restore) })
            if let file { run.desired = { try file.merged(with: $0.desired) } }
            let progress = try await RestoreProgress(state.restoring, asked: original?.record.id ?? brought?.id ?? wanted, machines)
            var found: LocatedBackup?
            if case .inPlace(let entry) = progress {
                context.say("backup \(entry.backup) is already in place: running the remaining restore steps")
                if yes, !entry.isInPlace { try await session.record(.restoring(entry.inPlace)) }
            } else {
                let source =
                    if case .begun(let entry, let holder?) = progress {
                        LocatedBackup(id: entry.backup, machine: holder)
                    } else if let original {
                        try await open(original, for: name)
                    } else if let brought { brought } else { try await find(wanted, progress, machines, secrets: secrets, yes: yes) }
                context.backup = RestoredBackup(
                    file: source.file, highestRevision: source.highestRevision, from: original?.record.cluster.name)
                run.opening = { stage in try await stage.plan { try Planner.restore($0, backup: source.id, on: source.machine) } }
                found = source
            }
            let results = try await context.execute(run, in: session, yes: yes, preview: preview)
            withExtendedLifetime(found) {}
            return results
        }
    }

    /// A backup and its location: a machine, or a local file.
    struct LocatedBackup: Sendable {
        var id: String
        var machine: String?
        var file: AssetFile?
        var temporary: TemporaryFile?
        /// The highest revision of all known backups.
        var highestRevision = 0
    }

    private func find(
        _ wanted: String?, _ progress: RestoreProgress, _ machines: ControlPlaneMachines, secrets: [String: Secret]?, yes: Bool
    ) async throws -> LocatedBackup {
        let state = machines.state
        guard let secrets else { throw missing(wanted, of: state.name, known: []) }
        let backupStore = BackupStore(state.name, in: context.store)
        let records = try await backupStore.records(uid: state.uid)
        let sent = await UploadedBackups.all(of: state, context)
        var snapshots = try await machines.backups()
        func known() -> [String] {
            Set(records.map(\.id) + snapshots.keys + sent.sizes.keys).filter { BackupID.date($0) != nil }
                .sorted { BackupID.isOlder($0, than: $1) }
        }
        var chosen = wanted
        // A later backup proves that etcd has served since, which means that the restore was abandoned.
        if case .begun(let entry, _) = progress, snapshots[entry.backup] != nil || known().contains(entry.backup),
            !known().contains(where: { $0.prefix(16) > max(entry.id.prefix(16), entry.backup.prefix(16)) })
        {
            context.say("the restore of backup \(entry.backup) was interrupted: resuming it")
            chosen = entry.backup
        } else if wanted == nil, let created = try await snapshotRemainingData(machines, yes: yes) {
            guard yes else { return created }
            snapshots = try await machines.backups()
        }
        let all = known()
        guard let id = chosen ?? all.last, snapshots[id] != nil || all.contains(id) else {
            var error = missing(chosen, of: state.name, known: all)
            let earlier = try await backupStore.records(uid: nil).filter { $0.cluster.uid != state.uid }
            if let record = earlier.chosen(chosen) {
                error.cause =
                    "backup \(record.id) belongs to an earlier cluster of this name (\(record.cluster.uid)), and "
                    + (all.isEmpty ? "this one has none" : "not to this one")
                error.hint =
                    "restore it beside this one: \(slipway: "restore cluster \(state.name)-old --from \(state.name) --backup \(record.id)")"
            }
            throw error
        }
        var found: LocatedBackup
        if let holders = snapshots[id]?.map(\.machine), let first = holders.first {
            // An older etcd can't join a newer one, so restore on a machine with the oldest release.
            func release(_ machine: String) -> KubernetesVersion? { state.machines[machine].flatMap { state.version(of: $0) } }
            let answering = Array(try await machines.answers(to: .login).keys)
            let oldest = (answering + machines.stopped).compactMap(release).min()
            if let holder = holders.first(where: { release($0) == oldest }) {
                found = LocatedBackup(id: id, machine: holder)
            } else {
                let (temporary, file) = try await machines.fetch(id, from: first)
                found = LocatedBackup(id: id, file: file, temporary: temporary)
            }
        } else {
            let key = BackupKey(try ClusterSecrets(decoding: secrets))
            found =
                if let record = records.first(where: { $0.id == id }) { try await open(record, on: backupStore, key: key) } else {
                    try await open(id, sentTo: sent.url, by: state.identity, state.desired.spec, key: key)
                }
        }
        found.highestRevision = all.last.map(BackupID.revision) ?? 0
        return found
    }

    /// Takes snapshots first if etcd has no leader, because the machines may have writes that are newer than the last backup.
    /// - Returns: the newest snapshot, or a placeholder for it without `yes`. Nil if etcd has a leader or no machine has data.
    private func snapshotRemainingData(_ machines: ControlPlaneMachines, yes: Bool) async throws -> LocatedBackup? {
        let facts = try await machines.facts()
        guard ControlPlaneMachines.leader(facts) == nil else { return nil }
        let name = machines.state.name
        guard machines.stopped.isEmpty else {
            throw SlipwayError(
                .refused, at: Address(.machine, machines.stopped[0]), doing: "looking for the newest data",
                cause: "the machine is stopped, and may have the latest writes",
                hint:
                    "start it: \(slipway: "start cluster \(name) --yes"); or choose a backup with --backup: \(slipway: "get backups \(name)")"
            )
        }
        let left = facts.filter(\.value.hasEtcdData).keys.sorted()
        guard !left.isEmpty else { return nil }
        guard yes else { return LocatedBackup(id: "(new snapshot of \(left.joined(separator: " or ")))", machine: left[0]) }
        context.say("etcd has no leader: copying the remaining data from \(left.joined(separator: " and "))")
        let (snapshots, failures) = try await machines.snapshots(onAllWithData: facts)
        if var failure = failures.first {
            failure.hint =
                "the machine may have the latest writes; to do without them, choose a backup with --backup: \(slipway: "get backups \(name)")"
            throw failure
        }
        return snapshots.last.map { LocatedBackup(id: $0.id, machine: $0.machine) }
    }

    func open(_ record: BackupRecord, on backupStore: BackupStore, key: BackupKey) async throws -> LocatedBackup {
        if let sent = record.sent { return try await open(record.id, sentTo: sent, by: record.cluster, record.desired.spec, key: key) }
        let temporary = try await backupStore.open(record, key: key)
        return LocatedBackup(
            id: record.id, file: AssetFile(path: temporary.path, sha256: record.sha256, size: record.size), temporary: temporary)
    }

    func open(
        _ id: String, sentTo store: String, by cluster: ClusterIdentity, _ spec: ClusterSpec, key: BackupKey
    ) async throws -> LocatedBackup {
        guard let sent = try await UploadedBackups(store, of: cluster, spec, context) else {
            throw missing(id, of: cluster.name, known: [])
        }
        let (temporary, file) = try await sent.open(id, key: key)
        return LocatedBackup(id: id, file: file, temporary: temporary)
    }

    static func file(_ path: String, of name: String) throws -> LocatedBackup {
        // A snapshot is read twice, which a pipe doesn't allow, and a device may never end.
        if let status = FileSystem().status(path, followsLinks: true), status.kind != .file {
            throw SlipwayError(
                .usage, doing: "looking for the backup", cause: "'\(path)' is \(status.isFolder ? "a folder" : "not a regular file")",
                hint: "give the id of a backup, or a file created by etcdctl snapshot save")
        }
        guard let handle = FileHandle(forReadingAtPath: path) else {
            throw SlipwayError(
                .notFound, doing: "looking for the backup", cause: "'\(path)' is neither the id of a backup nor a file that can be read",
                hint: "list the backups: \(slipway: "get backups \(name)")")
        }
        var hash = SHA256()
        var size = 0
        while let bytes = try handle.read(upToCount: 1 << 20), !bytes.isEmpty {
            hash.update(data: bytes)
            size += bytes.count
        }
        let sha256 = hash.finalize().hexadecimal
        return LocatedBackup(id: BackupID.ofFile(sha256: sha256), file: AssetFile(path: path, sha256: sha256, size: size))
    }

    func missing(_ id: String?, of name: String, known: [String]) -> SlipwayError {
        SlipwayError(
            .notFound, at: Address(.cluster, name), doing: "looking for the backup",
            cause: id.map { "there is no backup \($0)" } ?? "there is no backup in the store or on any reachable machine",
            hint: known.isEmpty
                ? "a file created by etcdctl snapshot save can be given, too: --backup FILE"
                : "there are: \(known.suffix(5).joined(separator: ", "))")
    }

    // MARK: Deleted clusters

    /// Recreates the cluster's state from its backup, with the same identity, secrets and spec, and no machines.
    private func recreate(_ name: String, _ wanted: String?, yes: Bool) async throws {
        let backupStore = BackupStore(name, in: context.store)
        let records = try await backupStore.records(uid: nil)
        guard let record = records.chosen(wanted) else { return }
        let cloud = try context.infrastructure(record.desired.spec.place).cloud
        guard try await !cloud.clusters().contains(where: { $0.identity == record.cluster }) else { return }
        guard yes else { throw creationPreviewError(name, "the cluster no longer exists: it would be re-created from", record) }
        guard let sealed = try await backupStore.secrets(of: record) else { throw missing(record.id, of: name, known: []) }
        let secrets = try await context.store.openSecrets(sealed, cluster: name)
        var state = ClusterState(lineage: record.lineage, uid: record.cluster.uid, desired: record.desired)
        // The backup brings back the nodes of the old machines, so their names must not be reused.
        state.highWater = record.highWater
        if try await context.store.readState(name) != nil {
            try await context.locked(name, "restore") { session in
                if try await context.isOnlyPreviewed(await session.state) { try await session.remove() }
            }
        }
        try await begin(state, secrets: secrets, imagesOf: name)
        context.say("started re-creating cluster \(name) from backup \(record.id)")
    }

    /// Stores a cluster that has no machines yet and will get its data from a backup.
    /// - Parameter source: the cluster whose loaded images are copied, if the store still has them.
    func begin(_ state: ClusterState, secrets: [String: Secret], imagesOf source: String) async throws {
        var state = state
        state.etcd = .initialised(token: "\(state.name)-\(state.uid)")
        let images = ImageStore(state.name, in: context.store)
        if source != state.name { try await ImageStore(source, in: context.store).copy(to: images) }
        for image in state.desired.spec.images ?? [] where try await !images.has(image.sha256) {
            state.desired.spec.images?.removeAll { $0 == image }
            context.say(
                "the store no longer has the image \(image.name): \(slipway: "load image \(state.name) \(image.name) --yes") loads it")
        }
        try await context.locked(state.name, "restore") { [state] session in
            guard await session.state == nil else { return }
            context.reportIfCreated(try await session.rebuild(state, secrets: secrets))
        }
    }

    func creationPreviewError(_ name: String, _ how: String, _ record: BackupRecord) -> SlipwayError {
        SlipwayError(
            .refused, at: Address(.cluster, name), doing: "planning the restore",
            cause: "\(how) backup \(record.id), with "
                + "\(TerminalText.counted(record.desired.spec.controlPlane.count, "control plane machine")) and "
                + TerminalText.counted(record.desired.spec.pools.map(\.count).reduce(0, +), "worker"),
            hint: "the same command with --yes creates it")
    }
}
