import Testing

@Suite struct DetailedExitCodeTests {
    @Test func pendingChangesCountInCommandsThatLeaveThem() async throws {
        try await Shell.withCluster { shell in
            func codes(_ verbs: String...) async -> [Int32] {
                var codes: [Int32] = []
                for verb in verbs { codes.append(await shell.run(verb, "cluster", "demo", "--detailed-exit-code").code) }
                return codes
            }
            await shell.expectSuccess("set", "cluster", "demo", "pools.nodes.instanceType=local.medium")
            #expect(await codes("start") == [2])
            await shell.expectSuccess("update", "cluster", "demo", "--yes")
            #expect(await codes("plan", "update", "start", "upgrade", "reconcile") == [2, 2, 2, 2, 2])
            #expect(await shell.run("plan", "cluster", "demo").code == 0)
            await shell.expectSuccess("reconcile", "cluster", "demo", "--yes")
            #expect(await codes("plan", "update", "start", "reconcile") == [0, 0, 0, 0])
        }
    }
}
