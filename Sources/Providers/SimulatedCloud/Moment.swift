import ClusterModel
import Foundation

/// The time of a call, and the latencies of the work that it starts.
struct Moment: Sendable {
    var now: Date
    var conditions: Conditions
    var random: SeededRandom

    /// Returns when the work finishes. If it has no latency, returns `start`, which may be nil.
    func end(of work: SimulatedWork, _ subject: String, from start: Date? = nil) -> Date? {
        guard let latency = conditions.latencies[work] else { return start }
        var generator = random.generator(for: "\(work.rawValue) \(subject)")
        return (start ?? now).addingTimeInterval(latency.draw(using: &generator))
    }

    /// Returns whether the date has been reached. Nil counts as reached.
    func isPast(_ date: Date?) -> Bool { date.map { $0 <= now } ?? true }
}
