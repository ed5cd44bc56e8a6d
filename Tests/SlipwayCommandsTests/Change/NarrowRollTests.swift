import ClusterModel
import SimulatedCloud
import Testing

/// A rolling update of one pool includes an update of the others, and its preview explains what that removes.
@Suite struct NarrowRollTests {
    private func withTwoPools(_ body: (Shell) async throws -> Void) async throws {
        try await Shell.withCluster { shell in
            await shell.expectSuccess("create", "pool", "demo", "batch", "--count", "1", "--yes")
            try await body(shell)
        }
    }

    private func preview(_ options: String, _ shell: Shell) async -> String {
        let run = await shell.run(Shell.arguments("rolling-update \(options)"))
        return (run.output + run.messages).replacing(/\s+/, with: " ")
    }

    @Test func surplusOfAnotherPoolIsExplained() async throws {
        try await withTwoPools { shell in
            try await shell.require("set pools.batch.count=0")
            let narrow = await preview("--pool nodes", shell)
            #expect(narrow.contains("removed as surplus, because a rolling update includes an update: demo-batch-a-1"), "\(narrow)")
            for options in ["", "--pool batch", "--role worker"] {
                let text = await preview(options, shell)
                #expect(!text.contains("not selected"), "\(options): \(text)")
            }
        }
    }

    @Test func unfinishedReplacementInAnotherPoolIsExplained() async throws {
        try await withTwoPools { shell in
            await shell.runFailing(at: "run on demo-nodes-a-2", "rolling-update", "cluster", "demo", "--pool", "nodes", "--force", "--yes")
            let text = await preview("--pool batch", shell)
            #expect(text.contains("from an unfinished rolling update: demo-nodes-a-2; to finish that rolling update instead"), "\(text)")

            try await shell.require("rolling-update --pool nodes --force --yes")
            let after = await preview("--pool batch", shell)
            #expect(shell.machines(.worker).map(\.name) == ["demo-batch-a-1", "demo-nodes-a-2"])
            #expect(!after.contains("not selected"), "\(after)")
        }
    }

    @Test func poolThatAnUnfinishedRollHasReplacedIsExplained() async throws {
        try await withTwoPools { shell in
            await shell.runFailing(
                at: "deleteMachine demo-nodes-a-1", "rolling-update", "cluster", "demo", "--role", "worker", "--force", "--yes")
            let text = await preview("--pool batch --force", shell)
            #expect(text.contains("--force skips what an unfinished forced rolling update has already rolled: demo-batch-a-2"), "\(text)")
        }
    }
}
