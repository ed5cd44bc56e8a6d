import Testing

/// Counts the marked lines of an outline as a reader would, each machine by itself, and expects the summary to have the same totals.
func expectTotalsMatchOutline(_ outline: String, sourceLocation: SourceLocation = #_sourceLocation) {
    var totals: [String: Int] = [:]
    for line in outline.replacing(/\n {7}/, with: " ").split(separator: "\n") {
        guard let entry = line.wholeMatch(of: /\s{2}([+~\-])([! ]) (.+)/) else { continue }
        let summarized: Int? = entry.3.firstMatch(of: /(\d+) machines in pool/).flatMap { Int($0.1) }
        let named: Int? = entry.3.prefixMatch(of: /[a-z0-9\-]+(?:, [a-z0-9\-]+)+/).map { $0.output.split(separator: ",").count }
        let count: Int = summarized ?? named ?? 1
        totals[String(entry.1), default: 0] += count
        totals[String(entry.2), default: 0] += count
    }
    var counts: [String] = []
    for (mark, verb) in [("+", "create"), ("~", "change"), ("-", "remove")] {
        if let total = totals[mark] { counts.append("\(total) to \(verb)") }
    }
    var summary = counts.joined(separator: ", ")
    if let total = totals["!"] { summary += "; \(total) can't be undone (marked !)" }
    let text = outline.replacing("\n", with: " ")
    #expect(!counts.isEmpty && text.contains(" \(summary); -v shows "), "\(summary)\n\(outline)", sourceLocation: sourceLocation)
}
