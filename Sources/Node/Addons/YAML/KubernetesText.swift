public import ClusterModel
import Foundation
import Yams

/// Parses manifests the way kubectl does: <https://pkg.go.dev/sigs.k8s.io/yaml>.
enum KubernetesText {
    struct Document {
        var value: JSONValue
        /// The line on which the document starts.
        var line: Int
        /// The line on which each of its `items` starts.
        var itemLines: [Int] = []
        /// The keys whose values a later key of the same name replaced.
        var repeatedKeys: [(name: String, line: Int)] = []
        /// The line of the first value that YAML has read as a tag or an anchor.
        var lostValueLine: Int?
    }

    static func documents(_ text: String) throws(YAMLProblem) -> [Document] {
        let pieces = pieces(text)
        var documents: [Document] = []
        do {
            for piece in pieces { documents += try read(piece.text, from: piece.line) }
            return documents
        } catch {
            // Directives and cross-document aliases parse only with the whole text.
            guard pieces.count > 1, let whole = try? read(text, from: 1) else { throw error.explained(by: text) }
            return whole
        }
    }

    /// Splits the text into documents at lines that begin with `---`.
    static func pieces(_ text: String) -> [(text: String, line: Int)] {
        var pieces: [(text: String, line: Int)] = []
        let bytes = Array(text.utf8)
        var start = 0
        var startLine = 1
        var line = 1
        var place = 0
        while place < bytes.count {
            let end = endOfLine(at: place, in: bytes)
            let rest = bytes[place..<end].drop { $0 == UInt8(ascii: "-") }
            // Only a comment may follow the separator.
            let next = rest.first { ![0x09, 0x0A, 0x0D, 0x20].contains($0) }
            if rest.startIndex == place + 3, next == nil || next == UInt8(ascii: "#") {
                pieces.append((String(decoding: bytes[start..<place], as: UTF8.self), startLine))
                start = end
                startLine = line + 1
            }
            place = end
            line = line + 1
        }
        return pieces + [(String(decoding: bytes[start...], as: UTF8.self), startLine)]
    }

    /// Returns the index after the next line break. `firstIndex(of:)` takes seconds for a large chart in a debug build.
    private static func endOfLine(at place: Int, in bytes: [UInt8]) -> Int {
        bytes.withUnsafeBytes { buffer -> Int in
            guard let base = buffer.baseAddress, let found = memchr(base + place, 0x0A, buffer.count - place) else { return buffer.count }
            return base.distance(to: UnsafeRawPointer(found)) + 1
        }
    }

    private static func read(_ text: String, from line: Int) throws(YAMLProblem) -> [Document] {
        do {
            return try (JSONText.values(text) ?? [text]).flatMap { text in
                if let place = try AliasBudget.excess(text) {
                    throw YAMLProblem(message: AliasBudget.problem, line: place.line, suggestion: AliasBudget.advice)
                }
                let nodes = try YAMLNodes(text, renames: 100)
                let lostValueLine = nodes.damagedValue.map { line - 1 + $0.line }
                return try nodes.roots.map { root in
                    func start(of node: Node) -> Int { line - 1 + (node.mark?.line ?? 1) }
                    if let line = Self.line(tooDeepIn: root) {
                        throw YAMLProblem(message: "values are nested more than \(maximumDepth) levels deep", line: line)
                    }
                    let items = root.mapping?.first { $0.key.scalar?.string == "items" }?.value.sequence
                    return Document(
                        value: try NodeConverter(names: nodes.renamedKeys).value(root), line: start(of: root),
                        itemLines: items?.map(start) ?? [], repeatedKeys: nodes.renamedKeys.map { ($0.value, line - 1 + $0.key.line) },
                        lostValueLine: lostValueLine)
                }
            }
        } catch {
            var problem = YAMLProblem(error)
            problem.line = problem.line.map { $0 + line - 1 }
            throw problem
        }
    }

    /// Foundation's JSON encoder fails beyond 512 levels, and objects are encoded in lists.
    static let maximumDepth = 510

