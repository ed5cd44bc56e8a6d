/// Wraps text at spaces to at most `width` columns, without splitting longer words. Continuation lines are indented by `indent` spaces. The
/// first line begins at column `start`.
func wrap(_ text: String, width: Int, indent: Int = 0, start: Int = 0) -> String {
    var lines: [String] = []
    for paragraph in text.split(separator: "\n", omittingEmptySubsequences: false) {
        var line = lines.isEmpty ? "" : String(repeating: " ", count: indent)
        var used = lines.isEmpty ? start : indent
        var isFresh = true
        for word in paragraph.split(separator: " ", omittingEmptySubsequences: false) {
            if !isFresh, used + 1 + word.count > width {
                lines.append(trimmingEnd(line))
                line = String(repeating: " ", count: indent) + word
                used = indent + word.count
            } else {
                line += (isFresh ? "" : " ") + word
                used += (isFresh ? 0 : 1) + word.count
            }
            isFresh = false
        }
        lines.append(trimmingEnd(line))
    }
    return lines.joined(separator: "\n")
}

/// Removes trailing spaces.
func trimmingEnd(_ line: String) -> String {
    guard let last = line.lastIndex(where: { $0 != " " }) else { return "" }
    return String(line[...last])
}

/// Formats a count with its noun: `1 step`, `2 steps`.
func counted(_ count: Int, _ noun: String) -> String { "\(count) \(noun)\(count == 1 ? "" : "s")" }

extension String {
    private static let nonBreakingSpace: Character = "\u{A0}"

    /// The text with non-breaking spaces inside command lines, because a wrapped command can't be copied. A command ends at the first
    /// punctuation outside a quoted word.
    var withUnbreakableCommands: String {
        replacing(/\b(slipway|kubectl|sudo|systemctl|journalctl|chmod)(?: +(?:(?:'[^'\n]*'|\\')+[^;,()\n ]*|[^;,()\n ]+))+/) { match in
            String(match.0.map { $0 == " " ? String.nonBreakingSpace : $0 })
        }
    }

    /// The text with all spaces made non-breaking.
    var withNonBreakingSpaces: String { replacing(" ", with: String(String.nonBreakingSpace)) }

    /// The text with non-breaking spaces turned back into ordinary ones.
    var withPlainSpaces: String { String(map { $0 == String.nonBreakingSpace ? " " : $0 }) }
}
