import ClusterModel
import Templates

/// Has new hosts and the cluster's other hosts try each other on the ports that they need (`host-probe.pl`).
struct ReachProbe: Sendable {
    /// What its process is called on a host.
    static let name = "slipway-probe"
    /// How long a way may take to work. It is only waited out where one does not.
    static let seconds = 6

    struct Peer: Sendable {
        var host: HostSpec
        var address: IPv4Address
        var role: MachineRole
        /// Kubernetes has the ports of the others. Their tunnel is closed to strangers, so it is only tried from their side.
        var isNew: Bool
    }

    let peers: [Peer]
    /// Nil where Slipway does not connect pods.
    let tunnel: TunnelSpec?

    /// `KIND:PORT`
    private func ways(from one: Peer, to other: Peer) -> [String] {
        guard one.address != other.address, other.isNew else { return [] }
        return HostRules.ports(of: other.role, askedBy: one.role).map { "tcp:\($0)" }
            + (tunnel.map { ["udp:\($0.port)", "large:\($0.port)"] } ?? [])
    }

    /// - Parameter listening: the TCP ports of the hosts that are not new, by their addresses. A service that is down cannot be tried.
    func script(for own: Peer, listening: [IPv4Address: Set<Int>]) -> String {
        var orders = peers.flatMap { other in
            ways(from: own, to: other).map { "try:\(other.address):\($0)" }
                + ways(from: other, to: own).map { "expect:\(other.address):\($0)" }
        }
        if own.isNew {
            orders += HostRules.ports(of: own.role, askedBy: .controlPlane).map { "listen:tcp:\($0)" }
            orders += tunnel.map { ["listen:udp:\($0.port)"] } ?? []
            for other in peers where !other.isNew {
                let ports = HostRules.ports(of: other.role, askedBy: own.role).filter { listening[other.address]?.contains($0) == true }
                orders += ports.map { "try:\(other.address):tcp:\($0)" }
            }
        }
        // A packet of the tunnel without its headers of IP and UDP.
        let large = (tunnel?.mtu ?? 0) + TunnelSpec.overhead - 28
        let program = "$0 = '\(Self.name)';\n" + HostTemplates.probeScript
        return "perl -e \(program.shellQuoted) \(own.address) \(Self.seconds) \(large) \(orders.joined(separator: " "))"
    }

    /// What is wrong, by the address of the host that could not be reached.
    /// - Parameter outputs: of each host's script and of `Firewalld.zoneScript`, by its address.
    func findings(_ outputs: [IPv4Address: String]) -> [IPv4Address: [HostReport.Finding]] {
        var failed: [IPv4Address: [Way: [IPv4Address]]] = [:]
        for (source, output) in outputs {
            let lines = Set(output.split(separator: "\n"))
            for words in lines.map({ $0.split(separator: " ") }) where words.count == 3 {
                guard let target = IPv4Address(words[0]), let port = Int(words[2]) else { continue }
                // Where no packet arrives, the size is not the reason.
                if words[1] == "large", lines.contains("\(target) udp \(port)") { continue }
                failed[target, default: [:]][Way(kind: String(words[1]), port: port), default: []].append(source)
            }
        }
        var found: [IPv4Address: [HostReport.Finding]] = [:]
        for (target, ways) in failed {
            let zone = Firewalld.zone(in: outputs[target] ?? "")
            let ordered = ways.sorted { ($0.key.port, $0.key.kind) < ($1.key.port, $1.key.kind) }
            found[target] = ordered.map { finding($0.key, from: $0.value.sorted(), zone: zone) }
        }
        return found
    }

    private struct Way: Hashable {
        var kind: String
        var port: Int
    }

    /// - Parameter zone: of firewalld, on the host that was not reached; nil where that does not run.
    private func finding(_ way: Way, from sources: [IPv4Address], zone: String?) -> HostReport.Finding {
        let names = sources.prefix(3).map { "\($0)" }.joined(separator: ", ") + (sources.count > 3 ? " and \(sources.count - 3) more" : "")
        guard way.kind != "large" else {
            let mtu = tunnel?.mtu ?? 0
            return HostReport.Finding(
                .error, "reach", "packets of \(mtu + TunnelSpec.overhead) bytes from \(names) do not arrive whole",
                remedy:
                    "take the smallest MTU on the way less \(TunnelSpec.overhead), for example: spec.cloud.hosts.tunnel.mtu: \(mtu - 100)")
        }
        let networks: [IPv4CIDR] = Set(sources.compactMap(Self.network)).sorted { $0.base < $1.base }
        let example: String
        if let zone {
            example = Firewalld.opening(way.kind, port: way.port, to: networks, zone: zone)
        } else {
            example = networks.map { "ufw allow proto \(way.kind) from \($0) to any port \(way.port)" }.joined(separator: " && ")
        }
        return HostReport.Finding(
            .error, "reach", "\(way.kind.uppercased()) port \(way.port) does not answer \(names)",
            remedy: "open it to the cluster's hosts in every firewall on the way, for example: \(example)")
    }

    /// An example of a range with room for the hosts that come later.
    private static func network(of address: IPv4Address) -> IPv4CIDR? {
        IPv4CIDR(base: IPv4Address(rawValue: address.rawValue & IPv4CIDR.mask(24)), prefix: 24)
    }
}
