import ClusterModel
import Planning

/// Formats a validation report as a table of conditions, followed by each problem and its remedy.
enum ReportText {
    static func text(_ report: ValidationReport, page: Page) -> String {
        var table = Table("CONDITION", "STATUS", "SUMMARY")
        for condition in report.conditions {
            table.add(
                condition.name, condition.passed ? "ok" : "FAILED",
                condition.passed ? condition.summary : counted(condition.problems.count, "problem"))
        }
        var text = table.text
        var isInGroup = false
        func add(_ problem: ValidationReport.Problem, label: String = "", next: ValidationReport.Problem? = nil) {
            text += (isInGroup ? "" : "\n") + (label.isEmpty ? "" : page.styled(label, .yellow)) + page.styled(problem.address, .bold)
            text += wrap(": \(problem.cause)", width: page.textWidth, indent: 2, start: label.count + problem.address.count) + "\n"
            // Consecutive problems with the same remedy share it.
            isInGroup = next?.remedy == problem.remedy
            guard !isInGroup else { return }
            text += "  " + wrap(problem.remedy, width: page.textWidth, indent: 2, start: 2) + "\n"
        }
        let problems = report.distinctProblems
        for (index, problem) in problems.enumerated() { add(problem, next: problems.dropFirst(index + 1).first) }
        // With --strict, each warning is a problem too.
        let printed = Set(problems)
        for warning in report.warnings.map(\.problem) where !printed.contains(warning) { add(warning, label: "warning: ") }
        let verdict = report.isHealthy ? page.styled("healthy", .green) : page.styled("not healthy", .red)
        return text + "\ncluster \(report.cluster) is \(verdict)\n"
    }

    /// Returns a one-line summary to show while waiting for the cluster.
    static func firstProblem(_ report: ValidationReport) -> String {
        let problems = report.conditions.flatMap(\.problems)
        guard let first = problems.first else { return "no problem is known" }
        return "\(first.address): \(first.cause)" + (problems.count > 1 ? " (and \(problems.count - 1) more)" : "")
    }
}
