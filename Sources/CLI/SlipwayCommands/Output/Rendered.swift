import ClusterModel
import Yams

/// A command's output with its format, so that secrets can be removed without breaking it.
struct Rendered {
    let text: String
    let format: OutputFormat

    func text(hiding filter: SecretFilter) -> String {
        switch format {
        case .table: return filter.hiding(text)
        case .json: return filter.hiding(json: text)
        case .yaml:
            // YAML's quotes and folded lines can disguise a value, so the document is parsed.
            guard let node = try? Yams.compose(yaml: text) else { return filter.hiding(text) }
            let hidden = Self.hiding(node, filter)
            guard hidden != node else { return text }
            return (text.hasPrefix("---\n") ? "---\n" : "") + ((try? Yams.serialize(node: hidden)) ?? "")
        }
    }

    private static func hiding(_ node: Node, _ filter: SecretFilter) -> Node {
        if let mapping = node.mapping {
            return Node(
                mapping.map { ($0.key, SecretFilter.fixedFields.contains($0.key.string ?? "") ? $0.value : hiding($0.value, filter)) })
        }
        if let sequence = node.sequence { return Node(sequence.map { hiding($0, filter) }) }
        guard let text = node.scalar?.string, node.tag == Yams.Tag(.str) else { return node }
        let hidden = filter.hiding(text)
        return hidden == text ? node : Node(hidden)
    }
}
