import ClusterModel
import Foundation
import TestSupport
import Testing

@testable import HostsCloud

@Suite struct HostRulesTests {
    /// - Parameter lines: Lines to put before those of a healthy host, so that they win for facts with a single value.
    private func rules(
        _ lines: String = "", role: MachineRole = .controlPlane, processor: String = "x86_64", host: HostSpec = Sample.host(1),
        inventory: HostInventory = HostInventory()
    ) throws -> HostRules {
        let output = lines + "\n" + Sample.inspection(of: Sample.address(1), time: 1001)
        let facts = HostInspection(output, survey: try HostSurvey("processor \(processor)"), asked: 1000...1010)
        return HostRules(host: host, role: role, inventory: inventory, facts: facts, architecture: .amd64)
    }

    private func found(_ rules: HostRules) -> [String] { rules.findings.map { "\($0.severity.rawValue) \($0.check)" } }

    @Test func newestUbuntuIsSupported() throws { #expect(found(try rules("release ubuntu 26.04")) == []) }

    /// Returns the lines for a separate /opt, which several folders share.
    private static func opt(_ facts: String) -> String {
        ["", "/bin", "/libexec"].map { "folder /opt/slipway\($0) \(facts) /opt" }.joined(separator: "\n")
    }

    private static let faults: [(String, String, String)] = [
        ("systemd 246", "error system", "systemd 247"),
        ("release fedora 41\nsystem Fedora 41", "warning system", "Fedora 41"),
        ("selinux", "warning system", "SELinux"),
        ("foreign k3s.service runs", "error owner", "k3s.service runs"),
        ("port tcp 2379 etcd\nport tcp 2379 etcd", "error ports", "TCP port 2379 is in use by etcd"),
        ("port udp 8472 ", "error ports", "UDP port 8472 is in use by the kernel"),
        ("route 10.244.3.0/24", "error ranges", "10.244.3.0/24"),
        ("route 10.96.0.7", "error ranges", "10.96.0.7/32"),
        ("time 1071", "error clock", "61 seconds ahead"),
        ("time 939", "error clock", "61 seconds behind"),
        ("firewall firewalld", "error firewall", "firewalld"),
        ("firewalld-stopped", "warning firewall", "starts at the next boot"),
        ("firewalld-forgets", "warning firewall", "after its next reload"),
        ("firewalld-flushes", "warning firewall", "each reload of firewalld"),
        ("version etcd 3.3.25", "error packages", "etcd 3.3.25"),
        ("version containerd v2.1.3", "error packages", "needs version 1"),
        ("firewall nftables inet filter", "error firewall", "the table inet filter"),
        ("unreadable-table filter", "error firewall", "the table ip filter"),
        ("old-chain SLIPWAY-PORTS", "error owner", "rules of an earlier cluster"),
        ("flushes", "warning firewall", "each reload of nftables"),
        ("resolver /etc/resolv.conf", "warning system", "loopback"),
        ("cgroup memory", "error system", "cgroup controllers that are off: memory"),
        ("module vxlan", "error modules", "vxlan"),
        ("module wireguard", "error modules", "wireguard"),
        ("missing conntrack conntrack", "warning packages", "will install conntrack"),
        ("missing etcd etcd-server", "error packages", "system's own etcd"),
        ("cpus 1", "error size", "1 processors"),
        ("memory 1699", "error size", "1699 MiB"),
        ("folder /var/lib/containerd \(10239 << 20) ext4 rw /", "error size", "10239 MiB"),
        ("folder /var/lib/containerd 18000000000 overlay rw /", "error system", "on overlay"),
        (opt("\(1023 << 20) xfs rw"), "error size", "1023 MiB free in /opt/slipway"),
        (opt("5000000000 xfs rw,nosuid,noexec"), "error system", "/opt is mounted with noexec"),
        ("folder /var/lib/kubelet 5000000000 ext4 rw,noexec /var", "warning system", "emptyDir"),
        ("folder /etc/systemd/system 5000000000 ext4 ro,relatime /etc/systemd", "error system", "/etc/systemd is mounted read-only"),
        ("folder /tmp 0 tmpfs rw /tmp", "error size", "0 MiB free in /tmp"),
        ("folder /var/lib/etcd", "warning size", "couldn't be checked"),
        ("no-resolver /etc/resolv.conf", "warning system", "no name server"),
    ]

    @Test func eachProblemYieldsOneFinding() throws {
        for (lines, expected, words) in Self.faults {
            let checked = try rules(lines)
            let cause = checked.findings.first?.cause ?? ""
            #expect(found(checked) == [expected], "\(lines)")
            #expect(cause.contains(words), "\(lines)")
        }
    }

    /// The host read its clock at some point during the request, so the tolerance applies to that whole interval.
    @Test(arguments: ["", "systemd 247", "time 1070", "time 940", "route 0.0.0.0/1", "port tcp 8472 x", "port tcp 6443 slipway-probe"])
    func harmlessFactsYieldNoFindings(lines: String) throws {
        let findings = found(try rules(lines))
        #expect(findings == [])
    }

    @Test func hostWithoutNameServerIsRefusedIfTheClusterHasDNS() throws {
        let inventory = try #require(HostInventory(Sample.cluster().spec))
        #expect(found(try rules("no-resolver /etc/resolv.conf", inventory: inventory)) == ["error system"])
    }

    @Test func debianPackageVersionsAreAccepted() throws {
        let findings = found(try rules("version etcd 3.4.23\nversion etcd 3.5.16\nversion containerd 1.6.20~ds1\nversion containerd "))
        #expect(findings == [])
    }

    @Test func workerHasLowerRequirements() throws {
        let findings = found(try rules("cpus 1\nport tcp 2379 etcd", role: .worker))
        #expect(findings == [])
    }

    @Test(arguments: [false, true]) func kernelWithoutQueuesMattersOnlyForNetworkPolicies(enforces: Bool) throws {
        var inventory = HostInventory()
        inventory.enforcesNetworkPolicies = enforces
        #expect(found(try rules("optional-module nft_queue", inventory: inventory)) == (enforces ? ["warning modules"] : []))
        #expect(found(try rules(inventory: inventory)) == [])
    }

    @Test func otherPodNetworkSkipsTunnelChecks() throws {
        var inventory = HostInventory()
        inventory.network.provider = .other
        let findings = found(try rules("module vxlan\nport udp 8472\nfirewall firewalld", inventory: inventory))
        #expect(findings == [])
    }

    @Test(arguments: ["aarch64", "riscv64"]) func differentArchitectureIsAnError(processor: String) throws {
        let findings = found(try rules(processor: processor))
        #expect(findings == ["error system"])
    }

    @Test func missingPackageWithoutAptIsAnError() throws {
        let output = Sample.inspection(of: Sample.address(1), time: 0).replacing("program apt-get", with: "missing conntrack conntrack")
        let facts = HostInspection(output, survey: try HostSurvey("processor x86_64"), asked: 0...1)
        let checked = HostRules(host: Sample.host(1), role: .worker, inventory: HostInventory(), facts: facts, architecture: nil)
        #expect(found(checked) == ["error packages"])
    }

    @Test func exactlyOneAddressMustQualify() throws {
        let behindNAT = try rules(host: Sample.host(9))
        #expect(found(behindNAT) == ["error address"])
        var inventory = HostInventory()
        inventory.settings.network = Fixtures.cidr("198.51.100.0/24")
        let one = try rules("address 198.51.100.1 eth1", inventory: inventory)
        #expect(one.clusterAddress == Fixtures.address("198.51.100.1"))
        let lines = "address 198.51.100.1 eth1\naddress 198.51.100.2 eth2"
        let two = try rules(lines, inventory: inventory)
        #expect(found(two) == ["error address"])
        var host = Sample.host(1)
        host.clusterAddress = Fixtures.address("198.51.100.2")
        let named = try rules(lines, host: host, inventory: inventory)
        #expect(named.clusterAddress == host.clusterAddress)
    }
}
