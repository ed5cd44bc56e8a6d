public import ClusterModel
import Drivers
import Engine
import Planning
import StateStore

/// Removes everything that the cluster owns, by its tags and by its state, and keeps nothing but the log of doing so.
public struct DeleteCluster: Sendable {
    private let context: OperationContext

    public init(_ context: OperationContext) { self.context = context }

    /// - Parameters:
    ///   - lostAt: where to look for a cluster whose state was lost.
    ///   - uid: that of such a cluster, as nothing but its name and its tags speak for it.
    ///   - forgetsMachines: whether machines may be forgotten that cannot be seen from here and were made elsewhere.
    /// - Throws: `.notFound` when neither the store nor the cloud knows it; `.refused` under deletion protection, when the tags show
    ///   that it is another store's, or when its machines are looked for in the wrong place.
    public func callAsFunction(
        _ name: String, lostAt: CloudPlace, uid: String? = nil, forgetsMachines: Bool = false, yes: Bool, deletingVolumes: Bool = false,
        deletingBackups: Bool = false, preview: @Sendable (Plan) -> Void
    ) async throws -> OperationResult {
        try await context.locked(name, "delete") { session in
            let state = await session.state
            var place = state?.place ?? lostAt
            place.inventory?.forgetsSilentHosts = forgetsMachines
            let cloud = try context.infrastructure(place).cloud
            let identity = if let state { state.identity } else { try await lost(name, in: cloud, uid: uid, yes: yes) }
            let seen = try await cloud.observe(identity)
            if let state, !forgetsMachines {
                try await Whereabouts.check(state, seen: seen, by: cloud, doing: "planning the delete", forgetting: true)
            }
            var plan = try Planner.delete(
                identity, state: state, observation: seen, volumes: try await cloud.volumes(identity), deletingVolumes: deletingVolumes,
                on: cloud.provider)
            plan.warnings += try await cloud.remarks(onDeleting: identity)
            preview(plan)
            guard yes, !plan.isEmpty else { return OperationResult(plan: plan, report: nil) }
            // Without a state there is nothing to write down: the tags say again what is left after a kill.
            let journal: any RunJournal =
                if let state { SessionJournal(session: session, initial: state) } else {
                    TransientJournal(identity, provider: cloud.provider)
                }
            return try await ClusterSession.open(context, session, place: place) { open in
                let sent = try state.flatMap { state in
                    try SentBackups(state.desired.spec.backups?.store, of: state.identity, state.desired.spec, context)
                }
                if let state, let sent, !deletingBackups { try await keep(sent, of: state) }
                let report = try await open.run(plan, operation: "delete", journal: journal)
                // Secrets and backups of a state that was lost serve nobody any more, and a new cluster of the name would not be theirs.
                if state == nil { try await open.forget() }
                // A cluster that is made again from a backup needs its images.
                if try await !keepsBackups(of: identity, removing: deletingBackups) {
                    try await ImageShelf(name, in: context.store).removeAll()
                }
                // Last: a bucket that does not answer leaves nothing else undone.
                if deletingBackups { try await sent?.removeAll() }
                return OperationResult(plan: plan, report: report)
            }
        }
    }

    /// Only the cluster's secrets open what its control plane sent away by itself, and they go with its state: they are kept beside it.
    private func keep(_ sent: SentBackups, of state: ClusterState) async throws {
        guard let sealed = try await context.store.sealedSecrets(state.name) else { return }
        let shelf = BackupShelf(state.name, in: context.store)
        let known = Set(try await shelf.records(uid: state.uid).map(\.id))
        for (id, size) in try await sent.list() where !known.contains(id) {
            let record = BackupRecord(
                formatVersion: BackupRecord.sentFormatVersion, id: id, cluster: state.identity, lineage: state.lineage, machine: "",
                size: size, partSize: BackupShelf.partSize, sha256: "", desired: state.desired, highWater: state.highWater, sent: sent.url)
            try await shelf.save(record, secrets: sealed)
        }
    }

    /// They are what a cluster that was deleted by mistake is made again from. Says what becomes of them.
    private func keepsBackups(of cluster: ClusterIdentity, removing: Bool) async throws -> Bool {
        let shelf = BackupShelf(cluster.name, in: context.store)
        let records = try await shelf.records(uid: cluster.uid)
        if removing { try await shelf.removeUnfinished() }
        guard !records.isEmpty else { return false }
        if removing { try await shelf.remove(records) }
        let places = Set(records.map { $0.sent ?? shelf.files.location }).sorted().joined(separator: " and ")
        context.say(
            "\(removing ? "removed" : "kept") \(records.count == 1 ? "1 backup" : "\(records.count) backups") in \(places)"
                + (removing ? "" : ": slipway restore cluster \(cluster.name) re-creates the cluster"))
        return !removing
    }

    /// Another person's cluster may have that name, and a store at the same path.
    private func lost(_ name: String, in cloud: any Cloud, uid: String?, yes: Bool) async throws -> ClusterIdentity {
        let found = try await LostCluster(name: name, store: context.store, uid: uid).footprint(in: cloud, doing: "deleting the cluster")
        guard yes, uid == nil else { return found.identity }
        throw SlipwayError(
            .refused, at: Address(.cluster, name), doing: "deleting the cluster",
            cause: "its state is lost, and by its tags alone it would be cluster \(found.identity.uid) with "
                + (found.machines.isEmpty ? "no machines" : found.machines.sorted().joined(separator: ", ")),
            hint: "if that is the one: \(LostCluster.deletion(of: name, on: cloud.provider, uid: found.identity.uid))")
    }
}
