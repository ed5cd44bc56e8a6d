import ClusterModel
import TestSupport
import Testing

@testable import Planning

@Suite struct RootCausesWordingTests {
    /// Replaces every word of the remedies, and keeps their commands.
    private func scrambled(_ report: ValidationReport) -> ValidationReport {
        var report = report
        for index in report.conditions.indices {
            for (number, problem) in report.conditions[index].problems.enumerated() {
                let parts = problem.remedy.parts.map { part -> Advice.Part in if case .text = part { .text("?") } else { part } }
                report.conditions[index].problems[number].remedy = Advice(parts: parts)
                report.conditions[index].problems[number].cause = String(problem.cause.reversed())
            }
        }
        return report
    }

    @Test func wordingChangesNeitherTheRootsNorTheirCommands() throws {
        var model = ModelCluster(Fixtures.cluster())
        try model.converge()
        let dead = try #require(model.state.machines.values.filter { $0.role == .worker }.map(\.name).min())
        model.observation.hosts[dead] = .unreachable(reason: "timed out")
        model.observation.cluster.names = APIHealth(status: .unreachable, details: ["timed out"])
        model.change("demo-control-plane-a-1") { $0.services[.scheduler] = .failed }
        let content = ModelCluster.content
        let found = Validation.report(
            desired: model.desired, state: model.state, observation: model.observation, content: content, now: model.now)
        let login = ValidationReport.Problem(Address(.cluster, "demo"), "it is slow", "look: \(model.state.log(of: .kubelet, on: dead))")
        let lookup = ValidationReport.Problem(Address(.addon, "dns"), "no name can be looked up", "wait").marked(.lookup)
        let report = found.adding([
            ValidationReport.Condition(name: .checks, summary: "", problems: [login]),
            ValidationReport.Condition(name: .traffic, summary: "", problems: [lookup]),
        ])
        func outline(_ report: ValidationReport) -> [String] {
            report.grouped(state: model.state, observation: model.observation).rootProblems.map { root in
                "\(root.address) \(root.consequences.map(\.address)) \(root.remedy.commands.map(\.words))"
            }
        }
        let expected = outline(report)
        #expect(expected.contains { $0.hasPrefix("host/\(dead) ") && $0.contains("addon/dns") }, "\(expected)")
        #expect(!expected.contains { $0.contains(#""ssh", "demo", "\#(dead)""#) }, "\(expected)")
        #expect(outline(scrambled(report)) == expected)
    }
}
