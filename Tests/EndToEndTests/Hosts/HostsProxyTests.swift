import Foundation
import Glibc
import TestTiers
import Testing

/// Hosts that pull, download and install through tinyproxy. Part of `make test-long`.
@Suite("HostsProxyTests", .tier(.long), .serialized, .harness("hosts-proxy"), .needsMachines)
struct HostsProxyTests {
    // The router runs all servers. Each role has another of its addresses, so that the proxy's log tells them apart.
    private static let proxy = "10.77.1.1"
    private static let outside = HostsMock.jumpAddress
    private static let excepted = "10.77.2.1"

    @Test("pulls, downloads and apt use the proxy, cluster traffic doesn't, and the hosts are returned unchanged")
    func machinesUseTheProxy() async throws {
        try await withHarness { harness in
            try await HostsMock.with(harness, hosts: [.cp1, .w1]) { mock in
                let folder = "\(harness.folder)/outside"
                try await prepareServers(in: folder, mock)
                let servers = [
                    ["tinyproxy", "-d", "-c", "\(folder)/tinyproxy.conf"], ["docker-registry", "serve", "\(folder)/registry.yml"],
                    ["python3", "-m", "http.server", "--directory", "\(folder)/www", "8080"],
                ]
                try await running(servers, mock) { try await run(HostsCluster(mock: mock), log: "\(folder)/proxy.log") }
            }
        }
    }

    private func run(_ cluster: HostsCluster, log: String) async throws {
        let (mock, name) = (cluster.mock, cluster.name)
        func requests(_ part: String = "") throws -> [Substring] {
            try String(contentsOfFile: log, encoding: .utf8).split(separator: "\n").filter { line in
                line.contains("Request (file descriptor") && (part.isEmpty || line.contains(part))
            }
        }
        func containerdHasProxy() async throws -> Bool {
            try await mock.on(.w1, #"tr '\0' ' ' </proc/"$(systemctl show --property=MainPID --value containerd)"/environ"#)
                .contains("\(Self.proxy):3128")
        }
        _ = try await until("the servers listen") { () async throws -> Bool? in
            let ports = try await mock.run(at: .router, "ss", ["-Hltn"]).output
            return [":3128 ", ":5000 ", ":8080 "].allSatisfy { ports.contains($0) } ? true : nil
        }
        let found = try await HostsBaseline(mock)

        try cluster.writeSpec(controlPlane: [.cp1], workers: [.w1], count: 1, controlPlaneCount: 1)
        let direct =
            try String(contentsOfFile: cluster.specFile, encoding: .utf8)
            .replacing("source: \"\(cluster.harness.mirror)\"", with: "source: \"http://\(Self.outside):8080/mirror\"")
            + "  registries: [{name: registry.example, mirrors: ['http://\(Self.outside):5000/v2/project']}]\n"
        let proxied = direct + "  proxy: {http: 'http://\(Self.proxy):3128', noProxy: [\(Self.excepted)]}\n"
        try proxied.write(toFile: cluster.specFile, atomically: true, encoding: .utf8)
        try await cluster.slipway("create", "cluster", name, "-f", cluster.specFile, "--yes").expect(0)
        try check(try !requests("socat.deb").isEmpty, "apt didn't use the proxy")
        try check(try !requests("/kubelet ").isEmpty, "the download of kubelet didn't use the proxy")

        try await mock.on(.w1, "ctr -n k8s.io images push --plain-http \(Self.excepted):5000/project/pause:1 slipway.invalid/pause:1")
        try await cluster.kubectl("run", "pulled", "--image=registry.example/pause:1", "--image-pull-policy=Always")
        try await cluster.kubectl("wait", "--for=condition=Ready", "pod/pulled", "--timeout=180s")
        try check(try !requests("/v2/project/pause/manifests/").isEmpty, "the pull didn't use the proxy")

        let before = try requests("/archive/").count
        try await cluster.slipway("patch", "cluster", name).expect(0)
        try check(try requests("/archive/").count > before, "the preview of patch didn't use the proxy")

        try await cluster.kubectl("logs", "pulled")
        try await mock.on(.w1, ". /etc/slipway/proxy.env; curl --silent --insecure --max-time 20 https://10.96.0.1/healthz")
        try await cluster.expectHealthy(controlPlane: [.cp1], workers: [.w1])
        let others = try requests().filter { !$0.contains(" http://\(Self.outside):") }
        try check(others.isEmpty, "the proxy also got:\n\(others.joined(separator: "\n"))")

        for spec in [direct, proxied] {
            try spec.write(toFile: cluster.specFile, atomically: true, encoding: .utf8)
            try await cluster.update()
            try check(try await containerdHasProxy() == (spec == proxied), "containerd didn't follow the spec")
        }
        try await cluster.expectNothingToDo()
        try await cluster.slipway("delete", "cluster", name, "--yes", "--delete-backups").expect(0)
        try await mock.on(.w1, "dpkg --purge socat")
        try await found.expectUnchanged(mock.hosts)
    }

    /// Writes the servers' files, and moves a package that nodes need from `w1` to an archive on the router.
    private func prepareServers(in folder: String, _ mock: HostsMock) async throws {
        let files = FileManager.default
        try files.createDirectory(atPath: "\(folder)/www/archive", withIntermediateDirectories: true)
        try files.createSymbolicLink(atPath: "\(folder)/www/mirror", withDestinationPath: mock.harness.mirror)
        try await mock.offer("socat", to: .w1)
        for name in ["Packages", "socat.deb"] {
            let content = Data(base64Encoded: try await mock.on(.w1, "base64 -w 0 /srv/archive/\(name)"))
            try unwrap(content, "\(name) is unreadable").write(to: URL(filePath: "\(folder)/www/archive/\(name)"))
        }
        try await mock.on(
            .w1, "dpkg --purge socat; echo 'deb [trusted=yes] http://\(Self.outside):8080/archive ./' >/etc/apt/sources.list")
        try "Listen \(Self.proxy)\nPort 3128\nTimeout 600\nLogFile \"\(folder)/proxy.log\"\nLogLevel Connect\n"
            .write(toFile: "\(folder)/tinyproxy.conf", atomically: true, encoding: .utf8)
        try "version: 0.1\nstorage: {filesystem: {rootdirectory: \(folder)}}\nhttp: {addr: ':5000', secret: none}\n"
            .write(toFile: "\(folder)/registry.yml", atomically: true, encoding: .utf8)
    }

    /// Runs the commands on the router while `body` runs.
    private func running(_ commands: [[String]], _ mock: HostsMock, _ body: () async throws -> Void) async throws {
        guard let command = commands.first else { return try await body() }
        _ = try await mock.run(at: .router, command[0], Array(command.dropFirst())) { program in
            try await running(Array(commands.dropFirst()), mock, body)
            program.send(SIGTERM)
        }
    }
}
