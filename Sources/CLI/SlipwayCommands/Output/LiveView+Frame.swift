import ClusterModel
import TerminalLayout

extension LiveView {
    /// Returns the lines to show, which fit within the page width and `height`. Finished branches are dropped first, then waiting ones,
    /// then running ones.
    /// - Parameter elapsed: Seconds since the run began.
    func frame(_ page: Page, height: Int, elapsed: Double) -> [String] {
        let width = max(page.width, 20)
        let shown = choose(lines: max(1, height) - 1 - groups.count)
        let names = groups.flatMap(\.branches).compactMap(\.machine).map(\.count)
        let column = min(names.max() ?? 0, width / 2)
        var lines = [header(page, elapsed: elapsed)]
        for (index, group) in groups.enumerated() {
            lines.append(title(group, hidden: group.branches.indices.filter { !shown.contains(Place(index, $0)) }, page))
            for (branchIndex, branch) in group.branches.enumerated() where shown.contains(Place(index, branchIndex)) {
                lines.append(line(branch, column: column, page, width: width, elapsed: elapsed))
            }
        }
        return Array(lines.prefix(max(1, height)))
    }

    private struct Place: Hashable {
        let group: Int
        let branch: Int

        init(_ group: Int, _ branch: Int) {
            self.group = group
            self.branch = branch
        }
    }

    /// Returns the branches that fit in `lines`, preferring the most urgent.
    private func choose(lines: Int) -> Set<Place> {
        var all: [(stage: Stage, place: Place)] = []
        for (index, group) in groups.enumerated() {
            for (branchIndex, branch) in group.branches.enumerated() { all.append((branch.stage, Place(index, branchIndex))) }
        }
        // Break ties by original order, so that lines don't jump around.
        let ranked = all.enumerated().sorted { ($0.element.stage, $0.offset) < ($1.element.stage, $1.offset) }
        return Set(ranked.prefix(max(0, lines)).map(\.element.place))
    }

    private func header(_ page: Page, elapsed: Double) -> String {
        let stages = groups.flatMap(\.branches).flatMap(\.steps).map(\.stage)
        let failed = stages.count { $0 == .failed }
        let text =
            "\(plan.intent.rawValue) cluster \(plan.cluster.name)   \(EventLines.elapsed(elapsed).prefix(5))   \(done)/\(counted(plan.steps.count, "step"))"
            + (remaining(elapsed).map { "   about \(EventLines.duration($0.rounded())) left" } ?? "")
        return page.styled(cut(text, page.width), .bold) + (failed > 0 && page.width > 60 ? page.styled("   \(failed) failed", .red) : "")
    }

    private func title(_ group: Group, hidden: [Int], _ page: Page) -> String {
        let machines = group.branches.count { $0.machine != nil }
        var text = "  " + group.name + (machines > 0 ? "   \(machineCounts(group))" : "")
        // Summarize the hidden branches as counts.
        let stages = hidden.map { group.branches[$0].stage }
        let words: [(Stage, String)] = [
            (.failed, "failed"), (.retrying, "retrying"), (.running, "running"), (.waiting, "waiting"), (.skipped, "skipped"),
            (.done, "done"),
        ]
        let counts = words.compactMap { stage, word in
            let count = stages.count { $0 == stage }
            return count > 0 ? "\(count) \(word)" : nil
        }
        if !counts.isEmpty {
            text += machines > 0 ? ", \(counts.joined(separator: ", "))" : "   \(words.first { stages.contains($0.0) }?.1 ?? "")"
        }
        return cut(text, page.width)
    }

    /// Counts new and old machines separately if both are present, because their sum isn't the size of the pool.
    private func machineCounts(_ group: Group) -> String {
        let machines = group.branches.count { $0.machine != nil }
        let removed = group.branches.count(where: \.isRemoved)
        let created = group.branches.count { $0.isCreated && !$0.isRemoved }
        guard created > 0, removed > 0 else { return counted(machines, "machine") }
        let others = machines - created - removed
        return "\(counted(created, "new machine")), \(removed) old" + (others > 0 ? ", \(others) kept" : "")
    }

    private func line(_ branch: Branch, column: Int, _ page: Page, width: Int, elapsed: Double) -> String {
        let name = branch.machine.map { cut($0, column) } ?? ""
        let padded = branch.machine == nil ? "" : name + String(repeating: " ", count: max(0, column - name.count) + 2)
        let (mark, style): (String, Page.Style) =
            switch branch.stage {
            case .failed: ("x", .red)
            case .retrying: ("!", .yellow)
            case .running: (">", .bold)
            case .waiting: (".", .dim)
            case .skipped: ("-", .yellow)
            case .done: ("+", branch.isRemoved ? .dim : .green)
            }
        let time = time(branch, elapsed: elapsed)
        let used = 6 + padded.count + (time.isEmpty ? 0 : time.count + 2)
        let text = cut(words(branch), max(0, width - used))
        let tail = time.isEmpty ? "" : String(repeating: " ", count: max(2, width - used - text.count + 2)) + page.styled(time, .dim)
        return trimmingEnd("    " + page.styled(mark, style) + " " + padded + text + tail)
    }

    private static func phrase(for action: Action.Name) -> String {
        switch action {
        case .markEtcd: "record that etcd exists"
        case .waitForAPI: "wait for the API"
        case .storeRecoveryBundle: "store the recovery bundle"
        case .spreadDNS: "spread the DNS pods"
        default: action.rawValue.replacing("-", with: " ")
        }
    }

    private func words(_ branch: Branch) -> String {
        guard let current = branch.current else { return "" }
        let what = Self.phrase(for: current.step.action.name)
        let message = current.message.replacing("\n", with: " ")
        switch branch.stage {
        case .failed: return "\(what) failed: \(message)"
        case .retrying: return "\(what), retrying after \(message)"
        case .running:
            let retries = current.retries > 0 ? " (\(counted(current.retries, "retry", "retries")))" : ""
            return what + retries + (message.isEmpty ? "" : ": \(message)")
        case .waiting: return branch.finished == 0 ? "waiting" : "\(branch.finished)/\(branch.steps.count), next: \(what)"
        case .skipped: return "\(what) \(current.wasInterrupted ? "interrupted" : "skipped")"
        case .done: return branch.isRemoved ? "removed" : branch.isCreated ? "created" : "done"
        }
    }

    /// Returns the elapsed time of the running step, or the total time of a finished branch.
    private func time(_ branch: Branch, elapsed: Double) -> String {
        switch branch.stage {
        case .running, .retrying: branch.current.map { EventLines.duration(max(0, elapsed - $0.began)) } ?? ""
        case .done:
            EventLines.duration(
                max(0, (branch.steps.map(\.ended).max() ?? 0) - (branch.steps.map(\.began).min() ?? 0)))
        case .failed, .waiting, .skipped: ""
        }
    }

    private func cut(_ text: String, _ width: Int) -> String {
        text.count <= width ? text : width < 4 ? String(text.prefix(width)) : text.prefix(width - 3) + "..."
    }
}

/// Formats a count with an irregular plural: `1 retry`, `2 retries`.
private func counted(_ count: Int, _ one: String, _ many: String) -> String { "\(count) \(count == 1 ? one : many)" }
