import ClusterModel
import Operations

extension ReportPage {
    /// A grid with a column for each zone and a row for each pool.
    var machines: HTML? {
        guard !report.machines.isEmpty else { return nil }
        let zones = Set(report.machines.map(\.zone)).sorted()
        let pools = Dictionary(grouping: report.machines, by: \.pool)
        let poolNames = pools.keys.sorted {
            ($0 == MachineRole.controlPlanePool ? 0 : 1, $0) < ($1 == MachineRole.controlPlanePool ? 0 : 1, $1)
        }
        let rows = poolNames.map { pool -> HTML in
            let cells = zones.map { zone in cell(pools[pool, default: []].filter { $0.zone == zone }) }
            return "<tr><th scope=\"row\">\(pool)</th>\n\(lines: cells)</tr>"
        }
        let counts = ReportedMachine.Health.allCases.compactMap { health -> String? in
            let count = report.machines.count { $0.health == health }
            return count > 0 ? "\(count) \(health.rawValue)" : nil
        }
        let points: [String] = report.singlePoints.map { ["\(counted($0.count, "single point")) of failure"] } ?? []
        return """
            <h2>Machines <span class="note">\((counts + points).joined(separator: ", "))</span></h2>
            <table class="machines">
            <tr><td></td>\(lines: zones.map { "<th scope=\"col\">\($0)\(html: risk(of: $0))</th>" })</tr>
            \(lines: rows)
            </table>
            """
    }

    /// Machines that need attention come first. The rest of a large pool is folded away.
    private func cell(_ machines: [ReportedMachine]) -> HTML {
        let visibleCount = 6
        let byRisk = machines.filter { report.singlePoints?[$0.name] != nil } + machines.filter { report.singlePoints?[$0.name] == nil }
        let cards = ReportedMachine.Health.allCases.flatMap { health in byRisk.filter { $0.health == health } }.map(card)
        guard cards.count > visibleCount else { return "<td>\(lines: cards)</td>" }
        return """
            <td>\(lines: Array(cards.prefix(visibleCount)))
            <details><summary>\(cards.count - visibleCount) more</summary>
            \(lines: Array(cards.dropFirst(visibleCount)))
            </details></td>
            """
    }

    private func risk(of name: String) -> HTML {
        guard let effect = report.singlePoints?[name] else { return "" }
        return "<p class=\"risk\">If lost: \(effect)</p>"
    }

    private func card(_ machine: ReportedMachine) -> HTML {
        let hasJournal = report.journals.contains { $0.machine == machine.name }
        let name: HTML = hasJournal ? "<a href=\"\(ReportArchive.journalPath(machine.name))\">\(machine.name)</a>" : "\(machine.name)"
        let facts = [machine.instanceType, machine.address, machine.release].compactMap { $0 }.joined(separator: " · ")
        let problems = machine.problems.map { problem -> HTML in "<p>\(problem)</p>" }
        return """
            <div class="machine \(machine.health.rawValue)"><b>\(html: name)</b> <span class="health">\(machine.health.rawValue)</span>
            <p class="note">\(facts)</p>\(lines: problems)\(html: risk(of: machine.name))</div>
            """
    }
}
