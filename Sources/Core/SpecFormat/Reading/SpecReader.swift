import ClusterModel
import Yams

/// Reads typed values from YAML nodes. On an error it records a finding, returns nil and continues.
struct SpecReader {
    /// A mapping's entry.
    struct Entry {
        var key: SourceMark?
        var node: Node
        var path: FieldPath
    }

    typealias Fields = [String: Entry]

    private(set) var findings: [Finding] = []
    private(set) var marks: [FieldPath: FindingLocator.Marks] = [:]
    /// Fields whose value could not be read. Rule findings about their placeholders are meaningless.
    private(set) var unreadable: [FieldPath] = []
    /// Fields whose value was read.
    private(set) var values: Set<FieldPath> = []
    /// The files that each manifest's content was assembled from.
    private(set) var pieces: [FieldPath: [ManifestSourceFile]] = [:]
    /// Nil if names of hosts can't be resolved here.
    var resolveHost: SpecDecoder.HostResolver?
    private let layers: SpecLayers

    init(_ layers: SpecLayers) {
        self.layers = layers
        findings = layers.findings
    }

    /// Returns the index of the file that set a field.
    func file(of path: FieldPath) -> Int { (marks[path]?.value ?? marks[path]?.key).map { layers.file(at: $0.line) } ?? 0 }

    var fileCount: Int { layers.count }

    // MARK: Findings

    /// Records an error. With `unreadable`, the field's value is also marked as unreadable.
    mutating func report(
        _ path: FieldPath, _ message: String, suggestion: Advice? = nil, at mark: SourceMark? = nil, unreadable isLost: Bool = true
    ) {
        findings.append(Finding(path: path, mark: mark, message: message, suggestion: suggestion))
        if isLost { unreadable.append(path) }
    }

    /// Records that a file that the spec names can't be read.
    mutating func report(_ error: any Error, reading file: String, at path: FieldPath) {
        let error = error as? SlipwayError
        report(path, "\(TerminalText.quoted(file)): \(error?.cause ?? "the file cannot be read")", suggestion: error?.hint)
    }

    mutating func warn(_ path: FieldPath, _ message: String, suggestion: Advice) {
        findings.append(Finding(severity: .warning, path: path, message: message, suggestion: suggestion))
    }

    mutating func record(valueAt path: FieldPath) { values.insert(path) }

    mutating func record(_ piece: ManifestSourceFile, in path: FieldPath) { pieces[path, default: []].append(piece) }

    private mutating func wrongType(_ entry: Entry, expected: String, suggestion: Advice? = nil) {
        // A chart's values may hold passwords.
        if entry.path.lastField == "values", entry.node.scalar != nil, !Self.isNull(entry.node) {
            report(
                entry.path, "expected \(expected), found text",
                suggestion: "write the values as YAML, without quotes or a '|' after 'values:'")
            return
        }
        report(entry.path, "expected \(expected), found \(Self.describe(entry.node))", suggestion: suggestion)
    }

    private static func describe(_ node: Node) -> String {
        switch node {
        case .mapping: "a mapping"
        case .sequence: "a list"
        case .alias: "an alias"
        case .scalar(let scalar): isNull(node) ? "nothing" : TerminalText.quoted(scalar.string)
        }
    }

    static func isNull(_ node: Node) -> Bool {
        guard let scalar = node.scalar, scalar.style == .plain else { return false }
        return ["", "~", "null", "Null", "NULL"].contains(scalar.string)
    }

    static func mark(_ node: Node) -> SourceMark? {
        node.mark.map { SourceMark(line: $0.line, column: $0.column) }
    }

    // MARK: Mappings

    mutating func root(_ node: Node) -> Entry {
        let entry = Entry(key: nil, node: node, path: .root)
        marks[.root] = FindingLocator.Marks(key: nil, value: Self.mark(node))
        return entry
    }

    /// Returns the entries of a mapping, and reports keys that aren't in `known`. Entries without a value are omitted, so they get their
    /// default.
    mutating func mapping(_ entry: Entry, known: [String], example: Advice? = nil) -> Fields? {
        guard let pairs = pairs(of: entry, example: example) else { return nil }
        let isSecretFile =
            known.contains("secretVersion") && pairs.contains(where: { $0.name == "secret" })
            && pairs.contains(where: { $0.name == "content" })
        var fields: Fields = [:]
        var seen: [String: SourceMark?] = [:]
        for (name, key, node) in pairs {
            let path = entry.path.field(name)
            // `get spec -o json` prints this record, and every command reads it from the mirror again.
            if name == "mirrorVersions", entry.path == FieldPath.assetsSource.parent { continue }
            guard known.contains(name) else {
                if isSecretFile {
                    // Between braces, a comma turns the rest of the content into a key.
                    report(
                        entry.path, "unknown key, which isn't shown because it may be part of the secret",
                        suggestion: "put quotes around the content, and use only \(known.joined(separator: ", "))", at: key,
                        unreadable: false)
                } else {
                    unknownKey(name, at: key, in: entry.path, known: known)
                }
                continue
            }
            guard isFirst(name, key, path, &seen) else { continue }
            let isNull = Self.isNull(node)
            marks[path] = FindingLocator.Marks(key: key, value: isNull ? nil : Self.mark(node))
            if !isNull { fields[name] = Entry(key: key, node: node, path: path) }
            // Commenting out a user's last namespace must not give them the whole cluster.
            if isNull, name == "namespaces", node.scalar?.string == "" { fields[name] = Entry(key: key, node: .sequence([]), path: path) }
        }
        return fields
    }

