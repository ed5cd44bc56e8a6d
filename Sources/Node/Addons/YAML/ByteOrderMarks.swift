public import Yams

/// Yams drops a byte order mark at the start of a scalar, which changes a file's content. YAML can only have one there as an escape
/// between double quotes, so the source shows where one is missing.
public enum ByteOrderMarks {
    /// Returns the nodes that were parsed from `text`, with the marks back in place.
    public static func restoring(_ nodes: [Node], from text: String) -> [Node] {
        guard mayHaveEscape(text) else { return nodes }
        let scalars = Array(text.unicodeScalars)
        let starts = YAMLNodes.lineStarts(scalars)
        func restored(_ node: Node) -> Node {
            switch node {
            case .scalar(let scalar):
                guard scalar.style == .doubleQuoted, let mark = scalar.mark, starts.indices.contains(mark.line - 1) else { return node }
                // Counting keeps this right with a parser that drops none.
                let written = leadingEscapes(scalars.dropFirst(starts[mark.line - 1] + mark.column - 1))
                let missing = written - scalar.string.unicodeScalars.prefix(while: { $0 == "\u{FEFF}" }).count
                guard missing > 0 else { return node }
                let text = String(repeating: "\u{FEFF}", count: missing) + scalar.string
                return .scalar(Node.Scalar(text, scalar.tag, scalar.style, mark, scalar.anchor))
            case .sequence(var items):
                for index in items.indices { items[index] = restored(items[index]) }
                return .sequence(items)
            case .mapping(let members):
                let pairs = members.map { ($0.key, restored($0.value)) }
                return .mapping(Node.Mapping(pairs, members.tag, members.style, members.mark, members.anchor))
            case .alias: return node
            }
        }
        return nodes.map(restored)
    }

    private static func mayHaveEscape(_ text: String) -> Bool {
        var last: UInt32 = 0
        for byte in text.utf8 {
            // The last four bytes in lower case, compared with "feff".
            last = last << 8 | UInt32(byte | 0x20)
            if last == 0x6665_6666 { return true }
        }
        return false
    }

    /// Counts the marks at the start of the quoted scalar that the source begins with, after any anchor or tag.
    private static func leadingEscapes(_ source: ArraySlice<Unicode.Scalar>) -> Int {
        var rest = source.drop { $0 != "\"" }.dropFirst()
        var count = 0
        while rest.popFirst() == "\\", let letter = rest.popFirst() {
            if YAMLNodes.isLineBreak(letter) {
                rest = rest.drop { $0 == " " || $0 == "\n" }
                continue
            }
            let digits = rest.prefix(letter == "u" ? 4 : letter == "U" ? 8 : 0)
            guard UInt32(String(String.UnicodeScalarView(digits)), radix: 16) == 0xFEFF else { break }
            rest = rest.dropFirst(digits.count)
            count += 1
        }
        return count
    }
}
