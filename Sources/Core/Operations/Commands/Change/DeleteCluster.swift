public import ClusterModel
import Engine
import Planning
import StateStore

/// Deletes everything that the cluster owns according to its tags and its state, and keeps only the log of the deletion.
public struct DeleteCluster: Sendable {
    private let context: OperationContext

    public init(_ context: OperationContext) { self.context = context }

    /// - Parameters:
    ///   - lostAt: where to look for a cluster that the store doesn't have.
    ///   - isPlaceGiven: whether the user named that place. Then the stored cluster has to be on the same cloud.
    ///   - uid: the cluster to delete. If the stored cluster has another uid, it is left alone.
    ///   - forgetsMachines: whether to forget machines that were created elsewhere and can't be observed from here.
    /// - Throws: `.notFound` if neither the store nor the cloud has the cluster; `.refused` if it has deletion protection, if its tags show
    ///   that it belongs to another store, or if its machines are in another location.
    public func callAsFunction(
        _ name: String, lostAt: CloudLocation, isPlaceGiven: Bool = false, uid: String? = nil, forgetsMachines: Bool = false, yes: Bool,
        deletingVolumes: Bool = false, deletingBackups: Bool = false, preview: @Sendable (Plan) -> Void
    ) async throws -> OperationResult {
        try await context.locked(name, "delete") { session in
            let stored = await session.state
            let state = uid == nil || stored?.uid == uid ? stored : nil
            if let state, isPlaceGiven, state.place.provider != lostAt.provider {
                throw SlipwayError(
                    .refused, at: Address(.cluster, name), doing: "deleting the cluster",
                    cause: "the stored cluster is on \(state.place.provider.rawValue), not on \(lostAt.provider.rawValue)",
                    hint: "leave out --cloud and -f if you mean that one; name any other with --uid")
            }
            // Search for another cluster by the stored spec alone, because the stored machines may have the same names as its own.
            var place = state?.place ?? (isPlaceGiven ? nil : stored?.desired.spec.place) ?? lostAt
            if let state, isPlaceGiven { place = try await context.place(of: state, following: lostAt) }
            place.isForDeletion = true
            place.inventory?.forgetsUnreachableHosts = forgetsMachines
            return try await OpenCluster.open(context, session, place: place) { open in
                let cloud = open.cloud
                let identity: ClusterIdentity
                var objection: SlipwayError?
                do {
                    (identity, objection) =
                        if let state { (state.identity, nil) } else {
                            try await lost(name, in: cloud, uid: uid, withVolumes: deletingVolumes)
                        }
                    if yes, let objection { throw objection }
                } catch var error as SlipwayError where error.code == .notFound {
                    if deletingBackups,
                        let result = try await removeBackups(ofDeleted: name, uid: uid, withVolumes: deletingVolumes, yes: yes)
                    {
                        return result
                    }
                    let known = (try? await context.store.clusters()) ?? []
                    if let correction = await MissingCluster(name: name, context: context).correction(among: known) {
                        error.hint = "\(correction)\(error.hint, after: " If not, ")"
                    }
                    if let stored, let uid {
                        error.cause = "no cluster has the uid \(uid)"
                        error.hint = "the stored cluster has the uid \(stored.uid) and was left alone"
                    }
                    throw error
                }
                if let state, state.isOnlyPlanned {
                    try await context.checkHidesNoCluster(state, tagged: (try? await cloud.clusters()) ?? [])
                }
                let seen = try await open.observeForDelete(identity, state: state, isNamedByUID: uid != nil)
                if let state, !forgetsMachines { try await AccountCheck.check(state, seen: seen, by: cloud, forgetting: true) }
                var plan = try Planner.delete(
                    identity, state: state, observation: seen, volumes: try await cloud.volumeService?.volumes(identity) ?? [],
                    deletingVolumes: deletingVolumes,
                    on: cloud.provider)
                plan.warnings += try await cloud.warnings(onDeleting: identity).map(Advice.init(text:))
                let silent = forgetsMachines ? nil : Planner.refusal(ofSilentHostsIn: seen, deleting: name)
                for refusal in [silent, try await open.refusal(ofDeletion: plan)].compactMap(\.self) {
                    guard !yes else { throw refusal }
                    objection = objection ?? refusal
                    plan.warnings.append("\(refusal.cause)\(refusal.hint, after: "; ")")
                }
                if deletingBackups {
                    let ids = try await BackupStore(name, in: context.store).records(uid: identity.uid).map(\.id)
                    if !ids.isEmpty { plan.warnings.append("these backups are deleted, too: \(ids.joined(separator: ", "))") }
                }
                let reviewed = try ReviewedPlan(deletion: plan, state: state, seen: seen)
                preview(plan.located(on: await open.location(of: state, region: state?.place.region)))
                guard yes, !plan.isEmpty else {
                    var result = OperationResult(plan: plan, report: nil)
                    result.objection = objection
                    return result
                }
                var sent: UploadedBackups?
                if let state {
                    sent = try await UploadedBackups(state.desired.spec.backups?.store, of: state.identity, state.desired.spec, context)
                }
                // List the bucket first, because the keys for it are deleted with the state.
                let uploaded = try await list(sent, of: name)
                // Backups that are to be deleted get records too, so that a second run finds them if the bucket fails.
                if let state, let sent { try await keep(uploaded, in: sent, of: state) }
                if let state, !deletingBackups {
                    // With --uid, this may be an older copy of the store, whose secrets can't decrypt later backups.
                    if try await !Admission(context).hasOlderSpec(state, seen: seen), !state.deleting, seen.network != nil {
                        try await BackupStore(name, in: context.store).refreshSecrets(of: identity, from: context.store)
                    }
                }
                // If this run is killed at its end, only the account shows that the cluster is gone and not merely elsewhere.
                if let state, seen.shows(state), let change = await AccountCheck.change(to: state, seen: seen, by: cloud) {
                    try await session.record(change)
                }
                // Without a state there is nothing to record: after a kill, the tags show what is left.
                let journal: any RunJournal =
                    if let state { SessionJournal(session: session, initial: state) } else {
                        TransientJournal(identity, provider: cloud.provider)
                    }
                let report = try await open.run(reviewed, operation: CommandKind.delete.name, journal: journal)
                // Remnants of a lost state must not become part of a new cluster with the same name.
                if stored == nil { try await open.forget() }
                context.otherStores?.index.remove(identity)
                // This lists the bucket again, because the control plane could upload backups until it was deleted.
                if deletingBackups { try await sent?.removeAll() }
                // A cluster that is restored from a backup needs its images, and so does the stored one if it stays.
                if try await !keepsBackups(of: identity, removing: deletingBackups), stored?.uid == state?.uid {
                    try await ImageStore(name, in: context.store).removeAll()
                }
                // Forgotten hosts keep what they have.
                if !forgetsMachines { try await verifyNothingIsLeft(of: identity, in: cloud) }
                return OperationResult(plan: plan, report: report)
            }
        }
    }