    private static func line(tooDeepIn root: Node) -> Int? {
        var level = [root]
        for _ in 0..<maximumDepth {
            level = level.flatMap { node in node.mapping.map { Array($0.values) } ?? node.sequence.map(Array.init) ?? [] }
            if level.isEmpty { return nil }
        }
        return level.first { $0.scalar == nil }.map { $0.mark?.line ?? 1 }
    }

    /// Converts a document's nodes to values.
    private struct NodeConverter {
        /// The original names of duplicate keys, by position.
        let names: [SourceMark: String]

        func value(_ node: Node) throws(YAMLProblem) -> JSONValue {
            switch node {
            case .mapping(let mapping): return .object(try members(mapping))
            case .sequence(let sequence):
                var elements: [JSONValue] = []
                for item in sequence { elements.append(try value(item)) }
                return .array(elements)
            case .scalar(let scalar): return try self.scalar(scalar)
            case .alias: return .null
            }
        }

        /// Converts the members in document order. For a duplicate key the last value wins, even if it comes from a merge.
        private func members(_ mapping: Node.Mapping) throws(YAMLProblem) -> [String: JSONValue] {
            var members: [String: JSONValue] = [:]
            for (key, value) in mapping {
                guard let scalar = key.scalar else { throw YAMLProblem(message: "a key must be a string", line: key.mark?.line) }
                let text = key.mark.flatMap { names[SourceMark(line: $0.line, column: $0.column)] } ?? scalar.string
                guard scalar.style == .plain else {
                    members[text] = try self.value(value)
                    continue
                }
                guard text == "<<" else {
                    members[KubernetesScalar.value(text).flatMap(KubernetesScalar.key) ?? text] = try self.value(value)
                    continue
                }
                // In a list of merge sources, the first one wins.
                for source in value.sequence.map({ Array($0.reversed()) }) ?? [value] {
                    guard let source = source.mapping else {
                        throw YAMLProblem(message: "'<<' requires a mapping or a list of mappings", line: key.mark?.line)
                    }
                    members.merge(try self.members(source)) { $1 }
                }
            }
            return members
        }

        private func scalar(_ scalar: Node.Scalar) throws(YAMLProblem) -> JSONValue {
            let text = scalar.string
            func refusal(_ message: String) -> YAMLProblem { YAMLProblem(message: message, line: scalar.mark?.line) }
            let written = scalar.tag.rawValue
            let standard = "tag:yaml.org,2002:"
            let tag = written.hasPrefix(standard) ? "!!\(written.dropFirst(standard.count))" : written
            // Quoted scalars have the `!!str` tag. An unknown tag also yields a string.
            guard ["", "!!int", "!!float", "!!bool", "!!null", "!!binary"].contains(tag) else { return .string(text) }
            if tag == "!!null" { return .null }
            if tag == "!!binary" {
                guard let data = Data(base64Encoded: text, options: .ignoreUnknownCharacters) else {
                    throw refusal("'!!binary' is not valid base64")
                }
                return .string(String(decoding: data, as: UTF8.self))
            }
            guard let value = KubernetesScalar.value(text) else {
                throw refusal("Kubernetes does not support the number \(TerminalText.quoted(text)): quote it if it is a string")
            }
            switch (tag, value) {
            case ("", _), ("!!int", .int), ("!!float", .int), ("!!float", .double), ("!!bool", .bool): return value
            default: throw refusal("the value is not a valid '\(tag)'")
            }
        }
    }
}

extension JSONValue {
    /// Parses the documents of a YAML text the way kubectl does.
    public static func documents(yaml text: String) throws -> [JSONValue] { try KubernetesText.documents(text).map(\.value) }

    /// Like `documents(yaml:)`, but a repeated key is an error instead of replacing the earlier value.
    public static func strictDocuments(yaml text: String) throws -> [JSONValue] {
        let documents = try KubernetesText.documents(text)
        guard let key = documents.flatMap(\.repeatedKeys).min(by: { $0.line < $1.line }) else { return documents.map(\.value) }
        throw YAMLProblem(
            message: "the key \(TerminalText.quoted(key.name)) appears again further down", line: key.line,
            suggestion: ["apiVersion", "kind"].contains(key.name) ? "put a line with --- between two objects" : "keep one of them")
    }
}
