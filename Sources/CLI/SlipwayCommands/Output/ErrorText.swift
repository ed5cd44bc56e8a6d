import ClusterModel
import Engine
import TerminalLayout

/// Formats an error for the user: the location, the operation, the cause and a hint.
enum ErrorText {
    static func text(_ error: SlipwayError, page: Page) -> String {
        let place = error.address.map { "\($0): " } ?? ""
        var lines = [labelled("error: ", .red, "\(place)\(error.doing): \(error.cause)", page: page)]
        for (heading, quoted) in [("last lines of its log", error.log), ("its last events", error.events)] where !quoted.isEmpty {
            lines.append("  \(heading):")
            lines += quoted.map { trimmingEnd("    | \($0)") }
        }
        if let hint = error.hint { lines.append(labelled("  try: ", .bold, hint.text, page: page)) }
        return lines.joined(separator: "\n")
    }

    static func text(_ failure: RunFailure, page: Page, invocation: Invocation = Invocation()) -> String {
        let left = left(failure).map { wrap($0, width: page.textWidth) }
        let errors = failure.report.errors.completed(by: invocation)
        return (errors.map { text($0, page: page) } + [left].compactMap { $0 }).joined(separator: "\n")
    }

    /// Returns a message about skipped steps, or nil if there are none.
    static func left(_ failure: RunFailure) -> String? {
        let left = failure.report.skipped.count
        return left == 0
            ? nil : "\(counted(left, "step")) \(left == 1 ? "was" : "were") skipped. Fix the error and run the same command again to resume"
    }

    /// Wraps the text after a label, indenting continuation lines by the label's width.
    private static func labelled(_ label: String, _ style: Page.Style, _ text: String, page: Page) -> String {
        page.styled(label, style) + wrap(text, width: page.textWidth, indent: label.count, start: label.count)
    }
}
