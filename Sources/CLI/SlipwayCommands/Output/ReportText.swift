import ClusterModel
import Planning
import TerminalLayout

/// Formats a validation report as a table of conditions, followed by each root problem with its remedy and consequences.
enum ReportText {
    private static let maximumEffects = 8

    static func text(_ report: ValidationReport, page: Page) -> String {
        let report = report.completed()
        var text = table(report).text
        var isInGroup = false
        func add(_ problem: ValidationReport.Problem, label: String = "", sharesRemedy: Bool = false) {
            text +=
                (isInGroup ? "" : "\n") + (label.isEmpty ? "" : page.styled(label, .yellow))
                + page.styled(problem.address.description, .bold)
            text +=
                wrap(": \(problem.cause)", width: page.textWidth, indent: 2, start: label.count + problem.address.description.count) + "\n"
            isInGroup = sharesRemedy
            guard !isInGroup else { return }
            text += "  " + wrap(problem.remedy.text, width: page.textWidth, indent: 2, start: 2) + "\n"
        }
        let roots = report.rootProblems
        for (index, root) in roots.enumerated() {
            let effects = effects(of: root)
            // Consecutive problems with the same remedy share it, unless it would be unclear whose consequences follow.
            let next = roots.dropFirst(index + 1).first
            add(root.problem, sharesRemedy: effects.isEmpty && next?.remedy == root.remedy && next?.effects.isEmpty == true)
            if !effects.isEmpty { text += "  consequences:\n" }
            for effect in effects { text += "  - " + wrap(effect, width: page.textWidth, indent: 4, start: 4) + "\n" }
        }
        // With --strict, each warning is a problem too.
        let printed = Set(report.distinctProblems)
        for warning in report.warnings.map(\.problem) where !printed.contains(warning) { add(warning, label: "warning: ") }
        let verdict = report.isHealthy ? page.styled("healthy", .green) : page.styled("not healthy", .red)
        return text + "\ncluster \(report.cluster) is \(verdict)\n"
    }

    /// Returns the first few consequences of a problem. In a large cluster, one fault can have thousands.
    static func effects(of root: ValidationReport.RootProblem) -> [String] {
        let all = root.effects
        return all.count > maximumEffects ? all.prefix(maximumEffects - 1) + ["and \(all.count - maximumEffects + 1) more"] : all
    }

    private static func table(_ report: ValidationReport) -> Table {
        let withRoots = Set(report.rootProblems.map(\.condition))
        var causes: [ValidationReport.Condition.Name: Set<Address>] = [:]
        for root in report.rootProblems {
            for consequence in root.consequences { causes[consequence.condition, default: []].insert(root.address) }
        }
        var table = Table("CONDITION", "STATUS", "SUMMARY")
        for condition in report.conditions {
            var summary = condition.passed ? condition.summary : counted(condition.problems.count, "problem")
            if !withRoots.contains(condition.name), let roots = causes[condition.name], roots.count == 1, let root = roots.first {
                summary = "caused by \(root)"
            }
            table.add(condition.name.rawValue, condition.passed ? "ok" : "FAILED", summary)
        }
        return table
    }

    /// Returns a one-line summary to show while waiting for the cluster.
    static func firstProblem(_ report: ValidationReport) -> String {
        let roots = report.rootProblems
        guard let first = roots.first else { return "no problem is known" }
        return "\(first.address): \(first.cause)" + (roots.count > 1 ? " (and \(roots.count - 1) more)" : "")
    }
}
