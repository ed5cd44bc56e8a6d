import ClusterModel

/// Decides how much of each line of a file a diagnostic may quote.
///
/// A line is quoted only as far as it is known to be a plain part of a spec. The file may be anything, such as a key that was named by
/// mistake, and a typo can move a password anywhere. This goes by the text, because a file with a syntax error has no fields.
struct SafeExcerpts {
    /// The fields whose values are written by the user in another language, and may have secrets.
    private static let opaqueFields: Set<String> = ["values", "content", "setupScript", "environment", "login"]
    /// The mappings whose keys are the user's choice, and that are stored unencrypted.
    private static let openFields: Set<String> = ["labels", "tags", "flags", "kubelet", "sysctls"]
    private static let knownFields = FieldNames.all

    /// What the keys around a position say about the text there.
    private enum Scope { case fields, open, hidden }

    /// The number of scalars of each line that are safe, or nil for the whole line.
    private var safeLengths: [Int?] = []

    /// Returns the diagnostics with only the safe parts of their lines.
    static func applied(to diagnostics: [Diagnostic], of inputs: [SpecInput]) -> [Diagnostic] {
        guard diagnostics.contains(where: { $0.sourceLine != nil }) else { return diagnostics }
        let files = Dictionary(inputs.map { ($0.name, SafeExcerpts(of: $0.bytes)) }) { first, _ in first }
        return diagnostics.map { diagnostic in
            var diagnostic = diagnostic
            diagnostic.sourceLine = diagnostic.file.flatMap { files[$0] }?.excerpt(for: diagnostic)
            return diagnostic
        }
    }

    private init(of bytes: [UInt8]) {
        let lines = SpecText.lines(of: TextFile.text(bytes) ?? String(decoding: TextFile.body(bytes), as: UTF8.self)).map(Line.init)
        guard lines.contains(where: { $0.keys.contains { FieldNames.document.contains($0.name) } }) else { return }
        var parents: [(indent: Int, scope: Scope)] = []
        for line in lines {
            guard !line.isBlank else {
                safeLengths.append(0)
                continue
            }
            while let parent = parents.last, parent.indent >= line.indent { parents.removeLast() }
            let (length, scope) = Self.safePart(of: line, in: parents.last?.scope ?? .fields)
            safeLengths.append(length)
            parents.append((line.indent, scope))
        }
    }

    /// Returns the safe length of a line, and the scope of the lines that are nested in it.
    private static func safePart(of line: Line, in outer: Scope) -> (length: Int?, inner: Scope) {
        guard outer != .hidden else { return (0, .hidden) }
        // Other text may be a part of a secret that has lost its indentation.
        guard !line.keys.isEmpty || line.isListItem || knownFields.contains(line.firstWord) else {
            return (0, line.firstWord.isEmpty ? outer : .hidden)
        }
        var scope = outer
        for key in line.keys {
            let isKnown = scope == .open || knownFields.contains(key.name)
            guard isKnown, !opaqueFields.contains(key.name) else { return (min(key.end, line.plainLength ?? .max), .hidden) }
            if openFields.contains(key.name) { scope = .open }
        }
        return (line.plainLength, scope)
    }

    private func excerpt(for diagnostic: Diagnostic) -> String? {
        guard let text = diagnostic.sourceLine, let line = diagnostic.line, safeLengths.indices.contains(line - 1) else { return nil }
        guard let length = safeLengths[line - 1] else { return text }
        guard diagnostic.column ?? 1 <= length else { return nil }
        let safe = String(text.unicodeScalars.prefix(length))
        return safe == text ? text : "\(safe) ..."
    }
}

/// A line of YAML or JSON, with the words that look like keys.
private struct Line {
    /// The column of the first key or value, after any dashes of lists.
    private(set) var indent = 0
    private(set) var isListItem = false
    private(set) var isBlank = true
    private(set) var firstWord = ""
    /// Each key, with the position after its colon.
    private(set) var keys: [(name: String, end: Int)] = []
    /// The length before a comment, or before a URL with a login or a query. Nil if the line has neither.
    private(set) var plainLength: Int?

    init(_ text: String) {
        let scalars = Array(text.unicodeScalars)
        func isSpace(at index: Int) -> Bool { index >= scalars.count || scalars[index] == " " || scalars[index] == "\t" }
        while indent < scalars.count, isSpace(at: indent) || scalars[indent] == "-" && isSpace(at: indent + 1) {
            if scalars[indent] == "-" { isListItem = true }
            indent += 1
        }
        isBlank = indent == scalars.count ? !isListItem : scalars[indent] == "#" && !isListItem
        var word = String.UnicodeScalarView()
        var urlStart: Int?
        for index in indent..<scalars.count {
            let scalar = scalars[index]
            if scalar == "#", index == 0 || isSpace(at: index - 1) {
                plainLength = plainLength ?? max(index - 1, 0)
                break
            }
            if isSpace(at: index) { urlStart = nil }
            if scalar == "/", index >= 2, scalars[index - 1] == "/", scalars[index - 2] == ":" { urlStart = urlStart ?? index + 1 }
            if scalar == "@" || scalar == "?", let urlStart { plainLength = plainLength ?? urlStart }
            let followsQuote = index > 0 && Self.isQuote(scalars[index - 1])
            if scalar == ":", isSpace(at: index + 1) || followsQuote { keys.append((String(word), index + 1)) }
            if Self.separates(scalar) || isSpace(at: index) {
                if firstWord.isEmpty { firstWord = String(word) }
                // JSON may have a space between a key and its colon.
                let precedesColon = isSpace(at: index) && index + 1 < scalars.count && scalars[index + 1] == ":"
                if !precedesColon { word.removeAll() }
            } else if !Self.isQuote(scalar) {
                word.append(scalar)
            }
        }
        if firstWord.isEmpty { firstWord = String(word) }
    }

    private static func isQuote(_ scalar: Unicode.Scalar) -> Bool { scalar == "\"" || scalar == "'" }

    private static func separates(_ scalar: Unicode.Scalar) -> Bool { "{}[],:".unicodeScalars.contains(scalar) }
}
