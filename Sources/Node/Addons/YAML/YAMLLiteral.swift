/// Writes the user's text into manifests, so that it stays text.
enum YAMLLiteral {
    /// Returns a double-quoted scalar of printable ASCII characters.
    static func string(_ text: String) -> String {
        let escaped = text.unicodeScalars.map { scalar -> String in
            guard !(" "..."~").contains(scalar) || scalar == "\"" || scalar == "\\" else { return String(scalar) }
            let digits = String(scalar.value, radix: 16)
            return "\\U" + String(repeating: "0", count: 8 - digits.count) + digits
        }
        return "\"\(escaped.joined())\""
    }

    /// Returns a container's command as a list. Kubelet expands `$(NAME)` there, and reads `$$` as `$`.
    static func command(_ words: [String]) -> String {
        "[\(words.map { string($0.replacing("$", with: "$$")) }.joined(separator: ", "))]"
    }
}
