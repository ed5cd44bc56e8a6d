import ClusterModel
import Foundation

/// Estimates the remaining time of a rolling update from the machines that are finished, as long as their pace is steady.
struct RollPace: Sendable {
    /// The number of machines to delete or update in place.
    private let total: Int
    private var began: Date?
    /// The times at which machines finished, in order.
    private var ends: [Date] = []

    init(_ plan: Plan) { total = [.roll, .patch].contains(plan.intent) ? plan.steps.count { Self.endsTurn($0) } : 0 }

    private static func endsTurn(_ step: Step) -> Bool { [.deleteMachine, .uncordonNode].contains(step.action.name) }

    mutating func finished(_ step: Step, at now: Date) {
        if began == nil { began = now.addingTimeInterval(-0.001) }
        if Self.endsTurn(step) { ends.append(now) }
    }

    func remaining(at now: Date) -> Double? {
        guard total > 0, ends.count > 1, let began, let latest = ends.last else { return nil }
        // One slow drain can take several times as long as a whole turn, so the earlier and the later machines have to agree.
        let half = ends.count / 2
        let earlier: Double = ends[half - 1].timeIntervalSince(began) / Double(half)
        let later: Double = latest.timeIntervalSince(ends[half - 1]) / Double(ends.count - half)
        guard max(earlier, later) <= 2 * min(earlier, later) else { return nil }
        let perTurn = latest.timeIntervalSince(began) / Double(ends.count)
        // Subtract the time already spent on the current machine.
        return max(0, perTurn * Double(total - ends.count) - min(now.timeIntervalSince(latest), perTurn))
    }
}
