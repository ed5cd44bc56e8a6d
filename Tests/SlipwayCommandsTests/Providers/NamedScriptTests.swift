import ClusterModel
import SimulatedCloud
import Testing

/// Simulated machines that receive each script's name without its text.
private struct TextlessHosts: HostAccess {
    let simulator: Simulator

    func run(_ script: HostScript, on host: HostEndpoint, input: [UInt8], timeout: Duration) async throws -> HostResult {
        try await simulator.run(HostScript(script.name, ""), on: host, input: input, timeout: timeout)
    }

    func upload(_ content: HostFileContent, to path: String, mode: UInt16, on host: HostEndpoint, timeout: Duration) async throws {
        try await simulator.upload(content, to: path, mode: mode, on: host, timeout: timeout)
    }

    func close() async {}
}

@Suite struct NamedScriptTests {
    @Test func simulatorNeedsOnlyTheNamesOfScripts() async throws {
        try await Shell.with { plain in
            var shell = plain
            shell.hosts = TextlessHosts(simulator: plain.simulator)
            let created = await shell.run(LifecycleTests.create + ["--yes"])
            try #require(created.code == 0, "\(created.messages)")
            for line in ["backup", "restore --yes", "rolling-update --all --yes", "validate --wait 2m"] {
                try await shell.require(line)
            }
            let texts = plain.simulator.scripts.all.filter { !$0.hasPrefix("upload ") }
            #expect(Set(texts) == [""])
        }
    }

    /// With that conformance, any caller could send plain text again.
    @Test func textIsNotAScript() {
        let type: Any.Type = HostScript.self
        #expect(!(type is any ExpressibleByStringLiteral.Type))
    }
}