    /// Reads a mapping with user-defined keys. A key is left out if `value` returns nil for it.
    mutating func map<Value>(_ entry: Entry?, value: (inout SpecReader, Entry) -> Value?) -> [String: Value]? {
        guard let entry, let pairs = pairs(of: entry) else { return nil }
        var values: [String: Value] = [:]
        var seen: [String: SourceMark?] = [:]
        for (name, key, node) in pairs {
            let path = entry.path.key(name)
            guard isFirst(name, key, path, &seen) else { continue }
            marks[path] = FindingLocator.Marks(key: key, value: Self.isNull(node) ? nil : Self.mark(node))
            values[name] = value(&self, Entry(key: key, node: node, path: path))
        }
        return values
    }

    /// Reads a mapping of strings with user-defined keys. A key without a value maps to an empty string.
    mutating func texts(_ entry: Entry?) -> [String: String]? {
        map(entry) { reader, entry in Self.isNull(entry.node) ? "" : reader.text(entry) }
    }

    private mutating func isFirst(_ name: String, _ key: SourceMark?, _ path: FieldPath, _ seen: inout [String: SourceMark?]) -> Bool {
        guard let first = seen.updateValue(key, forKey: name) else { return true }
        seen[name] = first
        let where_ = first.map { ", first on line \(layers.ownNumber(of: $0.line))" } ?? ""
        report(path, "\(TerminalText.quoted(name)) is given twice\(where_)", suggestion: "keep one of them", at: key, unreadable: false)
        return false
    }

    private mutating func unknownKey(_ name: String, at key: SourceMark?, in path: FieldPath, known: [String]) {
        if name == "<<" {
            report(path.field(name), "merge keys are not supported", suggestion: "write the fields out", at: key, unreadable: false)
        } else {
            let isShown = findings.count < Suggestion.findingLimit
            report(
                path.field(TerminalText.clean(name)), "unknown key \(TerminalText.quoted(name))",
                suggestion: isShown ? FieldNames.suggestion(forUnknown: name, known: known) : nil, at: key, unreadable: false)
        }
    }

    private mutating func pairs(of entry: Entry, example: Advice? = nil) -> [(name: String, key: SourceMark?, node: Node)]? {
        guard let mapping = entry.node.mapping else {
            wrongType(entry, expected: "a mapping", suggestion: example)
            return nil
        }
        refuseTag(mapping.tag, "tag:yaml.org,2002:map", entry)
        var pairs: [(name: String, key: SourceMark?, node: Node)] = []
        for (key, value) in mapping {
            let place = Self.mark(key)
            guard let scalar = key.scalar else {
                report(entry.path, "a key must be text, found \(Self.describe(key))", at: place, unreadable: false)
                continue
            }
            let name = place.flatMap { layers.renamedKeys[$0] } ?? scalar.string
            pairs.append((name, place, value))
        }
        return pairs
    }

    private mutating func refuseTag(_ tag: Yams.Tag, _ allowed: String, _ entry: Entry) {
        guard !["", "!", allowed].contains(tag.rawValue) else { return }
        let isContent = entry.path.lastField == "content" && entry.path.parent?.parent?.lastField == "files"
        if isContent || entry.path.components.contains(.field("values")) {
            // The tag may be the start of a secret.
            report(
                entry.path, "YAML reads a value that starts with ! as a tag", suggestion: "put quotes around the content",
                at: Self.mark(entry.node), unreadable: false)
            return
        }
        report(
            entry.path, "the YAML tag \(TerminalText.quoted(tag.rawValue)) is not supported", suggestion: "remove it",
            at: Self.mark(entry.node), unreadable: false)
    }

    /// Returns the field, or reports that it is missing.
    mutating func required(_ fields: Fields, _ name: String, in parent: Entry, suggestion: Advice) -> Entry? {
        if let entry = fields[name] { return entry }
        let path = parent.path.field(name)
        let isEmpty = marks[path] != nil
        report(path, isEmpty ? "'\(name)' has no value" : "'\(path)' is missing", suggestion: suggestion)
        return nil
    }

