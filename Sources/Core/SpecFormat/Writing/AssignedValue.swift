import Addons
import ClusterModel
import Yams

/// Reads the value of an assignment: as YAML, as the literal text of a script or file, or from the file that `@FILE` names.
struct AssignedValue {
    /// The fields whose text is written in another language, which YAML's comments and line folding would damage.
    private static let textFields = ["setupScript", "content", "certificateAuthority"]

    /// The path as it was given, for messages.
    let path: String
    /// The last part of the path.
    let field: String

    func node(_ text: String, files: SpecEdit.FileReader) throws -> Node {
        let isText = Self.textFields.contains(field)
        // No YAML value starts with an @.
        guard text.hasPrefix("@") else { return try isText && !Self.isYAML(text) ? Self.literal(text) : yaml(text) }
        let bytes = try files(String(text.dropFirst()))
        guard let content = isText ? String(validating: bytes, as: UTF8.self) : TextFile.text(bytes) else {
            throw SpecEdit.refuse("\(TerminalText.quoted(String(text.dropFirst()))) is not UTF-8 text", "save it as UTF-8")
        }
        return try isText ? Self.literal(content) : yaml(content)
    }

    private static func literal(_ text: String) -> Node { Node(text, Yams.Tag(.str), .doubleQuoted) }

    /// Whether the text is meant as YAML: it is empty, quoted or a block, or it reads the same either way.
    private static func isYAML(_ text: String) -> Bool {
        if text.trimmingSpaces.isEmpty { return true }
        guard (try? AliasBudget.excess(text)) == nil, let roots = try? YAMLNodes(text, renames: 0).roots, roots.count == 1,
            let scalar = roots[0].scalar
        else { return false }
        if scalar.style == .plain { return !text.contains(where: \.isNewline) && scalar.string == text.trimmingSpaces }
        return text.trimmingSpaces.first.map { "\"'|>".contains($0) } == true
    }

    func yaml(_ text: String) throws -> Node {
        if (try? AliasBudget.excess(text)) != nil { throw SpecEdit.refuse(AliasBudget.problem, AliasBudget.advice) }
        let value: Node
        do {
            value = try Self.compose(text) ?? Node("", Yams.Tag(.null), .plain)
        } catch {
            if case let problem = YAMLProblem(error), !problem.isSyntaxError { throw SpecEdit.refuse(problem.message, "correct the value") }
            let mayHoldSecret: Bool = field == "source" || text.contains("content:") || text.contains("source:")
            let example = mayHoldSecret ? "" : ": \(YAMLText.doubleQuoted(text).shellQuoted)"
            throw SpecEdit.refuse("the value of '\(path)' is not YAML", "put quotes around a text\(example)")
        }
        // A value that is only a tag isn't a document of its own, so it gets a key.
        if [text, "value: \(text)"].contains(where: { (try? YAMLNodes($0))?.lostValue != nil }) {
            throw SpecEdit.refuse("in '\(path)', \(YAMLNodes.lostValueProblem)", YAMLNodes.lostValueAdvice)
        }
        guard !Self.joinsLines(text, value) else {
            throw SpecEdit.refuse(
                "the value of '\(path)' has a line break inside a text, which YAML would turn into a space",
                "separate a list's items with commas, and set a script, file or certificate by itself, with PATH=@FILE")
        }
        return value
    }

    static func compose(_ text: String) throws -> Node? {
        try Yams.compose(yaml: text, .basic).map { ByteOrderMarks.restoring([$0], from: text)[0] }
    }

    /// Whether a text that was pasted into the value lost its line breaks. A document in block style was written as YAML, and may wrap
    /// its lines on purpose.
    private static func joinsLines(_ text: String, _ value: Node) -> Bool {
        let text = text.trimmingSpaces
        guard text.contains(where: \.isNewline), value.scalar != nil || text.hasPrefix("[") || text.hasPrefix("{") else { return false }
        if let style = value.scalar?.style, style == .literal || style == .folded { return false }
        // Only inside a text does a blank line make a difference. A backslash at the end of a line joins it on purpose.
        let lines = text.split(omittingEmptySubsequences: false, whereSeparator: \.isNewline)
        let spaced = lines.map { $0.hasSuffix("\\") ? "\($0)\n" : "\($0)\n\n" }.joined()
        return ((try? compose(spaced)).map(texts) ?? [""]) != texts(in: value)
    }

    private static func texts(in node: Node) -> [String] {
        switch node {
        case .scalar(let scalar): [scalar.string]
        case .sequence(let items): items.flatMap(texts)
        case .mapping(let members): members.flatMap { texts(in: $0.value) }
        case .alias: []
        }
    }
}
