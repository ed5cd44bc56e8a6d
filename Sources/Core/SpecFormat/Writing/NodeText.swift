public import ClusterModel

/// A setup script or the content of a file in a spec.
public struct NodeText: Sendable, Equatable {
    /// The file's path on the machines, or `setupScript`.
    public var name: String
    public var text: String
    /// Whether the text must never be shown.
    public var isSecret = false

    /// Returns the spec's scripts and files by the path of the script or file, as `SpecDiff` writes it.
    public static func all(in cluster: Cluster) -> [String: NodeText] {
        var texts: [String: NodeText] = [:]
        collect(cluster.spec.written, at: "\(FieldPath.spec)", into: &texts)
        return texts
    }

    private static func collect(_ entries: [SpecValue.Entry], at parent: String, into texts: inout [String: NodeText]) {
        for entry in entries {
            let path = "\(parent).\(entry.key)"
            switch entry.value {
            case .text(let script) where entry.key == "setupScript": texts[path] = NodeText(name: entry.key, text: script)
            case .named(let files) where entry.key == "files":
                for file in files {
                    let isSecret = scalar("secret", in: file.fields).map { $0 != "false" } ?? false
                    let content = scalar("content", in: file.fields) ?? ""
                    texts["\(path)[\(file.name)]"] = NodeText(name: file.name, text: content, isSecret: isSecret)
                }
            case .named(let items):
                for item in items { collect(item.fields, at: "\(path)[\(item.name)]", into: &texts) }
            case .fields(let fields): collect(fields, at: path, into: &texts)
            default: break
            }
        }
    }

    private static func scalar(_ key: String, in entries: [SpecValue.Entry]) -> String? {
        switch entries.first(where: { $0.key == key })?.value {
        case .text(let text), .plain(let text): text
        default: nil
        }
    }
}
