import ClusterModel
import Foundation
import Glibc
import HostFiles
import TestSupport
import Testing

@testable import LocalCloud

extension MachineTests {
    /// The test's own network namespace, with a web server and a resolver, stands in for the internet. No traffic leaves this host.
    @Test func machinesHaveEgress() async throws {
        try await FakeInternet.with { outside in
            let before = try await HostSnapshot.settled()
            try await LocalHarness.with(outside: outside.name) { harness in
                let cluster = harness.cluster()
                var spec = Fixtures.cluster().spec
                spec.network.egress = true
                var request = try harness.networkRequest(cluster)
                request.spec = spec
                _ = try await harness.cloud.ensureNetwork(request)
                let machine = try await harness.create(cluster, "a")
                let fetch = "curl --silent --show-error --max-time 60 http://web.outside.test:8080/page"
                #expect(try await harness.ssh(cluster, machine, fetch) == FakeInternet.page)
                let service = "curl --silent --max-time 60 http://10.96.0.7:8080/page || echo refused"
                #expect(try await harness.ssh(cluster, machine, service) == "refused", "a Service's address leads outside")
                // Connect as a pod would, from a range that is not routable outside.
                try await harness.ssh(
                    cluster, machine,
                    """
                    ip address add 10.244.7.2/32 dev lo
                    iptables -t nat -A POSTROUTING -s 10.244.7.0/24 ! -d 10.244.0.0/16 -j MASQUERADE
                    """)
                #expect(try await harness.ssh(cluster, machine, "\(fetch) --interface 10.244.7.2") == FakeInternet.page)
                #expect(try await harness.cloud.observe(cluster).network?.parts == ["egress": "open"])

                // Stopping the uplink's process, as a reboot would, takes the network down until it is brought up again.
                try await Uplink(names: try LocalNames(uid: cluster.uid)).stop()
                #expect(try await harness.cloud.observe(cluster).network?.isUp == false)
                request.spec = nil
                _ = try await harness.cloud.ensureNetwork(request)
                #expect(try await harness.ssh(cluster, machine, fetch) == FakeInternet.page)

                spec.network.egress = false
                request.spec = spec
                _ = try await harness.cloud.ensureNetwork(request)
                let observed = try await harness.cloud.observe(cluster).network
                #expect(observed?.isUp == true && observed?.parts == ["egress": "closed"])
                #expect(try await harness.ssh(cluster, machine, "\(fetch) >/dev/null 2>&1 || echo closed") == "closed")
            }
            try await expectHostUnchanged(since: before)
        }
    }
}

/// A network namespace that runs two servers, using this host's programs.
private struct FakeInternet {
    static let page = "from outside"

    let name: String

    static func with(_ body: (FakeInternet) async throws -> Void) async throws {
        try await withFolder { folder in
            let outside = FakeInternet(name: "slipway-outside-\(getpid())")
            try await outside.open(folder)
            do {
                try await body(outside)
            } catch {
                try? await outside.close()
                throw error
            }
            try await outside.close()
        }
    }

    private var configuration: String { "/etc/netns/\(name)" }

    private func open(_ folder: String) async throws {
        try await Tool.output("ip", ["netns", "add", name], doing: "creating the outside namespace")
        try await Tool.output(
            "ip", ["-n", name, "-batch", "-"],
            input: """
                link set lo up
                address add 198.51.100.7/32 dev lo
                address add 10.96.0.7/32 dev lo

                """, doing: "creating the outside namespace")
        try FileManager.default.createDirectory(atPath: configuration, withIntermediateDirectories: true)
        try Data("nameserver 198.51.100.7\n".utf8).write(to: URL(filePath: "\(configuration)/resolv.conf"))
        try Data(Self.servers.utf8).write(to: URL(filePath: "\(folder)/servers.py"))
        try await Tool.output(
            "sh",
            [
                "-c", "setsid --fork ip netns exec \"$1\" python3 \"$2\" \"$3\" </dev/null >\"$2.log\" 2>&1", "servers", name,
                "\(folder)/servers.py", Self.page,
            ], doing: "starting the servers outside")
        let areUp = try await RunContext.live.poll(every: .milliseconds(50), for: .seconds(300)) {
            try disk.text("\(folder)/servers.py.log")?.contains("serving") == true ? true : nil
        }
        try #require(areUp == true)
    }

    private func close() async throws {
        let inside = try await Tool.output("ip", ["netns", "pids", name], doing: "listing the outside namespace's processes")
        for pid in inside.split(separator: "\n").compactMap({ Int32($0) }) { kill(pid, SIGKILL) }
        try await Tool.output("ip", ["netns", "del", name], doing: "removing the outside namespace")
        try FileManager.default.removeItem(atPath: configuration)
        rmdir("/etc/netns")
    }

    /// A web server with one page, and a resolver that knows one name.
    private static let servers = """
        import http.server, socket, sys, threading

        class Page(http.server.BaseHTTPRequestHandler):
            def do_GET(self):
                self.send_response(200)
                self.end_headers()
                self.wfile.write(sys.argv[1].encode())

        server = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
        server.bind(("198.51.100.7", 53))

        def resolve():
            while True:
                question, sender = server.recvfrom(512)
                end = question.index(0, 12) + 5
                wanted = question[12:end - 4] == b"\\x03web\\x07outside\\x04test\\x00" and question[end - 3] == 1
                answer = b"\\xc0\\x0c\\0\\1\\0\\1\\0\\0\\0\\x3c\\0\\4" + socket.inet_aton("198.51.100.7") if wanted else b""
                flags = b"\\x81\\x80" if wanted or question[end - 3] == 28 else b"\\x81\\x83"
                counts = b"\\0\\1\\0" + bytes([1 if wanted else 0]) + b"\\0\\0\\0\\0"
                server.sendto(question[:2] + flags + counts + question[12:end] + answer, sender)

        threading.Thread(target=resolve, daemon=True).start()
        pages = http.server.ThreadingHTTPServer(("", 8080), Page)
        print("serving", flush=True)
        pages.serve_forever()
        """
}
