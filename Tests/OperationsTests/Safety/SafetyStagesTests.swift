import Foundation
import Testing

@testable import Operations

@Suite struct SafetyStagesTests {
    @Test func manualListsThePlanChecksInOrder() throws {
        let page = URL(filePath: #filePath).appending(path: "../../../../docs/dev/safety.md").standardized
        let lines = try String(contentsOf: page, encoding: .utf8).components(separatedBy: "\n")
        let rows = lines.drop { !$0.hasPrefix("| `PlanCheck`") }.dropFirst(2).prefix { !$0.isEmpty }
        let listed: [String] = rows.map { $0.components(separatedBy: "`")[1] }
        let checks: [String] = PlanCheck.allCases.map { "\($0)" }
        #expect(listed == checks)
    }
}
