import ClusterModel
import Templates

/// Tests that control plane hosts hear each other's VRRP (`templates/host/vrrp-probe.pl`). One that doesn't takes the floating address
/// although another host holds it.
struct VRRPProbe: Sendable {
    /// The probe waits this many seconds only if a host isn't heard.
    private static let seconds = 10

    let peers: [ReachProbe.Peer]

    func script(for own: ReachProbe.Peer) -> String {
        let program = "$0 = '\(ReachProbe.name)';\n" + HostTemplates.vrrpProbeScript
        let others = peers.filter { $0.address != own.address }.map { "\($0.address)" }.joined(separator: " ")
        return "perl -e \(program.shellQuoted) \(own.address) \(Self.seconds) \(others)\n" + Firewalld.zoneScript(of: own.address)
    }

    /// Returns an error for each host that misses another. A host on which the probe didn't run proves nothing.
    /// - Parameter outputs: the output of each peer's script, in the order of `peers`.
    func findings(_ outputs: [String]) -> [(host: HostSpec, finding: HostReport.Finding)] {
        let senders = zip(peers, outputs).filter { HostLines($0.1).first("sent") != nil }
        var found: [(host: HostSpec, finding: HostReport.Finding)] = []
        for (peer, output) in senders {
            let heard = HostLines(output).all("heard")
            let missed: [IPv4Address] = senders.map { $0.0.address }.filter { $0 != peer.address && !heard.contains("\($0)") }
            guard !missed.isEmpty else { continue }
            let sources: [IPv4CIDR] = missed.compactMap(ReachProbe.network).uniqued()
            let example: String =
                Firewalld.zone(in: output).map { Firewalld.command(zone: $0, ["--add-protocol=vrrp"]) }
                ?? sources.map { "ufw allow from \($0) to 224.0.0.18" }.joined(separator: " && ")
            let names = missed.map { "\($0)" }.joined(separator: ", ")
            let finding = HostReport.Finding(
                .error, "reach", "VRRP from \(names) does not arrive, so several hosts would hold the floating address",
                remedy: "use apiAddress instead if the LAN has no multicast; otherwise let VRRP (IP protocol 112, to 224.0.0.18) "
                    + "through every firewall on the way, for example: \(example)")
            found.append((host: peer.host, finding: finding))
        }
        return found
    }
}
