import ClusterModel
import Foundation
import Glibc
import TestSupport
import TestTiers
import Testing

/// The main scenario on existing hosts: behind a jump host, on two networks, with sudo and a firewall.
@Suite("HostsClusterTests", .tier(.sampled), .serialized, .harness("hosts"), .needsMachines)
struct HostsClusterTests {
    /// The daily run has one control plane host, because `AWSClusterTests` creates three nodes at once.
    private static let controlPlane: [HostsMock.Host] = TestDepth.isLong ? HostsMock.Host.controlPlane : [.cp1]

    @Test("hosts are checked and claimed, one is released without a failed request, and all end up unchanged")
    func clusterLifecycleLeavesHostsUnchanged() async throws {
        try await withHarness { harness in
            try await HostsMock.with(harness) { mock in
                let cluster = HostsCluster(mock: mock)
                let found = try await HostsBaseline(mock)
                try await expectFaultsReported(cluster)
                try await found.expectUnchanged(mock.hosts)

                try await createWithAKill(cluster)
                let machine = try await expectClaimedInOrder(cluster)
                try await found.expectUnchanged([.w3])
                try await cluster.expectNothingToDo()
                try await expectOthersRefused(cluster)

                let user = try await cluster.slipway("ssh", cluster.name, machine, "--", "id", "-u").expect(0).output
                try check(user.trimmingCharacters(in: .whitespacesAndNewlines) == "0", "ssh runs commands as user \(user)")

                let traffic = HostsTraffic(cluster: cluster, replicas: TestDepth.isLong ? 4 : 2)
                try await traffic.deploy()
                try await traffic.expectPodsReachEachOther(on: .w1, .w2)
                try await expectTunnelDropsForeignPackets(mock)
                try await OpenPorts(mock: mock, client: .w3).expect([OpenPorts.ssh, OpenPorts.api], at: HostsMock.Host.cp1.address)
                try await expectPodNetworkWatched(cluster, at: machine)
                try await expectOwnUnitsRepaired(cluster)
                try await cluster.slipway("validate", "cluster", cluster.name, "--wait", "2m").expect(0)
                // The kernel's WireGuard does this, and the release has to undo it.
                try await mock.on(.w1, "sysctl -qw net.ipv4.conf.all.send_redirects=0")

                try writeSpec(of: cluster, workers: [.w2, .w3])
                try await traffic.expectNoFailure(through: .w2) { _ = try await cluster.update().expect(0) }
                try await cluster.expectHealthy(controlPlane: Self.controlPlane, workers: [.w2, .w3])
                try await found.expectUnchanged([.w1])

                try await cluster.slipway("delete", "cluster", cluster.name, "--yes").expect(0)
                try await found.expectUnchanged(mock.hosts)
            }
        }
    }

    @Test("the control plane grows from one host to three while the API keeps answering", .tier(.long))
    func controlPlaneGrows() async throws {
        try await withHarness { harness in
            try await HostsMock.with(harness, hosts: HostsMock.Host.controlPlane + [.w1]) { mock in
                let cluster = HostsCluster(mock: mock)
                try cluster.writeSpec(controlPlane: [.cp1], workers: [.w1], count: 1, controlPlaneCount: 1)
                try await cluster.slipway("create", "cluster", cluster.name, "-f", cluster.specFile, "--yes").expect(0)
                try await cluster.expectControlPlaneGrows(workers: [.w1], spares: [])
                try await cluster.slipway("delete", "cluster", cluster.name, "--yes").expect(0)
            }
        }
    }

    @Test("the host is left unchanged")
    func hostIsLeftUnchanged() async throws {
        try await withHarness { harness in
            let differences = try await harness.hostDifferences()
            try check(differences.isEmpty, "the host has changed:\n\(differences.joined(separator: "\n"))")
        }
    }

    private func writeSpec(of cluster: HostsCluster, workers: [HostsMock.Host], unpinned: HostsMock.Host? = nil) throws {
        let hosts = Self.controlPlane
        try cluster.writeSpec(controlPlane: hosts, workers: workers, controlPlaneCount: hosts.count, unpinned: unpinned)
    }

    /// Checks that `validate hosts` reports each injected fault. Leaves a valid spec behind.
    private func expectFaultsReported(_ cluster: HostsCluster) async throws {
        let mock = cluster.mock
        try writeSpec(of: cluster, workers: [.w1, .w2, .w3], unpinned: .w3)
        let remedies = try await cluster.expectFinding("login", at: .w3).map(\.remedy.text)
        let line = "hostKey: \"\(try mock.fingerprint(.w3))\""
        try check(remedies.contains { $0.contains(line) }, "no remedy has the line to paste: \(remedies)")

        try writeSpec(of: cluster, workers: [.w1, .w2, .w3])
        let wrong = "\(cluster.harness.folder)/wrong-password"
        try Data("not the password\n".utf8).write(to: URL(filePath: wrong))
        try FileManager.default.setAttributes([.posixPermissions: 0o600], ofItemAtPath: wrong)
        try await cluster.expectFinding("sudo", at: .w2, passwordFile: wrong)

        // Block the port on the router, where no rule of Slipway's can open it.
        let rule = ["FORWARD", "-d", HostsMock.Host.w2.address, "-p", "udp", "--dport", "8472", "-j", "DROP"]
        try await mock.run(at: .router, "iptables", ["-I"] + rule).expect(0)
        try await cluster.expectFinding("reach")
        try await mock.run(at: .router, "iptables", ["-D"] + rule).expect(0)

        // A stopped k3s leaves this bridge behind.
        _ = try await mock.on(.w3, "ip link add cni0 type bridge")
        try await cluster.expectFinding("owner", at: .w3)
        _ = try await mock.on(.w3, "ip link delete cni0")

        // With three control plane hosts, this also tests etcd's ports between them.
        try cluster.writeSpec(workers: [.w1, .w2, .w3])
        try await cluster.slipway("validate", "hosts", "-f", cluster.specFile).expect(0)
        try writeSpec(of: cluster, workers: [.w1, .w2, .w3])
    }

