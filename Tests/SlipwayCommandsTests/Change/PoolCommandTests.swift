import ClusterModel
import SimulatedCloud
import Testing

@Suite struct PoolCommandTests {
    @Test func poolIsCreatedAndDeleted() async throws {
        try await Shell.withCluster { shell in
            let create = ["create", "pool", "demo", "batch", "--count", "2", "--size", "local.medium"]
            #expect(await shell.run(create).code == 0)
            #expect(await !shell.run("get", "spec", "demo").output.contains("batch"))
            #expect(await shell.run(create + ["--yes"]).code == 0)
            #expect(shell.machines(.worker).count { $0.instanceType == "local.medium" } == 2)
            #expect(await shell.run(create + ["--yes"]).messages.contains("no changes"))
            #expect(await shell.run("create", "pool", "demo", "batch", "--count", "5", "--yes").code == 73)
            #expect(await shell.run("create", "pool", "demo", "a: b", "--yes").code == 65)

            #expect(await shell.run("delete", "pool", "demo", "batch", "--yes").code == 0)
            #expect(shell.machines(.worker).map(\.name) == ["demo-nodes-a-1"])
            for pool in ["batch", "control-plane"] { #expect(await shell.run("delete", "pool", "demo", pool, "--yes").code == 66) }
            try await shell.require("validate")
        }
    }

    @Test func deletedMachineIsReplaced() async throws {
        try await Shell.withCluster { shell in
            #expect(await shell.run("delete", "machine", "demo", "demo-nodes-a-1", "--yes").code == 0)
            #expect(shell.machines(.worker).map(\.name) == ["demo-nodes-a-2"])
            #expect(await shell.run("delete", "machine", "demo", "demo-control-plane-a-1", "--yes").code == 77)
        }
    }

    @Test func hostsAreListedAndNeverDeletedInPlace() async throws {
        try await MatrixCluster(provider: .hosts, controlPlaneCount: 1).withCopy { shell in
            let run = await shell.run("create", "pool", "demo", "more", "--hosts", "192.0.2.31,192.0.2.32", "--yes")
            #expect(run.code == 0 && shell.machines(.worker).count == 5, "\(run)")
            let refused = await shell.run("delete", "machine", "demo", "demo-more-a-1", "--yes")
            #expect(refused.code == 77 && refused.messages.contains("192.0.2.31"), "\(refused)")
        }
    }
}
