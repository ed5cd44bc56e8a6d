import ClusterModel
import Foundation
import Planning
import StateStore

/// Decides whether a store may change or back up a cluster. Refuses an outdated copy, and a store that the cluster was moved out of.
///
/// The cloud's tags are enough for the decision, because `delete` has to work without the key and without a login. Facts from
/// machines are used as well where the caller has them.
struct Admission {
    private static let doing = "comparing the store with the cluster"

    /// Seconds for which a cloud may still show the tags from before a move.
    private static let tagDelay = 60.0

    private let context: OperationContext

    init(_ context: OperationContext) { self.context = context }

    /// - Parameter secrets: the mark of the store's secrets, or nil if they weren't read.
    /// - Throws: `.refused`, with the command that resolves it.
    func check(_ state: ClusterState, secrets: SecretsMark? = nil, seen: Observation, in cloud: any Cloud) async throws {
        try await checkStore(state, seen: seen.cloud)
        try await refuseIfRecreated(of: state, seen: seen.cloud, in: cloud)
        try await checkAge(state, secrets: secrets, seen: seen)
    }

    // MARK: Another store

    func checkStore(_ state: ClusterState, seen: CloudObservation) async throws {
        guard !state.deleting, context.recovery == nil else { return }
        guard let owner = try await otherStore(in: seen.network?.tags ?? [:]) else { return }

        let notes = try await context.store.notes(of: state)
        if notes.movedFrom == owner, let moved = notes.movedAt {
            let secondsSinceMove = abs(context.run.now().timeIntervalSince(moved))
            guard secondsSinceMove >= Self.tagDelay else { return }
        }
        throw SlipwayError(
            .refused, at: Address(.state, state.name), doing: Self.doing, cause: "the cluster belongs to another store: \(owner)",
            hint: "use that store: \(command: "--state \(owner)"); only if it no longer exists, take the cluster over: "
                + "\(slipway: "update cluster \(state.name) --recover --yes")")
    }

    /// A store that was copied keeps its id, and one that was rebuilt keeps its location. So both have to differ.
    private func otherStore(in tags: [String: String]) async throws -> String? {
        guard let location = tags[Tag.store], location != context.store.location, let id = tags[Tag.storeID] else { return nil }
        let ownID = try await context.store.id()
        return ownID == id ? nil : location
    }

    /// With `--recover --yes`, makes this store the cluster's owner. The previous store is refused from then on.
    func takeOverIfRecovering(_ state: ClusterState, in cloud: any Cloud) async throws {
        guard context.recovery != nil else { return }
        guard let tags = try await cloud.tags(state.identity, machine: nil) else { return }
        guard let previous = try await otherStore(in: tags) else { return }

        let ownID = try await context.store.id() ?? ""
        try await cloud.tagNetwork(state.identity, tags: [Tag.store: context.store.location, Tag.storeID: ownID])
        context.say("cluster \(state.name) now belongs to this store instead of \(previous)")
    }

    // MARK: An older copy

    /// Without this check, a copy from before a delete would rebuild its cluster beside the one that has the name now.
    private func refuseIfRecreated(of state: ClusterState, seen: CloudObservation, in cloud: any Cloud) async throws {
        guard !state.deleting, state.hasUnseenMachines(in: seen) else { return }
        let namesake = try await LostCluster(name: state.name, store: context.store).find(in: cloud)
        guard let other = namesake, other.identity.uid != state.uid else { return }
        throw SlipwayError(
            .refused, at: Address(.state, state.name), doing: Self.doing,
            cause: "the store has an older copy of the state: cluster \(state.uid) was deleted and created again as \(other.identity.uid)",
            hint: "use the current copy of the store; if there is none, forget the deleted cluster: "
                + "\(slipway: "delete cluster \(state.name) --uid \(state.uid) --yes"); then: \(slipway: "update cluster \(state.name) --recover")"
        )
    }

    func checkAge(_ state: ClusterState, secrets: SecretsMark?, seen: Observation) async throws {
        try RollbackGuard.check(state, secrets: secrets, seen: seen)
        guard !state.deleting, try await hasOlderSpec(state, seen: seen.cloud) else { return }
        throw SlipwayError(
            .refused, at: Address(.state, state.name), doing: Self.doing,
            cause: "the store has an older copy of the state: another spec was applied after it",
            hint: "take what is newer from the cluster: \(slipway: "update cluster \(state.name) --recover")")
    }

    /// The serial alone isn't enough, because edits of the spec raise it in an older copy, too.
    func hasOlderSpec(_ state: ClusterState, seen: CloudObservation) async throws -> Bool {
        guard let applied = seen.appliedSerial else { return false }
        if state.serial < applied {
            return true
        }
        guard let recorded = try await context.store.notes(of: state).appliedSerial else { return false }
        return recorded < applied
    }

    /// Records that the spec of `state` was applied, so that copies of the store without it are detected as outdated.
    func recordAppliedSpec(_ state: ClusterState, seen: CloudObservation, in cloud: any Cloud, session: any StateSession) async throws {
        // Write to the store first, so that it is never behind its own tag.
        try await session.note(.specDelivered(serial: state.serial), in: context.store)
        guard seen.network != nil, state.etcd.isInitialised else { return }
        do {
            try await cloud.tagNetwork(state.identity, tags: [Tag.appliedSerial: "\(state.serial)"])
        } catch let error as SlipwayError where error.code != .tryAgain {
            // Don't fail: the plan may be about to repair the host that stores the tags.
            context.say("older copies of the store won't notice this change of the spec: \(error.cause)")
        }
    }
}

extension CloudObservation {
    var appliedSerial: Int? { network?.tags[Tag.appliedSerial].flatMap { Int($0) } }
}
