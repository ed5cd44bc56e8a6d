import ClusterModel
import TerminalLayout

extension PlanText {
    private var lossWarnings: [String] { plan.warnings.map(\.text).filter { plan.lossWarnings?.contains($0) == true } }

    /// The warnings that announce neither downtime nor a loss.
    var otherWarnings: [String] { plan.warnings.map(\.text).filter { plan.lossWarnings?.contains($0) != true } }

    /// Returns the section on what will be down or lost, and on the losses that the user has allowed.
    /// - Parameter limit: the number of applications to name in each line.
    func losses(naming limit: Int = .max) -> [String] {
        let texts = outages(naming: limit) + lossWarnings
        guard !texts.isEmpty else { return [] }
        let lines = texts.map { "  " + page.styled("!", .red) + "  " + wrap($0, width: page.textWidth, indent: 7, start: 5) }
        return [page.styled("Downtime and losses:", .red)] + lines + [""]
    }

    /// Repeats that section in one line, because it may have scrolled away.
    var lossSummary: [String] {
        let applications = (plan.outages ?? []).map { "\($0.application.namespace)/\($0.application.name)" }.uniqued()
        var parts = applications.isEmpty ? [] : ["downtime for \(TerminalText.listed(applications, atMost: 3))"]
        if !lossWarnings.isEmpty { parts.append("\(counted(lossWarnings.count, "warning")) about downtime or lost data") }
        guard !parts.isEmpty else { return [] }
        return [
            page.styled("!", .red) + " " + wrap("see above: " + parts.joined(separator: "; "), width: page.textWidth, indent: 2, start: 2)
        ]
    }

    private func outages(naming limit: Int) -> [String] {
        let groups = Dictionary(grouping: plan.outages ?? []) { outage in
            outage.explanation + (outage.needsConsent ? "; this needs \(Plan.Consent.skipPodWait.rawValue)" : "")
                + (outage.remedy.map { "; \(outage.needsConsent ? "or " : "")\($0.text)" } ?? "")
        }
        let down = groups.sorted { $0.key < $1.key }.map { explanation, outages in
            let more = outages.count > limit ? " and \(outages.count - limit) more" : ""
            return outages.prefix(limit).map(\.application.description).joined(separator: ", ") + "\(more): \(explanation)"
        }
        return down + (plan.consents ?? []).map { "with \($0.rawValue), the plan may \($0.explanation)" }
    }
}
