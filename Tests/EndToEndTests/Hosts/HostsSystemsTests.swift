import ClusterModel
import Foundation
import TestTiers
import Testing

/// Hosts that differ from the local image: with firewalld, with the parts of Ubuntu Server that Debian also packages, or with less.
@Suite("HostsSystemsTests", .tier(.long), .serialized, .harness("hosts-systems"), .needsMachines)
struct HostsSystemsTests {
    private static let workers: [HostsMock.Host] = [.w2, .w3]

    @Test("pods reach each other behind firewalld and beside networkd, also after both were reloaded")
    func podsConnectWithFirewalldAndNetworkd() async throws {
        try await withHarness { harness in
            try await HostsMock.with(harness, hosts: [.cp1] + Self.workers) { mock in
                let cluster = HostsCluster(mock: mock)
                try await HostsFirewalls(mock: mock).enableFirewalld(on: .w3)
                try await addPartsOfUbuntu(to: .w2, in: mock)
                try cluster.writeSpec(controlPlane: [.cp1], workers: Self.workers, controlPlaneCount: 1)
                try await followAdvice(cluster)
                // A reload lists the same rules in another order.
                try await mock.on(.w3, "firewall-cmd --reload")
                let found = try await HostsBaseline(mock)

                let printed = try await cluster.slipway("create", "cluster", cluster.name, "-f", cluster.specFile, "--yes").expect(0).errors
                #expect(printed.contains("each reload of firewalld"))
                let traffic = HostsTraffic(cluster: cluster, replicas: 2)
                try await traffic.deploy()
                try await traffic.expectPodsReachEachOther(on: .w2, .w3)
                let nameServers = try await mock.on(.w2, "grep ^nameserver /run/slipway/resolv.conf")
                #expect(nameServers == "nameserver 10.77.2.1")

                try await mock.on(.w3, "firewall-cmd --reload")
                try await mock.on(.w2, "systemctl restart systemd-networkd.service")
                _ = try await until(within: .seconds(120), "the tunnel drops foreign packets again") { () async throws -> Bool? in
                    let rules = try await mock.on(.w3, "iptables-save -t mangle")
                    return rules.contains("-A SLIPWAY-TUNNEL -j DROP") ? true : nil
                }
                try await traffic.expectPodsReachEachOther(on: .w2, .w3)
                try await cluster.expectHealthy(controlPlane: [.cp1], workers: Self.workers)

                try await cluster.slipway("delete", "cluster", cluster.name, "--yes").expect(0)
                try await found.expectUnchanged(mock.hosts)
            }
        }
    }

    @Test("a minimal Debian gets what its pods need, and trusts public registries")
    func minimalDebianBecomesAWorkingNode() async throws {
        try await withHarness { harness in
            try await HostsMock.with(harness, hosts: [.cp1] + Self.workers, minimal: .w3) { mock in
                let cluster = HostsCluster(mock: mock)
                let countAuthorities = "cat /etc/ssl/certs/*.crt 2>/dev/null | grep -c BEGIN || true"
                #expect(try await mock.on(.w3, countAuthorities) == "0")
                try cluster.writeSpec(controlPlane: [.cp1], workers: Self.workers, controlPlaneCount: 1)
                try await cluster.slipway("apply", "-f", cluster.specFile, "--yes").expect(0)
                #expect(Int(try await mock.on(.w3, countAuthorities)) ?? 0 > 100)

                let traffic = HostsTraffic(cluster: cluster, replicas: 2)
                try await traffic.deploy()
                try await traffic.expectPodsReachEachOther(on: .w2, .w3)
                try await cluster.expectHealthy(controlPlane: [.cp1], workers: Self.workers)
                try await cluster.slipway("delete", "cluster", cluster.name, "--yes").expect(0)
            }
        }
    }

    /// Checks that one validation reports everything that firewalld blocks, then runs the suggested commands.
    private func followAdvice(_ cluster: HostsCluster) async throws {
        let report = try await cluster.refusal()
        let links = try report.expectErrors(of: "firewall", at: .w3)
        let ports = try report.expectErrors(of: "reach", at: .w3)
        #expect(links.map(\.cause) == ["firewalld would drop the packets of pods"])
        for finding in links + ports {
            let line = try unwrap(finding.remedy.text.firstMatch(of: /for how in .+/), "nothing to paste is in: \(finding.remedy.text)")
                .output
            try await cluster.mock.on(.w3, String(line))
        }
        try await cluster.slipway("validate", "hosts", "-f", cluster.specFile).expect(0)
    }

    /// Makes the host resemble Ubuntu: networkd manages the interface and keeps its address, `/etc/resolv.conf` points to resolved's stub,
    /// and awk is gawk.
    private func addPartsOfUbuntu(to host: HostsMock.Host, in mock: HostsMock) async throws {
        try await mock.unpack(["systemd-resolved", "gawk", "libmpfr6", "libsigsegv2", "libreadline8"], on: host)
        try await mock.on(
            host,
            """
            ln -sfT /usr/bin/gawk /etc/alternatives/awk
            router=$(ip -4 route show default | awk '{ print $3 }')
            printf '%s\\n' '[Match]' Name=eth0 '[Network]' KeepConfiguration=static "DNS=$router" \
                LLMNR=no LinkLocalAddressing=no IPv6AcceptRA=no >/etc/systemd/network/10-netplan-eth0.network
            systemd-sysusers
            systemctl try-reload-or-restart dbus.service
            systemctl unmask systemd-networkd.service
            ln -sfT ../run/systemd/resolve/stub-resolv.conf /etc/resolv.conf
            systemctl start systemd-networkd.service systemd-resolved.service
            /lib/systemd/systemd-networkd-wait-online --interface=eth0 --timeout=90
            until grep -q "^nameserver $router" /run/systemd/resolve/resolv.conf; do sleep 0.2; done
            grep -q '^nameserver 127.0.0.53' /etc/resolv.conf
            """)
    }
}
