import ClusterModel
import Foundation
import Synchronization

/// A keeper's last observation of a cloud that limits requests. Nodes are still read in every round, and a repair observes the cloud again
/// under the lock.
final class RecentObservation: Sendable {
    private struct Memory {
        var last: (cluster: ClusterIdentity, seen: CloudObservation, time: Date)?
        var serial: Int?
        var isIdle = true
    }

    private let memory = Mutex(Memory())
    private let now: @Sendable () -> Date

    init(now: @escaping @Sendable () -> Date) { self.now = now }

    func observe(_ cluster: ClusterIdentity, otherwise read: () async throws -> CloudObservation) async throws -> CloudObservation {
        let time = now()
        let known = memory.withLock { memory -> CloudObservation? in
            guard let last = memory.last, last.cluster == cluster else { return nil }
            let lifetime = memory.isIdle ? ObservationPace.keeper.idle : ObservationPace.keeper.busy
            return abs(time.timeIntervalSince(last.time)) < lifetime ? last.seen : nil
        }
        if let known { return known }
        let seen = try await read()
        memory.withLock { $0.last = (cluster: cluster, seen: seen, time: time) }
        return seen
    }

    /// Forgets the observation if a command has changed the state since.
    func follow(_ state: ClusterState) {
        memory.withLock { memory in
            if memory.serial != state.serial { memory.last = nil }
            memory.serial = state.serial
        }
    }

    func track(isIdle: Bool) { memory.withLock { $0.isIdle = isIdle } }
    func forget() { memory.withLock { $0.last = nil } }
}

extension OperationContext {
    /// Returns a context for reading only, which reuses observations if its cloud limits requests.
    func reusing(_ recent: RecentObservation) -> OperationContext {
        var context = self
        context.infrastructure = { [original = infrastructure] place in
            let infrastructure = try original(place)
            return place.provider.traits.limitsRequests ? infrastructure.guardingCloud(reusing: recent) : infrastructure
        }
        return context
    }
}
