import Addons
import Yams

/// A kubeconfig as a tree of YAML nodes, checked to have the shape that an edit relies on.
struct KubeconfigDocument {
    /// The three lists of named entries.
    enum Section: String, CaseIterable {
        case clusters, contexts, users

        /// The key next to `name` that holds the entry's content.
        var body: String { String(rawValue.dropLast()) }
    }

    var root: Node.Mapping

    /// Parses a kubeconfig. Text without a YAML document counts as an empty one.
    /// - Throws: `KubeconfigProblem`.
    init(_ text: String) throws {
        if (try? AliasBudget.excess(text)) != nil { throw KubeconfigProblem.tooLarge }
        let node: Node?
        do {
            node = try compose(yaml: text)
        } catch {
            throw KubeconfigProblem(error)
        }
        guard let node, !node.isNull else {
            root = Self.empty
            return
        }
        try node.checkSize()
        guard let mapping = node.mapping else {
            throw KubeconfigProblem(cause: "the file is not a kubeconfig: not a mapping", line: node.mark?.line)
        }
        root = mapping
        // Lines such as those of a log also parse as a mapping.
        guard mapping.isEmpty || Self.empty.keys.contains(where: { key in key.string.flatMap { mapping[$0] } != nil }) else {
            throw KubeconfigProblem(cause: "the file is not a kubeconfig: it has none of a kubeconfig's keys", line: node.mark?.line)
        }
        try check("kind", is: "Config")
        try check("apiVersion", is: "v1")
        for section in Section.allCases { try check(section) }
        if let current = root["current-context"], current.scalar == nil {
            throw KubeconfigProblem(cause: "'current-context' is not a name", line: current.mark?.line)
        }
    }

    /// An empty kubeconfig, with its keys in the order that kubectl writes them.
    private static var empty: Node.Mapping {
        Node.Mapping([
            (.text("apiVersion"), .text("v1")),
            (.text("clusters"), Node.sequence([])),
            (.text("contexts"), Node.sequence([])),
            (.text("current-context"), .text("")),
            (.text("kind"), .text("Config")),
            (.text("preferences"), Node.mapping([:])),
            (.text("users"), Node.sequence([])),
        ])
    }

    private func check(_ key: String, is expected: String) throws {
        guard let value = root[key], !value.isNull else { return }
        guard value.scalar?.string == expected else {
            throw KubeconfigProblem(cause: "the file is not a kubeconfig: '\(key)' is not '\(expected)'", line: value.mark?.line)
        }
    }

    private func check(_ section: Section) throws {
        guard let list = root[section.rawValue], !list.isNull else { return }
        guard let entries = list.sequence else {
            throw KubeconfigProblem(cause: "'\(section.rawValue)' is not a list", line: list.mark?.line)
        }
        for entry in entries {
            guard let mapping = entry.mapping, mapping["name"]?.scalar != nil else {
                throw KubeconfigProblem(cause: "an entry of '\(section.rawValue)' has no name", line: entry.mark?.line)
            }
            guard let body = mapping[section.body], !body.isNull else { continue }
            guard body.mapping != nil else {
                throw KubeconfigProblem(
                    cause: "'\(section.body)' in an entry of '\(section.rawValue)' is not a mapping", line: body.mark?.line)
            }
        }
    }

    /// Returns the text in block style, after parsing it again to verify it.
    /// - Throws: `KubeconfigProblem` if the file has content that can't be written back with the same meaning.
    func rendered() throws -> String {
        let node = Node.mapping(root).writable
        guard let text = try? serialize(node: node, width: -1, allowUnicode: true), let again = try? compose(yaml: text),
            again == Node.mapping(root)
        else { throw KubeconfigProblem(cause: "the file holds YAML that cannot be kept as it is (an explicit tag?)") }
        return text
    }
}

extension KubeconfigProblem {
    static var tooLarge: KubeconfigProblem { KubeconfigProblem(cause: "the file is too large or too deeply nested") }

    /// Converts a Yams error, omitting the text that it quotes.
    init(_ error: any Error) {
        switch error as? YamlError {
        case .scanner(_, let problem, let mark, _), .parser(_, let problem, let mark, _), .composer(_, let problem, let mark, _):
            let known = YAMLProblem(error)
            self.init(cause: known.isSyntaxError ? "the file is not YAML: \(problem)" : known.message, line: mark.line)
        case .duplicatedKeysInMapping(_, let context):
            self.init(cause: "the file is not YAML: the same key appears twice in a mapping", line: context.mark.line)
        default:
            self.init(cause: "the file is not YAML that can be read")
        }
    }
}
