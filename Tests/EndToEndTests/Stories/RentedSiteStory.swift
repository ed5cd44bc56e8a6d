import Foundation

/// A web site on rented servers, as the internet sees it. `w1` is on their LAN, and isn't part of the cluster.
struct RentedSiteStory {
    private typealias Host = HostsMock.Host

    private static let site = "www.example.com"
    private static let serverIPv6 = "fd77::11"

    private var servers: RentedServers
    private var cluster: HostsCluster { servers.cluster }
    private var mock: HostsMock { servers.mock }
    private var outside: OpenPorts { OpenPorts(mock: mock, client: .w1) }

    init(_ mock: HostsMock) {
        servers = RentedServers(mock, name: "site")
        servers.settings = ""
        servers.extra = "  access: {api: [\(RentedServers.office)]}\n"
    }

    mutating func run() async throws {
        try await expectHostCheckCoversFoldersAndDNS()
        try await servers.create()
        try await mock.on(.w1, "ip6tables -F; ip address add fd77::21/64 dev eth0 nodad")
        try await addIPv6()
        try await expectClosed()
        try await publishSite()
        try await expectClosedAfterReloadAndReboot()
        try await expectOpenWithoutFirewall()
    }

    private func addIPv6() async throws { try await mock.on(.cp1, "ip address add \(Self.serverIPv6)/64 dev eth0 nodad") }

    private func expectHostCheckCoversFoldersAndDNS() async throws {
        try servers.writeSpec()
        try await mock.on(.cp1, "mount -t tmpfs -o noexec,size=4g tmpfs /opt")
        try await mock.on(.cp2, "mount -t tmpfs -o size=64m tmpfs /opt")
        try await mock.on(.cp3, "mv /etc/resolv.conf /etc/resolv.kept")
        try await cluster.slipway("validate", "hosts", "-f", cluster.specFile).expect(2)
            .expect(saying: "/opt is mounted with noexec").expect(saying: "64 MiB free in /opt/slipway")
            .expect(saying: "lists no name server")
        for host in [Host.cp1, .cp2] { try await mock.on(host, "umount /opt") }
        try await mock.on(.cp3, "mv /etc/resolv.kept /etc/resolv.conf")
    }

    private func expectClosed() async throws {
        for address in [Host.cp1.address, Self.serverIPv6] { try await outside.expect([OpenPorts.ssh], at: address) }
        try await OpenPorts(mock: mock, client: .cp2).expect(OpenPorts.all, at: Host.cp1.address)
    }

    // MARK: The site

    private mutating func publishSite() async throws {
        let harness = cluster.harness
        let controller = try await PodImage.ingressController(harness)
        try await cluster.slipway("load", "image", servers.name, controller.archive, "--yes").expect(0)
        let recipe = try String(contentsOf: Manual.root.appending(path: "examples/hosts/ingress.yaml"), encoding: .utf8)
        let file = "\(harness.folder)/ingress.yaml"
        try Data(recipe.replacing(/image: docker.io\S+/, with: "image: slipway.example/ingress:1").utf8).write(to: URL(filePath: file))
        let examples = try Manual.examples("yaml", in: "docs/start/hosts.md", under: "Publish a web site")
        try check(examples.count == 2, "the start page has \(examples.count) examples")
        let fields = examples[0].replacing("spec:\n", with: "")
        servers.extra += fields.replacing("examples/hosts/ingress.yaml", with: file) + "\n"
        try servers.writeSpec()
        try await cluster.update().expect(0)

        let web = TrafficServer(harness: harness, replicas: 2, spreads: false, pool: "control-plane").manifest
        try await cluster.kubectl("apply", "-f", "-", input: web)
        let (key, certificate) = ("\(harness.folder)/web.key", "\(harness.folder)/web.pem")
        let request = "req -x509 -newkey rsa:2048 -nodes -days 2 -subj /CN=\(Self.site) -addext subjectAltName=DNS:\(Self.site)"
        try await harness.run("openssl", request.split(separator: " ").map(String.init) + ["-keyout", key, "-out", certificate]).expect(0)
        try await cluster.kubectl("create", "secret", "tls", "web", "--cert", certificate, "--key", key)
        try await mock.on(.w1, "echo '\(try String(contentsOfFile: certificate, encoding: .utf8))' >/tmp/web.pem")
        try await cluster.kubectl("apply", "-f", "-", input: examples[1])
        try await expectSite(at: Host.controlPlane.map(\.address) + ["[\(Self.serverIPv6)]"])
        try await cluster.kubectl("wait", "ingress/web", "--for", "jsonpath={.status.loadBalancer.ingress[0].hostname}=ingress.invalid")
    }

