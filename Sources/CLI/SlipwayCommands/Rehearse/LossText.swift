import ClusterModel
import Planning
import TerminalLayout

/// Formats a loss forecast: one scenario in full, or the single points of failure among all of them.
struct LossText {
    /// The most findings of one kind, and the most single points of failure. The JSON output has all of them.
    private static let limit = 10

    private let forecast: LossForecast
    private let page: Page

    init(_ forecast: LossForecast, page: Page) {
        self.forecast = forecast.completed()
        self.page = page
    }

    var text: String {
        let single = forecast.target == LossForecast.anyTarget ? nil : forecast.scenarios.first
        var sections: [String] = single.map { details(of: $0) } ?? singlePoints
        if !forecast.alreadyDown.isEmpty { sections.append(entry("already down: \(TerminalText.listed(forecast.alreadyDown, atMost: 5))")) }
        sections.append("not considered:\n" + forecast.ignored.map { entry($0, lead: "  - ") }.joined())
        let all = forecast.survives ? "any one zone or machine" : "a zone or machine above"
        let loss: String = single.map { "\($0.kind.rawValue) \($0.name)" } ?? all
        let verdict =
            switch forecast.verdict {
            case .survives: "cluster \(forecast.cluster) \(page.styled("survives", .green))"
            case .outage: "cluster \(forecast.cluster) \(page.styled("has an outage", .red)) after"
            case .unknown: "it is \(page.styled("unknown", .yellow)) whether cluster \(forecast.cluster) has an outage after"
            }
        sections.append("\(verdict) the loss of \(loss)\n")
        return sections.joined(separator: "\n")
    }

    private func details(of scenario: LossForecast.Scenario) -> [String] {
        let etcd = scenario.etcd
        var facts = [
            ("machines", TerminalText.listed(scenario.machines, atMost: 5)),
            ("etcd", "\(etcd.hasQuorum ? "keeps" : "loses") its quorum, with \(etcd.remaining) of \(etcd.voters) members"),
            ("API", scenario.keepsAPIAddress ? "keeps its address" : "stops responding at its address"),
            ("pods", Self.outcomes(of: scenario.pods ?? [])), ("keeper", scenario.keeper.text),
        ]
        if let response = scenario.keeperIfGone { facts.append(("", "if the cloud reports the loss, it \(response.text)")) }
        if let response = scenario.autoscaler { facts.append(("autoscaler", response)) }
        var sections = [facts.map { entry($0.1, lead: $0.0 + String(repeating: " ", count: 12 - $0.0.count)) }.joined()]
        for label in ["outage", "possible outage", "warning"] {
            for kind in LossForecast.Finding.Kind.allCases {
                let findings = scenario.findings.filter { $0.kind == kind && $0.label == label }
                guard !findings.isEmpty else { continue }
                sections.append(findings.prefix(Self.limit).map { text(of: $0) }.joined() + Self.rest(of: findings.count))
            }
        }
        return sections
    }

    private var singlePoints: [String] {
        let points = forecast.scenarios.filter { !$0.survives }
        let zones = forecast.scenarios.count { $0.kind == .zone }
        let tried = "tried \(counted(zones, "zone")) and \(counted(forecast.scenarios.count - zones, "machine"))"
        guard let worst = points.first else { return ["\(tried): no single point of failure\n"] }
        let entries = points.prefix(Self.limit).map { scenario -> String in
            let outages = scenario.decisiveFindings
            return page.styled("\(scenario.kind.rawValue) \(scenario.name)", .bold) + "\n"
                + outages.prefix(3).map { text(of: $0) }.joined() + Self.rest(of: outages.count, shown: 3)
        }
        let command: ShellCommand = "rehearse cluster \(forecast.cluster) --lose \(worst.name)"
        let hint = Console.current.invocation.complete("for details: \(slipway: command)").text
        let unknown = points.count { $0.verdict == .unknown }
        let found = "\(counted(points.count - unknown, "single point")) of failure" + (unknown > 0 ? " and \(unknown) unknown" : "")
        return ["\(tried): \(found), worst first\n"] + entries
            + [Self.rest(of: points.count) + entry(hint)]
    }

    private func text(of finding: LossForecast.Finding) -> String {
        let label = "\(finding.label): "
        return page.styled(label, finding.isOutage ? .red : .yellow)
            + wrap(finding.sentence, width: page.textWidth, indent: 4, start: label.count) + "\n" + entry(finding.remedy.text, lead: "  ")
    }

    private func entry(_ text: String, lead: String = "") -> String {
        lead + wrap(text, width: page.textWidth, indent: max(2, lead.count), start: lead.count) + "\n"
    }

    private static func rest(of count: Int, shown: Int = limit) -> String {
        count > shown ? "and \(count - shown) more; see -o json\n" : ""
    }

    private static func outcomes(of pods: [LossForecast.Pod]) -> String {
        let parts = LossForecast.Pod.Outcome.allCases.compactMap { outcome -> String? in
            let words =
                switch outcome {
                case .moves: "rescheduled"
                case .pending: "pending"
                case .waits: "not replaced"
                case .lost: "lost for good"
                case .endsWithNode: "tied to a lost node"
                }
            let count = pods.count { $0.outcome == outcome }
            return count > 0 ? "\(count) \(words)" : nil
        }
        return parts.isEmpty ? "none" : parts.joined(separator: ", ")
    }
}

extension LossForecast.Finding {
    fileprivate var label: String { isOutage ? "outage" : isUncertain ? "possible outage" : "warning" }
}

extension LossForecast: Advising {
    mutating func rewriteAdvice(_ rewrite: (Advice) -> Advice) {
        // A large cluster has thousands of findings, but few different remedies.
        var known: [Advice: Advice] = [:]
        for index in scenarios.indices {
            var scenario = scenarios[index]
            let texts: [Advice] = scenario.findings.map(\.remedy) + [scenario.keeper, scenario.keeperIfGone ?? ""]
            for text in texts where known[text] == nil { known[text] = rewrite(text) }
            for (number, finding) in scenario.findings.enumerated() { scenario.findings[number].remedy = known[finding.remedy] ?? "" }
            scenario.keeper = known[scenario.keeper] ?? ""
            scenario.keeperIfGone = scenario.keeperIfGone.flatMap { known[$0] }
            scenarios[index] = scenario
        }
    }
}
