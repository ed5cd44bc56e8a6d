import ClusterModel
import Foundation
import Templates
import TestSupport
import Testing

@testable import HostsCloud

@Suite struct ReachProbeTests {
    private func peer(_ number: Int, _ role: MachineRole, isNew: Bool) -> ReachProbe.Peer {
        ReachProbe.Peer(host: Sample.host(number), address: Sample.address(number), role: role, isNew: isNew)
    }

    private func orders(_ script: String) -> Set<String> {
        let words = script.split(separator: " ").map { String($0) }.reversed()
        return Set(words.prefix { $0.contains(":") })
    }

    @Test(arguments: [2, 12]) func newHostProbesMemberOnlyAtAddressThatItStillHas(_ current: Int) async throws {
        let harness = try await HostsHarness.withTwoHosts()
        harness.hosts.change(2) { $0.survey = "address \(Sample.address(current)) static\n" }
        let grown = Sample.cluster(controlPlane: [1, 3])
        _ = try await harness.cloud(towards: grown).check(grown)
        let script = harness.hosts.host(3).probeScript
        #expect(script.contains("expect:192.0.2.1:"))
        #expect(script.contains(":192.0.2.2:") == (current == 2))
    }

    @Test func membersProbeNewHostAndNewHostProbesAPI() {
        let (member, new) = (peer(1, .controlPlane, isNew: false), peer(2, .worker, isNew: true))
        let probe = ReachProbe(peers: [member, new], tunnel: TunnelSpec())
        let ofMember: Set<String> = ["try:192.0.2.2:tcp:10250", "try:192.0.2.2:udp:8472", "try:192.0.2.2:large:8472"]
        #expect(orders(probe.script(for: member, listening: [member.address: [6443]])) == ofMember)
        let ofNew: Set<String> = [
            "expect:192.0.2.1:tcp:10250", "expect:192.0.2.1:udp:8472", "expect:192.0.2.1:large:8472", "listen:tcp:10250",
            "listen:udp:8472", "try:192.0.2.1:tcp:6443",
        ]
        #expect(orders(probe.script(for: new, listening: [member.address: [6443]])) == ofNew)
    }

    @Test func measuringPacketsDoNotEndTheListener() async throws {
        let port = try ReservedPort().number
        let client = """
            $socket = IO::Socket::INET->new(PeerAddr => "127.0.0.1", PeerPort => \(port), Proto => "udp");
            sub ask {
                for (1 .. 60) {
                    send($socket, $_[0], 0);
                    return $answer if IO::Select->new($socket)->can_read(60) && defined recv($socket, $answer, 9, 0);
                    sleep 1;
                }
            }
            print ask("ss"), " ", ask("u");
            """
        let listener = "perl -e \(HostTemplates.probeScript.shellQuoted) 127.0.0.1 120 1472 listen:udp:\(port) expect:127.0.0.1:udp:\(port)"
        #expect(try await shell("\(listener) & perl -MIO::Socket::INET -MIO::Select -e \(client.shellQuoted); wait") == "s2 u1")
    }

    @Test func workersDoNotProbeEachOtherWithoutTunnel() {
        let peers = [peer(1, .worker, isNew: true), peer(2, .worker, isNew: true)]
        let script = ReachProbe(peers: peers, tunnel: nil).script(for: peers[0], listening: [:])
        #expect(orders(script) == ["listen:tcp:10250"])
    }

    @Test func findingsAreAttributedToUnreachableHost() {
        let outputs = [
            Sample.address(1): "192.0.2.3 udp 8472\n192.0.2.3 large 8472\n192.0.2.3 tcp 6443\nnoise\n",
            Sample.address(2): "192.0.2.3 tcp 6443\n192.0.2.4 large 8472\n",
        ]
        let causes = ReachProbe(peers: [], tunnel: TunnelSpec()).findings(outputs).mapValues { $0.map(\.cause) }
        let expected: [IPv4Address: [String]] = [
            Sample.address(3): ["TCP port 6443 does not answer 192.0.2.1, 192.0.2.2", "UDP port 8472 does not answer 192.0.2.1"],
            Sample.address(4): ["packets of 1500 bytes from 192.0.2.2 do not arrive whole"],
        ]
        #expect(causes == expected)
    }

    @Test func remedyMatchesHostFirewallAndCoversEachNetwork() {
        let lines = "192.0.2.3 udp 8472\n192.0.2.4 udp 8472\n"
        let outputs: [IPv4Address: String] = [
            Sample.address(1): lines, Sample.address(2): lines, Fixtures.address("10.0.7.1"): lines, Sample.address(3): "zone work\n",
            Sample.address(4): "zone a;b\n",
        ]
        let found = ReachProbe(peers: [], tunnel: TunnelSpec()).findings(outputs)
        let firewalld: String = found[Sample.address(3)]?.first?.remedy.text ?? ""
        let other: String = found[Sample.address(4)]?.first?.remedy.text ?? ""
        #expect(firewalld.contains("firewall-cmd $how --zone=work "))
        for network in ["192.0.2.1/32", "192.0.2.2/32", "10.0.7.0/24"] {
            let rules = firewalld.components(separatedBy: "source address=\(network) port port=8472 protocol=udp accept").count - 1
            #expect(rules == 1)
            #expect(other.contains("ufw allow proto udp from \(network) to any port 8472"))
        }
    }

    /// This tests only TCP, because a UDP port can't be reserved.
    @Test func probeScriptReportsOnlyFailedConnections() async throws {
        let (served, closed) = (try ReservedPort(), try ReservedPort())
        let perl = "perl -e \(HostTemplates.probeScript.shellQuoted)"
        let output = try await shell(
            """
            \(perl) 127.0.0.1 30 1472 listen:tcp:\(served.number) expect:127.0.0.2:tcp:\(served.number) &
            \(perl) 127.0.0.2 30 1472 try:127.0.0.1:tcp:\(served.number)
            wait
            \(perl) 127.0.0.2 1 1472 try:127.0.0.1:tcp:\(closed.number)
            """)
        #expect(output == "127.0.0.1 tcp \(closed.number)\n")
        withExtendedLifetime(served) {}
    }
}
