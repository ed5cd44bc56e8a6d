import Bootstrap
import ClusterModel
import Foundation
import Testing

/// Runs the script that restarts a hung API server in a real shell, with stubs for the programs it calls.
@Suite struct APIWatchTests {
    let folder: TemporaryFolder

    /// Functions rather than programs, because the tests run a thousand iterations. Each one decrements the counter in `left`, and the
    /// script exits when that runs out.
    private static let stubs = """
        first() { read -r line <"$1"; echo "$line"; }
        sleep() { read -r left <left; echo $((left - 1)) >left; [ "$left" -gt 0 ]; }
        curl() { [ -e live ]; }
        systemctl() {
            case "$*" in
            restart*) echo "$*" >>restarts ;;
            *SubState*) first api ;;
            *ActiveState*) first etcd ;;
            *Monotonic*) first since ;;
            esac
        }
        """

    init() throws {
        folder = try TemporaryFolder()
        // Mimics the output of etcdctl 3.4.
        let etcdctl = """
            #!/bin/sh
            case "$*" in
            *"get "*) [ ! -e taken ] || echo taken ;;
            *"lease grant"*) [ -e quorum ] && echo "lease 694d9c granted with TTL(600s)" ;;
            *txn*) cat >asked; [ ! -e taken ] || { echo FAILURE; exit; }; : >taken; printf 'SUCCESS\\n\\nOK\\n' ;;
            esac
            """
        try folder.write(etcdctl + "\n", to: "bin/etcdctl", mode: 0o755)
        for (name, text) in ["api": "running", "etcd": "active", "since": "0", "live": "", "quorum": ""] {
            try folder.write(text + "\n", to: name)
        }
    }

    /// Returns how often the script restarts the API server within `turns` iterations of ten seconds.
    private func restarts(turns: Int) async throws -> Int {
        try folder.write("\(turns)\n", to: "left")
        try? FileManager.default.removeItem(atPath: "\(folder.path)/restarts")
        let script = try NodeContent.render(Fixture.input()).text(at: "\(NodePaths.scripts)/slipway-api-watch")
            .replacing("/run/slipway", with: "\(folder.path)/run")
        let result = try await Shell.run(
            "cd \(folder.path)\nexport PATH=\(folder.path)/bin:$PATH\n\(Self.stubs)\n\(script)",
            arguments: ["ca", "certificate", "key", "url"])
        #expect(result.status == 0 && folder.read("left") == "-1\n", "\(result.errors)")
        return folder.read("restarts")?.split(separator: "\n").count { $0.hasSuffix("kube-apiserver.service") } ?? 0
    }

    private func remove(_ name: String) throws { try FileManager.default.removeItem(atPath: "\(folder.path)/\(name)") }

    @Test func hungAPIServerIsRestartedAfterTwoMinutesWithBackoff() async throws {
        defer { folder.remove() }
        #expect(try await restarts(turns: 30) == 0)
        try remove("live")
        #expect(try await restarts(turns: 11) == 0)
        #expect(try await restarts(turns: 12) == 1)
        #expect(folder.read("asked")?.contains("put --lease=694d9c slipway/api-restart") == true)
        // The script restarts along with the API server, and remembers that the last restart didn't help.
        try remove("taken")
        #expect(try await restarts(turns: 23) == 0)
        #expect(try await restarts(turns: 24) == 1)
        try folder.write("", to: "live")
        #expect(try await restarts(turns: 360) == 0)
        #expect(folder.read("run/api-restarts") == nil, "the backoff is reset after a healthy hour")
    }

    @Test func startingAPIServerIsNotRestarted() async throws {
        defer { folder.remove() }
        try remove("live")
        try folder.write("start\n", to: "api")
        #expect(try await restarts(turns: 50) == 0)
    }

    /// Clients are routed to any open port. Without etcd the API server can't start again, so a restart closes its port.
    @Test(arguments: ["failed", "activating"]) func apiServerIsRestartedWithoutCoordinationWhenEtcdIsDown(state: String) async throws {
        defer { folder.remove() }
        try folder.write("\(state)\n", to: "etcd")
        try remove("quorum")
        try folder.write("", to: "taken")
        #expect(try await restarts(turns: 2) == 0)
        #expect(try await restarts(turns: 3) == 1)
    }

    /// A crash-looping etcd is active for a few seconds after each start.
    @Test func crashLoopingEtcdCountsAsDown() async throws {
        defer { folder.remove() }
        // A start time later than any time in this test.
        try folder.write("\(Int.max)\n", to: "since")
        #expect(try await restarts(turns: 11) == 0)
        #expect(try await restarts(turns: 12) == 1)
    }

    /// If all API servers are overloaded, restarts would only add to the load.
    @Test func restartsAreOneAtATimeAndNeedQuorum() async throws {
        defer { folder.remove() }
        try remove("live")
        try folder.write("", to: "taken")
        #expect(try await restarts(turns: 40) == 0, "another API server has just restarted")
        try remove("taken")
        try remove("quorum")
        #expect(try await restarts(turns: 40) == 0)
    }

    /// The API server creates its loopback certificate at startup. It is valid for 365 days and is never renewed.
    @Test func apiServerRestartsBeforeLoopbackCertificateExpires() throws {
        defer { folder.remove() }
        let unit = try NodeContent.render(Fixture.input()).text(at: "\(NodePaths.units)/kube-apiserver.service")
        func days(_ name: String) throws -> Int {
            let line = try #require(unit.split(separator: "\n").first { $0.hasPrefix("\(name)=") && $0.hasSuffix("d") })
            return try #require(Int(line.dropFirst(name.count + 1).dropLast()))
        }
        let (least, extra) = (try days("RuntimeMaxSec"), try days("RuntimeRandomizedExtraSec"))
        #expect(least + extra < 365 - 90)
        #expect(extra >= 30, "API servers that started together must not restart together")
        #expect(unit.contains("\nRestart=always\n"))
    }
}
