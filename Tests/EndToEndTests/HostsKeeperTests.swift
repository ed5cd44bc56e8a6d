import Foundation
import Glibc
import TestSupport
import Testing

/// Tests `spec.keeper` on hosts, with a bucket and a file server on their router. Part of `make test-long`.
@Suite("HostsKeeperTests", .serialized, .harness("hosts-keeper"), .enabled(if: Setup.mayRun, Comment(rawValue: Setup.missing ?? "")))
struct HostsKeeperTests {
    private typealias Host = HostsWorld.Host

    private static let bucket = "clusters"
    private static let store = "s3://\(bucket)/slipway"
    private static let filePort = 8000

    @Test("one of three keepers is active, another takes over, and they are removed with the spec field or the cluster")
    func standbyKeeperTakesOver() async throws {
        try await withHarness { harness in
            let digest = try await harness.offerPackage()
            try await HostsWorld.with(harness, hosts: Host.controlPlane + [.w3]) { world in
                try await withServers(world) { variables in try await runScenario(world, variables: variables, digest: digest) }
            }
        }
    }

    private func runScenario(_ world: HostsWorld, variables: [String: String], digest: String) async throws {
        let cluster = HostsCluster(world: world)
        func slipway(_ arguments: String...) async throws {
            let result = try await world.run(at: .operatorsDesk, world.harness.binary, arguments, environment: variables)
            world.harness.say("\(text(result.seconds))  \(result.status)  slipway \(arguments.prefix(2).joined(separator: " "))")
            try result.expect(0)
        }
        func apply(_ verb: String, withKeeper: Bool) async throws {
            try cluster.writeSpec(workers: [.w3], count: 1)
            if withKeeper {
                let url = "http://\(HostsWorld.jumpAddress):\(Self.filePort)/slipway.deb"
                let line = "  keeper: {package: \"\(url)\", sha256: \"\(digest)\", store: \"\(Self.store)\"}\n"
                let spec = try String(contentsOfFile: cluster.specFile, encoding: .utf8) + line
                try Data(spec.utf8).write(to: URL(filePath: cluster.specFile))
            }
            try await slipway(verb, "cluster", cluster.name, "-f", cluster.specFile, "--yes")
        }
        try await placeCredentials(world, variables: variables)
        let found = try await HostsBaseline(world)

        try await apply("create", withKeeper: true)
        let first = try await worker(among: Host.controlPlane, in: world)
        try await slipway("validate", "cluster", cluster.name, "--wait", "5m")

        try await world.on(first, "systemctl stop slipway-keeper")
        let stopped = ContinuousClock.now
        let second = try await worker(among: Host.controlPlane.filter { $0 != first }, in: world)
        world.harness.say("\(text(seconds(since: stopped)))  \(second.rawValue) takes over from \(first.rawValue)")
        // Start kubelet, as a reboot or `start cluster` would.
        try await world.on(first, "systemctl start kubelet")
        let third = try await worker(among: Host.controlPlane, in: world)
        try check(third == second, "\(third.rawValue) has taken over from \(second.rawValue), which was healthy")

        // The command holds the lock while it stops the keepers.
        try await apply("update", withKeeper: false)
        for host in Host.controlPlane {
            let left = try await world.on(host, Self.leftovers)
            try check(left.isEmpty, "\(host.rawValue) still has:\n\(left)")
        }
        try await slipway("validate", "cluster", cluster.name)

        try await apply("update", withKeeper: true)
        _ = try await worker(among: Host.controlPlane, in: world)
        try await slipway("delete", "cluster", cluster.name, "--yes")
        try await found.expectUnchanged(world.hosts)
    }

    private static let leftovers = """
        find /etc/systemd/system /opt/slipway /run/slipway -name '*keeper*'
        ps -e -o args= | grep 'serve ru[n]' || :
        """

    /// Waits until one of these hosts watches a healthy cluster and all others stand by, and returns that host.
    private func worker(among hosts: [Host], in world: HostsWorld) async throws -> Host {
        let script = #"curl --silent 127.0.0.1:9478/metrics | sed -n 's/^slipway_keeper_phase.*phase="\(.*\)"} 1$/\1/p'"#
        var phases: [String] = []
        return try await until(within: .seconds(240), every: .seconds(1), "one keeper works and the others stand by: \(phases)") {
            () async throws -> Host? in
            phases = []
            for host in hosts { phases.append(try await world.on(host, script)) }
            guard phases.filter({ $0 == "standing-by" }).count == hosts.count - 1, let index = phases.firstIndex(of: "watching") else {
                return nil
            }
            return hosts[index]
        }
    }

    // MARK: Operator setup

    /// Copies the store's key, the bucket's credentials and the SSH key to each control plane host.
    private func placeCredentials(_ world: HostsWorld, variables: [String: String]) async throws {
        let keyFile = world.harness.keyFile
        try await world.harness.run("sh", ["-euc", #"umask 077; [ -e "$0" ] || openssl rand -base64 32 >"$0""#, keyFile]).expect(0)
        let key = try String(contentsOfFile: keyFile, encoding: .utf8)
        let identity = try String(contentsOfFile: world.keyFile, encoding: .utf8)
        let lines: String = variables.filter { $0.key.hasPrefix("AWS_") }.map { "\($0.key)=\($0.value)\n" }.joined()
        let script = """
            umask 077
            mkdir -p /etc/slipway-keeper/.config/slipway '\(world.folder)'
            printf %s '\(lines)' >/etc/slipway-keeper/environment
            printf %s '\(key)' >/etc/slipway-keeper/.config/slipway/key
            printf %s '\(identity)' >'\(world.keyFile)'
            """
        for host in Host.controlPlane { try await world.on(host, script) }
    }

    /// - Parameter body: Receives the environment variables that select the store.
    private func withServers(_ world: HostsWorld, _ body: ([String: String]) async throws -> Void) async throws {
        let python = try unwrap(S3Server.python, "SLIPWAY_TEST_S3_PYTHON is not set: run them with make test-long")
        let address = HostsWorld.jumpAddress
        let folder = world.harness.folder
        let files: [String] = ["-m", "http.server", "\(Self.filePort)", "--bind", address, "--directory", "\(folder)/files"]
        // The server exits when its standard input closes, so give it a pipe that it holds open itself.
        let server = Manual.root.appendingPathComponent("Tests/Mocks/s3-server").path
        let s3: [String] = ["-euc", #"mkfifo "$0"; exec "$@" <>"$0""#, "\(folder)/s3-input", python, server, Self.bucket]
        _ = try await world.run(at: .router, python, files) { fileServer in
            _ = try await world.run(at: .router, "sh", s3, environment: ["S3_SERVER_ADDRESS": address]) { bucket in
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
