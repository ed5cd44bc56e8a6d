import ClusterModel
import Engine

/// An error as a person reads it: where, what was being done, why, what to try next.
enum ErrorText {
    static func text(_ error: SlipwayError, page: Page) -> String {
        let place = error.address.map { "\($0): " } ?? ""
        var lines = [labelled("error: ", .red, "\(place)\(error.doing): \(error.cause)", page: page)]
        for (heading, quoted) in [("last lines of its log", error.log), ("its last events", error.events)] where !quoted.isEmpty {
            lines.append("  \(heading):")
            lines += quoted.map { trimmingEnd("    | \($0)") }
        }
        if let hint = error.hint { lines.append(labelled("  try: ", .bold, hint.keepingCommandsWhole, page: page).withSpaces) }
        return lines.joined(separator: "\n")
    }

    static func text(_ failure: RunFailure, page: Page) -> String {
        let left = left(failure).map { wrap($0, width: page.textWidth) }
        return (failure.report.errors.map { text($0, page: page) } + [left].compactMap { $0 }).joined(separator: "\n")
    }

    /// What was not done; nil when everything was tried.
    static func left(_ failure: RunFailure) -> String? {
        let left = failure.report.skipped.count
        return left == 0
            ? nil : "\(counted(left, "step")) \(left == 1 ? "was" : "were") skipped. Fix the error and run the same command again to resume"
    }

    /// The label is as wide as the indent of the lines that follow.
    private static func labelled(_ label: String, _ style: Page.Style, _ text: String, page: Page) -> String {
        page.styled(label, style) + wrap(text, width: page.textWidth, indent: label.count, start: label.count)
    }
}
