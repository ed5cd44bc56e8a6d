import ClusterModel
import Foundation
import Planning
import SimulatedCloud
import Testing

@testable import Operations

@Suite struct ProblemKindTests {
    @Test func groupingDoesNotDependOnTheWording() async throws {
        try await Harness.withCluster { harness in
            harness.simulator.machine(Harness.controlPlaneNode) { $0.services[.scheduler] = .inactive }
            let inspection = try await ValidateCluster(harness.context).inspect("demo")
            func roots(_ kind: ValidationReport.Problem.Kind?) -> [String] {
                var problem = ValidationReport.Problem(Address(.cluster, "demo"), "kube-scheduler in other words", "wait")
                problem.kind = kind
                return inspection.report.adding([.init(name: .controllers, summary: "", problems: [problem])])
                    .grouped(state: inspection.state, observation: inspection.observation).rootProblems.map(\.address.description)
            }
            let unit = "service/\(Harness.controlPlaneNode)/kube-scheduler"
            #expect(roots(.controller(.scheduler)) == [unit])
            #expect(roots(nil) == [unit, "cluster/demo"])
        }
    }

    @Test func kindIsNotPartOfTheJSON() throws {
        var problem = ValidationReport.Problem(Address(.cluster, "demo"), "cause", "remedy")
        problem.kind = .heldKeeper
        let fields = try JSONDecoder().decode([String: String].self, from: JSONEncoder().encode(problem))
        #expect(fields.keys.sorted() == ["address", "cause", "remedy"])
    }
}
