import ArgumentParser

/// A Slipway command in the text of a message. Prose may follow it without punctuation, so its end is found from the arguments that the
/// command declares.
struct PrintedCommand {
    /// The words that name the subcommand.
    let path: [String]
    /// Where options can be added. That is after the last argument, or after the subcommand if the arguments can't be told from prose.
    private(set) var end: String.Index
    /// The value of `-f`.
    private(set) var file: Substring?
    /// The words from the subcommand to the end of the clause.
    let clause: [Substring]

    private let declared: [HelpDump.Argument]
    private var given: Set<String> = []

    /// Returns nil unless the text begins with a subcommand.
    /// - Parameter text: What follows `slipway `.
    init?(_ text: Substring) {
        let words = Self.words(of: text)
        let found = CommandPath(words.map(String.init))
        guard !found.words.isEmpty else { return nil }
        clause = words
        path = found.words
        end = words[found.words.count - 1].endIndex
        let implied: [String] = found.command.configuration.defaultSubcommand.map { [$0._commandName] } ?? []
        declared = CommandPath(found.words + implied).arguments
        readArguments(words.dropFirst(found.words.count))
    }

    func has(_ option: String) -> Bool { given.contains(option) }

    /// Whether the command accepts the option, and doesn't have it yet.
    func lacks(_ option: String) -> Bool { !has(option) && declared.contains { $0.flags.contains(option) } }

    private mutating func readArguments(_ words: ArraySlice<Substring>) {
        var words = words
        var positionals = declared.count { $0.kind == "positional" }
        var last = end
        while let word = words.popFirst() {
            last = word.endIndex
            let name = String(word.prefix { $0 != "=" })
            if let option = declared.first(where: { $0.flags.contains(name) }) {
                given.formUnion(option.flags)
                if option.kind == "option", !word.contains("=") {
                    guard let value = words.popFirst() else { return }
                    if option.flags.contains("--file") { file = value }
                    last = value.endIndex
                } else {
                    // Prose never begins with an option, so the command reaches at least this far.
                    end = last
                }
            } else if positionals > 0 || word.contains("=") {
                positionals -= 1
            } else {
                return
            }
        }
        end = last
    }

    // MARK: Splitting

    private static let punctuation: Set<Character> = [";", ",", ":", ")", "`", ".", "?"]
    /// Shell operators and `--`, which end Slipway's own arguments.
    private static let separators: Set<Substring> = ["--", "|", "<", ">", "&&", "||"]

    /// Returns the words up to the end of the clause, without its punctuation.
    private static func words(of text: Substring) -> [Substring] {
        var words: [Substring] = []
        var rest = text.prefix { !$0.isNewline }
        while true {
            let whole = firstWord(of: rest)
            var word = whole
            while word.last.map(punctuation.contains) == true { word = word.dropLast() }
            guard !word.isEmpty, word.first != "(", !separators.contains(word) else { return words }
            words.append(word)
            guard word.endIndex == whole.endIndex else { return words }
            rest = rest[whole.endIndex...].dropFirst()
        }
    }

    /// Returns the text up to the first space outside single quotes. An apostrophe after a letter opens no quotation.
    private static func firstWord(of text: Substring) -> Substring {
        var end = text.startIndex
        while end < text.endIndex, text[end] != " " {
            let next = text.index(after: end)
            if text[end] == "\\", next < text.endIndex {
                end = text.index(after: next)
            } else if text[end] == "'", text[..<end].last?.isLetter != true, let close = text[next...].firstIndex(of: "'") {
                end = text.index(after: close)
            } else {
                end = next
            }
        }
        return text[..<end]
    }
}
