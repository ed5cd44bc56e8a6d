import ClusterModel

extension PlanText {
    /// Returns the warnings about applications that will be down, and about the losses that the user has allowed.
    /// - Parameter limit: the number of applications to name in each warning.
    func outages(naming limit: Int = .max) -> [String] {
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
