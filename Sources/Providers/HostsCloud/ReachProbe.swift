import ClusterModel
import Templates

/// Tests the required ports between new hosts and the cluster's other hosts (`templates/host/probe.pl`).
struct ReachProbe: Sendable {
    /// The probe's process name on a host.
    static let name = "slipway-probe"
    /// Timeout for each connection, in seconds. The probe waits this long only if one fails.
    static let seconds = 6

    struct Peer: Sendable {
        var host: HostSpec
        var address: IPv4Address
        var role: MachineRole
        /// True if the host isn't a member yet. On members, Kubernetes holds the ports and the tunnel rejects unknown hosts, so the tunnel
        /// is tested only from the member's side.
        var isNew: Bool
    }

    let peers: [Peer]
    /// The tunnel settings, or nil if Slipway doesn't provide the pod network.
    let tunnel: TunnelSpec?
    /// Whether the cluster exists, so that the tunnel's MTU can no longer change.
    var isTunnelFixed = false

    /// The size of the IP and UDP headers.
    private static let headers = 28

    /// Returns the connections to test, each as `KIND:PORT`.
    private func connections(from one: Peer, to other: Peer) -> [String] {
        guard one.address != other.address, other.isNew else { return [] }
        return HostRules.ports(of: other.role, askedBy: one.role).map { "tcp:\($0)" }
            + (tunnel.map { ["udp:\($0.port)", "large:\($0.port)"] } ?? [])
    }

    /// - Parameter listening: the open TCP ports of existing hosts, by address. A service that is down, or closed to all but members, can't be tested.
    func script(for own: Peer, listening: [IPv4Address: Set<Int>]) -> String {
        var orders = peers.flatMap { other in
            connections(from: own, to: other).map { "try:\(other.address):\($0)" }
                + connections(from: other, to: own).map { "expect:\(other.address):\($0)" }
        }
        if own.isNew {
            orders += HostRules.ports(of: own.role, askedBy: .controlPlane).map { "listen:tcp:\($0)" }
            orders += tunnel.map { ["listen:udp:\($0.port)"] } ?? []
            for other in peers where !other.isNew {
                let ports = HostRules.ports(of: other.role, askedBy: own.role).filter { listening[other.address]?.contains($0) == true }
                orders += ports.map { "try:\(other.address):tcp:\($0)" }
            }
        }
        // The size of a tunnel packet without its IP and UDP headers.
        let large = (tunnel?.packetSize ?? 0) - Self.headers
        let program = "$0 = '\(Self.name)';\n" + HostTemplates.probeScript
        return "perl -e \(program.shellQuoted) \(own.address) \(Self.seconds) \(large) \(orders.joined(separator: " "))"
    }

    /// Returns the problems, keyed by the address of the host that couldn't be reached.
    /// - Parameter outputs: the output of each host's script and of `Firewalld.zoneScript`, by address.
    func findings(_ outputs: [IPv4Address: String]) -> [IPv4Address: [HostReport.Finding]] {
        var failed: [IPv4Address: [Connection: [IPv4Address]]] = [:]
        for (source, output) in outputs {
            let lines = Set(output.split(separator: "\n"))
            for words in lines.map({ $0.split(separator: " ") }) where words.count == 3 {
                guard let target = IPv4Address(words[0]), let port = Int(words[2]) else { continue }
                // If no packets arrive at all, their size isn't the problem.
                if words[1] == "large", lines.contains("\(target) udp \(port)") { continue }
                failed[target, default: [:]][Connection(kind: String(words[1]), port: port), default: []].append(source)
            }
        }
        // One MTU applies to all hosts, so the narrowest path decides.
        let pathMTU = outputs.values.flatMap { HostLines($0).rows("fits") }.compactMap { $0.last.flatMap { Int($0) } }.min().map {
            $0 + Self.headers
        }
        var found: [IPv4Address: [HostReport.Finding]] = [:]
        for (target, connections) in failed {
            let zone = Firewalld.zone(in: outputs[target] ?? "")
            let ordered = connections.sorted { ($0.key.port, $0.key.kind) < ($1.key.port, $1.key.kind) }
            found[target] = ordered.map { finding($0.key, from: $0.value.sorted(), zone: zone, pathMTU: pathMTU) }
        }
        return found
    }

    private struct Connection: Hashable {
        var kind: String
        var port: Int
    }

    /// - Parameter zone: the firewalld zone of the unreachable host, or nil if firewalld isn't running there.
    private func finding(_ way: Connection, from sources: [IPv4Address], zone: String?, pathMTU: Int?) -> HostReport.Finding {
        let names = TerminalText.listed(sources.map { "\($0)" }, atMost: 3)
        if way.kind == "large", let tunnel {
            let measured = pathMTU.map { "; the path carries \($0)" } ?? ""
            let fitting = pathMTU.map { $0 - tunnel.overhead }.flatMap { TunnelSpec.mtuRange.contains($0) ? $0 : nil }
            let remedy: Advice =
                if isTunnelFixed {
                    "raise the MTU of the links on the way to \(tunnel.packetSize), because an existing cluster's MTU can't change"
                } else if let fitting {
                    "set spec.cloud.hosts.tunnel.mtu: \(fitting)"
                } else {
                    "raise the MTU of the links on the way to at least \(TunnelSpec.mtuRange.lowerBound + tunnel.overhead)"
                }
            return HostReport.Finding(
                .error, "reach", "packets of \(tunnel.packetSize) bytes from \(names) do not arrive whole\(measured)", remedy: remedy)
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

    /// Returns an example range with room for hosts that are added later. The neighbors of a public address are other customers.
    static func network(of address: IPv4Address) -> IPv4CIDR? {
        let prefix = address.isPublic ? 32 : 24
        return IPv4CIDR(base: IPv4Address(rawValue: address.rawValue & IPv4CIDR.mask(prefix)), prefix: prefix)
    }
}
