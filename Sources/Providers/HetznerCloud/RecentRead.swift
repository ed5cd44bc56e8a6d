import ClusterModel
import Foundation
import Synchronization

/// Shares a read among callers that poll, so that their requests grow with neither their number nor their speed.
final class RecentRead<Value: Sendable>: Sendable {
    /// A read stays valid while the cluster and the number of changes by this process are the same.
    struct Key: Equatable, Sendable {
        var cluster: ClusterIdentity
        var changes: Int
    }

    private let maximumAge: TimeInterval = 10
    private let queue = WorkQueue()
    private let last = Mutex<(key: Key, time: Date, value: Value)?>(nil)

    func value(for key: Key, context: RunContext, read: @Sendable () async throws -> Value) async throws -> Value {
        try await queue.runUnlessCancelled { () async throws -> Value in
            let now = context.now()
            if let known = self.last.withLock({ $0 }), known.key == key, abs(now.timeIntervalSince(known.time)) < self.maximumAge {
                return known.value
            }
            let value = try await read()
            self.last.withLock { $0 = (key, now, value) }
            return value
        }
    }
}
