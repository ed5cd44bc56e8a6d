import ClusterModel
import Yams

/// Encodes configuration files from values, so that they are never assembled from strings.
enum YAMLText {
    /// Returns a JSON value as YAML with sorted keys.
    static func text(_ value: JSONValue) throws -> String {
        do {
            return try Yams.serialize(node: Nodes().node(value), width: -1)
        } catch {
            throw SlipwayError(.bug, doing: "encoding a configuration file", cause: "\(error)")
        }
    }

    /// Builds the same nodes as `YAMLEncoder`, which creates a tag and a constructor per node and would dominate planning time. One shared
    /// tag per kind is safe, because a named tag is never mutated.
    private struct Nodes {
        private let mapping: Yams.Tag
        private let sequence: Yams.Tag
        private let string: Yams.Tag
        private let null: Yams.Tag
        private let bool: Yams.Tag
        private let int: Yams.Tag
        /// The implicit tag, used to check whether a string would resolve to another type.
        private let open: Yams.Tag
        /// Every machine's files repeat the same quantities and durations.
        private static let resolvesToString = Memo<String, Bool>(limit: 512)

        init() {
            // Constructors are used only for decoding.
            let unused = Constructor([:], [:], [:])
            mapping = Tag(.map, .default, unused)
            sequence = Tag(.seq, .default, unused)
            string = Tag(.str, .default, unused)
            null = Tag(.null, .default, unused)
            bool = Tag(.bool, .default, unused)
            int = Tag(.int, .default, unused)
            open = Tag(.implicit, .default, unused)
        }

        func node(_ value: JSONValue) -> Node {
            switch value {
            case .null: Node("null", null)
            case .bool(let flag): Node(flag ? "true" : "false", bool)
            case .int(let number): Node(String(number), int)
            case .double(let number): number.box()
            case .string(let text): scalar(text)
            case .array(let elements): Node(elements.map { node($0) }, sequence)
            // Sort here, because Yams would search the whole mapping again for each key.
            case .object(let members): Node(members.keys.sorted().map { (Node($0, string), node(members[$0] ?? .null)) }, mapping)
            }
        }

        /// Returns a string node, quoted if it would otherwise be read as a number, date or other type.
        private func scalar(_ text: String) -> Node {
            let isText =
                Self.isDefinitelyString(text)
                || Self.resolvesToString.value(for: text) { Resolver.default.resolveTag(of: Node(text, open)) == .str }
            return Node(text, string, isText || text.contains("\n") ? .any : .singleQuoted)
        }

        /// A fast path that avoids the resolver's seven regular expressions. Their only matches that start with a letter are the words for
        /// true, false and null, which are short even with a trailing line break.
        private static func isDefinitelyString(_ text: String) -> Bool {
            guard let first = text.utf8.first else { return false }
            let isLower = first >= UInt8(ascii: "a") && first <= UInt8(ascii: "z")
            let isUpper = first >= UInt8(ascii: "A") && first <= UInt8(ascii: "Z")
            guard isLower || isUpper else { return first == UInt8(ascii: "/") }
            return text.utf8.count > 8 || !"yYnNtTfFoO".utf8.contains(first)
        }
    }
}
