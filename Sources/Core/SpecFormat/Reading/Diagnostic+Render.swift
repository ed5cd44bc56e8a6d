import ClusterModel
import TerminalLayout

extension Diagnostic {
    /// The location: `FILE:LINE:COLUMN`, the flag, or the path.
    var place: String {
        if let file { return ([TerminalText.clean(file)] + [line, column].compactMap { $0.map(String.init) }).joined(separator: ":") }
        return flag ?? path
    }

    /// Formats the diagnostic as a compiler would: location, severity and message, then the source line with a caret and the suggestion.
    /// There is no trailing newline.
    /// - Parameter width: the maximum width of the excerpt and the suggestion. The first line is never wrapped, so editors can parse it.
    /// - Parameter color: whether to use ANSI colors.
    public func render(width: Int = 80, color: Bool = false) -> String {
        let paint = Paint(enabled: color)
        let label = severity == .error ? paint.red("error:") : paint.yellow("warning:")
        var lines = [(place.isEmpty ? "" : paint.bold("\(place): ")) + "\(label) \(paint.bold(message))"]
        let gutter = "      | "
        var suggestion = suggestion
        if let line, let column, let sourceLine {
            let excerpt = Excerpt(of: sourceLine, column: column, width: max(20, width - gutter.count))
            let number = String(line)
            lines.append(trimmingEnd("\(String(repeating: " ", count: max(0, 5 - number.count)))\(number) | \(excerpt.text)"))
            var caret = gutter + String(repeating: " ", count: excerpt.caret) + paint.green("^")
            if let text = suggestion?.text, gutter.count + excerpt.caret + 2 + TerminalText.width(text) <= width {
                caret += " " + paint.green(text)
                suggestion = nil
            }
            lines.append(caret)
        }
        if let suggestion {
            lines += wrap(suggestion.text, width: max(20, width - gutter.count)).split(separator: "\n").enumerated().map {
                ($0.offset == 0 ? "      = " : "        ") + paint.green(String($0.element))
            }
        }
        return lines.joined(separator: "\n")
    }
}

extension SpecDiagnostics {
    /// A file that isn't a spec at all has an error on every line.
    private static let shownLimit = 50

    /// The diagnostics to print. Errors come first in a truncated list, because they are why the file is refused.
    public var shown: [Diagnostic] {
        diagnostics.count <= Self.shownLimit ? diagnostics : Array((errors + warnings).prefix(Self.shownLimit))
    }

    /// Formats the diagnostics, followed by their counts. There is no trailing newline.
    public func render(width: Int = 80, color: Bool = false) -> String {
        let counts = [(errors.count, "error"), (warnings.count, "warning")].filter { $0.0 > 0 }.map { TerminalText.counted($0.0, $0.1) }
        let shown = shown
        let total = counts.joined(separator: ", ") + (shown.count < diagnostics.count ? "; only the first \(shown.count) are shown" : "")
        return (shown.map { $0.render(width: width, color: color) } + [total]).joined(separator: "\n")
    }
}

/// The part of a line around a column, clipped to a width.
private struct Excerpt {
    let text: String
    /// The number of columns before the caret.
    let caret: Int

    init(of line: String, column: Int, width: Int) {
        let scalars = Array(TerminalText.clean(line).unicodeScalars)
        let target = min(max(column - 1, 0), scalars.count)
        func columns(_ range: Range<Int>) -> Int { scalars[range].reduce(0) { $0 + TerminalText.width($1) } }

        if columns(0..<scalars.count) <= width {
            text = Self.text(scalars[...])
            caret = columns(0..<target)
            return
        }
        // Keep the caret in the left half, so that the text it points at is visible.
        var start = target
        while start > 0, columns(start - 1..<target) <= width / 2 { start -= 1 }
        let clippedLeft = start > 0
        var end = start
        var used = clippedLeft ? 1 : 0
        while end < scalars.count, used + TerminalText.width(scalars[end]) <= width - 1 {
            used += TerminalText.width(scalars[end])
            end += 1
        }
        text = (clippedLeft ? "…" : "") + Self.text(scalars[start..<end]) + (end < scalars.count ? "…" : "")
        caret = (clippedLeft ? 1 : 0) + columns(start..<target)
    }

    private static func text(_ scalars: ArraySlice<Unicode.Scalar>) -> String { String(String.UnicodeScalarView(scalars)) }
}

private struct Paint {
    let enabled: Bool

    func bold(_ text: String) -> String { wrap(text, "1") }
    func red(_ text: String) -> String { wrap(text, "1;31") }
    func yellow(_ text: String) -> String { wrap(text, "1;33") }
    func green(_ text: String) -> String { wrap(text, "32") }

    private func wrap(_ text: String, _ code: String) -> String { enabled ? "\u{1B}[\(code)m\(text)\u{1B}[0m" : text }
}
