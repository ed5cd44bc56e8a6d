import Addons
import ClusterModel

/// A problem that a rule found, before its path is resolved to a location in a file.
struct Finding {
    var severity = Diagnostic.Severity.error
    var path: FieldPath
    /// An exact position that overrides the path's.
    var mark: SourceMark?
    var message: String
    var suggestion: Advice?
    /// Other fields that the finding depends on. If one of them was unreadable, the finding is about a placeholder and is dropped.
    var related: [FieldPath] = []
    /// Whether the problem is in the key rather than the value.
    var isAboutKey = false
    /// Whether the source line may contain a secret and must not be shown.
    var hidesSource = false
    /// The line within the field's multi-line value, starting at 1.
    var textLine: Int?
}

/// Maps the fields of a spec to their source locations.
struct FindingLocator {
    struct Marks {
        var key: SourceMark?
        var value: SourceMark?
    }

    var file: String?
    var lines: [String] = []
    var marks: [FieldPath: Marks] = [:]
    var flags: [FieldPath: String] = [:]
    /// The files that each manifest's content was assembled from.
    var pieces: [FieldPath: [ManifestSourceFile]] = [:]

    /// The locator for a spec that came from neither a file nor flags.
    static let unknown = FindingLocator()

    /// Whether the user set this field. Returns false for defaults, and true if the spec's origin is unknown.
    func isWritten(_ path: FieldPath) -> Bool {
        file == nil && flags.isEmpty || marks[path] != nil || flags[path] != nil
    }

    func diagnostic(for finding: Finding) -> Diagnostic {
        var diagnostic = Diagnostic(
            finding.severity, path: finding.path.description, message: finding.message, suggestion: finding.suggestion, file: file)
        if let mark = finding.mark ?? (finding.isAboutKey ? marks[finding.path]?.key : nil) ?? mark(for: finding.path) {
            diagnostic.line = mark.line
            diagnostic.column = mark.column
            if !finding.hidesSource, lines.indices.contains(mark.line - 1) {
                let line = lines[mark.line - 1]
                diagnostic.sourceLine = line
                // An invisible or lookalike character in the line is the likely cause.
                if finding.severity == .error, let pasted = PastedCharacter(in: line) { diagnostic.suggestion = pasted.advice }
            }
        }
        diagnostic.flag = flag(for: finding.path)
        if let line = finding.textLine { place(&diagnostic, inTextOf: finding.path, line: line) }
        return diagnostic
    }

    /// Locates a finding within a multi-line value: in the file that the value came from, or in the spec if it is a block scalar.
    private func place(_ diagnostic: inout Diagnostic, inTextOf path: FieldPath, line: Int) {
        if let piece = path.parent.flatMap({ pieces[$0] })?.last(where: { $0.line <= line }) {
            diagnostic.message = "\(TerminalText.clean(piece.name)):\(line - piece.line + 1): \(diagnostic.message)"
        } else if let mark = marks[path]?.value, lines.indices.contains(mark.line - 1 + line),
            lines[mark.line - 1].unicodeScalars.dropFirst(mark.column - 1).first == "|"
        {
            diagnostic.line = mark.line + line
            diagnostic.column = lines[mark.line - 1 + line].prefix { $0 == " " }.count + 1
        } else {
            diagnostic.message += ", on line \(line) of the value"
        }
    }

    /// Returns the value's position, or that of the key of the nearest enclosing field in the file.
    private func mark(for path: FieldPath) -> SourceMark? {
        if let own = marks[path] { return own.value ?? own.key }
        let around = sequence(first: path, next: \.parent).compactMap { marks[$0] }.first
        return around?.key ?? around?.value
    }

    private func flag(for path: FieldPath) -> String? {
        sequence(first: path, next: \.parent).compactMap { flags[$0] }.first
    }
}
