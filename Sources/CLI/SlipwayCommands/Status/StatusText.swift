import ClusterModel
import Foundation
import Operations
import Planning
import TerminalLayout

/// Formats a cluster's status to fit one screen. Every list has a limit, and the machines get the remaining lines.
struct StatusText {
    /// The document kind in JSON and YAML output.
    static let kind = "ClusterStatus"

    /// The height to fill if the output is not a terminal.
    private static let defaultHeight = 40
    private static let fewestMachines = 2

    let status: ClusterStatus
    let page: Page
    private let invocation = Console.current.invocation

    init(status: ClusterStatus, page: Page) {
        self.status = status.completed()
        self.page = page
    }

    private var name: String { status.cluster.name }
    private var height: Int { page.height ?? Self.defaultHeight }

    var text: String { lines.joined(separator: "\n") + "\n" }

    /// The most detailed layout that leaves a line for the prompt.
    var lines: [String] {
        [4, 3, 2].lazy.map { layout(listLimit: $0) }.first { $0.count < height } ?? layout(listLimit: 1)
    }

    /// - Parameter listLimit: How many findings and runs are shown. Pools and changes get twice as many lines.
    private func layout(listLimit: Int) -> [String] {
        let above = [headline + findings(listLimit), pools(listLimit)].filter { !$0.isEmpty }
        let below = [pending(listLimit), runs(listLimit)].filter { !$0.isEmpty }
        // Each section is followed by a blank line, and the prompt needs one more.
        let used = (above + below).map { $0.count + 1 }.reduce(1, +)
        return Array((above + [machines(lines: height - used)] + below).filter { !$0.isEmpty }.joined(separator: [""]))
    }

    private var headline: [String] {
        let (verdict, style): (String, Page.Style) =
            switch status.health {
            case .healthy: ("is healthy", .green)
            case .unhealthy: ("is not healthy", .red)
            case .stopped: ("is stopped", .yellow)
            case .notBuilt: ("has not been built yet", .yellow)
            case .unknown: ("could not be checked", .red)
            }
        let cluster = status.cluster
        let facts: [String?] = [
            cluster.provider.map { "cloud \($0.rawValue)" }, "Kubernetes \(cluster.versionText)", cluster.api.map { "API \($0)" },
            cluster.keeper.map { "keeper \($0.phase)" }, ["deleting", "moving"].contains(cluster.phase) ? cluster.phase : nil,
        ]
        return [page.styled("Cluster \(name)", .bold) + " " + page.styled(verdict, style)]
            + paragraph(facts.compactMap(\.self).joined(separator: ", "), indent: 0)
    }

    private func findings(_ listLimit: Int) -> [String] {
        // Before the cluster is built everything is missing, which the pending changes describe better.
        guard status.health != .notBuilt else {
            let unfinished = status.warnings.filter { $0.name == .unfinished }
            return unfinished.flatMap { labelled("warning", .yellow, $0.cause) + paragraph($0.remedy.text, indent: 2) }
        }
        // The headline already states the cause.
        if status.health == .stopped, let remedy = status.rootProblems.first?.remedy { return paragraph(remedy.text, indent: 2) }
        // Pending rolls have their own section.
        let warnings = status.warnings.filter { $0.name != .pendingRoll }
        let shownProblems = status.rootProblems.prefix(listLimit)
        // In the smallest layout, a problem takes the warning's place.
        let shownWarnings = warnings.prefix(max(listLimit > 1 ? 1 : 0, listLimit - shownProblems.count))
        var lines: [String] = []
        for (index, problem) in shownProblems.enumerated() {
            lines += labelled("problem", .red, "\(problem.address): \(problem.cause)")
            // Print a remedy once for consecutive problems that share it.
            if index + 1 == shownProblems.count || shownProblems[index + 1].remedy != problem.remedy {
                lines += paragraph(problem.remedy.text, indent: 2)
            }
        }
        for warning in shownWarnings { lines += labelled("warning", .yellow, warning.cause) + paragraph(warning.remedy.text, indent: 2) }
        let hidden = status.rootProblems.count - shownProblems.count + warnings.count - shownWarnings.count
        return lines + more(hidden, "validate cluster")
    }

