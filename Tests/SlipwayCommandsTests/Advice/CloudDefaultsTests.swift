import ClusterModel
import SimulatedCloud
import Testing

/// On a cloud, users learn what their cluster wouldn't survive.
@Suite struct CloudDefaultsTests {
    private static let backups = "etcd's only backups"
    private static let keeper = "no keeper runs"

    private func warnings(of arguments: [String], in shell: Shell) async -> [String] {
        let run = await shell.run(arguments)
        #expect(run.code == 0, "\(run)")
        return [Self.backups, Self.keeper].filter((run.output + run.messages).contains)
    }

    @Test(arguments: [CloudProvider.local, .hosts, .aws, .hetzner]) func plansAndValidateWarnOnClouds(_ provider: CloudProvider)
        async throws
    {
        try await Shell.with(simulator: Simulator(provider: provider, versions: MatrixCluster.releases)) { original in
            var shell = original
            shell.width = 1000
            let file = try shell.write(MatrixCluster(provider: provider, controlPlaneCount: 1).spec(workers: 1), to: "demo.yaml")
            let expected = [.aws, .hetzner].contains(provider) ? [Self.backups, Self.keeper] : []
            let commands = [
                ["apply", "-f", file], ["apply", "-f", file, "--yes"], ["plan", "cluster", "demo"], ["validate", "cluster", "demo"],
            ]
            for command in commands { #expect(await warnings(of: command, in: shell) == expected, "\(command)") }

            try await shell.require("backup")
            try await shell.require("set pools.nodes.repair=false")
            for command in ["update", "validate"] { #expect(await warnings(of: Shell.arguments(command), in: shell) == []) }
        }
    }

    @Test(arguments: [
        ("aws", ["AWS_REGION": "eu-west-1"], "store: s3://ours/slipway/etcd_snapshots\n  # A keeper"),
        ("aws", ["AWS_REGION": "us-east-1", "AWS_ENDPOINT_URL_S3": "https://s3.us-east-1.amazonaws.com"], "etcd_snapshots\n  # A keeper"),
        ("hetzner", ["AWS_REGION": "eu-west-1"], "endpoint: https://s3.eu-west-1.amazonaws.com\n    region: eu-west-1\n"),
        ("hetzner", ["AWS_ENDPOINT_URL_S3": "https://s3.example.com/"], "endpoint: https://s3.example.com\n"),
        ("hetzner", ["AWS_ENDPOINT_URL_S3": "http://127.0.0.1:9000"], "  # backups:\n"),
    ])
    func initSendsBackupsToTheStateBucket(cloud: String, environment: [String: String], expected: String) async throws {
        try await Shell.with { original in
            var shell = original
            shell.environment.merge(environment) { $1 }
            shell.environment["SLIPWAY_STATE"] = "s3://ours/slipway"
            let arguments = ["init", "--cloud", cloud, "--access", "203.0.113.7/32", "--out", "-"]
            let text = await shell.run(arguments).output
            #expect(text.replacing("\"", with: "").contains(expected) && text.contains("  # keeper:\n"), "\(text)")
            #expect(await shell.run("validate", "spec", "-f", "-", input: text).code == 0)
        }
    }

    @Test func initLeavesOutABucketOfAnotherRegion() async throws {
        try await Shell.with { original in
            var shell = original
            shell.environment["AWS_REGION"] = "eu-west-1"
            shell.environment["SLIPWAY_STATE"] = "s3://ours"
            let run = await shell.run("init", "--cloud", "aws", "--region", "us-east-1", "--out", "-")
            #expect(run.output.contains("  # backups:\n") && !run.output.contains("s3://ours"), "\(run)")
            #expect(run.messages.contains("eu-west-1"), "\(run)")
            shell.environment["SLIPWAY_STATE"] = "s3://ours//p"
            #expect(await shell.run("init", "--cloud", "aws", "--out", "-").messages.contains("sends no backups"))
        }
    }
}
