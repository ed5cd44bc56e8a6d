import ClusterModel
import Engine
import Foundation
import StateStore

/// The engine's journal, backed by a locked session of the state store.
struct SessionJournal: RunJournal {
    let session: any StateSession
    /// The state at the start of the run. The last steps of a delete still need it after it is removed from the store.
    let initial: ClusterState

    func state() async -> ClusterState { await session.state ?? initial }
    func record(_ change: StateChange) async throws { try await session.record(change) }
    func stepStarted(_ id: String) async throws { try await session.journal(.stepStarted(id: id)) }
    func stepDone(_ id: String) async throws { try await session.journal(.stepDone(id: id)) }
}

extension StateSession {
    /// Returns the state of a cluster that is known to exist.
    func known() async throws -> ClusterState {
        guard let state = await state else {
            throw SlipwayError(
                .bug, at: Address(.cluster, cluster), doing: "reading the state", cause: "the cluster has not been created yet")
        }
        return state
    }
}

/// Run ids, which sort by time.
enum RunID {
    static func text(_ operation: String, at time: Date) -> String {
        let stamp = time.formatted(
            .iso8601.year().month().day().dateSeparator(.omitted).time(includingFractionalSeconds: true).timeSeparator(.omitted))
        return stamp.filter { $0.isNumber || $0 == "T" } + "-" + operation
    }
}
