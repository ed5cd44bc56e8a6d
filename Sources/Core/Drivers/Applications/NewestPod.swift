import ClusterModel
import Foundation
import Planning

/// An application's newest pod, if it was created after all ready ones and isn't ready itself. It shows what would become of the
/// replacement for an evicted pod.
struct NewestPod {
    /// The seconds that a pod gets to become ready before it counts as one that was down anyway.
    static let startTimeout = 120.0
    /// The seconds that a pod gets to pull its images.
    private static let pullTimeout = 900.0

    let obstacle: ApplicationWait.Obstacle

    /// Returns nil if no such pod stands in the way of evicting `pods`.
    /// - Parameter waited: the seconds that the caller has waited, which bound the wait if the API server's clock is ahead.
    init?(of status: ApplicationStatus, evicting pods: [PodObservation], now: Date, waited: TimeInterval) {
        // A pod on this node may be failing because of the node.
        guard let pod = status.needs.unreadyNewest(among: status.pods ?? []), pod.node != pods.first?.node else { return nil }

        let age = max(now.timeIntervalSince1970 - Double(pod.created), waited)
        let cannotStart = pod.predictsFailure(of: pods)
        let counts = "\(status.ready) of \(status.wanted) pods of \(status.application) are ready"
        let timeout = cannotStart && pod.isStarting ? Self.pullTimeout : Self.startTimeout
        let left = timeout - age

        if left > 0 {
            let detail = pod.waiting.map { ": \($0)" } ?? ""
            obstacle = .delay("\(counts), and \(pod.name) is starting\(detail)", left: left)
        } else if cannotStart {
            obstacle = .final(status, "\(counts), and its new pods don't start")
        } else {
            return nil
        }
    }
}
