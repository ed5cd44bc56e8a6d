import ClusterModel
import Foundation
import SimulatedCloud
import Testing

@testable import SlipwayCommands

@Suite struct RollOutputTests {
    @Test func previewExplainsAndCountsASurplusMachine() async throws {
        try await Shell.withCluster { shell in
            try await shell.require("set pools.nodes.count=2")
            try await shell.require("update --yes")
            try await shell.require("set pools.nodes.count=1")
            let update = await shell.run(Shell.arguments("update")).output.replacing(/\s+/, with: " ")
            #expect(update.contains("(spec.pools[nodes].count: 2 -> 1)"), "\(update)")

            try await shell.require("set pools.nodes.instanceType=local.medium")
            let roll = await shell.run(Shell.arguments("rolling-update")).output.replacing(/\s+/, with: " ")
            #expect(roll.contains("1 of 1 machines replaced, and 1 more removed;"), "\(roll)")
            #expect(roll.contains(/demo-nodes-a-[12] +demo-nodes-a-3 +-\s+demo-nodes-a-[12] +\(none\)/), "\(roll)")
            #expect(roll.contains("and 1 more drain, which may last up to 30m"), "\(roll)")
        }
    }

    @Test func previewAndFinalTreeOfARoll() async throws {
        try await Shell.withCluster { shell in
            await shell.expectSuccess("set", "cluster", "demo", "pools.nodes.count=6")
            await shell.expectSuccess("update", "cluster", "demo", "--yes")
            await shell.expectSuccess("set", "cluster", "demo", "pools.nodes.instanceType=local.medium")
            let preview = await shell.run("rolling-update", "cluster", "demo").output
            expectFits(preview, 80)
            expectTotalsMatchOutline(preview)
            try Golden.expect(preview, equals: "plans/roll-80-outline.txt")

            let json = await shell.run("rolling-update", "cluster", "demo", "-o", "json").output
            let plan = try JSONDecoder().decode(Plan.self, from: Data(json.utf8))
            var view = LiveView(plan: plan)
            let time = Date(timeIntervalSince1970: 0)
            for step in plan.steps {
                view.apply(
                    RunEvent(time: time, elapsed: 60, kind: .stepDone, address: step.address, action: step.action.name, remaining: 9))
            }
            let page = Page(width: 80, color: false)
            #expect(view.frame(page, height: 24, elapsed: 60)[0].hasSuffix("about 9.0 s left"))
            #expect(view.frame(page, height: 24, elapsed: 70)[0].hasSuffix("steps"))
            var unsteady = view
            unsteady.apply(RunEvent(time: time, elapsed: 60, kind: .stepDone))
            #expect(unsteady.frame(page, height: 24, elapsed: 60)[0].hasSuffix("steps"))
            view.apply(RunEvent(time: time, elapsed: 60, kind: .runFinished, remaining: 9))
            try Golden.expect(view.frame(page, height: 24, elapsed: 60).joined(separator: "\n") + "\n", equals: "live/roll-80.txt")
        }
    }
}
