import ClusterModel
import SimulatedCloud
import Testing

/// Rolling updates of a pool or a role whose machines are up to date.
@Suite struct ForcedRollTests {
    private func withTwoPools(_ body: (Shell) async throws -> Void) async throws {
        try await Shell.withCluster { shell in
            await shell.expectSuccess("create", "pool", "demo", "batch", "--count", "1", "--yes")
            try await body(shell)
        }
    }

    private func workers(_ shell: Shell) -> [String] { shell.machines(.worker).map(\.name) }

    @Test func forceReplacesOnlyThePool() async throws {
        try await withTwoPools { shell in
            try await shell.require("rolling-update --pool nodes --force --yes")
            #expect(workers(shell) == ["demo-batch-a-1", "demo-nodes-a-2"])
        }
    }

    @Test func interruptedRollOfTheWorkersReplacesEachOnce() async throws {
        try await withTwoPools { shell in
            try await shell.require("rolling-update --role worker --yes")
            #expect(workers(shell) == ["demo-batch-a-1", "demo-nodes-a-1"], "without --force, nothing is outdated")
            await shell.runFailing(at: "deleteMachine", "rolling-update", "cluster", "demo", "--role", "worker", "--force", "--yes")
            try await shell.require("rolling-update --role worker --force --yes")
            #expect(workers(shell) == ["demo-batch-a-2", "demo-nodes-a-2"])
        }
    }

    @Test func roleLeavesTheOtherRolesAlone() async throws {
        try await MatrixCluster(provider: .local, controlPlaneCount: 3).withCopy { shell in
            for (role, rolled, kept) in [
                ("worker", "demo-nodes", "demo-control-plane"), ("control-plane", "demo-control-plane", "demo-nodes"),
            ] {
                let preview = await shell.run(Shell.arguments("rolling-update --role \(role) --force -v")).output
                #expect(preview.contains("-! \(rolled)") && !preview.contains("-! \(kept)"), "\(preview)")
            }
        }
    }

    @Test(arguments: ["--all", "--role control-plane --force"])
    func onlyControlPlaneNodeIsLeftWithAWarning(options: String) async throws {
        try await Shell.withCluster { shell in
            let run = await shell.run(Shell.arguments("rolling-update \(options)"))
            let text = (run.output + run.messages).replacing(/\s+/, with: " ")
            #expect(run.code == 0, "\(run)")
            #expect(text.contains("is the only control plane node, and is left as it is"), "\(run)")
            #expect(!text.contains("matches its spec"), "\(run)")
        }
    }

    @Test(
        arguments: [
            ("--pool nodes --all", 64, "use --force"), ("--role worker --machine demo-nodes-a-1", 64, "can't be combined"),
            ("--role etcd", 64, "etcd"), ("--pool other --force", 66, "no pool 'other'"),
            ("--instance-group-roles=Master,Node", 64, "--role takes one role"), ("--role worker,etcd", 64, "is invalid"),
            ("--role bastion --force", 66, "the cluster has no bastion"),
        ] as [(String, Int32, String)])
    func badSelectionIsRejected(options: String, code: Int32, message: String) async throws {
        try await Shell.withCluster { shell in
            let run = await shell.run(Shell.arguments("rolling-update \(options) --yes"))
            let messages = run.messages.replacing(/\s+/, with: " ")
            #expect(run.code == code && messages.contains(message), "\(run)")
        }
    }
}
