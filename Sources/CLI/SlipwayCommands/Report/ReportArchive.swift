import ClusterModel
import Foundation
import HostFiles
import Operations
import Planning
import StateStore

/// Lays out a report as the files of a compressed tar archive.
struct ReportArchive {
    static let privacyNote = """
        The cluster's keys are left out, as is any value in manifests and settings that isn't known to be safe.
        Names, labels and IP addresses remain, and logs may hold other secrets. Review the archive before you publish it.
        """

    /// Paths are relative to the archive's only top-level folder.
    private(set) var files: [(path: String, content: [UInt8])] = []

    init(_ report: ClusterReport) throws {
        add("report.html", ReportPage(report: report).html.markup)
        add("summary.txt", TerminalText.sanitized(Self.summary(of: report), styles: false))
        if let spec = report.spec { add("spec.yaml", spec) }
        if let state = report.state { files.append(("state.json", state)) }
        if let observation = report.observation { files.append(("observation.json", observation)) }
        if let validation = report.validation {
            let text = ReportText.text(validation, page: Page(width: 120, color: false))
            add("validation.txt", TerminalText.sanitized(text, styles: false))
            add("validation.json", try Render.json(Render.Document(kind: "ValidationReport", content: validation)))
        }
        for run in report.runs { files.append(("runs/\(Self.fileName(run.id)).jsonl", try run.events.flatMap(StateCoding.line))) }
        for journal in report.journals { add(Self.journalPath(journal.machine), journal.text) }
    }

    /// For example `slipway-report-demo-20270115T080000Z`.
    static func name(cluster: String, time: Date) -> String {
        let stamp: String = time.formatted(.iso8601)
        return "slipway-report-\(fileName(cluster).prefix(63))-\(stamp.filter { $0.isLetter || $0.isNumber })"
    }

    static func journalPath(_ machine: String) -> String { "journals/\(fileName(machine)).log" }

    func compressed(folder: String) throws -> [UInt8] {
        var archive = TarArchive()
        try archive.append(.folder, folder, mode: 0o700)
        for file in files { try archive.append(.file, "\(folder)/\(file.path)", mode: 0o600, content: file.content) }
        return try Gzip.compress(archive.finished)
    }

    private mutating func add(_ path: String, _ text: String) { files.append((path, Array(text.utf8))) }

    /// Names come from the store, which may be damaged. None may leave its folder or exceed tar's limit of 100 bytes.
    private static func fileName(_ name: String) -> String {
        String(name.prefix(90).map { $0.isASCII && ($0.isLetter || $0.isNumber || "-_.".contains($0)) ? $0 : "_" })
    }

    private static func summary(of report: ClusterReport) -> String {
        let omissions = report.omissions.map { "  \($0.item): \($0.reason)\n" }.joined()
        return """
            Cluster:   \(report.cluster)
            Health:    \(report.verdict)
            Collected: \(report.time.formatted(.iso8601))
            Slipway:   \(SlipwayVersion.text)

            Open report.html for an overview.

            \(privacyNote)

            """ + (omissions.isEmpty ? "" : "\nNot collected:\n\(omissions)")
    }
}
