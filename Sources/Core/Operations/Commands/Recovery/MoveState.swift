import ClusterModel
public import StateStore

/// Moves a cluster's state, secrets, backups and loaded images to another store. Also updates the store tag on its network and machines, by
/// which the cluster is found if its state is lost.
///
/// The source first records the destination durably, and refuses other operations from then on. So the destination's data is never older,
/// and the same command can finish an interrupted move. Backups and images are copied first because they may not fit; the move can be
/// undone until the state follows. The tags change after the destination has everything and before the source is removed, so the store they
/// name always has the state.
public struct MoveState: Sendable {
    private let context: OperationContext
    private let destination: any StateStore

    public init(_ context: OperationContext, to destination: any StateStore) {
        self.context = context
        self.destination = destination
    }

    /// - Returns: the key that encrypts the secrets at the destination, or nil if there were no secrets.
    /// - Throws: `.exists` if the destination has another cluster of that name; `.refused` if the cluster is being moved to a different
    ///   store.
    public func callAsFunction(_ name: String) async throws -> KeyInfo? {
        _ = try await context.recoveredState(of: name)
        guard destination.location != context.store.location else {
            throw SlipwayError(
                .usage, at: Address(.state, name), doing: "moving the state", cause: "the cluster is in \(destination.location) already")
        }
        var there = context
        there.store = destination
        return try await context.locked(name, "move", whileMoving: true) { session in
            let state = try await session.known()
            // A move would leave the spare copy behind and then delete it. Once a move is under way, the source may be half removed.
            let secrets = try await state.movingTo == nil ? session.secretsIfCreated(doing: "moving the state") : session.secrets()
            // Locking creates the destination store, so refuse first.
            try await admit(state)
            return try await there.locked(name, "move") { target in try await move(session, secrets: secrets, to: target) }
        }
    }

    /// Undoes a move whose state hasn't reached the destination yet.
    /// - Parameter open: opens the store at a URL.
    public static func undoMove(
        _ name: String, _ context: OperationContext, open: (_ location: String) throws -> any StateStore
    ) async throws {
        try await context.locked(name, "move", whileMoving: true) { session in
            guard let location = await session.state?.movingTo else { return }
            var there = context
            there.store = try open(location)
            try await there.locked(name, "move") { target in
                guard await target.state == nil else {
                    throw SlipwayError(
                        .refused, at: Address(.state, name), doing: "undoing the move", cause: "\(location) has the cluster already",
                        hint: "finish it with: \(slipway: "state move \(name) --to \(location)")")
                }
                for (kept, other) in [(context.store.backups, there.store.backups), (context.store.images, there.store.images)] {
                    let copied = Set(try await kept.list(name))
                    try await other.remove(try await other.list(name).filter(copied.contains))
                }
                try await session.record(.moving(to: nil))
            }
        }
    }

    private func move(_ session: any StateSession, secrets: [String: Secret]?, to target: any StateSession) async throws -> KeyInfo? {
        let state = try await session.known()
        try await check(state, at: target)
        if state.movingTo == nil { try await session.record(.moving(to: destination.location)) }
        let images = ImageStore(state.name, in: context.store)
        try await images.copy(to: ImageStore(state.name, in: destination))
        let backups = try await backups(of: state.name)
        try await context.store.backups.copy(backups, of: state.name, to: state.name, in: destination.backups)
        if await target.state == nil {
            var arriving = try await session.known()
            arriving.movingTo = nil
            var file = try await NotesFile(of: state.identity, in: context.store)
            file.notes.movedFrom = context.store.location
            file.notes.movedAt = context.run.now()
            try await file.save(in: destination, holding: target)
            try await target.create(arriving)
        }
        var use: KeyInfo?
        if let secrets, try await target.secrets() == nil { use = try await target.saveSecrets(secrets) }
        // Read both back before removing them from the source. Any difference at the destination is a newer change.
        let brought = try await target.secrets()
        guard let arrived = await target.state, arrived.lineage == state.lineage, secrets == nil || brought != nil else {
            throw SlipwayError(
                .bug, at: Address(.state, state.name), doing: "moving the state",
                cause: "\(destination.location) is missing the data just written",
                hint: "nothing was removed from \(context.store.location)")
        }
        try await tag(arrived, holding: session, and: target)
        // Remove the state last: while it is here, the same command can remove the rest.
        try await context.store.backups.remove(backups)
        try await images.removeAll()
        try await context.store.keepers.remove(NotesFile.paths(of: state.name))
        context.otherStores?.index.add(state.identity, in: destination.location)
        try await session.remove()
        return use
    }

