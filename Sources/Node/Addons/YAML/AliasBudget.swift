public import ClusterModel
import Yams

/// Limits the size and depth that YAML aliases can expand to, before any parser follows them.
public enum AliasBudget {
    /// The maximum size after alias expansion, far above that of any real spec.
    public static let maximumBytes = 16 << 20
    /// The parser's own limit, which doesn't count what aliases add. Much deeper trees overflow the stack, even when they are released.
    static let maximumDepth = 1000
    public static let problem = "aliases expand the text to more than \(maximumBytes >> 20) MiB or \(maximumDepth) levels"
    public static let advice: Advice = "write the values out"

    /// Returns the position of the first alias if the expanded text would exceed a limit.
    /// - Throws: The errors of `YAMLNodes`.
    public static func excess(_ text: String) throws -> SourceMark? {
        let scan = AliasScan(Array(text.utf8))
        guard scan.hasAliases else { return nil }
        // Each alias's `*` is replaced by a private-use character, so the parser locates aliases without following them.
        let nodes = try YAMLNodes(scan.text, renames: 100)
        var measure = Measure()
        var total = Extent()
        for root in nodes.roots { total.add(measure.extent(of: root)) }
        return total.size > Double(maximumBytes) || total.depth > maximumDepth ? measure.first : nil
    }

    private struct Extent {
        var size = 4.0
        var depth = 0

        mutating func add(_ child: Extent) {
            size += child.size
            depth = max(depth, child.depth + 1)
        }
    }

    /// Measures nodes in document order, because an anchor applies only to what follows it.
    private struct Measure {
        private(set) var first: SourceMark?
        private var anchors: [String: Extent] = [:]

        mutating func extent(of node: Node) -> Extent {
            var extent = Extent()
            switch node {
            case .mapping(let mapping):
                for (key, value) in mapping {
                    extent.add(self.extent(of: key))
                    extent.add(self.extent(of: value))
                }
            case .sequence(let sequence): for item in sequence { extent.add(self.extent(of: item)) }
            case .alias: break
            case .scalar(let scalar):
                if scalar.style == .plain, scalar.string.unicodeScalars.first == AliasScan.sign,
                    let target = anchors[String(scalar.string.unicodeScalars.dropFirst())]
                {
                    extent = target
                    first = first ?? scalar.mark.map { SourceMark(line: $0.line, column: $0.column) }
                } else {
                    extent.size += Double(scalar.string.utf8.count)
                }
            }
            if let anchor = node.anchor { anchors[anchor.rawValue] = extent }
            return extent
        }
    }
}

/// A scan for everything that could be an anchor or an alias, even in comments and strings.
private struct AliasScan {
    /// The character that replaces an alias's `*`.
    static let sign: Unicode.Scalar = "\u{F8FF}"

    private let bytes: [UInt8]
    private var aliases: [Int] = []

    init(_ bytes: [UInt8]) {
        self.bytes = bytes
        var anchors: Set<ArraySlice<UInt8>> = []
        var place = 0
        while place < bytes.count {
            let byte = bytes[place]
            place += 1
            guard byte == UInt8(ascii: "&") || byte == UInt8(ascii: "*") else { continue }
            let end = bytes[place...].firstIndex { !Self.isNameByte($0) } ?? bytes.count
            guard end > place else { continue }
            let name = bytes[place..<end]
            if byte == UInt8(ascii: "&") {
                anchors.insert(name)
            } else if anchors.contains(name) {
                aliases.append(place - 1)
            }
            place = end
        }
    }

    /// Whether the text may have an alias. There are no false negatives.
    var hasAliases: Bool { !aliases.isEmpty }

    var text: String {
        var text: [UInt8] = []
        text.reserveCapacity(bytes.count + 2 * aliases.count)
        var copied = 0
        for place in aliases {
            text += bytes[copied..<place]
            text += Array(String(Self.sign).utf8)
            copied = place + 1
        }
        return String(decoding: text + bytes[copied...], as: UTF8.self)
    }

    /// Returns whether libyaml allows the byte in an anchor name.
    private static func isNameByte(_ byte: UInt8) -> Bool {
        switch byte {
        case UInt8(ascii: "0")...UInt8(ascii: "9"), UInt8(ascii: "A")...UInt8(ascii: "Z"), UInt8(ascii: "a")...UInt8(ascii: "z"),
            UInt8(ascii: "_"), UInt8(ascii: "-"):
            true
        default: false
        }
    }
}
