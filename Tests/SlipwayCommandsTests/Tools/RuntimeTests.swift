import ClusterModel
import SimulatedCloud
import Testing

@Suite struct RuntimeTests {
    @Test func onlyNodesThatHaveTheRuntimeAttractItsPods() async throws {
        try await MatrixCluster(provider: .local, controlPlaneCount: 1).withCopy { shell in
            func update(_ runtimes: String) async -> (code: Int, messages: String) {
                #expect(await shell.run("set", "cluster", "demo", "pools.nodes.runtimes=\(runtimes)").code == 0)
                let run = await shell.run("update", "cluster", "demo", "--yes")
                return (Int(run.code), run.messages)
            }
            func labeled() -> [String?] {
                shell.simulator.with { $0.networks.values.flatMap(\.nodes) }.filter { $0.labels["slipway.dev/runtime-crun"] == "true" }
                    .map { $0.labels["slipway.dev/pool"] }
            }
            func hasClass() -> Bool {
                shell.simulator.with { $0.networks.values.flatMap(\.objects.keys) }.contains { $0.hasPrefix("RuntimeClass/") }
            }

            let missing = await update("[{name: crun, binary: /missing/crun}]")
            #expect(missing.code == 1 && missing.messages.contains("lacks"), "\(missing.messages)")
            #expect(labeled().isEmpty)

            let added = await update("[{name: crun, binary: /usr/bin/crun}]")
            #expect(added.code == 0, "\(added.messages)")
            #expect(labeled() == Array(repeating: "nodes", count: MatrixCluster.workerCount))
            #expect(hasClass())

            let removed = await update("")
            #expect(removed.code == 0, "\(removed.messages)")
            #expect(labeled().isEmpty && !hasClass())
        }
    }
}
