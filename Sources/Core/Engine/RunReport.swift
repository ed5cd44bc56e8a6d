public import ClusterModel

/// The result of a run.
public struct RunReport: Sendable {
    /// The outcomes of completed steps, by step id.
    public var outcomes: [String: StepOutcome] = [:]
    /// The ids of steps that never started, or were only waiting when the run was interrupted.
    public var skipped: [String] = []
    public var errors: [SlipwayError] = []

    public var changed: Int { outcomes.values.count { $0 == .changed } }

    /// A one-line count of completed, failed and skipped steps. `RunSummary` searches it for "failed".
    public var summary: String {
        var parts = ["\(TerminalText.counted(outcomes.count, "step")) done", "\(changed) changed something"]
        if !errors.isEmpty { parts.append("\(errors.count) failed") }
        if !skipped.isEmpty { parts.append("\(skipped.count) left out") }
        return parts.joined(separator: ", ")
    }
}

/// A run in which steps failed permanently. Carries all failures, not only the first.
public struct RunFailure: Error, Sendable {
    public var report: RunReport

    public init(report: RunReport) { self.report = report }
}