    private func verifyNothingIsLeft(of cluster: ClusterIdentity, in cloud: any Cloud) async throws {
        let left = try await context.observeUntilNone(on: cloud.provider) { () -> [String] in
            let seen = try await cloud.observe(cluster)
            // Existing hosts have no network that could be deleted.
            let hasNetwork = seen.network != nil && !cloud.provider.traits.usesExistingHosts
            return seen.machines.filter { $0.status != .terminated }.map(\.name).sorted() + (hasNetwork ? ["its network"] : [])
        }
        guard !left.isEmpty else { return }
        throw SlipwayError(
            .failed, at: Address(.cluster, cluster.name), doing: "verifying the result",
            cause: "the cloud still has \(left.joined(separator: ", "))",
            hint: "delete the rest: \(LostCluster.deletion(of: cluster.name, on: cloud.provider, uid: cluster.uid))")
    }

    /// Removes the backups that an earlier delete kept.
    /// - Parameter withVolumes: whether the user also wants to delete volumes, which a name alone doesn't identify.
    /// - Returns: nil if there are none.
    private func removeBackups(ofDeleted name: String, uid: String?, withVolumes: Bool, yes: Bool) async throws -> OperationResult? {
        let backupStore = BackupStore(name, in: context.store)
        let records = try await backupStore.records(uid: uid)
        guard let cluster = records.last?.cluster else { return nil }
        var volumeDeletions: [String: Advice] = [:]
        var searched: [ClusterIdentity: Set<CloudLocation>] = [:]
        // The search may have used the wrong cloud, and the backups may be the only way to recover the cluster.
        for record in records where searched[record.cluster, default: []].insert(record.desired.spec.place).inserted {
            let cloud = try context.infrastructure(record.desired.spec.place).cloud
            guard try await !cloud.clusters().contains(where: { $0.identity == record.cluster }) else { return nil }
            if withVolumes, try await cloud.volumeService?.volumes(record.cluster).contains(where: \.isOwned) == true {
                volumeDeletions[record.cluster.uid] = Planner.deletion(ofKeptVolumesOf: record.cluster, at: cloud.provider)
            }
        }
        for (_, deletion) in volumeDeletions.sorted(by: { $0.key < $1.key }) {
            context.say("warning: the volumes of a deleted cluster stay unless you give its uid: \(deletion)")
        }
        let ids = records.map(\.id).joined(separator: ", ")
        if yes {
            for record in records { try await UploadedBackups(record.sent, of: record.cluster, record.desired.spec, context)?.removeAll() }
            try await backupStore.remove(records)
            if try await context.store.readState(name) == nil, try await backupStore.records(uid: nil).isEmpty {
                try await ImageStore(name, in: context.store).removeAll()
            }
        }
        context.say("the cluster is already deleted; " + (yes ? "removed its backups: \(ids)" : "--yes removes its backups: \(ids)"))
        return OperationResult(plan: Plan(intent: .delete, cluster: cluster, steps: []), report: nil)
    }

