import Foundation

/// A compiled regular expression. It wraps `NSRegularExpression` because Swift's `Regex` is too slow for megabytes of logs.
struct TextPattern: Sendable {
    private let expression: NSRegularExpression

    /// `^` and `$` match at every line.
    init(_ pattern: String) throws {
        expression = try NSRegularExpression(pattern: pattern, options: [.anchorsMatchLines, .useUnixLineSeparators])
    }

    func isFound(in text: String) -> Bool {
        expression.firstMatch(in: text, range: NSRange(location: 0, length: text.utf16.count)) != nil
    }

    /// Replaces the last capture group that took part in each match.
    /// - Parameter isHarmless: Receives the capture groups that took part. Return true to keep the match.
    func replacingLastGroup(in text: String, with replacement: String, unless isHarmless: ([String]) -> Bool) -> String {
        let matches = expression.matches(in: text, range: NSRange(location: 0, length: text.utf16.count))
        guard !matches.isEmpty else { return text }
        let units = Array(text.utf16)
        func substring(_ range: Range<Int>) -> String { String(decoding: units[range], as: UTF16.self) }
        var result = ""
        var position = 0
        for match in matches {
            let groups = (1..<match.numberOfRanges).compactMap { Range<Int>(match.range(at: $0)) }
            guard let last = groups.last, !isHarmless(groups.map(substring)) else { continue }
            result += substring(position..<last.lowerBound) + replacement
            position = last.upperBound
        }
        return result + substring(position..<units.count)
    }
}
