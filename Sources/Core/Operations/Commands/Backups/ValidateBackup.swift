public import ClusterModel
import Drivers
import Foundation
import PKI
import StateStore

/// A restore drill: opens a backup away from its cluster, and compares their objects. It takes no lock and changes nothing.
public struct ValidateBackup: Sendable {
    /// A decrypted etcd snapshot, with the settings and keys that an API server needs to read it.
    public struct Snapshot: Sendable {
        public var file: AssetFile
        public var spec: ClusterSpec
        public var version: KubernetesVersion
        /// The keys for Secrets, as items of an encryption configuration.
        public var encryptionKeys: Secret
    }

    /// Lists the objects of a snapshot. Throws `.no` if the snapshot doesn't start.
    public typealias Reader = @Sendable (Snapshot) async throws -> ObjectInventory

    private let context: OperationContext
    private let read: Reader

    public init(_ context: OperationContext, read: @escaping Reader) {
        self.context = context
        self.read = read
    }

    /// - Parameter wanted: a backup's id, or the path of a file created by `etcdctl snapshot save`. Nil selects the newest backup,
    ///   and also the newest one that would survive the machines.
    /// - Throws: `.no` if the backup is damaged, lacks a key or doesn't start; `.notFound` if there is no such backup.
    public func callAsFunction(_ name: String, backup wanted: String? = nil) async throws -> BackupReport {
        let start = context.run.now()
        let state = try await self.state(of: name)
        let opened = try await open(wanted, of: name, state: state)
        defer { withExtendedLifetime(opened) {} }
        // A file's generated id means nothing to the user, so messages name its path.
        let id = wanted ?? opened.backup.id
        var durable: BackupReport.Durable?
        if wanted == nil, opened.isOnMachine { durable = try await validate(durable: opened.newestDurable, of: name, state: state) }
        let snapshot = try self.snapshot(of: opened, id: id)
        let (stored, live) = try await withChildTasks { tasks -> (ObjectInventory, Result<ObjectInventory, any Error>) in
            let live = tasks.start { try await liveObjects(of: state, opened) }
            let stored = try await objects(in: snapshot, id: id, of: name)
            return (stored, await live.result)
        }
        var current = ObjectInventory()
        var notCompared: String?
        switch live {
        case .success(let inventory): current = inventory
        case .failure(let error as CancellationError): throw error
        case .failure(let error): notCompared = SlipwayError(wrapping: error, doing: "listing the cluster's objects").cause
        }
        return BackupReport(
            cluster: name, backup: id, source: opened.source, kubernetesVersion: snapshot.version, objects: stored.objects.count,
            secrets: stored.secretCount, notCompared: notCompared,
            differences: stored.differences(from: current), skippedKinds: current.unlisted.merging(stored.unlisted) { $1 },
            seconds: (context.run.now().timeIntervalSince(start) * 10).rounded() / 10, durable: durable)
    }

    private func validate(durable id: String?, of name: String, state: ClusterState?) async throws -> BackupReport.Durable? {
        guard let id else {
            context.say("warning: no backup would survive the machines; copy one to the store: \(slipway: "backup cluster \(name)")")
            return nil
        }
        let opened = try await open(id, of: name, state: state)
        defer { withExtendedLifetime(opened) {} }
        let stored = try await objects(in: snapshot(of: opened, id: id), id: id, of: name)
        return BackupReport.Durable(backup: id, source: opened.source, objects: stored.objects.count, secrets: stored.secretCount)
    }

    private func snapshot(of opened: Opened, id: String) throws -> Snapshot {
        guard let file = opened.backup.file, let version = opened.spec.kubernetesVersion else {
            throw SlipwayError(.bug, doing: "opening backup \(id)", cause: "it has no file or no Kubernetes release")
        }
        return Snapshot(file: file, spec: opened.spec, version: version, encryptionKeys: opened.secrets.bytes(of: .encryptionKeys))
    }

    /// Returns nil if the cluster is gone or its state is damaged. Its backups don't depend on the state.
    private func state(of name: String) async throws -> ClusterState? {
        if context.recovery != nil { return try await context.recoveredState(of: name) }
        do {
            let state = try await context.store.readState(name)
            return try await context.isOnlyPreviewed(state) ? nil : state
        } catch let error as SlipwayError where error.code == .refused {
            context.say("could not read the cluster's state: \(error.cause)")
            return nil
        }
    }

