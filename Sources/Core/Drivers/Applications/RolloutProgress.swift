package import Foundation
import Planning

/// Times the rollouts that applications' owners have begun. A wait's timeout starts again whenever one updates another pod, so that a
/// healthy deploy may take as long as it needs.
package struct RolloutProgress: Sendable {
    private var furthest: [String: (count: Int, time: Date)] = [:]

    package init() {}

    /// Returns the time at which the application's rollout last updated a pod, or nil if it has no rollout that is progressing.
    package mutating func lastAdvance(of status: ApplicationStatus, now: Date) -> Date? {
        guard status.progress == .progressing else { return nil }
        let (revision, count) = status.policy.updated
        let key = "\(status.application) \(revision)"
        let hasAdvanced = count > (furthest[key]?.count ?? -1)
        if hasAdvanced {
            furthest[key] = (count, now)
        }
        return furthest[key]?.time
    }
}
