import Bootstrap
import ClusterModel
import SimulatedCloud
import TestSupport
import Testing

/// What a worker prints is about that worker alone, has a limited size, and never becomes part of a suggested command.
@Suite struct WorkerAnswerTests {
    /// Returns a shell in which `alter` replaces the workers' responses.
    private func altering(_ shell: Shell, _ alter: @escaping @Sendable (AlteredHosts.Request, HostResult) -> HostResult) -> Shell {
        var altered = shell
        altered.hosts = AlteredHosts(shell.simulator) { $0.machine.hasPrefix("demo-apps-") ? alter($0, $1) : $1 }
        return altered
    }

    @Test(arguments: [
        "disk /x;forged rw 100 4096 1 100", "peer $(forged) unreachable", "restarting kubelet;forged 9",
        "unit kube-scheduler failed 0 500",
    ])
    func probeResultThatWasNotRequestedIsIgnored(line: String) async throws {
        try await WorkerCluster.withCopy { shell in
            let altered = altering(shell) { $0.isProbe ? HostResult(printing: $1.text + line + "\n") : $1 }
            let run = await altered.run(Shell.arguments("validate"))
            #expect(run.code == 0 && !run.output.contains("forged"), "\(run.output)")
        }
    }

    @Test func nameOfARejectedBinaryStaysOutOfTheAdvice() async throws {
        try await WorkerCluster.withCopy { shell in
            let rejection = HostResult(exitStatus: BinaryCheck.rejected, output: Array("x;forged\nunknown flag\n".utf8), errorOutput: [])
            let altered = altering(shell) { request, result in
                guard case .checkBinaries? = request.name else { return result }
                return rejection
            }
            let run = await altered.run(Shell.arguments("rolling-update --machine \(WorkerCluster.worker) --yes"))
            #expect(run.code != 0 && !run.messages.contains("components.x;forged"), "\(run.messages)")
        }
    }

    @Test(arguments: [true, false]) func hugeResponseIsNotRepeated(isError: Bool) async throws {
        try await WorkerCluster.withCopy { shell in
            let text = String(repeating: "x", count: 3 << 20)
            let altered = altering(shell) { request, result in
                guard request.name == .observe else { return result }
                return isError
                    ? HostResult(exitStatus: 1, output: [], errorOutput: Array(text.utf8))
                    : result.setting(["damagedFiles": [.string("/" + text)]])
            }
            let run = await altered.run(Shell.arguments("validate -o json"))
            let (code, size, isNamed) = (run.code, run.output.utf8.count, run.output.contains(WorkerCluster.worker))
            #expect(code == 2 && size < 100_000 && isNamed)
        }
    }

    @Test(arguments: ["update --yes", "update --recover --yes"])
    func workerSaysNothingAboutTheControlPlane(line: String) async throws {
        let claims: [[String: JSONValue]] = [
            ["issuers": ["https://forged.example"]], ["etcd": .etcdFacts(members: ["demo-control-plane-a-9"])],
        ]
        for claim in claims {
            try await WorkerCluster.withCopy { shell in
                let files = { shell.simulator.with { $0.machines[WorkerCluster.controlPlaneNode]?.files } }
                let before = files()
                let altered = altering(shell) { $0.name == .observe ? $1.setting(claim) : $1 }
                let run = await altered.run(Shell.arguments(line))
                let isUnchanged = files() == before
                #expect(run.code == 0 && isUnchanged, "\(claim.keys): \(run.messages)")
                #expect(shell.machines(.controlPlane).map(\.name) == [WorkerCluster.controlPlaneNode])
            }
        }
    }
}
