import ClusterModel

/// The path of a value in a spec, printed as `spec.pools[0].labels[example.com/tier]`.
struct FieldPath: Hashable, Sendable {
    enum Component: Hashable, Sendable {
        case field(String)
        case index(Int)
        /// A user-defined key, such as a label's.
        case key(String)
    }

    var components: [Component]

    static let root = FieldPath(components: [])
    static let name = FieldPath("metadata", "name")
    static let spec = FieldPath("spec")

    init(components: [Component]) { self.components = components }
    init(_ fields: String...) { components = fields.map { .field($0) } }

    func field(_ name: String) -> FieldPath { FieldPath(components: components + [.field(name)]) }
    func index(_ index: Int) -> FieldPath { FieldPath(components: components + [.index(index)]) }
    func key(_ key: String) -> FieldPath { FieldPath(components: components + [.key(key)]) }

    var parent: FieldPath? { components.isEmpty ? nil : FieldPath(components: components.dropLast()) }

    /// The name of the last field, or nil if the path ends with an index or a key.
    var lastField: String? { if case .field(let name) = components.last { name } else { nil } }

    /// Whether the paths are equal, or one is a prefix of the other.
    func isRelated(to other: FieldPath) -> Bool {
        zip(components, other.components).allSatisfy { $0 == $1 }
    }
}

extension FieldPath: CustomStringConvertible {
    var description: String {
        var text = ""
        for component in components {
            switch component {
            case .field(let name): text += text.isEmpty ? name : ".\(name)"
            case .index(let index): text += "[\(index)]"
            case .key(let key): text += "[\(TerminalText.clean(key))]"
            }
        }
        return text
    }
}