    private func expectSite(at addresses: [String]) async throws {
        for address in addresses {
            for scheme in ["http", "https"] {
                let command = "curl -fsS --max-time 5 --cacert /tmp/web.pem --connect-to '::\(address):' \(scheme)://\(Self.site)/"
                _ = try await until(within: .seconds(120), "\(address) serves the site over \(scheme)") { () async throws -> Bool? in
                    (try? await mock.on(.w1, command))?.hasPrefix("web-") == true ? true : nil
                }
            }
        }
    }

    // MARK: The firewall

    private func expectClosedAfterReloadAndReboot() async throws {
        // An owner's reload replaces whole tables.
        let rules = "*mangle\\n:INPUT ACCEPT [0:0]\\n-A INPUT -p tcp --dport 9999 -j DROP\\nCOMMIT\\n"
        try await mock.on(.cp1, "for family in iptables ip6tables; do printf '\(rules)' | $family-restore; done")
        _ = try await until(within: .seconds(15), "the ports are closed again") { () async throws -> Bool? in
            try await outside.of(Host.cp1.address) == [OpenPorts.ssh] ? true : nil
        }
        try await expectClosed()
        try await mock.on(.cp1, "iptables -w -t mangle -C INPUT -p tcp --dport 9999 -j DROP")

        try await expectNoWayAround()

        try await mock.cause(.reboot, .cp1)
        try await addIPv6()
        let starts = try await mock.on(
            .cp1,
            """
            systemctl show --value --property=ActiveEnterTimestampMonotonic slipway-firewall
            systemctl show --value --property=InactiveExitTimestampMonotonic etcd
            """
        ).split(separator: "\n").compactMap { Int($0) }
        try check(starts.count == 2 && starts[0] <= starts[1], "the firewall and etcd started at \(starts)")
        try await cluster.expectHealthy(workers: [])
        try await expectClosed()
        try await expectSite(at: [Host.cp1.address])

        try await mock.on(.cp1, "systemctl stop slipway-firewall")
        let report = try await servers.validate().expect(2).expect(saying: "slipway-firewall.service is stopped")
        try await servers.follow(report, "slipway update cluster").expect(0)
    }

    private func expectNoWayAround() async throws {
        try await mock.on(.cp1, "iptables -w -t mangle -I INPUT -j ACCEPT")
        _ = try await until(within: .seconds(15), "Slipway's rule is first again") { () async throws -> Bool? in
            try await outside.of(Host.cp1.address) == [OpenPorts.ssh] ? true : nil
        }
        try await mock.on(.cp1, "iptables -w -t mangle -D INPUT -j ACCEPT")

        // Replies to an unused pod address take the default route, so the router could complete a connection.
        let script = """
            ip address add 10.244.200.5/32 dev lo
            curl -sk --max-time 3 --interface 10.244.200.5 https://\(Host.cp1.address):10250/; echo $?
            ip address del 10.244.200.5/32 dev lo
            """
        let status = try await mock.run(at: .router, "sh", ["-c", script]).output
        try check(status == "28\n", "a connection from a pod's address doesn't time out: \(status)")
        let pod = "/bin/busybox nc -w 3 \(Host.cp1.address) 10250 </dev/null"
        for name in try await cluster.kubectl("get", "pods", "-l", "app=web", "-o", "name").split(separator: "\n") {
            try await cluster.kubectl("exec", String(name), "--", "/bin/busybox", "sh", "-c", pod)
        }
    }

    private mutating func expectOpenWithoutFirewall() async throws {
        servers.settings = "      firewall: false\n"
        try servers.writeSpec()
        try await cluster.update().expect(0).expect(saying: "these ranges have no effect").expect(saying: "the closed ports")
        try await outside.expect(OpenPorts.all, at: Host.cp1.address)
        try await outside.expect([OpenPorts.ssh, OpenPorts.api, 10250], at: Self.serverIPv6)

        try await cluster.slipway("set", "cluster", servers.name, "cloud.hosts.firewall=true", "access.api=[]").expect(0)
        try await cluster.slipway("update", "cluster", servers.name, "--yes").expect(0)
        for address in [Host.cp1.address, Self.serverIPv6] { try await outside.expect([OpenPorts.ssh, OpenPorts.api], at: address) }
        try await cluster.expectHealthy(workers: [])
    }
}
