/// A record of a run's progress. Marks only help explain a crash; anything that must persist is a `StateChange`.
public enum JournalMark: Codable, Sendable, Equatable {
    /// Starts a run. It clears an earlier run's unfinished steps, because the new run has its own plan.
    case runStarted(id: String, operation: String)
    case stepStarted(id: String)
    case stepDone(id: String)

    /// Whether the caller waits until the mark is on disk.
    var mustBeDurable: Bool {
        switch self {
        case .runStarted, .stepStarted: true
        case .stepDone: false
        }
    }
}
