import ClusterModel
import Foundation
import Testing

@testable import Operations
@testable import Planning
@testable import SlipwayCommands

@Suite struct ReportPageTests {
    /// A report with `text` in every field that comes from a user or a machine.
    static func report(text: String) -> ClusterReport {
        var report = ClusterReport(cluster: text, time: Date(timeIntervalSince1970: 1_800_000_000))
        let problem = ValidationReport.Problem(address: Address(.node, text), cause: text, remedy: "\(text)")
        report.validation = ValidationReport(
            cluster: text, isHealthy: false, conditions: [.init(name: .nodes, summary: text, problems: [problem, problem])],
            warnings: [.init(name: .budget, address: Address(.node, text), cause: "warning \(text)", remedy: "\(text)")],
            rootProblems: [.init(condition: .nodes, address: Address(.node, text), cause: text, remedy: "\(text)")])
        report.machines = [
            ReportedMachine(
                name: text, pool: text, zone: text, role: .worker, instanceType: text, address: text, release: text, health: .unhealthy,
                problems: [text])
        ]
        report.journals = [.init(machine: text, text: text)]
        report.runs = [.init(id: text, events: [RunEvent(.stepStarted, text, at: 30), RunEvent(.stepFailed, text, at: 90, message: text)])]
        report.omissions = [.init(item: text, reason: text)]
        return report
    }

    @Test func escapesAllText() throws {
        let page = ReportPage(report: Self.report(text: "<x a=\"'&\u{202E}>")).html.markup
        #expect(!page.contains("<x"))
        let stable = page.replacing(ReportPage.style.markup, with: "STYLE").replacing(SlipwayVersion.text, with: "VERSION")
        try Golden.expect(stable, equals: "report/page.html")
    }

    @Test func namesCannotLeaveTheArchivesFolder() throws {
        let archive = try ReportArchive(Self.report(text: "../../" + String(repeating: "é", count: 200)))
        let name = ".._.._" + String(repeating: "_", count: 84)
        #expect(archive.files.map(\.path).suffix(2) == ["runs/\(name).jsonl", "journals/\(name).log"])
        #expect(try archive.compressed(folder: ReportArchive.name(cluster: name, time: Date())).starts(with: [0x1F, 0x8B]))
    }

    @Test func largePoolShowsUnhealthyMachinesFirst() throws {
        var report = ClusterReport(cluster: "demo", time: Date())
        report.machines = (1...100).map { number in
            ReportedMachine(
                name: "node-\(number)", pool: "nodes", zone: "a", role: .worker, instanceType: "small",
                health: number == 77 ? .unhealthy : .healthy, problems: [])
        }
        let parts = ReportPage(report: report).html.markup.components(separatedBy: "<summary>94 more</summary>")
        try #require(parts.count == 2)
        #expect(parts[0].contains("node-77") && parts[1].contains("node-100"))
    }
}
