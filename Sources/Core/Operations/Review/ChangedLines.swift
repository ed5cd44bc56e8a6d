import Redaction

/// Compares two texts line by line, for a reviewer. Unchanged lines are left out, because they may hold secrets.
struct ChangedLines {
    /// Finding the fewest changes takes quadratic time, so a longer stretch is shown as replaced.
    private static let longestCompared = 2000

    let redactor: Redactor

    /// Returns `@@ line N` before each change, and then its lines, which begin with `-` or `+`.
    func between(_ old: String, _ new: String) -> [String] {
        let (before, after) = (Self.lines(old), Self.lines(new))
        let (removed, added) = Self.changes(before, after)
        let (shownBefore, shownAfter) = (Set(Self.lines(redactor.redact(old))), Set(Self.lines(redactor.redact(new))))
        var result: [String] = []
        var (left, right) = (0, 0)
        while left < before.count || right < after.count {
            guard removed.contains(left) || added.contains(right) else {
                (left, right) = (left + 1, right + 1)
                continue
            }
            result.append("@@ line \(right + 1)")
            while removed.contains(left) {
                result.append("-" + redacted(before[left], unlessIn: shownBefore))
                left += 1
            }
            while added.contains(right) {
                result.append("+" + redacted(after[right], unlessIn: shownAfter))
                right += 1
            }
        }
        return result
    }

    /// - Parameter shown: The lines of the redacted text. A line of a private key can only be recognized in the whole text.
    private func redacted(_ line: String, unlessIn shown: Set<String>) -> String {
        guard !shown.contains(line) else { return line }
        let alone = redactor.redact(line)
        return shown.contains(alone) ? alone : Redactor.marker
    }

    private static func changes(_ before: [String], _ after: [String]) -> (removed: Set<Int>, added: Set<Int>) {
        let head = zip(before, after).prefix { $0.0 == $0.1 }.count
        let tail = zip(before[head...].reversed(), after[head...].reversed()).prefix { $0.0 == $0.1 }.count
        let (old, new) = (head..<before.count - tail, head..<after.count - tail)
        guard old.count + new.count <= longestCompared else { return (Set(old), Set(new)) }
        var (removed, added) = (Set<Int>(), Set<Int>())
        for change in after[new].difference(from: before[old]) {
            switch change {
            case .remove(let offset, _, _): removed.insert(head + offset)
            case .insert(let offset, _, _): added.insert(head + offset)
            }
        }
        return (removed, added)
    }

    /// Splits bytes, because a string treats CR LF as one character.
    private static func lines(_ text: String) -> [String] {
        let lines = text.utf8.split(separator: UInt8(ascii: "\n"), omittingEmptySubsequences: false)
        return lines.dropLast(lines.last?.isEmpty == true ? 1 : 0).map { String(decoding: $0, as: UTF8.self) }
    }
}
