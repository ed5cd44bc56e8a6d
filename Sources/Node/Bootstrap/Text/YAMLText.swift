import ClusterModel
import Yams

/// Structured files are encoded from values, never put together from text.
enum YAMLText {
    /// YAML of a JSON value, keys sorted.
    static func text(_ value: JSONValue) throws -> String {
        do {
            return try Yams.serialize(node: Nodes().node(value), width: -1)
        } catch {
            throw SlipwayError(.bug, doing: "encoding a configuration file", cause: "\(error)")
        }
    }

    /// The nodes that `YAMLEncoder` makes of a value. That one makes a tag for every node and with each a constructor, which is
    /// most of the time that a plan takes; one of each kind does, as nothing changes a tag that has a name.
    private struct Nodes {
        private let mapping: Yams.Tag, sequence: Yams.Tag, string: Yams.Tag
        private let null: Yams.Tag, bool: Yams.Tag, int: Yams.Tag
        /// Of a text that may look like something else.
        private let open: Yams.Tag

        init() {
            // Only reading needs what is in a constructor.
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
            // Sorted here: Yams would search the whole mapping again for each key.
            case .object(let members): Node(members.keys.sorted().map { (Node($0, string), node(members[$0] ?? .null)) }, mapping)
            }
        }

        /// In quotes where it would be read as a number, a date and the like.
        private func scalar(_ text: String) -> Node {
            let isText = Self.isSurelyText(text) || Resolver.default.resolveTag(of: Node(text, open)) == .str
            return Node(text, string, isText || text.contains("\n") ? .any : .singleQuoted)
        }

        /// Spares most texts the resolver's seven regular expressions. Of all that those match, only the words for true, false and
        /// null begin with a letter, and they are short even with a line break behind them.
        private static func isSurelyText(_ text: String) -> Bool {
            guard let first = text.utf8.first else { return false }
            let isLower = first >= UInt8(ascii: "a") && first <= UInt8(ascii: "z")
            let isUpper = first >= UInt8(ascii: "A") && first <= UInt8(ascii: "Z")
            guard isLower || isUpper else { return first == UInt8(ascii: "/") }
            return text.utf8.count > 8 || !"yYnNtTfFoO".utf8.contains(first)
        }
    }
}
