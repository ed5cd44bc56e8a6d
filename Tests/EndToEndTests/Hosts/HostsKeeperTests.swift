import Foundation
import Glibc
import TestSupport
import TestTiers
import Testing

/// Tests `spec.keeper` on hosts, with a bucket and a file server on their router. Part of `make test-long`.
@Suite("HostsKeeperTests", .tier(.long), .serialized, .harness("hosts-keeper"), .needsMachines)
struct HostsKeeperTests {
    private typealias Host = HostsMock.Host

    private static let bucket = "clusters"
    private static let store = "s3://\(bucket)/slipway"
    private static let filePort = 8000

    @Test("one of three keepers is active, another takes over, and they are removed with the spec field or the cluster")
    func standbyKeeperTakesOver() async throws {
        try await withHarness { harness in
            let digest = try await harness.offerPackage()
            try await HostsMock.with(harness, hosts: Host.controlPlane + [.w3]) { mock in
                try await withServers(mock) { variables in try await runScenario(mock, variables: variables, digest: digest) }
            }
        }
    }

    private func runScenario(_ mock: HostsMock, variables: [String: String], digest: String) async throws {
        let cluster = HostsCluster(mock: mock)
        func slipway(_ arguments: String...) async throws {
            let result = try await mock.run(at: .operatorNetwork, mock.harness.binary, arguments, environment: variables)
            mock.harness.say("\(text(result.seconds))  \(result.status)  slipway \(arguments.prefix(2).joined(separator: " "))")
            try result.expect(0)
        }
        /// - Parameter keeper: The keeper's fields besides its store, or nil for no keeper.
        func apply(_ verb: String, keeper: String?) async throws {
            try cluster.writeSpec(workers: [.w3], count: 1)
            if let keeper {
                let line = "  keeper: {\(keeper), store: \"\(Self.store)\"}\n"
                let spec = try String(contentsOfFile: cluster.specFile, encoding: .utf8) + line
                try Data(spec.utf8).write(to: URL(filePath: cluster.specFile))
            }
            try await slipway(verb, "cluster", cluster.name, "-f", cluster.specFile, "--yes")
        }
        try await placeCredentials(mock, variables: variables)
        let found = try await HostsBaseline(mock)

        try await apply("create", keeper: "exposeMetrics: true")
        let first = try await worker(among: Host.controlPlane, in: mock)
        try await slipway("validate", "cluster", cluster.name, "--wait", "5m")
        let metrics = try await mock.on(.w3, "curl --silent \(try await mock.on(first, Self.listener))/metrics")
        try check(metrics.contains("slipway_keeper_pool_ready_machines"), "a worker reads these metrics: \(metrics)")

        try await mock.on(first, "systemctl stop slipway-keeper")
        let stopped = ContinuousClock.now
        let second = try await worker(among: Host.controlPlane.filter { $0 != first }, in: mock)
        mock.harness.say("\(text(seconds(since: stopped)))  \(second.rawValue) takes over from \(first.rawValue)")
        // Start kubelet, as a reboot or `start cluster` would.
        try await mock.on(first, "systemctl start kubelet")
        let third = try await worker(among: Host.controlPlane, in: mock)
        try check(third == second, "\(third.rawValue) has taken over from \(second.rawValue), which was healthy")

        // The command holds the lock while it stops the keepers.
        try await apply("update", keeper: nil)
        for host in Host.controlPlane {
            let left = try await mock.on(host, Self.leftovers)
            try check(left.isEmpty, "\(host.rawValue) still has:\n\(left)")
        }
        try await slipway("validate", "cluster", cluster.name)

        let url = "http://\(HostsMock.jumpAddress):\(Self.filePort)/slipway.deb"
        try await apply("update", keeper: "package: \"\(url)\", sha256: \"\(digest)\"")
        _ = try await worker(among: Host.controlPlane, in: mock)
        try await slipway("delete", "cluster", cluster.name, "--yes")
        try await found.expectUnchanged(mock.hosts)
    }

    /// Prints the address and port of the keeper's metrics.
    private static let listener = "ss -Hltn 'sport = :9478' | awk '{ printf \"%s\", $4 }'"