    /// A move makes the destination the cluster's store, so an older or abandoned copy must not begin one. Neither may a store that is
    /// already moving the cluster elsewhere.
    private func admit(_ state: ClusterState) async throws {
        if let other = state.movingTo {
            guard other != destination.location else { return }
            throw SlipwayError(
                .refused, at: Address(.state, state.name), doing: "moving the state",
                cause: "a move to \(other) was started and did not finish",
                hint: "finish it first: \(slipway: "state move \(state.name) --to \(other)"); then move it on from there")
        }
        // If the cloud can't be reached, the move fails later, when it updates the tags.
        guard state.network != nil, let cloud = try? context.infrastructure(state.place).cloud,
            let seen = try? await cloud.observe(state.identity)
        else { return }
        try await Admission(context).check(state, seen: Observation(cloud: seen), in: cloud)
    }

    /// Returns the files of the store's backups, each record after the files that it describes. Backups that machines uploaded stay where
    /// the spec puts them, even if that is this store.
    private func backups(of name: String) async throws -> [String] {
        let all = try await context.store.backups.list(name)
        let records = all.filter { $0.hasSuffix("/\(BackupStore.recordName)") }
        return records.flatMap { record in
            all.filter { $0.hasPrefix(record.dropLast(BackupStore.recordName.count)) && $0 != record } + [record]
        }
    }

    /// Tags the cluster's resources with the new store. Requires both locks, or another command could tag the network differently.
    private func tag(_ state: ClusterState, holding session: any StateSession, and target: any StateSession) async throws {
        guard state.network != nil || !state.machines.isEmpty else { return }
        do {
            let infrastructure = try context.infrastructure(state.place)
                .behind(Fence(session, interrupt: context.interrupt)).behind(Fence(target, interrupt: context.interrupt))
            let seen = try await infrastructure.cloud.observe(state.identity)
            guard seen.network != nil else {
                context.say(
                    "cluster \(state.name) was not found in the cloud from here: its tags still name the old store, which has "
                        + "to be specified for a delete or a --recover without a state")
                return
            }
            // Write the tags regardless of their observed values, which may predate an earlier move. Tag the network last, because the
            // cluster is found by its tags.
            let tags = [Tag.store: destination.location, Tag.storeID: try await destination.id() ?? ""]
            for machine in seen.machines where machine.status != .terminated {
                guard machine.isSilent != true else {
                    context.say("\(machine.name) does not answer, and still names the old store")
                    continue
                }
                try await infrastructure.cloud.tagMachine(state.identity, name: machine.name, tags: tags)
            }
            try await infrastructure.cloud.tagNetwork(state.identity, tags: tags)
        } catch var error as SlipwayError where error.code != .tryAgain {
            error.hint = [
                error.hint,
                "\(destination.location) has state and secrets already, and \(context.store.location) keeps them until the tags change: "
                    + "run the same command again where the cloud can be reached",
            ].compactMap(\.self).joined(separator: "; ")
            throw error
        }
    }

    private func check(_ state: ClusterState, at target: any StateSession) async throws {
        func problem(_ code: SlipwayError.Code, _ cause: String, _ hint: Advice) -> SlipwayError {
            SlipwayError(code, at: Address(.state, state.name), doing: "moving the state", cause: cause, hint: hint)
        }
        guard let there = await target.state else { return }
        guard there.lineage == state.lineage else {
            throw problem(.exists, "\(destination.location) has another cluster of that name", "choose a different store")
        }
        guard state.movingTo != nil else {
            throw problem(
                .refused, "\(destination.location) has a copy of it (serial \(there.serial), here \(state.serial))",
                "find out which of the two was used last, and move the folder of the other one away")
        }
    }
}