    /// - Parameter machine: The machine on `w1`.
    private func expectPodNetworkWatched(_ cluster: HostsCluster, at machine: String) async throws {
        let mock = cluster.mock
        let forwarding = try await mock.on(
            .w1,
            """
            echo net.ipv4.ip_forward=0 >/etc/sysctl.d/99-hardening.conf
            /lib/systemd/systemd-sysctl --prefix=/net/ipv4/ip_forward
            rm /etc/sysctl.d/99-hardening.conf
            cat /proc/sys/net/ipv4/ip_forward
            sysctl -qw net.ipv4.ip_forward=0
            systemctl start slipway-pod-tunnel.service
            cat /proc/sys/net/ipv4/ip_forward
            """)
        try check(forwarding.split(separator: "\n") == ["1", "1"], "IP forwarding is: \(forwarding)")

        let rule = "INPUT -p udp --dport 8472 -j DROP"
        _ = try await mock.on(.w1, "iptables -w -I \(rule)")
        let output = try await cluster.slipway("validate", "cluster", cluster.name).expect(2).output
        _ = try await mock.on(.w1, "iptables -w -D \(rule)")
        try check(output.contains("node/\(machine): no other node reaches its pods"), "validate says: \(output)")
    }

    private func expectOwnUnitsRepaired(_ cluster: HostsCluster) async throws {
        let (timer, script) = ("slipway-pod-tunnel.timer", "/opt/slipway/libexec/slipway-api-proxy")
        _ = try await cluster.mock.on(.w1, "systemctl stop \(timer); echo >>\(script)")
        let output = try await cluster.slipway("validate", "cluster", cluster.name).expect(2).output
        try check(output.contains(timer) && output.contains(script), "validate says: \(output)")
        _ = try await cluster.update().expect(0)
    }

    private func createWithAKill(_ cluster: HostsCluster) async throws {
        let claimed = Moment("a host is claimed") { $0.kind == .stepDone && $0.action == .createMachine }
        let killed = try await cluster.slipway("create", "cluster", cluster.name, "-f", cluster.specFile, "--yes", "-o", "json") { run in
            try await run.reach(claimed)
            run.send(SIGKILL)
        }
        try check(killed.wasKilled, "create ended with \(killed.status):\(killed.outputTail)")
        cluster.harness.countKill(of: "create")
        try await cluster.slipway("create", "cluster", cluster.name, "-f", cluster.specFile, "--yes").expect(0)
        try await cluster.expectHealthy(controlPlane: Self.controlPlane, workers: [.w1, .w2])
    }

    /// - Returns: The machine on `w1`.
    private func expectClaimedInOrder(_ cluster: HostsCluster) async throws -> String {
        let machines = try await cluster.machines().sorted { $0.name < $1.name }
        let pools: [(String, [HostsMock.Host])] = [("control-plane", Self.controlPlane), ("nodes", [.w1, .w2])]
        for (pool, hosts) in pools {
            let addresses = machines.filter { $0.name.hasPrefix("\(cluster.name)-\(pool)-a-") }.compactMap(\.address)
            try check(addresses == hosts.map(\.address), "the machines of \(pool) are on \(addresses)")
        }
        return try unwrap(machines.first { $0.address == HostsMock.Host.w1.address }, "no machine is on w1").name
    }

    /// Checks that a cluster from another store can't claim the same hosts.
    private func expectOthersRefused(_ cluster: HostsCluster) async throws {
        let claimFile = try await cluster.mock.on(.cp1, "cat /etc/slipway/host.json")
        try check(claimFile.contains(cluster.name), "the claim file does not name the cluster:\n\(claimFile)")
        let other = HostsCluster(mock: cluster.mock, name: "rival")
        try writeSpec(of: other, workers: [.w1, .w2])
        let refused = try await other.slipway("create", "cluster", other.name, "-f", other.specFile, "--yes").expect(77)
        try refused.expectErrors(contain: cluster.name)
        let after = try await cluster.mock.on(.cp1, "cat /etc/slipway/host.json")
        try check(after == claimFile, "the claim file has changed:\n\(after)")
    }

    /// Checks that the tunnel drops packets from the router, which isn't in the cluster. The host's own firewall would allow them.
    private func expectTunnelDropsForeignPackets(_ mock: HostsMock) async throws {
        let count = "iptables -w -t mangle -nvxL SLIPWAY-TUNNEL | awk '$3 == \"DROP\" { all += $1 } END { print all + 0 }'"
        // The counters are reset whenever the chain is rewritten.
        _ = try await until(within: .seconds(30), "SLIPWAY-TUNNEL drops a packet of the router") { () async throws -> Bool? in
            let before = Int(try await mock.on(.w1, count)) ?? 0
            try await mock.run(at: .router, "bash", ["-c", "echo hello >/dev/udp/\(HostsMock.Host.w1.address)/8472"]).expect(0)
            let after = Int(try await mock.on(.w1, count)) ?? 0
            return after > before ? true : nil
        }
    }
}
