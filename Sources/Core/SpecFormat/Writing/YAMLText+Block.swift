import ClusterModel

extension YAMLText {
    /// A text that has several lines, line by line: what to write after `KEY: `, and the lines below it, which are indented by two blanks
    /// more than the key. Nil for any other text.
    static func block(_ text: String) -> (header: String, lines: [String])? {
        // As scalars: to Swift a carriage return and the line end after it are one character.
        let scalars = text.unicodeScalars
        guard scalars.contains("\n") else { return nil }
        var lines = scalars.split(separator: "\n", omittingEmptySubsequences: false).map { String($0) }
        let blanks: [Unicode.Scalar] = [" ", "\t", "\n"]
        guard scalars.allSatisfy(isPrintable), scalars.contains(where: { !blanks.contains($0) }) else { return quoted(lines) }
        // By itself a parser takes the blanks before the first line for the indentation.
        var header = scalars.first.map { blanks.contains($0) } == true ? "|2" : "|"
        if lines.last != "" {
            header += "-"
        } else {
            lines.removeLast()
            if lines.last == "" { header += "+" }
        }
        return (header, lines)
    }

    /// In double quotes, where everything can be escaped: the line ends of the text are, and those of the spec itself.
    private static func quoted(_ texts: [String]) -> (header: String, lines: [String]) {
        // What comes after the last line end is no line when it is empty.
        let isEnded = texts.last == ""
        let whole = isEnded ? texts.dropLast() : texts[...]
        let lines = whole.enumerated().map { index, text in
            let isLast = index == whole.count - 1
            // Blanks at the beginning would be indentation.
            return (text.unicodeScalars.first == " " ? "\\" : "") + escaped(text) + (isLast ? isEnded ? "\\n\"" : "\"" : "\\n\\")
        }
        return ("\"\\", lines)
    }

    static func lineCount(_ text: String) -> String { TerminalText.counted(text.split(separator: "\n").count, "line") }

    /// In a block nothing is escaped.
    private static func isPrintable(_ scalar: Unicode.Scalar) -> Bool { scalar == "\n" || scalar == "\t" || isPlainlyPrinted(scalar) }
}
