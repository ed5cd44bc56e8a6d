import Addons
import ClusterModel
import Yams

/// The single YAML document of a file, as nodes with source positions.
struct SpecDocument {
    let root: Node
    /// The original names of duplicate keys, by position.
    let renamedKeys: [SourceMark: String]

    /// Throws diagnostics if the text is not exactly one YAML document.
    /// - Parameter linesBefore: the number that is added to the line of every node, but not of a diagnostic.
    init(_ source: SpecText, file: String, linesBefore: Int) throws(SpecDiagnostics) {
        let nodes: YAMLNodes
        do {
            if let place = try AliasBudget.excess(source.text) {
                throw Self.diagnostics([(AliasBudget.problem, place, AliasBudget.advice)], source, file)
            }
            nodes = try YAMLNodes(source.text)
        } catch let error as SpecDiagnostics {
            throw error
        } catch let keys as YAMLNodes.RepeatedKeys {
            let names = keys.names.map { TerminalText.quoted($0) }.joined(separator: ", ")
            throw Self.diagnostics([("\(names) is given twice in one mapping", keys.mark, nil)], source, file)
        } catch let error as YamlError {
            throw YAMLSyntaxProblem.diagnostics(error, source: source, file: file)
        } catch {
            throw SpecDiagnostics([Diagnostic(.error, path: "", message: "not YAML: \(error)", file: file)])
        }
        let documents = nodes.roots
        guard let first = documents.first else {
            throw SpecDiagnostics([
                Diagnostic(
                    .error, path: "", message: "the file holds no cluster: it is empty",
                    suggestion: "\(slipway: "create cluster NAME --cloud local --dry-run -o yaml") prints one to begin with", file: file)
            ])
        }
        guard documents.count == 1 else {
            let mark = documents[1].mark.map { SourceMark(line: $0.line, column: $0.column) }
            throw Self.diagnostics(
                [
                    (
                        "the file holds \(documents.count) documents; one file describes one cluster", mark,
                        "put each cluster into a file of its own"
                    )
                ],
                source, file)
        }
        if let mark = nodes.lostValue {
            // The line has the value, which is probably a password.
            let finding = Finding(
                path: .root, mark: mark, message: YAMLNodes.lostValueProblem, suggestion: YAMLNodes.lostValueAdvice, hidesSource: true)
            throw SpecDiagnostics([FindingLocator(file: file, lines: source.lines).diagnostic(for: finding)])
        }
        guard linesBefore > 0 else {
            root = first
            renamedKeys = nodes.renamedKeys
            return
        }
        guard let moved = try? YAMLNodes(String(repeating: "\n", count: linesBefore) + source.text), let node = moved.roots.first else {
            throw SpecDiagnostics([Diagnostic(.error, path: "", message: "the file cannot be merged with the earlier ones", file: file)])
        }
        root = node
        renamedKeys = moved.renamedKeys
    }

    private static func diagnostics(
        _ problems: [(message: String, mark: SourceMark?, suggestion: Advice?)], _ source: SpecText, _ file: String
    ) -> SpecDiagnostics {
        let locator = FindingLocator(file: file, lines: source.lines)
        return SpecDiagnostics(
            problems.map {
                locator.diagnostic(for: Finding(path: .root, mark: $0.mark, message: $0.message, suggestion: $0.suggestion))
            })
    }
}
