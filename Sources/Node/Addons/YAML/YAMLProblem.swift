public import ClusterModel
import Yams

/// An error for text that is invalid YAML or that Kubernetes can't represent.
public struct YAMLProblem: Error, Sendable, Equatable {
    public var message: String
    /// The 1-based line number.
    public var line: Int?
    public var suggestion: Advice?
    /// Whether the parser could not make sense of the text, as opposed to a text that exceeds a limit.
    public var isSyntaxError = false

    init(message: String, line: Int? = nil, suggestion: Advice? = nil) {
        self.message = message
        self.line = line
        self.suggestion = suggestion
    }

    private init(syntax problem: String, line: Int? = nil) {
        // The parser's own words for deep nesting name a C function.
        isSyntaxError = !problem.contains("Maximum nesting")
        message = isSyntaxError ? "not YAML: \(problem)" : "values are nested more than \(AliasBudget.maximumDepth) levels deep"
        self.line = line
    }

    public init(_ error: any Error) {
        switch error {
        case let problem as YAMLProblem: self = problem
        case let keys as YAMLNodes.RepeatedKeys:
            self.init(
                message: "the key '\(keys.names.first ?? "")' is repeated too often", line: keys.mark.line, suggestion: "keep one of them")
        default:
            switch error as? YamlError {
            case .scanner(let context, let problem, let mark, _), .parser(let context, let problem, let mark, _),
                .composer(let context, let problem, let mark, _):
                // An unterminated construct fails at the end of the text, so report where it began.
                let isOpen = problem.contains("unexpected end of stream")
                self.init(syntax: problem, line: isOpen ? context?.mark.line ?? mark.line : mark.line)
            case .reader(let problem, let offset, _, let text):
                self.init(syntax: problem, line: offset.map { text.prefix($0).count { $0.isNewline } + 1 })
            default: self.init(syntax: "\(error)")
            }
        }
    }
}

extension YAMLProblem {
    /// Names the cause of a syntax error in pasted text: a Markdown fence, a tab or a lookalike character.
    func explained(by text: String) -> YAMLProblem {
        let lines = text.split(omittingEmptySubsequences: false, whereSeparator: \.isNewline).map { String($0) }
        guard isSyntaxError, let line, lines.indices.contains(line - 1) else { return self }
        let failed = lines[line - 1]
        if failed.hasPrefix("```") {
            return YAMLProblem(message: "this line is a Markdown code fence", line: line, suggestion: "remove it")
        }
        if failed.prefix(while: \.isWhitespace).contains("\t") {
            return YAMLProblem(message: "a tab cannot indent YAML", line: line, suggestion: "use spaces")
        }
        let own = PastedCharacter(in: failed).map { (line: line, character: $0) }
        guard let pasted = own ?? PastedCharacter.before(line: line, of: lines) else { return self }
        var problem = self
        problem.line = pasted.line
        problem.suggestion = pasted.character.advice
        return problem
    }
}

extension YAMLProblem: CustomStringConvertible {
    public var description: String { message + (line.map { ", in line \($0)" } ?? "") }
}
