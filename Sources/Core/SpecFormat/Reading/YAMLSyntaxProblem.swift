import Addons
import ClusterModel
import Yams

/// Turns YAML parser errors into diagnostics with a location and a suggested fix.
enum YAMLSyntaxProblem {
    static func diagnostics(_ error: YamlError, source: SpecText, file: String) -> SpecDiagnostics {
        let known = fenceDiagnostics(source, file: file) + tabDiagnostics(error, source, file: file)
        guard known.isEmpty else { return SpecDiagnostics(known) }
        var message: String
        var mark: SourceMark?
        switch error {
        case .scanner(let context, let problem, _, _), .parser(let context, let problem, _, _), .composer(let context, let problem, _, _):
            let known = YAMLProblem(error)
            message = known.message
            mark = place(of: error)
            if let context, known.isSyntaxError {
                message += ", \(context.text)"
                // For an unterminated value the parser runs to the end of the file, so report where the value began.
                if problem.contains("unexpected end of stream") {
                    mark = SourceMark(line: context.mark.line, column: context.mark.column)
                } else {
                    message += " from line \(context.mark.line)"
                }
            }
        case .reader(let problem, _, _, _): message = "not YAML: \(problem)"
        default: message = "not YAML: \(error)"
        }
        if let place = mark, place.line > source.lines.count {
            mark = SourceMark(line: source.lines.count, column: (source.lines.last?.unicodeScalars.count ?? 0) + 1)
        }
        if let line = mark?.line, let pasted = PastedCharacter.before(line: line, of: source.lines) {
            mark = SourceMark(line: pasted.line, column: pasted.character.column)
        }
        let locator = FindingLocator(file: file, lines: source.lines)
        return SpecDiagnostics([
            locator.diagnostic(for: Finding(path: .root, mark: mark, message: message, suggestion: suggestion(for: message)))
        ])
    }

    private static func place(of error: YamlError) -> SourceMark? {
        switch error {
        case .scanner(_, _, let mark, _), .parser(_, _, let mark, _), .composer(_, _, let mark, _):
            SourceMark(line: mark.line, column: mark.column)
        default: nil
        }
    }

    private static func suggestion(for message: String) -> Advice? {
        let table: [(String, Advice)] = [
            ("mapping values are not allowed", "put the value in quotes if it holds ': ', or check the indentation"),
            ("did not find expected key", "keys of one mapping begin in the same column"),
            ("could not find expected ':'", "a key is followed by ': ' and its value"),
            ("did not find expected '-' indicator", "items of one list begin with '- ' in the same column"),
            ("did not find expected ',' or ']'", "close the list with ']'"),
            ("did not find expected ',' or '}'", "close the mapping with '}'"),
            ("cannot start any token", "put the value in quotes"),
            ("unexpected end of stream", "close the quotes"),
            ("undefined alias", "a value that begins with '*' needs quotes"),
            ("alphabetic or numeric character", "a value that begins with '*' or '&' needs quotes"),
            ("levels deep", "a spec needs no more than six levels"),
        ]
        return table.first { message.contains($0.0) }?.1
    }

    /// Reports Markdown code fences that were copied along with the spec.
    private static func fenceDiagnostics(_ source: SpecText, file: String) -> [Diagnostic] {
        source.lines.enumerated().filter { $0.element.hasPrefix("```") }.map { index, line in
            Diagnostic(
                .error, path: "", message: "this line is a Markdown code fence, not part of the spec", suggestion: "remove it",
                file: file, line: index + 1, column: 1, sourceLine: line)
        }
    }

    /// Reports lines whose tab indentation breaks parsing, which shows when the parser gets further with spaces instead.
    private static func tabDiagnostics(_ error: YamlError, _ source: SpecText, file: String) -> [Diagnostic] {
        var lines = source.lines
        var found: [Int] = []
        var next = place(of: error)
        while let known = next, found.count < 10,
            let index = lines.indices.prefix(known.line).last(where: { indentation(lines[$0]).contains("\t") })
        {
            let blanks = indentation(lines[index])
            lines[index] = String(blanks).replacing("\t", with: "  ") + String(lines[index].dropFirst(blanks.count))
            do {
                _ = try YAMLNodes(lines.joined(separator: "\n"))
                next = nil
            } catch {
                next = (error as? YamlError).flatMap { place(of: $0) }
            }
            guard next.map({ $0.line > known.line }) ?? true else { break }
            found.append(index)
        }
        return found.map { index in
            let line = source.lines[index]
            let column = (line.firstIndex(of: "\t").map { line.distance(from: line.startIndex, to: $0) } ?? 0) + 1
            return Diagnostic(
                .error, path: "", message: "a tab cannot indent YAML", suggestion: "use spaces", file: file, line: index + 1,
                column: column, sourceLine: line)
        }
    }

    /// Returns a line's leading whitespace, or an empty string for a blank line.
    private static func indentation(_ line: String) -> Substring {
        let blanks = line.prefix { $0 == " " || $0 == "\t" }
        return blanks.endIndex < line.endIndex ? blanks : ""
    }
}
