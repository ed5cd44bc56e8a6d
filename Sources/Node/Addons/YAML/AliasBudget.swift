public import ClusterModel
import Yams

/// Bounds what aliases can blow a text up to, before any parser follows them.
public enum AliasBudget {
    /// Bytes that a text may have once its aliases are written out. No spec comes near.
    public static let maximumBytes = 16 << 20
    public static let problem = "aliases blow the text up to more than \(maximumBytes >> 20) MiB"
    public static let advice = "write the values out"

    /// Where the first alias is, when all of them written out are too much.
    /// - Throws: what `YAMLNodes` throws.
    public static func excess(_ text: String) throws -> SourceMark? {
        let scan = AliasScan(Array(text.utf8))
        guard scan.mayExceed(maximumBytes) else { return nil }
        // The text with a private character for the sign of each alias: so the parser follows none, and finds where they are.
        let nodes = try YAMLNodes(scan.text, renames: 100)
        var measure = Measure()
        let size = nodes.roots.reduce(0) { $0 + measure.size(of: $1) }
        return size > Double(maximumBytes) ? measure.first : nil
    }

    /// Adds up nodes in the order of the text, as an anchor holds for what comes after it.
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

/// Everything in a text that could be an anchor or an alias, in comments and strings too.
private struct AliasScan {
    /// Stands for `*` before an alias's name.
    static let sign: Unicode.Scalar = "\u{F8FF}"

    private let bytes: [UInt8]
    private var aliases: [Int] = []
    /// A document grows at most by the product over its anchors of one plus the number of their uses.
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

    /// Never false where it is true.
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

    /// The bytes that libyaml takes for part of an anchor's name.
    private static func isNameByte(_ byte: UInt8) -> Bool {
        switch byte {
        case UInt8(ascii: "0")...UInt8(ascii: "9"), UInt8(ascii: "A")...UInt8(ascii: "Z"), UInt8(ascii: "a")...UInt8(ascii: "z"),
            UInt8(ascii: "_"), UInt8(ascii: "-"):
            true
        default: false
        }
    }
}