    private func objects(in snapshot: Snapshot, id: String, of name: String) async throws -> ObjectInventory {
        context.say("starting backup \(id) in a throwaway etcd and API server \(snapshot.version)")
        var inventory: ObjectInventory
        do {
            inventory = try await read(snapshot)
        } catch let error as SlipwayError where error.code == .no {
            throw Self.failure(id, of: name, error.cause, log: error.log)
        }
        // The API server decrypts every Secret to list it, even if the client requests only metadata.
        if let reason = inventory.unlisted["Secret"] {
            throw Self.failure(id, of: name, "none of the cluster's keys decrypts one of its Secrets", log: [reason])
        }
        for (kind, reason) in inventory.unlisted.sorted(by: { $0.key < $1.key }) {
            guard reason.contains("conversion webhook") else {
                throw Self.failure(id, of: name, "its objects of kind \(kind) cannot be read", log: [reason])
            }
            inventory.unlisted[kind] = "it needs a conversion webhook, which the drill doesn't call"
        }
        return inventory
    }

    private func liveObjects(of state: ClusterState?, _ opened: Opened) async throws -> ObjectInventory {
        @Sendable func unavailable(_ cause: String) -> SlipwayError { SlipwayError(.unreachable, doing: "listing objects", cause: cause) }
        guard let state else { throw unavailable("the store has no state for it") }
        guard state.uid == opened.uid else { throw unavailable("the backup belongs to an earlier cluster of this name") }
        let clients = ClusterClients(try context.infrastructure(state.place), secrets: opened.secrets.encoded(), run: context.run)
        return try await clients.closing {
            try await RunContext.waiting {
                guard let source = try await clients.api.access(state) as? any InventorySource else {
                    throw unavailable("its API can't list all kinds")
                }
                return try await source.inventory()
            }
        }
    }

    private static func failure(_ id: String, of name: String, _ cause: String, log: [String] = []) -> SlipwayError {
        SlipwayError(
            .no, at: Address(.cluster, name), doing: "validating backup \(id)", cause: cause,
            hint: "choose another backup: \(slipway: "get backups \(name)")", log: log)
    }
}

// MARK: Finding and decrypting

extension ValidateBackup {
    private struct Opened: Sendable {
        var backup: RestoreCluster.LocatedBackup
        var source: String
        /// The uid of the cluster that the backup belongs to.
        var uid: String
        var spec: ClusterSpec
        var secrets: ClusterSecrets
        var isOnMachine = false
        /// The newest backup in the store or a bucket, if this one is on a machine.
        var newestDurable: String?
    }

