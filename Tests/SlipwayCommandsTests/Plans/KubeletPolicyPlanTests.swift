import Testing

@Suite struct KubeletPolicyPlanTests {
    /// `NodeSettingsTests` runs the suggested command.
    @Test func previewsSuggestTheCommandThatWorks() async throws {
        try await Shell.withCluster { shell in
            await shell.expectSuccess("set", "cluster", "demo", "pools.nodes.kubelet.cpuManagerPolicy=static")
            let command = "slipway rolling-update cluster demo --all --yes"
            for verb in ["plan", "update", "reconcile"] {
                let preview = await shell.run(verb, "cluster", "demo")
                #expect(preview.messages.replacing(/\s+/, with: " ").contains("To apply it, run \(command)"), "\(preview)")
            }
            let saved = await shell.run("plan", "cluster", "demo", "--reconcile", "--out", "\(shell.folder)/demo.plan")
            #expect(saved.code == 77 && saved.messages.contains(command) && !shell.exists("demo.plan"), "\(saved)")
        }
    }
}
