/// One marked line of a preview.
struct PlanEntry {
    var verb: PlanVerb
    var isIrreversible = false
    var text: String
    /// The number of machines or objects that share the line.
    var count = 1

    /// Returns the totals for a summary, for example `2 to create, 1 to remove; 1 can't be undone (marked !)`.
    static func totals(of entries: [PlanEntry]) -> String {
        func total(where isCounted: (PlanEntry) -> Bool) -> Int { entries.filter(isCounted).map(\.count).reduce(0, +) }
        let counts = PlanVerb.allCases.compactMap { verb -> String? in
            let count = total { $0.verb == verb }
            return count == 0 ? nil : "\(count) to \(verb.rawValue)"
        }
        let irreversible = total { $0.isIrreversible }
        return counts.joined(separator: ", ") + (irreversible == 0 ? "" : "; \(irreversible) can't be undone (marked !)")
    }
}