    // MARK: Lists

    mutating func list(_ entry: Entry, example: Advice? = nil) -> [Entry]? {
        guard let sequence = entry.node.sequence else {
            var suggestion = example
            if let scalar = entry.node.scalar, example == nil {
                let items = scalar.string.split(separator: ",").map { TerminalText.clean($0.trimmingSpaces) }
                suggestion = "write [\(items.joined(separator: ", "))]"
            }
            wrongType(entry, expected: "a list", suggestion: suggestion)
            return nil
        }
        refuseTag(sequence.tag, "tag:yaml.org,2002:seq", entry)
        return sequence.enumerated().map { index, node in
            let path = entry.path.index(index)
            marks[path] = FindingLocator.Marks(key: nil, value: Self.mark(node))
            return Entry(key: nil, node: node, path: path)
        }
    }

    /// Reads a list of strings. Unreadable items become empty strings, so that the other items keep their indices.
    mutating func texts(inListOf entry: Entry) -> [String]? {
        list(entry)?.map { text($0) ?? "" }
    }

    mutating func ranges(inListOf entry: Entry) -> [IPv4CIDR]? {
        list(entry)?.compactMap { value($0, parse: { IPv4CIDR($0) }, explain: SpecTextProblem.range) }
    }

    // MARK: Scalars

    /// Returns a scalar's literal text, whatever type YAML would infer for it.
    mutating func text(_ entry: Entry?) -> String? {
        guard let entry else { return nil }
        guard let scalar = entry.node.scalar, !Self.isNull(entry.node) else {
            wrongType(entry, expected: "text")
            return nil
        }
        refuseTag(scalar.tag, "tag:yaml.org,2002:str", entry)
        return scalar.string
    }

    mutating func integer(_ entry: Entry) -> Int? {
        guard let scalar = entry.node.scalar else {
            wrongType(entry, expected: "a whole number")
            return nil
        }
        let text = scalar.string
        guard scalar.style == .plain else {
            wrongType(entry, expected: "a whole number", suggestion: Int(text).map { "write \($0) without quotes" })
            return nil
        }
        refuseTag(scalar.tag, "tag:yaml.org,2002:int", entry)
        let digits = text.hasPrefix("-") ? text.dropFirst() : text[...]
        let isDecimal = !digits.isEmpty && digits.utf8.allSatisfy { (48...57).contains($0) }
        if isDecimal, digits == "0" || !digits.hasPrefix("0") {
            guard let number = Int(text) else {
                report(entry.path, "\(TerminalText.quoted(text)) is far too large a number")
                return nil
            }
            return number
        }
        var suggestion: Advice?
        if isDecimal, let number = Int(text) {
            suggestion = "write \(number): a leading zero means an octal number to YAML"
        } else if let number = Double(text), number == number.rounded(), abs(number) < 1_000_000 {
            suggestion = "write \(Int(number))"
        }
        wrongType(entry, expected: "a whole number", suggestion: suggestion)
        return nil
    }

    mutating func flag(_ entry: Entry) -> Bool? {
        guard let scalar = entry.node.scalar else {
            wrongType(entry, expected: "true or false")
            return nil
        }
        if scalar.style == .plain {
            refuseTag(scalar.tag, "tag:yaml.org,2002:bool", entry)
            // The spellings of YAML's core schema.
            if ["true", "True", "TRUE"].contains(scalar.string) { return true }
            if ["false", "False", "FALSE"].contains(scalar.string) { return false }
        }
        let quotes = scalar.style == .plain ? "" : " without quotes"
        let suggestion: Advice? =
            switch scalar.string.lowercased() {
            case "true", "yes", "on", "y", "1": "write true\(quotes)"
            case "false", "no", "off", "n", "0": "write false\(quotes)"
            default: nil
            }
        wrongType(entry, expected: "true or false", suggestion: suggestion)
        return nil
    }

    /// Reads a value that is parsed from a string. `explain` describes the problem with a string that `parse` rejects.
    mutating func value<Value>(
        _ entry: Entry?, parse: (String) -> Value?, explain: (String) -> SpecTextProblem
    ) -> Value? {
        guard let text = text(entry), let entry else { return nil }
        if let value = parse(text) { return value }
        let problem = explain(text)
        report(entry.path, problem.message, suggestion: problem.suggestion)
        return nil
    }
}

extension StringProtocol {
    var trimmingSpaces: SubSequence {
        var copy = self[...]
        while copy.first?.isWhitespace == true { copy.removeFirst() }
        while copy.last?.isWhitespace == true { copy.removeLast() }
        return copy
    }
}