    /// Opens the copy that outlives the most: the store's, then the bucket's, then a machine's.
    private func open(_ wanted: String?, of name: String, state: ClusterState?) async throws -> Opened {
        let restore = RestoreCluster(context)
        let store = BackupStore(name, in: context.store)
        let records = try await store.records(uid: nil)
        // Passing with an older backup would hide that the newest one is unusable.
        let unreadable = Set(try await store.ids()).subtracting(records.map(\.id))
        if let id = wanted ?? unreadable.union(records.map(\.id)).max(), unreadable.contains(id) {
            throw Self.failure(id, of: name, "its \(BackupStore.recordName) is damaged, or was written by a newer Slipway")
        }
        let own = records.filter { $0.cluster.uid == state?.uid }
        let file = try wanted.flatMap { BackupID.date($0) == nil ? try RestoreCluster.file($0, of: name) : nil }
        let current = try await state == nil ? nil : secrets(in: context.store.sealedSecrets(name), of: name)
        // A restore uses the cluster's current secrets. The copies beside the backups serve once those are gone.
        func stored(_ record: BackupRecord) async throws -> Opened {
            var keys = record.cluster.uid == state?.uid ? current : nil
            if keys == nil { keys = try await secrets(in: store.secrets(of: record), of: name) }
            guard let found = keys else {
                throw Self.failure(record.id, of: name, "its keys are missing: it has no \(BackupStore.secretsName)")
            }
            let backup =
                if let file { file } else { try await reportingDamage { try await restore.open(record, on: store, key: BackupKey(found)) } }
            return Opened(
                backup: backup, source: file?.file?.path ?? record.sent ?? store.files.location, uid: record.cluster.uid,
                spec: record.desired.spec, secrets: found)
        }
        if let wanted, let record = records.chosen(wanted) { return try await stored(record) }
        guard let state, let current else {
            if wanted == nil || file != nil, let record = (state == nil ? records : own).chosen(nil) { return try await stored(record) }
            if records.isEmpty {
                let state = try await context.recoveredState(of: name)
                _ = try await reportingMissingKey { try await context.secretsIfCreated(of: state, doing: "opening a backup") }
            }
            throw restore.missing(wanted, of: name, known: records.map(\.id))
        }

        func opened(_ backup: RestoreCluster.LocatedBackup, from source: String) -> Opened {
            Opened(backup: backup, source: source, uid: state.uid, spec: state.specOfData.spec, secrets: current)
        }
        if let file, let wanted { return opened(file, from: wanted) }
        let sent = await UploadedBackups.all(of: state, context)
        let (machines, holders) = try await snapshotsOnMachines(of: state, secrets: current)
        let ids: Set<String> = Set(own.map(\.id)).union(sent.sizes.keys).union(holders.keys)
        let known = ids.filter { BackupID.date($0) != nil }.sorted { BackupID.isOlder($0, than: $1) }
        guard let newest = known.last else {
            var error = restore.missing(wanted, of: name, known: [])
            error.hint = "create one first: \(slipway: "backup cluster \(name)")"
            throw error
        }
        let id = wanted ?? newest
        if let record = own.chosen(id) { return try await stored(record) }
        if sent.sizes[id] != nil {
            let backup = try await reportingDamage {
                try await restore.open(id, sentTo: sent.url, by: state.identity, state.desired.spec, key: BackupKey(current))
            }
            return opened(backup, from: sent.url)
        }
        guard let machines, let holder = holders[id] else { throw restore.missing(id, of: name, known: known) }
        let (temporary, copy) = try await RunContext.waiting { try await machines.fetch(id, from: holder) }
        var fetched = opened(RestoreCluster.LocatedBackup(id: id, file: copy, temporary: temporary), from: holder)
        fetched.isOnMachine = true
        fetched.newestDurable = known.last { own.chosen($0) != nil || sent.sizes[$0] != nil }
        return fetched
    }

    /// Returns a machine for each snapshot. An unreachable cloud only causes a warning, because the other backups matter most then.
    private func snapshotsOnMachines(
        of state: ClusterState, secrets: ClusterSecrets
    ) async throws -> (ControlPlaneMachines?, [String: String]) {
        do {
            let machines = try await ControlPlaneMachines(state, secrets: secrets.encoded(), context: context)
            return (machines, try await machines.backups().compactMapValues { $0.first?.machine })
        } catch let error as SlipwayError where error.code != .tryAgain {
            context.say("could not list the snapshots on the machines: \(error.cause)")
            return (nil, [:])
        }
    }

    private func secrets(in sealed: [UInt8]?, of name: String) async throws -> ClusterSecrets? {
        guard let sealed else { return nil }
        return try await reportingMissingKey { try ClusterSecrets(decoding: await context.store.openSecrets(sealed, cluster: name)) }
    }

    private func reportingMissingKey<Value>(_ work: () async throws -> Value) async throws -> Value {
        do {
            return try await work()
        } catch var error as SlipwayError where [.notFound, .refused].contains(error.code) {
            error.code = .no
            // The usual advice for a lost key changes the store, which a drill is no reason for.
            error.hint = error.harmlessHint ?? error.hint
            throw error
        }
    }

    /// Errors of this computer or the network keep their code, because they say nothing about the backup.
    private func reportingDamage<Value: Sendable>(_ work: @Sendable () async throws -> Value) async throws -> Value {
        do {
            return try await RunContext.waiting(work)
        } catch var error as SlipwayError where error.isDamagedBackup {
            error.code = .no
            error.cause = "the backup is truncated or damaged, or was encrypted with another key (\(error.cause))"
            throw error
        }
    }
}
