import Redaction

/// Compares two texts line by line, for a reviewer. Unchanged lines are left out, because they may hold secrets.
struct ChangedLines {
    /// Finding the fewest changes takes quadratic time, so a longer stretch is shown as replaced.
    private static let longestCompared = 2000

    let redactor: Redactor

    /// Returns `@@ line N` before each change, and then its lines, which begin with `-` or `+`.
    func between(_ old: String, _ new: String) -> [String] {
        let before = Self.lines(old)
        let after = Self.lines(new)
        let (removed, added) = Self.changes(before, after)
        let shownBefore = Set(Self.lines(redactor.redact(old)))
        let shownAfter = Set(Self.lines(redactor.redact(new)))
        var result: [String] = []
        var left = 0
        var right = 0
        while left < before.count || right < after.count {
            guard removed.contains(left) || added.contains(right) else {
                left = left + 1
                right = right + 1
                continue
            }
            let heading = result.count
            result.append("@@ line \(right + 1)")
            var isPartlyHidden = false
            while removed.contains(left) {
                let line = redacted(before[left], unlessIn: shownBefore)
                if line != before[left] { isPartlyHidden = true }
                result.append("-" + line)
                left += 1
            }
            while added.contains(right) {
                let line = redacted(after[right], unlessIn: shownAfter)
                if line != after[right] { isPartlyHidden = true }
                result.append("+" + line)
                right += 1
            }
            if isPartlyHidden { result[heading] += " (hidden text may include commands: review these lines in Git)" }
        }
        return result
    }

    /// - Parameter shown: The lines of the redacted text. A line of a private key can only be recognized in the whole text.
    private func redacted(_ line: String, unlessIn shown: Set<String>) -> String {
        guard !shown.contains(line) else { return line }
        let alone = redactor.redact(line)
        if alone != line, let match = line.wholeMatch(of: #/(\s*(?:export\s+)?\w+="?)(\$\(.*\)|`.*`)("?\s*)/#) {
            // The value is a command, but what it prints may be the secret itself.
            let command = redactor.redact(String(match.output.2))
                .replacing(#/(echo|printf)\s+[^;|&()`<>]+/#) { "\($0.output.1) \(Redactor.marker)" }
            return String(match.output.1) + Self.plainWords(of: command) + String(match.output.3)
        }
        return shown.contains(alone) ? alone : Self.plainWords(of: alone)
    }

    /// Hides everything that could be part of a key or token. Lowercase words and paths stay, which is enough to recognize a command.
    private static func plainWords(of text: String) -> String {
        text.replacing(#/[A-Za-z0-9+\/=]{4,}/#) { match -> String in
            let word = String(match.output)
            return word == "PRIVATE" || word.allSatisfy({ $0.isLowercase || $0 == "/" }) ? word : Redactor.marker
        }
    }

    private static func changes(_ before: [String], _ after: [String]) -> (removed: Set<Int>, added: Set<Int>) {
        let head = zip(before, after).prefix { $0.0 == $0.1 }.count
        let tail = zip(before[head...].reversed(), after[head...].reversed()).prefix { $0.0 == $0.1 }.count
        let old = head..<before.count - tail
        let new = head..<after.count - tail
        guard old.count + new.count <= longestCompared else { return (Set(old), Set(new)) }
        var removed = Set<Int>()
        var added = Set<Int>()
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
