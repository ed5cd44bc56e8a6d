import HostFiles

/// Reads a machine's console log.
enum Console {
    /// Returns the file's last non-empty lines. Reading the whole file is fine, because it holds only one boot's output.
    static func tail(_ path: String, lines: Int) throws -> [String] {
        guard lines > 0, let text = try disk.text(path) else { return [] }
        return plainLines(text).suffix(lines)
    }

    /// Splits text into lines, removing carriage returns and terminal control sequences.
    static func plainLines(_ text: String) -> [String] {
        var lines: [String] = []
        var line = String.UnicodeScalarView()
        var escape = Escape.none
        for scalar in text.unicodeScalars {
            switch (escape, scalar) {
            case (.none, "\u{1B}"): escape = .begun
            case (.begun, "["): escape = .sequence
            case (.begun, "]"): escape = .title
            case (.begun, _): escape = .none
            case (.sequence, "@"..."~"): escape = .none
            case (.title, "\u{07}"), (.title, "\u{1B}"): escape = scalar == "\u{07}" ? .none : .begun
            case (.sequence, _), (.title, _): break
            case (.none, "\n"):
                lines.append(String(line))
                line = String.UnicodeScalarView()
            case (.none, "\r"): break
            case (.none, _): line.append(scalar)
            }
        }
        lines.append(String(line))
        return lines.map { $0.trimming(while: \.isWhitespace) }.filter { !$0.isEmpty }
    }

    private enum Escape {
        case none, begun, sequence, title
    }
}
