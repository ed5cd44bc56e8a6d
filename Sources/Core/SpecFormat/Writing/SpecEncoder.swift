public import ClusterModel

/// Writes a spec as YAML, including defaults, in the order of the reference. Decoding the output gives the same spec.
public enum SpecEncoder {
    public static func yaml(_ cluster: Cluster) -> String {
        var writer = Writer()
        writer.write(cluster.written, depth: 0)
        return writer.lines.joined(separator: "\n") + "\n"
    }

    private struct Writer {
        var lines: [String] = []

        private mutating func line(_ depth: Int, _ text: String) {
            lines.append(String(repeating: "  ", count: depth) + text)
        }

        mutating func write(_ entries: [SpecValue.Entry], depth: Int) {
            for entry in entries where !entry.isImplied { write(entry, depth: depth) }
        }

        private mutating func write(_ entry: SpecValue.Entry, depth: Int) {
            let key = entry.key
            switch entry.value {
            case nil: line(depth, "# \(key): \(entry.placeholderComment)")
            case .text(let text):
                if let block = YAMLText.block(text) {
                    line(depth, "\(key): \(block.header)")
                    for part in block.lines { part.isEmpty ? lines.append("") : line(depth + 1, part) }
                } else {
                    line(depth, "\(key): \(YAMLText.scalar(text))")
                }
            case .plain(let text): line(depth, "\(key): \(text)")
            case .list(let items):
                line(depth, items.isEmpty ? "\(key): []" : "\(key):")
                for item in items { line(depth + 1, "- \(YAMLText.scalar(item))") }
            case .map(let members):
                line(depth, members.isEmpty ? "\(key): {}" : "\(key):")
                for (name, value) in members.sorted(by: { $0.key < $1.key }) {
                    line(depth + 1, "\(YAMLText.scalar(name)): \(YAMLText.scalar(value))")
                }
            case .fields(let fields):
                guard fields.contains(where: { $0.value != nil }) else {
                    return line(depth, "\(key): {}" + fields.map { "  # \($0.key): \($0.placeholderComment)" }.joined())
                }
                line(depth, "\(key):")
                write(fields, depth: depth + 1)
            case .named(let items): write(key, items.map(\.fields), depth: depth)
            case .items(let items): write(key, items.map(\.fields), depth: depth)
            case .hosts(let items): write(key, items.map(\.fields), depth: depth, shortens: true)
            case .route(let items): write(key, items.map(\.fields), depth: depth, shortens: true)
            }
        }

        /// - Parameter shortens: whether an item with one field is written as that field's value.
        private mutating func write(_ key: String, _ items: [[SpecValue.Entry]], depth: Int, shortens: Bool = false) {
            line(depth, items.isEmpty ? "\(key): []" : "\(key):")
            for fields in items {
                if shortens, fields.count == 1, let text = Self.scalar(fields[0].value) {
                    line(depth + 1, "- \(text)")
                    continue
                }
                let first = lines.count
                write(fields, depth: depth + 2)
                guard lines.indices.contains(first) else { continue }
                // The dash replaces the last two spaces before the first field.
                lines[first] = String(repeating: "  ", count: depth + 1) + "- " + lines[first].dropFirst(2 * (depth + 2))
            }
        }

        private static func scalar(_ value: SpecValue?) -> String? {
            switch value {
            case .text(let text): return YAMLText.scalar(text)
            case .plain(let text): return text
            default: return nil
            }
        }
    }
}

extension Cluster {
    /// The entries of the whole document.
    var written: [SpecValue.Entry] {
        [
            .init(key: "apiVersion", value: .text(apiVersion)), .init(key: "kind", value: .text(kind)),
            .init(key: "metadata", value: .fields([.init(key: "name", value: .text(name))])),
            .init(key: "spec", value: .fields(spec.written)),
        ]
    }
}

extension ClusterSpec {
    /// The entries of `spec`.
    var written: [SpecValue.Entry] { Self.fields.compactMap { $0.write(self, cloud.provider) } }
}
