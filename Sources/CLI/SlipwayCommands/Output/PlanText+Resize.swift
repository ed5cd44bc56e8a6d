import ClusterModel
import TerminalLayout

extension PlanText {
    /// Returns the table of machines, how full each resized pool gets, and the Deployments that the plan writes to.
    /// - Parameter isBrief: whether to show only the first machines, each on one line.
    func resize(isBrief: Bool) -> [String] { turns(isBrief: isBrief) + (plan.pools ?? []).flatMap(usage) + rollouts(isBrief: isBrief) }

    private func rollouts(isBrief: Bool) -> [String] {
        guard let all = plan.startsFirst else { return [] }
        let shown = all.prefix(isBrief ? 10 : .max).map { "\($0.namespace)/\($0.name)" }
        let names = shown.joined(separator: ", ") + (shown.count < all.count ? " and \(all.count - shown.count) more" : "")
        let lines = [
            "Deployments with one replica get a rollout, which starts the new pod first: \(names)",
            "Each move adds a revision, so a later rollback needs --to-revision",
        ]
        return lines.map { wrap($0, width: page.textWidth) }
    }

    private func turns(isBrief: Bool) -> [String] {
        guard let all = plan.turns else { return [] }
        let shown = isBrief && all.count > 8 ? Array(all.prefix(2)) : all
        var table = Table("  OLD MACHINE", "NEW MACHINE", "APPLICATIONS THAT MOVE")
        table.rows = shown.map { ["  \($0.machine)", $0.successor == $0.machine ? "(in place)" : $0.successor ?? "(none)"] }
        let start = (0...1).map { column in (table.rows + [table.headings]).map { $0[column].count + 3 }.max() ?? 0 }.reduce(0, +)
        for (row, turn) in shown.enumerated() {
            func list(_ count: Int) -> String {
                let hidden = turn.applications.count - count
                return turn.applications.prefix(count).joined(separator: ", ") + (hidden > 0 ? " and \(hidden) more" : "")
            }
            var count = turn.applications.count
            while isBrief, count > 1, start + list(count).count > page.textWidth { count -= 1 }
            table.rows[row].append(count == 0 ? "-" : wrap(list(count), width: page.textWidth, indent: start, start: start))
        }
        let more = shown.count < all.count ? ["  and \(all.count - shown.count) more machines"] : []
        return table.text.split(separator: "\n").map(String.init) + more + [""]
    }

    private func usage(of pool: PoolUsage) -> [String] {
        guard pool.before.requested != .zero || pool.podsWithoutRequests > 0 || pool.after.price != nil else { return [] }
        func change(_ text: (PoolUsage.Size) -> String) -> String { "\(text(pool.before)) -> \(text(pool.after))" }
        func share(_ resource: KeyPath<ComputeResources, Int>) -> String {
            change { size in
                guard let all = size.allocatable?[keyPath: resource], all > 0 else { return "unknown" }
                return "\(Int(Double(size.requested[keyPath: resource]) * 100 / Double(all)))%"
            }
        }
        let machines = change { size in size.machines.sorted { $0.key < $1.key }.map { "\($1) x \($0)" }.joined(separator: " + ") }
        var lines = ["memory requested: \(share(\.memory))", "CPU requested: \(share(\.milliCPUs))"]
        if pool.podsWithoutRequests > 0 { lines.append("not counted: \(counted(pool.podsWithoutRequests, "pod")) without requests") }
        if let old = pool.before.price, let new = pool.after.price {
            lines.append("price: \(old.amount) -> \(new.amount) \(new.currency) a month (\(new.basis))")
        }
        let name = (pool.replaces.map { "\($0.joined(separator: ", ")) -> " } ?? "") + pool.pool
        return ["  " + wrap("pool \(name): \(machines)", width: page.textWidth, indent: 6, start: 2)] + lines.map { "    \($0)" } + [
            ""
        ]
    }
}
