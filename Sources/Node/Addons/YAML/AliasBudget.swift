public import ClusterModel
import Yams

/// Limits the size that YAML aliases can expand to, before any parser follows them.
public enum AliasBudget {
    /// The maximum size after alias expansion, far above that of any real spec.
    public static let maximumBytes = 16 << 20
    public static let problem = "aliases expand the text to more than \(maximumBytes >> 20) MiB"
    public static let advice = "write the values out"

    /// Returns the position of the first alias if the expanded text would exceed the limit.
    /// - Throws: The errors of `YAMLNodes`.
    public static func excess(_ text: String) throws -> SourceMark? {
        let scan = AliasScan(Array(text.utf8))
        guard scan.mayExceed(maximumBytes) else { return nil }
        // Each alias's `*` is replaced by a private-use character, so the parser locates aliases without following them.
        let nodes = try YAMLNodes(scan.text, renames: 100)
        var measure = Measure()
        let size = nodes.roots.reduce(0) { $0 + measure.size(of: $1) }
        return size > Double(maximumBytes) ? measure.first : nil
    }

    /// Sums node sizes in document order, because an anchor applies only to what follows it.
    private struct Measure {
        private(set) var first: SourceMark?
        private var anchors: [String: Double] = [:]

        mutating func size(of node: Node) -> Double {
            var size = 4.0
            switch node {
            case .mapping(let mapping): for (key, value) in mapping { size += self.size(of: key) + self.size(of: value) }
            case .sequence(let sequence): for item in sequence { size += self.size(of: item) }
            case .alias: break
            case .scalar(let scalar):
                if scalar.style == .plain, scalar.string.unicodeScalars.first == AliasScan.sign,
                    let target = anchors[String(scalar.string.unicodeScalars.dropFirst())]
                {
                    size = target
                    first = first ?? scalar.mark.map { SourceMark(line: $0.line, column: $0.column) }
                } else {
                    size += Double(scalar.string.utf8.count)
                }
            }
            if let anchor = node.anchor { anchors[anchor.rawValue] = size }
            return size
        }
    }
}

/// A scan for everything that could be an anchor or an alias, even in comments and strings.
private struct AliasScan {
    /// The character that replaces an alias's `*`.
    static let sign: Unicode.Scalar = "\u{F8FF}"

    private let bytes: [UInt8]
    private var aliases: [Int] = []
    /// An upper bound on growth: the product, over all anchors, of one plus the number of uses.
    private var factor = 1.0

    init(_ bytes: [UInt8]) {
        self.bytes = bytes
        var uses: [ArraySlice<UInt8>: Int] = [:]
        var place = 0
        while place < bytes.count {
            let byte = bytes[place]
            place += 1
            guard byte == UInt8(ascii: "&") || byte == UInt8(ascii: "*") else { continue }
            let end = bytes[place...].firstIndex { !Self.isNameByte($0) } ?? bytes.count
            guard end > place else { continue }
            let name = bytes[place..<end]
            if byte == UInt8(ascii: "&") {
                factor *= Double(1 + (uses[name] ?? 0))
                uses[name] = 0
            } else if let count = uses[name] {
                uses[name] = count + 1
                aliases.append(place - 1)
            }
            place = end
        }
        factor = uses.values.reduce(factor) { $0 * Double(1 + $1) }
    }

    /// Returns whether the expanded text might exceed the limit. There are no false negatives.
    func mayExceed(_ limit: Int) -> Bool { factor > 1 && factor * Double(bytes.count) > Double(limit) }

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
