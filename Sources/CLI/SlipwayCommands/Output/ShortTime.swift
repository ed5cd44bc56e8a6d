import Foundation

/// Formats durations for table cells, in kubectl's notation.
enum ShortTime {
    private static let units: [(seconds: Int, symbol: String)] = [(86400, "d"), (3600, "h"), (60, "m"), (1, "s")]

    /// Formats an age in the largest unit that fits at least twice: `90s`, `5m`, `47h`, `12d`. Returns a dash if the time is unknown.
    static func age(of time: Date?, at now: Date) -> String {
        guard let time else { return "-" }
        let seconds = max(0, Int(now.timeIntervalSince(time)))
        return units.first { seconds >= 2 * $0.seconds }.map { "\(seconds / $0.seconds)\($0.symbol)" } ?? "\(seconds)s"
    }

    /// Formats a duration in at most two units: `0.4s`, `42s`, `3m5s`, `2h10m`.
    static func duration(_ length: Double) -> String {
        guard length >= 9.95 else { return String(format: "%.1fs", length) }
        var rest = Int(length.rounded())
        var text = ""
        for unit in units.drop(while: { $0.seconds > rest }).prefix(2) {
            if rest >= unit.seconds { text += "\(rest / unit.seconds)\(unit.symbol)" }
            rest %= unit.seconds
        }
        return text
    }
}
