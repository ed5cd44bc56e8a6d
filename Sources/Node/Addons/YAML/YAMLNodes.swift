public import ClusterModel
public import Yams

/// The documents of a YAML text as nodes with positions. Scalars stay raw text for the caller to interpret.
public struct YAMLNodes {
    /// The root nodes of the non-empty documents.
    public let roots: [Node]
    /// The original names of duplicate keys, by position. Yams fails on the first duplicate, so all but the last occurrence are renamed.
    public let renamedKeys: [SourceMark: String]
    /// The parser, retained because nodes lose their anchors once it is released.
    private let parser: Parser?

    /// Duplicate keys that couldn't be renamed.
    public struct RepeatedKeys: Error {
        public var names: [String]
        public var mark: SourceMark
    }

    /// - Parameter renames: The maximum number of duplicate keys. Each costs another parse.
    /// - Throws: `YamlError`, `RepeatedKeys`.
    public init(_ text: String, renames: Int = 20) throws {
        var text = text
        var scalars: [Unicode.Scalar] = []
        var starts: [Int] = []
        var renamed: [SourceMark: String] = [:]
        var read: (parser: Parser, roots: [Node])?
        while read == nil {
            do {
                // The basic resolver leaves `no`, `1.20` and `0x10` as strings.
                let parser = try Parser(yaml: text, resolver: .basic, encoding: .utf8)
                read = (parser, try Self.documents(parser))
            } catch YamlError.duplicatedKeysInMapping(let names, let context) {
                let mark = SourceMark(line: context.mark.line, column: context.mark.column)
                if scalars.isEmpty {
                    scalars = Array(text.unicodeScalars)
                    starts = Self.lineStarts(scalars)
                }
                guard renamed.count < renames, let key = names.first,
                    Self.rename(key, at: mark, in: &scalars, starts: starts, number: renamed.count)
                else { throw RepeatedKeys(names: names, mark: mark) }
                renamed[mark] = key
                var view = String.UnicodeScalarView()
                view.append(contentsOf: scalars)
                text = String(view)
            }
        }
        parser = read?.parser
        roots = ByteOrderMarks.restoring(read?.roots ?? [], from: text)
        renamedKeys = renamed
    }

    private static func documents(_ parser: Parser) throws -> [Node] {
        var documents: [Node] = []
        while let node = try parser.nextRoot() {
            if let scalar = node.scalar, scalar.style == .plain, scalar.string.isEmpty { continue }
            documents.append(node)
        }
        return documents
    }

    public static let lostValueProblem = "YAML reads a value that starts with ! or & as a tag or an anchor, and drops it"
    public static let lostValueAdvice: Advice = "put quotes around the value"

    /// The position of the first value that is only a tag or an anchor, as an unquoted password that starts with `!` or `&` is.
    public var lostValue: SourceMark? { firstScalar(where: Self.isLost) }

    /// Like `lostValue`, but also for a value whose first word YAML has read as a tag.
    var damagedValue: SourceMark? { firstScalar { Self.isLost($0) || $0.tag.rawValue.count > 1 && $0.tag.rawValue.hasPrefix("!") } }

    private func firstScalar(where matches: (Node.Scalar) -> Bool) -> SourceMark? {
        var marks: [SourceMark] = []
        var pending = roots
        while let node = pending.popLast() {
            pending += node.mapping.map { Array($0.values) } ?? node.sequence.map(Array.init) ?? []
            guard let scalar = node.scalar, matches(scalar), let mark = scalar.mark else { continue }
            marks.append(SourceMark(line: mark.line, column: mark.column))
        }
        return marks.min()
    }

    private static func isLost(_ scalar: Node.Scalar) -> Bool {
        guard scalar.style == .plain, ["", "~", "null", "Null", "NULL"].contains(scalar.string) else { return false }
        let isEmptyAnchor = scalar.anchor != nil && scalar.string.isEmpty
        // Yams gives untagged nodes these tags once it has compared them.
        let usualTags = ["", Tag.Name.null.rawValue, Tag.Name.str.rawValue]
        return isEmptyAnchor || !usualTags.contains(scalar.tag.rawValue)
    }

    /// Returns whether YAML 1.1 treats the scalar as a line break.
    public static func isLineBreak(_ scalar: Unicode.Scalar) -> Bool {
        switch scalar.value {
        case 0x0A, 0x0D, 0x85, 0x2028, 0x2029: true
        default: false
        }
    }

    static func lineStarts(_ scalars: [Unicode.Scalar]) -> [Int] {
        var starts = [0]
        for (index, scalar) in scalars.enumerated() where isLineBreak(scalar) {
            if scalar == "\r", index + 1 < scalars.count, scalars[index + 1] == "\n" { continue }
            starts.append(index + 1)
        }
        return starts
    }

    /// Overwrites a key with the same number of private-use characters, which preserves all positions. Returns false if the key isn't
    /// written literally at `mark`, as with an alias.
    private static func rename(
        _ key: String, at mark: SourceMark, in scalars: inout [Unicode.Scalar], starts: [Int], number: Int
    ) -> Bool {
        guard !key.isEmpty, starts.indices.contains(mark.line - 1), let filler = Unicode.Scalar(0xE000 + UInt32(number)) else {
            return false
        }
        var place = starts[mark.line - 1] + mark.column - 1
        if place < scalars.count, scalars[place] == "\"" || scalars[place] == "'" { place += 1 }
        let wanted = Array(key.unicodeScalars)
        guard place + wanted.count <= scalars.count, Array(scalars[place..<place + wanted.count]) == wanted else { return false }
        for index in place..<place + wanted.count { scalars[index] = filler }
        return true
    }
}
