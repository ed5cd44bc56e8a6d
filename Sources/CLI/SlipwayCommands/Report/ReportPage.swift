import ClusterModel
import Foundation
import Operations
import Planning

/// `report.html`: a self-contained overview of a report. It has no scripts, and its policy forbids loading anything.
struct ReportPage {
    let report: ClusterReport

    var html: HTML {
        let sections: [HTML?] = [header, problems, warnings, machines, omissions, runs]
        return """
            <!DOCTYPE html>
            <html lang="en">
            <head>
            <meta charset="utf-8">
            <meta http-equiv="Content-Security-Policy" content="\(html: Self.policy)">
            <meta name="viewport" content="width=device-width, initial-scale=1">
            <title>\(report.cluster): Slipway report</title>
            <style>
            \(html: Self.style)
            </style>
            </head>
            <body>
            \(lines: sections.compactMap { $0 })
            </body>
            </html>

            """
    }

    private static let policy: HTML = "default-src 'none'; style-src 'unsafe-inline'; base-uri 'none'; form-action 'none'"
    /// When a large cluster fails, every machine has the same problems.
    private static let maximumFindings = 50

    private var header: HTML {
        let health: ReportedMachine.Health = report.validation.map { $0.isHealthy ? .healthy : .unhealthy } ?? .unknown
        let conditions = (report.validation?.conditions ?? []).map { condition -> HTML in
            let (health, mark) = condition.passed ? ("healthy", "✓") : ("unhealthy", "✗")
            return "<li class=\"badge \(health)\">\(mark) \(condition.name.rawValue)</li>"
        }
        return """
            <h1>\(report.cluster) <span class="badge \(health.rawValue)">\(report.verdict)</span></h1>
            <p class="note">Collected \(report.time.formatted(.iso8601)) by Slipway \(SlipwayVersion.text)</p>
            <ul class="conditions">
            \(lines: conditions)
            </ul>
            """
    }

    private var problems: HTML? {
        let rows = (report.validation?.rootProblems ?? []).map { root -> [String] in
            let effects = ReportText.effects(of: root).joined(separator: "; ")
            return [root.address.description, effects.isEmpty ? root.cause : "\(root.cause). Consequences: \(effects)", root.remedy.text]
        }
        return findings("Problems", rows)
    }

    private var warnings: HTML? {
        findings("Warnings", (report.validation?.warnings ?? []).map { [$0.address.description, $0.cause, $0.remedy.text] })
    }

    private var omissions: HTML? { table("Not collected", columns: ["What", "Why"], rows: report.omissions.map { [$0.item, $0.reason] }) }

    private func findings(_ title: String, _ rows: [[String]]) -> HTML? {
        let hidden = rows.count - Self.maximumFindings
        let note = hidden > 0 ? [["…", "\(hidden) more in validation.txt", ""]] : []
        return table(title, columns: ["Where", "Cause", "Next step"], rows: rows.prefix(Self.maximumFindings) + note)
    }

    private func table(_ title: String, columns: [String], rows: [[String]]) -> HTML? {
        guard !rows.isEmpty else { return nil }
        let body = rows.map { row -> HTML in "<tr>\(lines: row.map { "<td>\($0)</td>" })</tr>" }
        return """
            <h2>\(title)</h2>
            <table class="findings">
            <tr>\(lines: columns.map { "<th>\($0)</th>" })</tr>
            \(lines: body)
            </table>
            """
    }
}

extension ClusterReport {
    var verdict: String { validation.map { $0.isHealthy ? "healthy" : "not healthy" } ?? "not validated" }
}
