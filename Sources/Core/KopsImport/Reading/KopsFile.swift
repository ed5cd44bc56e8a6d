import Addons
import ClusterModel

/// A file that kops printed, or one of its state store.
public struct KopsFile: Sendable {
    let name: String
    let bytes: [UInt8]
    private let isPublicKey: Bool

    /// - Parameter isPublicKey: whether it is a line for authorized_keys, as a state store has them, and no YAML.
    public init(name: String, bytes: [UInt8], isPublicKey: Bool = false) {
        self.name = name
        self.bytes = bytes
        self.isPublicKey = isPublicKey
    }

    /// Whether it begins with kops' API and not Slipway's, however broken it is otherwise.
    public var looksLikeKops: Bool {
        // Every spec is asked, and the beginning of a large one is enough.
        let text = String(decoding: TextFile.body(bytes).prefix(1 << 16), as: UTF8.self)
        guard text.contains("kops"), !text.contains("slipway.dev") else { return false }
        return text.contains(/apiVersion"?: *["']?kops(\.k8s\.io)?\/v1/)
    }

    /// Its objects, those of arrays and lists one by one.
    func objects() throws -> [JSONValue] {
        guard let text = TextFile.text(bytes) else { throw Stop(.invalidSpec, "\(name) is not text", hint: "save it as UTF-8") }
        if isPublicKey {
            let metadata = JSONValue.object(["name": .string(name)])
            let spec = JSONValue.object(["publicKey": .string(text)])
            return [.object(["apiVersion": "kops.k8s.io/v1alpha2", "kind": "SSHCredential", "metadata": metadata, "spec": spec])]
        }
        let start = text.drop(while: \.isWhitespace)
        // The warning that kops puts before all defaults.
        if start.hasPrefix("//") { throw KopsInput.completed }
        do {
            return try JSONValue.documents(yaml: text).flatMap(Self.items)
        } catch let problem as YAMLProblem {
            // A dry run of kops prints JSON objects with commas between them and no brackets around them.
            if start.hasPrefix("{"), let list = try? JSONValue.documents(yaml: "[\(text)]") { return list.flatMap(Self.items) }
            // The parser may notice a line or two later. Marks elsewhere can be those of a script.
            let marked = lines(where: Self.isTemplate)
            let failed: Int = problem.line ?? marked.first ?? 0
            if let line = marked.last(where: { $0 <= failed }), failed - line <= 2 { throw template(at: line) }
            throw Stop(.invalidSpec, "\(place(problem.line)): \(problem.message)", hint: problem.suggestion ?? KopsInput.getAll)
        }
    }

    private static func items(_ value: JSONValue) -> [JSONValue] {
        if case .array(let elements) = value { return elements.flatMap(items) }
        if value["kind"]?.text?.hasSuffix("List") == true, let list = value["items"] { return items(list) }
        return value == .null ? [] : [value]
    }

    // MARK: Templates

    /// Whether a text has the marks of Go's, Jinja's or Terraform's templates.
    static func isTemplate(_ text: String) -> Bool { ["{{", "${", "%{", "{%"].contains { text.contains($0) } }

    /// The refusal for a placeholder that YAML read as a text.
    func template(with text: String) -> Stop { template(at: lines { $0.contains(text) }.first) }

    private func template(at line: Int?) -> Stop {
        Stop(.refused, "\(place(line)): this is a template that was not rendered", hint: "render it, or \(KopsInput.getAll)")
    }

    private func place(_ line: Int?) -> String { line.map { "\(name):\($0)" } ?? name }

    /// Numbers from 1.
    private func lines(where isWanted: (String) -> Bool) -> [Int] {
        let all = (TextFile.text(bytes) ?? "").split(omittingEmptySubsequences: false, whereSeparator: \.isNewline)
        return all.indices.filter { isWanted(String(all[$0])) }.map { $0 + 1 }
    }
}
