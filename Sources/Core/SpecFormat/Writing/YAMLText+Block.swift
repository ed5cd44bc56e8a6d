import ClusterModel

extension YAMLText {
    /// Formats a multi-line text: the header to write after `KEY: `, and the lines to indent two spaces deeper than the key. Returns nil
    /// for a single-line text.
    static func block(_ text: String) -> (header: String, lines: [String])? {
        // Work on scalars, because Swift treats CR LF as one character.
        let scalars = text.unicodeScalars
        guard scalars.contains("\n") else { return nil }
        var lines = scalars.split(separator: "\n", omittingEmptySubsequences: false).map { String($0) }
        let blanks: [Unicode.Scalar] = [" ", "\t", "\n"]
        guard scalars.allSatisfy(isPrintable), scalars.contains(where: { !blanks.contains($0) }) else { return quoted(lines) }
        // Without an indentation indicator, a parser takes the first line's leading spaces for indentation.
        var header = scalars.first.map { blanks.contains($0) } == true ? "|2" : "|"
        if lines.last != "" {
            header += "-"
        } else {
            lines.removeLast()
            if lines.last == "" { header += "+" }
        }
        return (header, lines)
    }

    /// Formats the lines as a double-quoted scalar, which can escape anything, including the line breaks of the text and of the YAML
    /// itself.
    private static func quoted(_ texts: [String]) -> (header: String, lines: [String]) {
        // An empty remainder after the final newline is not a line.
        let isEnded = texts.last == ""
        let whole = isEnded ? texts.dropLast() : texts[...]
        let lines = whole.enumerated().map { index, text in
            let isLast = index == whole.count - 1
            // Leading spaces would be read as indentation.
            return (text.unicodeScalars.first == " " ? "\\" : "") + escaped(text) + (isLast ? isEnded ? "\\n\"" : "\"" : "\\n\\")
        }
        return ("\"\\", lines)
    }

    static func lineCount(_ text: String) -> String { TerminalText.counted(text.utf8.split(separator: 0x0A).count, "line") }

    /// Whether a block scalar, which has no escapes, can contain the character.
    private static func isPrintable(_ scalar: Unicode.Scalar) -> Bool { scalar == "\n" || scalar == "\t" || isPrintableUnescaped(scalar) }
}