    private func list(_ sent: UploadedBackups?, of name: String) async throws -> [String: Int] {
        do {
            return try await sent?.list() ?? [:]
        } catch var error as SlipwayError where error.code != .tryAgain {
            error.hint =
                (error.hint.map { "\($0); " } ?? "")
                + "nothing was deleted; if the bucket is gone for good: \(slipway: "set cluster \(name) backups=")"
            throw error
        }
    }

    /// Saves the secrets with a record of each uploaded backup. Only they can decrypt it, and they are deleted with the state.
    private func keep(_ sizes: [String: Int], in sent: UploadedBackups, of state: ClusterState) async throws {
        guard let sealed = try await context.store.sealedSecrets(state.name) else { return }
        let backupStore = BackupStore(state.name, in: context.store)
        let known = Set(try await backupStore.records(uid: state.uid).map(\.id))
        for (id, size) in sizes where !known.contains(id) {
            let record = BackupRecord(
                formatVersion: BackupRecord.sentFormatVersion, id: id, cluster: state.identity, lineage: state.lineage, machine: "",
                size: size, partSize: BackupStore.partSize, sha256: "", desired: state.specOfData, highWater: state.highWater,
                sent: sent.url)
            try await backupStore.save(record, secrets: sealed)
        }
    }

    /// Keeps or removes the backups and reports which. They allow recreating a cluster that was deleted by mistake.
    private func keepsBackups(of cluster: ClusterIdentity, removing: Bool) async throws -> Bool {
        let backupStore = BackupStore(cluster.name, in: context.store)
        let records = try await backupStore.records(uid: cluster.uid)
        if removing { try await backupStore.removeUnfinished() }
        guard !records.isEmpty else { return false }
        if removing { try await backupStore.remove(records) }
        let places = Set(records.map { $0.sent ?? backupStore.files.location }).sorted().joined(separator: " and ")
        context.say(
            "\(removing ? "removed" : "kept") \(records.count == 1 ? "1 backup" : "\(records.count) backups") in \(places)"
                + (removing ? "" : ": \(slipway: "restore cluster \(cluster.name)") re-creates the cluster"))
        return !removing
    }

