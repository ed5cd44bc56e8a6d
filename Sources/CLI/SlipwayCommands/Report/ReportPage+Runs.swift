import ClusterModel
import Foundation
import Operations

extension ReportPage {
    private static let maximumSteps = 300

    /// A timeline for each run. The newest is expanded, and shows its critical path first.
    var runs: HTML? {
        let timelines = report.runs.map { (id: $0.id, timeline: RunTimeline($0.events)) }.filter { !$0.timeline.steps.isEmpty }
        guard !timelines.isEmpty else { return nil }
        return """
            <h2>Runs <span class="note"><i class="key critical"></i> critical path <i class="key"></i> other steps
            <i class="key failed"></i> failed or unfinished</span></h2>
            \(lines: timelines.enumerated().map { run($0.element.id, $0.element.timeline, isExpanded: $0.offset == 0) })
            """
    }

    private func run(_ id: String, _ timeline: RunTimeline, isExpanded: Bool) -> HTML {
        let failures = timeline.steps.count { $0.outcome == .failed }
        let summary: [String?] = [
            "\(counted(timeline.steps.count, "step")) in \(Self.time(timeline.duration))",
            "\(timeline.steps.count { $0.isCritical }) on the critical path",
            failures > 0 ? "\(failures) failed" : nil,
            timeline.isFinished ? nil : "still running or killed",
        ]
        let steps = timeline.mostRelevantSteps(limit: Self.maximumSteps)
        let title = steps.count < timeline.steps.count ? "The \(steps.count) most relevant steps" : "All steps"
        return """
            <details class="run"\(isExpanded ? " open" : "")>
            <summary><b>\(id)</b> <span class="note">\(summary.compactMap { $0 }.joined(separator: ", "))</span></summary>
            \(html: chart(steps.filter { $0.isCritical || $0.outcome != .done }, total: timeline.duration))
            <details><summary>\(title)</summary>
            \(html: chart(steps, total: timeline.duration))
            </details>
            </details>
            """
    }

    private func chart(_ steps: [RunTimeline.Step], total: Double) -> HTML {
        let ticks = (0...4).map { quarter -> HTML in "<span>\(Self.time(total * Double(quarter) / 4))</span>" }
        return """
            <table class="timeline">
            <tr><th>Step</th><th>Target</th><th>Time</th><th><div class="axis">\(lines: ticks)</div></th></tr>
            \(lines: steps.map { row($0, total: total) })
            </table>
            """
    }

    private func row(_ step: RunTimeline.Step, total: Double) -> HTML {
        func percent(_ seconds: Double) -> String { String(format: "%.2f%%", total > 0 ? seconds / total * 100 : 0) }
        let classes = [step.isCritical ? "critical" : nil, step.outcome == .done ? nil : "failed"].compactMap { $0 }
        let detail = step.outcome == .failed ? "failed: \(step.message)" : step.outcome.rawValue
        let note: HTML = step.outcome == .done ? "" : "<p>\(detail)</p>"
        return """
            <tr class="\(classes.joined(separator: " "))"><td>\(step.action.rawValue)</td><td>\(step.address.description)</td>\
            <td>\(Self.time(step.duration))</td><td><div class="bar" style="margin-left:\(percent(step.start));\
            width:\(percent(step.duration))"></div>\(html: note)</td></tr>
            """
    }

    private static func time(_ seconds: Double) -> String {
        guard seconds >= 60 else { return String(format: "%.1fs", seconds) }
        let whole = seconds.rounded()
        return String(format: "%.0fm%02.0fs", (whole / 60).rounded(.down), whole.truncatingRemainder(dividingBy: 60))
    }
}
