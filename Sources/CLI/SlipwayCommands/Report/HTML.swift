import ClusterModel

/// A fragment of HTML. Only string literals count as markup: interpolated text is always escaped.
struct HTML: ExpressibleByStringInterpolation {
    struct StringInterpolation: StringInterpolationProtocol {
        fileprivate var markup = ""

        init(literalCapacity: Int, interpolationCount: Int) { markup.reserveCapacity(literalCapacity) }

        mutating func appendLiteral(_ literal: String) { markup += literal }
        mutating func appendInterpolation(_ number: Int) { markup += String(number) }
        mutating func appendInterpolation(html: HTML) { markup += html.markup }
        mutating func appendInterpolation(lines: [HTML]) { markup += lines.map(\.markup).joined(separator: "\n") }

        /// The result is safe in element content and in quoted attributes.
        mutating func appendInterpolation(_ text: String) {
            for scalar in TerminalText.sanitized(text, styles: false).unicodeScalars {
                switch scalar {
                case "&": markup += "&amp;"
                case "<": markup += "&lt;"
                case ">": markup += "&gt;"
                case "\"": markup += "&quot;"
                case "'": markup += "&#39;"
                default: markup.unicodeScalars.append(scalar)
                }
            }
        }
    }

    let markup: String

    init(stringLiteral markup: String) { self.markup = markup }
    init(stringInterpolation: StringInterpolation) { markup = stringInterpolation.markup }
}