    private static let leftovers = """
        find /etc/systemd/system /opt/slipway /run/slipway -name '*keeper*'
        ps -e -o args= | grep 'serve ru[n]' || :
        """

    /// Waits until one of these hosts watches a healthy cluster and all others stand by, and returns that host.
    private func worker(among hosts: [Host], in mock: HostsMock) async throws -> Host {
        let script = #"curl --silent "$(\#(Self.listener))/metrics" | sed -n 's/^slipway_keeper_phase.*phase="\(.*\)"} 1$/\1/p'"#
        var phases: [String] = []
        return try await until(within: .seconds(240), every: .seconds(1), "one keeper works and the others stand by: \(phases)") {
            () async throws -> Host? in
            phases = []
            for host in hosts { phases.append(try await mock.on(host, script)) }
            guard phases.filter({ $0 == "standing-by" }).count == hosts.count - 1, let index = phases.firstIndex(of: "watching") else {
                return nil
            }
            return hosts[index]
        }
    }

    // MARK: Operator setup

    /// Copies the store's key, the bucket's credentials and the SSH key to each control plane host.
    private func placeCredentials(_ mock: HostsMock, variables: [String: String]) async throws {
        let keyFile = mock.harness.keyFile
        try await mock.harness.run("sh", ["-euc", #"umask 077; [ -e "$0" ] || openssl rand -base64 32 >"$0""#, keyFile]).expect(0)
        let key = try String(contentsOfFile: keyFile, encoding: .utf8)
        let identity = try String(contentsOfFile: mock.keyFile, encoding: .utf8)
        let lines: String = variables.filter { $0.key.hasPrefix("AWS_") }.map { "\($0.key)=\($0.value)\n" }.joined()
        let script = """
            umask 077
            mkdir -p /etc/slipway-keeper/.config/slipway '\(mock.folder)'
            printf %s '\(lines)' >/etc/slipway-keeper/environment
            printf %s '\(key)' >/etc/slipway-keeper/.config/slipway/key
            printf %s '\(identity)' >'\(mock.keyFile)'
            """
        for host in Host.controlPlane { try await mock.on(host, script) }
    }

    /// - Parameter body: Receives the environment variables that select the store.
    private func withServers(_ mock: HostsMock, _ body: ([String: String]) async throws -> Void) async throws {
        let python = try unwrap(S3Server.python, "SLIPWAY_TEST_S3_PYTHON is not set: run them with make test-long")
        let address = HostsMock.jumpAddress
        let folder = mock.harness.folder
        let files: [String] = ["-m", "http.server", "\(Self.filePort)", "--bind", address, "--directory", "\(folder)/files"]
        // The server exits when its standard input closes, so give it a pipe that it holds open itself.
        let server = Manual.root.appendingPathComponent("Tests/Mocks/s3-server").path
        let s3: [String] = ["-euc", #"mkfifo "$0"; exec "$@" <>"$0""#, "\(folder)/s3-input", python, server, Self.bucket]
        _ = try await mock.run(at: .router, python, files) { fileServer in
            _ = try await mock.run(at: .router, "sh", s3, environment: ["S3_SERVER_ADDRESS": address]) { bucket in
                let port = try await until("the bucket's server prints its port") { () throws -> Int? in
                    try check(bucket.isRunning && fileServer.isRunning, "a server has exited:\n\(bucket.errors)\(fileServer.errors)")
                    return Int(bucket.output.trimmingCharacters(in: .whitespacesAndNewlines))
                }
                try await body([
                    "SLIPWAY_STATE": Self.store, "AWS_ENDPOINT_URL_S3": "http://\(address):\(port)", "AWS_REGION": "us-east-1",
                    "AWS_ACCESS_KEY_ID": "AKIDEXAMPLE", "AWS_SECRET_ACCESS_KEY": "example", "AWS_EC2_METADATA_DISABLED": "true",
                ])
                bucket.send(SIGTERM)
            }
            fileServer.send(SIGTERM)
        }
    }
}
