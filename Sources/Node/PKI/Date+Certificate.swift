import Foundation

extension Date {
    /// The date truncated to whole seconds, which is a certificate's precision.
    var wholeSeconds: Date { Date(timeIntervalSince1970: timeIntervalSince1970.rounded(.down)) }

    /// The date in the form `2026-01-31T12:00:00Z`.
    var rfc3339: String { formatted(.iso8601) }

    static func + (date: Date, duration: Duration) -> Date { date.addingTimeInterval(TimeInterval(duration.components.seconds)) }
    static func - (date: Date, duration: Duration) -> Date { date.addingTimeInterval(-TimeInterval(duration.components.seconds)) }
}

extension String {
    /// The text with a trailing newline, which PEM blocks need because they are written as files and concatenated.
    var endingInNewline: String { hasSuffix("\n") ? self : self + "\n" }
}