    private func pools(_ listLimit: Int) -> [String] {
        let shown = status.pools.prefix(listLimit * 2)
        let members = Dictionary(grouping: status.machines, by: \.pool)
        let hasLimits = shown.contains { $0.max != nil }
        var table = Table(["POOL", "READY"] + (hasLimits ? ["MIN", "MAX"] : []) + ["TYPE", "ZONES"])
        for pool in shown {
            let ready = status.health == .unknown ? "?" : "\(members[pool.name, default: []].count(where: \.isReady))"
            let limits = hasLimits ? [pool.min?.description ?? "-", pool.max?.description ?? "-"] : []
            var type = StepText.size(pool.instanceType, pool.market)
            let running = Set(members[pool.name, default: []].map { StepText.size($0.instanceType, $0.market) }).sorted()
            if pool.changesInstanceType == true, !running.isEmpty, running != [type] {
                type = "\(running.joined(separator: ", ")) (spec: \(type))"
            }
            table.rows.append([pool.name, "\(ready)/\(pool.count)"] + limits + [type, pool.zones.joined(separator: ",")])
        }
        return table.lines + more(status.pools.count - shown.count, "get pools")
    }

    private func machines(lines: Int) -> [String] {
        let all = status.machines
        guard !all.isEmpty else { return [] }
        var shown = all
        var hidden: [Inspect.MachineSummary] = []
        if all.count > max(Self.fewestMachines + 1, lines - 1) {
            let ranked = all.enumerated().sorted { ($0.element.urgency, $0.offset) < ($1.element.urgency, $1.offset) }.map(\.element)
            shown = Array(ranked.prefix(max(Self.fewestMachines, lines - 2)))
            hidden = Array(ranked.dropFirst(shown.count))
        }
        let list = Table(machines: shown, now: status.time)
        var table = Table(["MACHINE"] + list.headings.dropFirst())
        table.rows = list.rows
        let ready = hidden.count(where: \.isReady)
        let note = status.health == .unknown ? "" : " (\(ready == hidden.count ? "all" : ready == 0 ? "none" : "\(ready)") ready)"
        return table.lines + more(hidden.count, "get machines", note: note)
    }

    private func pending(_ listLimit: Int) -> [String] {
        let title = page.styled("Pending changes", .bold)
        if status.pending.isEmpty, status.planningError == nil { return [title + (status.health == .unknown ? ": unknown" : ": none")] }
        var lines = [title + ":"]
        if let error = status.planningError { lines += paragraph("no update can be planned: \(error)", indent: 2) }
        var lastPreview: String?
        for command in [Plan.Intent.update.rawValue, Plan.Intent.roll.rawValue] {
            let changes = status.pending.filter { $0.command == command }.map(\.summary)
            guard !changes.isEmpty else { continue }
            let hidden = changes.count - listLimit * 2
            let shown = changes.prefix(listLimit * 2) + (hidden > 0 ? ["and \(hidden) more"] : [])
            let preview = invocation.complete("    preview: \(slipway: "\(command) cluster \(name)")").text
            // One command applies both kinds of changes from a file.
            if preview == lastPreview { lines.removeLast() }
            lines += shown.flatMap { paragraph($0, indent: 2) } + [preview]
            lastPreview = preview
        }
        return lines
    }

    private func runs(_ listLimit: Int) -> [String] {
        status.runs.isEmpty ? [] : Table(runs: Array(status.runs.suffix(listLimit)), now: status.time).lines
    }

    private func more(_ count: Int, _ command: ShellCommand, note: String = "") -> [String] {
        count > 0 ? [page.styled(invocation.complete("... and \(count) more\(note): \(slipway: "\(command) \(name)")").text, .dim)] : []
    }

    private func labelled(_ label: String, _ style: Page.Style, _ text: String) -> [String] {
        let wrapped = wrap(text, width: page.textWidth, indent: 2, start: label.count + 2)
        return (page.styled("\(label): ", style) + wrapped).components(separatedBy: "\n")
    }

    private func paragraph(_ text: String, indent: Int) -> [String] {
        let wrapped = wrap(text, width: page.textWidth, indent: indent, start: indent)
        return (String(repeating: " ", count: indent) + wrapped).components(separatedBy: "\n")
    }
}

extension Inspect.MachineSummary {
    /// A node may still look ready for a while after its machine has stopped.
    fileprivate var isReady: Bool { status == MachineRecord.Status.running.rawValue && (node == .ready || !role.isNodeRole) }

    /// The display priority. Machines with lower values are shown first.
    fileprivate var urgency: Int { (isReady ? 2 : 0) + (role == .controlPlane ? 0 : 1) }
}

extension Table {
    fileprivate var lines: [String] { text.split(separator: "\n").map(String.init) }
}
