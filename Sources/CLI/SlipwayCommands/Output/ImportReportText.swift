import ClusterModel
import KopsImport
import TerminalLayout

/// Formats an import report. Entries that need attention come last, so that they stay visible in a terminal.
enum ImportReportText {
    private static let indent = 9

    static func text(_ report: ImportReport, page: Page) -> String {
        var lines: [String] = []
        for outcome in ImportReport.Outcome.allCases {
            // Group the fields that have the same note.
            var notes: [String] = []
            var fields: [String: [String]] = [:]
            for entry in report[outcome] {
                if fields[entry.note] == nil { notes.append(entry.note) }
                fields[entry.note, default: []].append(name(of: entry))
            }
            for note in notes {
                lines.append(line("\(outcome)", (fields[note] ?? []).joined(separator: ", "), page))
                lines.append(line("", "-> \(note)", page))
            }
        }
        for note in report.notes { lines.append(line("note", note, page)) }
        let rest = "\(report.changed.count) changed, \(report.lost.count) lost, \(report.ignored.count) ignored"
        lines.append("\(counted(report.carried.count, "field")) carried, \(rest)")
        return lines.joined(separator: "\n")
    }

    /// Returns a name such as `spec.channel` for the cluster, or `nodes:spec.minSize` for an instance group.
    private static func name(of entry: ImportReport.Entry) -> String {
        if entry.field.isEmpty { return entry.object }
        if entry.object.hasPrefix("Cluster/") { return entry.field }
        return entry.object.replacing("InstanceGroup/", with: "") + ":" + entry.field
    }

    private static func line(_ label: String, _ text: String, _ page: Page) -> String {
        label + String(repeating: " ", count: indent - label.count) + wrap(text, width: page.textWidth, indent: indent, start: indent)
    }
}
