import ClusterModel
import Testing

/// The command that `set` suggests.
@Suite struct NextCommandTests {
    @Test func rollingUpdateLeavesNothingPending() async throws {
        try await Shell.withCluster { shell in
            let set = await shell.run("set", "cluster", "demo", "pools.nodes.instanceType=local.medium", "pools.nodes.count=2")
            #expect(set.messages.hasSuffix("next: slipway rolling-update cluster demo\n"), "\(set)")
            try await shell.require("rolling-update --yes")
            try await shell.require("reconcile --detailed-exit-code")
        }
    }

    @Test func newIssuerNeedsMoreThanARollingUpdate() async throws {
        try await MatrixCluster(provider: .aws, controlPlaneCount: 1).withCopy { shell in
            let set = await shell.run(
                "set", "cluster", "demo", "pools.nodes.instanceType=t3.large", "cloud.aws.issuerURL=https://id.example.com")
            #expect(set.messages.hasSuffix("next: slipway reconcile cluster demo\n"), "\(set)")
        }
    }
}
