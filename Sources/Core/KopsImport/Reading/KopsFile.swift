import Addons
import ClusterModel

/// A file printed by kops or taken from its state store.
public struct KopsFile: Sendable {
    public let name: String
    let bytes: [UInt8]
    private let isPublicKey: Bool

    /// - Parameter isPublicKey: Whether the file is an authorized_keys line from a state store, instead of YAML.
    public init(name: String, bytes: [UInt8], isPublicKey: Bool = false) {
        self.name = name
        self.bytes = bytes
        self.isPublicKey = isPublicKey
    }

    /// Whether the start of the file has kops' API version and not Slipway's, even if the file is otherwise invalid.
    public var looksLikeKops: Bool {
        // This runs for every spec, and the start of a large one is enough.
        let text = String(decoding: TextFile.body(bytes).prefix(1 << 16), as: UTF8.self)
        guard text.contains("kops"), !text.contains("slipway.dev") else { return false }
        return text.contains(/apiVersion"?: *["']?kops(\.k8s\.io)?\/v1/)
    }

    /// Returns the file's objects, with arrays and lists flattened.
    func objects() throws -> [JSONValue] {
        guard var text = TextFile.text(bytes) else { throw ImportError(.invalidSpec, "\(name) is not text", hint: "save it as UTF-8") }
        if isPublicKey {
            let metadata = JSONValue.object(["name": .string(name)])
            let spec = JSONValue.object(["publicKey": .string(text)])
            return [.object(["apiVersion": "kops.k8s.io/v1alpha2", "kind": "SSHCredential", "metadata": metadata, "spec": spec])]
        }
        // kops prints this line to standard error, so it gets into text that is copied from a terminal.
        if let notice = text.prefixMatch(of: /\s*(Using cluster from kubectl context: \S+)/)?.1 {
            text.removeSubrange(notice.startIndex..<notice.endIndex)
        }
        let start = text.drop(while: \.isWhitespace)
        // kops prints this warning before a spec that includes all defaults.
        if start.hasPrefix("//") { throw KopsInput.completed }
        do {
            return try JSONValue.strictDocuments(yaml: text).flatMap(Self.items)
        } catch let problem as YAMLProblem {
            // A kops dry run prints comma-separated JSON objects without enclosing brackets.
            if start.hasPrefix("{"), let list = try? JSONValue.strictDocuments(yaml: "[\(text)]") { return list.flatMap(Self.items) }
            // The parser may fail a line or two after a template marker. Markers elsewhere may belong to a script.
            let marked = lines(where: Self.isTemplate)
            let failed: Int = problem.line ?? marked.first ?? 0
            if let line = marked.last(where: { $0 <= failed }), failed - line <= 2 { throw template(at: line) }
            throw ImportError(.invalidSpec, "\(place(problem.line)): \(problem.message)", hint: problem.suggestion ?? KopsInput.getAll)
        }
    }

    private static func items(_ value: JSONValue) -> [JSONValue] {
        if case .array(let elements) = value { return elements.flatMap(items) }
        if value["kind"]?.text?.hasSuffix("List") == true, let list = value["items"] { return items(list) }
        return value == .null ? [] : [value]
    }

    // MARK: Templates

    /// Returns whether the text contains Go, Jinja or Terraform template markers.
    static func isTemplate(_ text: String) -> Bool { ["{{", "${", "%{", "{%"].contains { text.contains($0) } }

    /// Returns the error for a template placeholder that YAML parsed as a string.
    func template(with text: String) -> ImportError { template(at: lines { $0.contains(text) }.first) }

    private func template(at line: Int?) -> ImportError {
        ImportError(.refused, "\(place(line)): this is a template that was not rendered", hint: "render it, or \(KopsInput.getAll)")
    }

    private func place(_ line: Int?) -> String { line.map { "\(name):\($0)" } ?? name }

    /// Returns the one-based numbers of the matching lines.
    private func lines(where isWanted: (String) -> Bool) -> [Int] {
        let all = (TextFile.text(bytes) ?? "").split(omittingEmptySubsequences: false, whereSeparator: \.isNewline)
        return all.indices.filter { isWanted(String(all[$0])) }.map { $0 + 1 }
    }
}
