import ArgumentParser
import ClusterModel
import Operations

/// The formats of `slipway plan`.
enum PlanFormat: String, ExpressibleByArgument, CaseIterable, Sendable {
    case table, json, yaml, markdown
}

/// Formats a plan as a comment on a pull request.
///
/// Everything that can hold a user's text is in a code block, where neither Markdown, HTML nor a mention has any effect.
struct PlanMarkdown {
    /// GitHub's limit for a comment. It counts characters, of which there are never more than bytes.
    static let limit = 65_536
    /// Room for the headings.
    private static let reserve = 1000
    /// A longer line is cut, so that it can't crowd out the others or need a huge fence.
    private static let longestLine = 2000

    let document: PlanDocument
    let isVerbose: Bool

    var text: String {
        let store: [String] = document.store.map { ["Store: \($0)"] } ?? []
        let steps = Self.lines([document.steps(isVerbose: isVerbose, page: Page(width: 100, color: false))] + store)
        let changes = document.specChanges ?? []
        let summaries = Self.lines(changes.map(\.summary))
        let edits = Self.lines(changes.flatMap { change -> [String] in change.lines.map { ["# \(change.field)"] + $0 } ?? [] })
        // What happens to the machines matters most, so the other blocks get the room that it leaves.
        var room = Self.limit - Self.reserve
        let plan = Self.block(steps, language: "text", room: summaries.isEmpty ? room : room * 2 / 3)
        room -= plan.utf8.count
        let spec = Self.block(summaries, language: "text", room: edits.isEmpty ? room : room / 2)
        room -= spec.utf8.count
        // A cluster's name has only letters, digits and hyphens.
        var parts = ["### Plan for cluster `\(document.plan.cluster.name)`", plan]
        if !summaries.isEmpty { parts += ["#### Changes to the spec", spec] }
        if !edits.isEmpty { parts += ["#### Changed lines", Self.block(edits, language: "diff", room: room)] }
        return parts.joined(separator: "\n\n") + "\n"
    }

    /// Returns the lines as the console will print them, so that their sizes are final.
    private static func lines(_ texts: [String]) -> [String] {
        texts.flatMap { text -> [String] in
            var lines = TerminalText.sanitized(text, styles: false).split(separator: "\n", omittingEmptySubsequences: false)
            if lines.last?.isEmpty == true { lines.removeLast() }
            return lines.map { line in
                guard line.utf8.count > longestLine else { return String(line) }
                return String(decoding: line.utf8.prefix(longestLine), as: UTF8.self) + " [the rest of this line is left out]"
            }
        }
    }

    /// Returns a code block of at most `room` bytes. It omits lines from the middle, because a plan ends with its warnings and limits.
    private static func block(_ lines: [String], language: String, room: Int) -> String {
        let backticks = lines.flatMap { $0.utf8.split { $0 != UInt8(ascii: "`") } }.map(\.count).max() ?? 0
        let fence = String(repeating: "`", count: max(3, backticks + 1))
        let available = room - 2 * fence.count - 100
        func fitting(_ lines: some Sequence<String>, in size: Int) -> Int {
            var used = 0
            for (index, line) in lines.enumerated() {
                used += line.utf8.count + 1
                if used > size { return index }
            }
            return .max
        }
        var shown = lines
        if fitting(lines, in: available) < lines.count {
            let head = fitting(lines, in: available / 2)
            let tail = fitting(lines.reversed(), in: available / 2)
            shown.replaceSubrange(
                head..<lines.count - tail, with: ["[\(counted(lines.count - head - tail, "line")) left out: see -o json]"])
        }
        return ([fence + language] + shown + [fence]).joined(separator: "\n")
    }
}
