import SimulatedCloud
import TestSupport
import Testing

@Suite struct CreateHintTests {
    @Test func createWithOtherFlagsSuggestsTheSetThatMakesItSucceed() async throws {
        try await Shell.with(simulator: Simulator()) { shell in
            await shell.expectSuccess("create", "cluster", "demo", "--cloud", "local", "--assets", "/m", "--node-count", "1", "--yes")
            let refused = await shell.run("create", "cluster", "demo", "--cloud", "local", "--assets", "/m", "--node-count", "2", "--yes")
            #expect(refused.messages.contains("slipway set cluster demo 'spec.pools[nodes].count=2'"), "\(refused.messages)")
            await shell.expectSuccess("set", "cluster", "demo", "spec.pools[nodes].count=2")
            await shell.expectSuccess("create", "cluster", "demo", "--cloud", "local", "--assets", "/m", "--node-count", "2", "--yes")
        }
    }
}
