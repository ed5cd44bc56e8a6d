import ClusterModel

/// Wraps text at spaces to at most `width` columns. Longer words aren't split, and neither are commands, because a wrapped command can't be
/// copied. Continuation lines are indented by `indent` spaces. The first line begins at column `start`.
public func wrap(_ text: String, width: Int, indent: Int = 0, start: Int = 0) -> String {
    var lines: [String] = []
    for paragraph in text.split(separator: "\n", omittingEmptySubsequences: false) {
        var line = lines.isEmpty ? "" : String(repeating: " ", count: indent)
        var used = lines.isEmpty ? start : indent
        var isFresh = true
        for piece in ShellCommand.unbreakablePieces(of: paragraph) {
            let columns = TerminalText.width(piece)
            if !isFresh, used + 1 + columns > width {
                lines.append(trimmingEnd(line))
                line = String(repeating: " ", count: indent) + piece
                used = indent + columns
            } else {
                line += (isFresh ? "" : " ") + piece
                used += (isFresh ? 0 : 1) + columns
            }
            isFresh = false
        }
        lines.append(trimmingEnd(line))
    }
    return lines.joined(separator: "\n")
}

/// Removes trailing spaces.
public func trimmingEnd(_ line: String) -> String {
    guard let last = line.lastIndex(where: { $0 != " " }) else { return "" }
    return String(line[...last])
}
