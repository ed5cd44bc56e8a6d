import ClusterModel
import Foundation
import SimulatedCloud
import TestSupport
import Testing

@Suite struct DoctorTests {
    private static let spec = """
        apiVersion: slipway.dev/v1alpha1
        kind: Cluster
        metadata: {name: demo}
        spec: {kubernetesVersion: 1.20.15, cloud: {provider: local}}
        """

    private func statuses(_ run: Shell.Run) throws -> [String: String] {
        let items = try JSONDecoder().decode(JSONValue.self, from: Data(run.output.utf8))["items"]?.elements ?? []
        return Dictionary(items.map { ($0["name"]?.text ?? "", $0["status"]?.text ?? "") }) { first, _ in first }
    }

    @Test func passesWithoutWritingAnything() async throws {
        try await AssetTests.with { shell, server in
            let run = await shell.run("doctor", "-f", "-", "-o", "json", input: Self.spec)
            #expect(run.code == 0, "\(run)")
            #expect(
                try statuses(run) == ["state": "ok", "key": "ok", "cloud": "ok", "assets": "ok", "kubectl": "warning", "ssh": "warning"])
            let written = try FileManager.default.contentsOfDirectory(atPath: shell.folder)
            #expect(written == [] && shell.simulator.changes.all.isEmpty)
            let paths = server.requests.map(\.path).filter { $0.contains("kubelet") }
            #expect(paths.joined().contains(".sha256"))
        }
    }

    @Test func reportsEveryFailure() async throws {
        try await Shell.withCluster { shell in
            try FileManager.default.removeItem(atPath: "\(shell.folder)/key")
            let spec = await shell.run("get", "spec", "demo").output
            let run = await shell.run("doctor", "-f", "-", "--assets", "\(shell.folder)/absent", "-o", "json", input: spec)
            let found = try statuses(run)
            #expect(run.code == 2 && found["key"] == "failed" && found["assets"] == "failed", "\(run)")
            #expect(!shell.exists("key"))
        }
    }

    @Test func missingCredentialsAreNamed() async throws {
        let run = try await Program.with {
            try await $0.run("HCLOUD_ENDPOINT=http://127.0.0.1:9 slipway doctor --cloud hetzner --assets absent")
        }
        #expect(run.code == 2 && run.output.contains("HCLOUD_TOKEN") && run.output.contains(/cloud +FAILED/), "\(run)")
    }

    @Test(.enabled(if: S3Server.python != nil, "$SLIPWAY_TEST_S3_PYTHON names a Python with the server"))
    func onlyTheUsersOwnAddressGetsAWarning() async throws {
        let server = try await S3Server.started()
        let environment = server.environment.merging(["AWS_ENDPOINT_URL": server.url]) { $1 }
        try await Program.with { program in
            let sample = try await program.run("slipway doctor --cloud aws --assets absent -o json", environment: environment)
            #expect(sample.output.contains("AWS will charge") && !sample.output.contains("access.ssh"), "\(sample)")
            let own = try await program.run(
                "slipway init --cloud aws --access 192.168.1.20/32; slipway doctor -f cluster.yaml --assets absent -o json",
                environment: environment)
            #expect(own.output.contains("access.ssh has only 192.168.1.20"), "\(own)")
        }
        withExtendedLifetime(server) {}
    }

    @Test(arguments: [("--state", "state"), ("--key-file", "key"), ("--passphrase-file", "key")])
    func unusableStoreOrKeyFails(option: String, check: String) async throws {
        try await Shell.with { shell in
            let run = await shell.run("doctor", option, try shell.write("x", to: "other"), "--assets", shell.folder, "-o", "json")
            #expect(try statuses(run)[check] == "failed", "\(run)")
        }
    }

    @Test(.enabled(if: geteuid() == 0, "changing the user needs root"), arguments: [true, false])
    func previewWithoutRootPrintsTheCommandForSudo(hasOtherClusters: Bool) async throws {
        let run = try await Program.with {
            try await $0.run(
                """
                chown nobody .; cp "$SLIPWAY" program; \(hasOtherClusters ? "mkdir -m 700 local" : "")
                SLIPWAY_LOCAL_ROOT=$PWD/local HCLOUD_TOKEN=x setpriv --reuid nobody --regid nogroup --clear-groups \
                  ./program create demo --kubernetes-version 1.36.3 --assets "$PWD" 2>&1
                """)
        }
        let command = /sudo --preserve-env=HOME,KUBECONFIG,\S+ \/\S+\/program create cluster demo --kubernetes-version/
        #expect(run.code == (hasOtherClusters ? 77 : 0) && run.output.contains(command), "\(run)")
    }
}
