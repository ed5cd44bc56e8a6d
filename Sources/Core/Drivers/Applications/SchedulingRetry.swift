import ClusterModel
import Foundation

/// Replaces pending pods for which the scheduler has missed a Node's deletion.
///
/// The scheduler retries such pods before it removes the Node from its cache. If a retry wins that race, it still counts the Node as an
/// empty domain, and the next attempt comes five minutes later. A new pod is scheduled at once.
struct SchedulingRetry {
    /// The seconds that the scheduler gets, which cover its longest back-off.
    private static let initialDelay = 15.0
    /// The seconds between two retries. The deletion of another drained Node can be missed too.
    private static let interval = 60.0

    private var lastRetries: [Application: TimeInterval] = [:]

    /// - Parameter waited: the seconds since the wait began.
    mutating func retryIfDue(_ status: ApplicationStatus, waited: TimeInterval, _ wait: ApplicationWait) async throws {
        let due = lastRetries[status.application].map { $0 + Self.interval } ?? Self.initialDelay
        guard waited >= due, status.awaitsEmptyDomain else { return }
        lastRetries[status.application] = waited

        guard try await wait.cluster.node(wait.node) == nil else { return }
        for pod in status.pods ?? [] where pod.isUnschedulable {
            // If a webhook forbids this, the scheduler's own retry may still come in time.
            let result = try? await wait.cluster.evict(pod)
            guard result == .accepted else { continue }
            wait.context.progress("replaced the pending pod \(pod.title), so that the scheduler tries again")
        }
    }
}