    /// Finds a cluster by its tags. Deleting it requires --uid, because another user's cluster may have the same name and store path.
    /// - Parameter withVolumes: whether the volumes that an earlier delete kept are enough.
    /// - Returns: the cluster, and the refusal to delete it if `uid` is nil.
    private func lost(_ name: String, in cloud: any Cloud, uid: String?, withVolumes: Bool) async throws -> (ClusterIdentity, SlipwayError?)
    {
        let found: ClusterFootprint
        do {
            found = try await LostCluster(name: name, store: context.store, uid: uid).footprint(in: cloud, doing: "deleting the cluster")
        } catch let error as SlipwayError where error.code == .notFound && withVolumes {
            // A cluster that still exists under this uid belongs to another store or has another name.
            guard let uid, uid.allSatisfy(\.isHexDigit), !uid.isEmpty,
                try await !cloud.clusters().contains(where: { $0.identity.uid == uid })
            else { throw error }
            let deleted = ClusterIdentity(name: name, uid: uid)
            guard try await cloud.volumeService?.volumes(deleted).contains(where: \.isOwned) == true else { throw error }
            return (deleted, nil)
        }
        guard uid == nil else { return (found.identity, nil) }
        let refusal = SlipwayError(
            .refused, at: Address(.cluster, name), doing: "deleting the cluster",
            cause: "its state is lost, and its tags match cluster \(found.identity.uid) with "
                + (found.machines.isEmpty ? "no machines" : found.machines.sorted().joined(separator: ", ")),
            hint: "if that is the one: \(LostCluster.deletion(of: name, on: cloud.provider, uid: found.identity.uid))")
        return (found.identity, refusal)
    }
}

extension OpenCluster {
    /// Returns the error for whatever the cloud would refuse to delete. Meeting that halfway would leave a cluster that neither works nor
    /// is gone.
    fileprivate func refusal(ofDeletion plan: Plan) async throws -> SlipwayError? {
        let deletion = Deletion(
            of: plan.cluster, machines: plan.targets(of: .deleteMachine), includesNetwork: !plan.targets(of: .deleteNetwork).isEmpty,
            volumes: plan.targets(of: .deleteVolume))
        return try await cloud.checks.obstacles(to: deletion).refusal(of: plan.cluster.name, doing: "planning the deletion")
    }

    /// Observes only the cloud, for a delete.
    /// - Parameters:
    ///   - state: nil for a cluster that was found by its tags.
    ///   - isNamedByUID: whether the user has confirmed the cluster. Then an older copy of the store may delete it unless it is protected.
    fileprivate func observeForDelete(_ cluster: ClusterIdentity, state: ClusterState?, isNamedByUID: Bool) async throws -> CloudObservation
    {
        let seen = try await cloud.observe(cluster)
        if let state {
            try await Admission(context).checkStore(state, seen: seen)
            let isProtected = seen.network?.tags[Tag.deletionProtection].map { $0 != "false" } ?? false
            do {
                if !isNamedByUID || isProtected {
                    try await Admission(context).checkAge(state, secrets: nil, seen: Observation(cloud: seen))
                }
            } catch var error as SlipwayError where error.code == .refused && !isProtected {
                let deletion = LostCluster.deletion(of: state.name, on: .byDefault, uid: state.uid)
                error.hint = (error.hint ?? "") + "; or, to delete the cluster and all of its current data: \(deletion)"
                throw error
            }
        }
        return seen
    }
}
