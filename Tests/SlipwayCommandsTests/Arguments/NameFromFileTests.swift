import SimulatedCloud
import Testing

@Suite struct NameFromFileTests {
    @Test(arguments: ["update", "plan", "validate", "rolling-update", "rehearse", "delete"])
    func specFileNamesTheCluster(_ verb: String) async throws {
        try await Shell.withCluster { shell in
            let file = try shell.write(await shell.run("get", "spec", "demo").output, to: "demo.yaml")
            let named = await shell.run(verb, "cluster", "demo", "-f", file)
            let unnamed = await shell.run(verb, "cluster", "-f", file)
            #expect(unnamed.code == 0 && unnamed.output == named.output, "\(unnamed)")
            #expect(await shell.run(verb, "cluster", "other", "-f", file).code == 65)
            // With a second cluster, not even a command that only reads can choose one.
            try await shell.createSecondCluster("second")
            let neither = await shell.run(verb, "cluster")
            #expect(neither.code == 64 && neither.messages.replacing(/\s+/, with: " ").contains("a spec file with -f"), "\(neither)")
        }
    }
}
