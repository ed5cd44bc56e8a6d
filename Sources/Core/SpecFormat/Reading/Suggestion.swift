import ClusterModel

/// Suggests corrections for typos.
public enum Suggestion {
    /// The number of findings after which a spec gets no more corrections. Finding one is slow, and only the first errors are shown.
    static let findingLimit = 200

    /// Returns the candidate closest to `word`, or nil if none is close enough.
    public static func nearest(to word: String, among candidates: [String]) -> String? {
        guard word.count <= 64 else { return nil }
        let folded = fold(word)
        var best: (distance: Int, candidate: String)?
        for candidate in candidates {
            let limit = min(max(1, candidate.utf8.count / 3), (best?.distance ?? .max) - 1)
            if limit >= 0, let distance = distance(folded, fold(candidate), limit: limit) { best = (distance, candidate) }
        }
        return best?.candidate
    }

    /// Whether at most `edits` typos turn one word into the other.
    static func isWithin(_ edits: Int, _ left: String, _ right: String) -> Bool {
        distance(Array(left.utf16), Array(right.utf16), limit: edits) != nil
    }

    /// Normalizes `instance_type`, `instance-type` and `InstanceType` to `instancetype`.
    private static func fold(_ word: String) -> [UInt16] {
        var units: [UInt16] = []
        for unit in word.lowercased().utf16 where unit != 0x2D && unit != 0x5F { units.append(unit) }
        return units
    }

    /// Returns the edit distance, or nil if it exceeds `limit`. Most pairs are ruled out by their lengths or letters, which is much faster.
    private static func distance(_ left: [UInt16], _ right: [UInt16], limit: Int) -> Int? {
        guard abs(left.count - right.count) <= limit else { return nil }
        var unmatched = [Int](repeating: 0, count: 64)
        for unit in left { unmatched[Int(unit) & 63] += 1 }
        var shared = 0
        for unit in right where unmatched[Int(unit) & 63] > 0 {
            unmatched[Int(unit) & 63] -= 1
            shared += 1
        }
        guard max(left.count, right.count) - shared <= limit else { return nil }
        let edits = distance(left, right)
        return edits <= limit ? edits : nil
    }

    /// Returns the edit distance, counting insertions, deletions, replacements and swaps of adjacent characters.
    private static func distance(_ left: [UInt16], _ right: [UInt16]) -> Int {
        var beforeLast: [Int] = []
        var last = Array(0...right.count)
        for (i, a) in left.enumerated() {
            var row = [i + 1]
            for (j, b) in right.enumerated() {
                var cost = min(last[j + 1] + 1, row[j] + 1, last[j] + (a == b ? 0 : 1))
                if i > 0, j > 0, a == right[j - 1], left[i - 1] == b { cost = min(cost, beforeLast[j - 1] + 1) }
                row.append(cost)
            }
            beforeLast = last
            last = row
        }
        return last[right.count]
    }

    /// Joins alternatives: `a`, `a or b`, `a, b or c`.
    static func choice(_ words: [String]) -> String {
        guard let last = words.last, words.count > 1 else { return words.first ?? "" }
        return "\(words.dropLast().joined(separator: ", ")) or \(last)"
    }
}
