import ArgumentParser
import ClusterModel
import Foundation

/// Prints each event of a run as one unwrapped line of text or JSON.
struct EventLines: Sendable {
    let console: Console
    let json: Bool
    var level = LogLevel.info
    /// The source of the times in text lines, or nil to show each event's own.
    var clock: ProgressClock?

    func show(_ event: RunEvent) {
        guard LogLevel(of: event) <= level else { return }
        let event = event.completed(by: console.invocation)
        guard !json else { return console.emit(JSONLines.encoded(event)) }
        // One failure skips dozens of steps, and the run's summary counts them.
        if event.kind == .stepSkipped, event.duration == nil, level != .debug { return }
        func write(at seconds: Double) {
            let line = EventLines.text(event, at: seconds, page: console.messages, reasons: level == .debug)
            if let line { console.quote(line) }
        }
        if let clock { clock.stamp(write) } else { write(at: event.elapsed) }
    }

    /// Returns the event's line, or nil if the event isn't shown.
    /// - Parameters:
    ///   - seconds: The time to show instead of the event's own.
    ///   - reasons: Whether a step's start line includes the reason for the step.
    static func text(_ event: RunEvent, at seconds: Double? = nil, page: Page, reasons: Bool = false) -> String? {
        let what = [event.action?.rawValue, event.address?.description].compactMap { $0 }.joined(separator: " ")
        let message = event.message.replacing("\n", with: " ")
        func line(_ label: String, _ style: Page.Style, _ text: String) -> String {
            let padding = String(repeating: " ", count: max(0, 6 - label.count))
            return "\(page.styled(elapsed(seconds ?? event.elapsed), .dim))  \(page.styled(label, style))\(padding)  \(text)"
        }
        // The step that found the plan stale has a line. The rest would read as a failure, although a new plan usually follows.
        if event.isOfStalePlan == true, event.kind != .stepFailed { return nil }
        switch event.kind {
        case .runStarted: return nil
        case .runFinished:
            let calls = event.calls?.values.reduce(0, +) ?? 0
            return calls == 0 ? nil : line("", .dim, "the cloud's API was called \(calls) times")
        case .stepStarted: return line("start", .dim, reasons && !message.isEmpty ? "\(what): \(message)" : what)
        case .stepProgress: return line("...", .dim, "\(what): \(message)")
        case .stepRetry: return line("retry", .yellow, "\(what): \(message)")
        case .stepDone:
            let note = event.outcome == .unchanged ? "unchanged" : duration(event.duration ?? 0)
            let count = event.total.map { page.styled("  \(event.done ?? 0)/\($0)", .dim) } ?? ""
            // Show the time estimate after each machine of a rolling update.
            let ends = event.action == .deleteMachine || event.action == .uncordonNode
            let remaining = event.remaining ?? 0
            let left = ends && remaining >= 1 ? page.styled(", about \(duration(remaining.rounded())) left", .dim) : ""
            return line("ok", .green, "\(what) (\(note))\(count)\(left)")
        case .stepFailed where event.isOfStalePlan == true: return line("stale", .yellow, "\(what) needs a new plan: \(message)")
        case .stepFailed: return line("failed", .red, "\(what): \(message)")
        // Only a step that had begun has a duration.
        case .stepSkipped where event.duration != nil: return line("stop", .yellow, "\(what): \(message); the next run resumes it")
        case .stepSkipped: return line("skip", .yellow, "\(what): \(message)")
        // Whatever interrupted the run has already said so.
        case .interrupted: return line("stop", .yellow, message)
        // A message from before or after the run has no elapsed time.
        case .message: return event.elapsed == 0 ? message : line("", .dim, message)
        }
    }

    /// Formats an elapsed time as minutes and seconds.
    static func elapsed(_ seconds: Double) -> String {
        let tenths = Int((max(0, seconds) * 10).rounded(.down))
        return String(format: "%02d:%02d.%d", tenths / 600, tenths / 10 % 60, tenths % 10)
    }

    static func duration(_ seconds: Double) -> String {
        seconds < 59.95 ? String(format: "%.1f s", seconds) : "\(Int(seconds.rounded()) / 60) min \(Int(seconds.rounded()) % 60) s"
    }
}

/// The verbosity of a run's output.
enum LogLevel: String, ExpressibleByArgument, CaseIterable, Comparable, Sendable {
    case error, warning, info, debug

    /// Creates the least verbose level that shows the event.
    init(of event: RunEvent) {
        switch event.kind {
        case .stepFailed: self = .error
        case .stepRetry, .stepSkipped, .interrupted: self = .warning
        case .runStarted, .runFinished, .stepStarted, .stepProgress, .stepDone, .message: self = .info
        }
    }

    private var rank: Int { LogLevel.allCases.firstIndex(of: self) ?? 0 }

    static func < (left: LogLevel, right: LogLevel) -> Bool { left.rank < right.rank }
}
