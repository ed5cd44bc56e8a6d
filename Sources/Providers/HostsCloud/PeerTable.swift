import Bootstrap
import ClusterModel
import Crypto
import Templates

/// The table of peers on each host, and the units that set up the pod tunnel and the API proxy from it.
struct PeerTable: Sendable {
    private static let folder = "/var/lib/slipway-host"

    private let cluster: ClusterIdentity
    private let inventory: HostInventory
    private let text: String
    /// Digest of everything that is identical on all hosts.
    private let shared: String

    /// - Parameter members: the machines that may receive traffic.
    /// - Parameter keys: their WireGuard keys by machine name, if the tunnel is encrypted.
    init(_ members: [HostInventory.Member], keys: [String: WireGuardKey] = [:], of cluster: ClusterIdentity, inventory: HostInventory) {
        self.cluster = cluster
        self.inventory = inventory
        text = members.sorted { $0.design.podCIDR.base < $1.design.podCIDR.base }.compactMap { member in
            let key = keys[member.design.name].map { " \($0.base64)" } ?? ""
            return member.address.map { "\(member.design.podCIDR) \($0) \(member.design.role.rawValue)\(key)" }
        }.joined(separator: "\n")
        shared = Self.digest([text] + ([Self.kernelSettings] + Self.tunnelFiles + Self.proxyFiles).map(\.text))
    }

    private typealias File = (path: String, mode: String, text: String)

    /// Keeps a restart of systemd-sysctl from cutting off the pods. The dash ignores a setting whose module isn't loaded.
    private static let kernelSettings: File = (
        NodeFootprint.kernelSettings, "644", "net.ipv4.ip_forward = 1\n-net.bridge.bridge-nf-call-iptables = 1"
    )
    private static let tunnelFiles: [File] = [
        ("\(NodePaths.scripts)/slipway-pod-tunnel", "755", HostTemplates.tunnelScript),
        ("\(NodePaths.units)/slipway-pod-tunnel.service", "644", HostTemplates.tunnelUnit),
        ("\(NodePaths.units)/slipway-pod-tunnel.timer", "644", HostTemplates.tunnelTimer),
    ]
    private static let proxyFiles: [File] = [
        ("\(NodePaths.scripts)/slipway-api-proxy", "755", HostTemplates.proxyScript),
        ("\(NodePaths.units)/slipway-api-proxy.service", "644", HostTemplates.proxyUnit),
        ("\(NodePaths.units)/slipway-api-proxy.socket", "644", HostTemplates.proxySocket),
    ]

    private static func digest(_ parts: [String]) -> String { SHA256.hash(data: Array(parts.joined(separator: "\n").utf8)).hexadecimal }

    private func settings(of member: HostInventory.Member) -> String {
        let tunnel = inventory.settings.tunnel
        return """
            PEERS=\(Self.folder)/peers
            ADDRESS=\(member.address.map { "\($0)" } ?? "")
            RANGE=\(member.design.podCIDR)
            POD_CIDR=\(inventory.network.podCIDR)
            TUNNEL_ID=\(Int(cluster.uid.prefix(6), radix: 16) ?? 0)
            TUNNEL_PORT=\(tunnel.port)
            TUNNEL_MTU=\(tunnel.mtu)
            """ + (inventory.usesWireGuard ? "\nTUNNEL_KEY=\(Self.folder)/wireguard.key" : "")
    }

    /// Returns the digest that the host reports once `script(for:)` has completed.
    func digest(for member: HostInventory.Member) -> String {
        Self.digest(
            [shared, settings(of: member)] + (FloatingAddress(on: member, of: cluster, inventory: inventory).map { [$0.script] } ?? []))
    }

    /// Returns a script that updates a host. A running proxy isn't restarted, since it rereads the table when it needs another API server.
    func script(for member: HostInventory.Member) -> String {
        let hasTunnel = inventory.network.connectsPods
        let hasProxy = member.design.role == .worker
        let files: [File] =
            [("\(Self.folder)/peers", "644", text), ("\(Self.folder)/settings", "644", settings(of: member)), Self.kernelSettings]
            + (hasTunnel ? Self.tunnelFiles : []) + (hasProxy ? Self.proxyFiles : [])
        let lasting = (hasTunnel ? ["slipway-pod-tunnel.timer"] : []) + (hasProxy ? ["slipway-api-proxy.socket"] : [])
        // A missing digest means that an earlier run was interrupted, and systemd may not have loaded the units.
        var lines = ["lock_ours", "[ -e \"$kept/digest\" ] || changed=\(NodePaths.units)", "rm -f \"$kept/digest\""]
        lines += files.map { Self.putCommand($0.path, $0.mode, $0.text) }
        lines.append("case $changed in *\(NodePaths.units)*) systemctl daemon-reload ;; esac")
        if !lasting.isEmpty { lines.append("systemctl enable --quiet --no-reload --now \(lasting.shellWords)") }
        if hasTunnel {
            let unit = "slipway-pod-tunnel.service"
            lines.append("systemctl enable --quiet --no-reload \(unit)")
            lines.append("systemctl restart \(unit) || { journalctl --unit \(unit) --lines 5 --output cat >&2; exit 1; }")
        }
        if member.design.role == .controlPlane {
            lines.append(FloatingAddress(on: member, of: cluster, inventory: inventory)?.script ?? FloatingAddress.removalScript)
        }
        lines.append("put \"$kept/digest\" 644 \(digest(for: member))")
        return lines.joined(separator: "\n")
    }
}

extension PeerTable {
    /// Returns the line of a host script that writes a file. The script's `put` adds the final newline.
    static func putCommand(_ path: String, _ mode: String, _ text: String) -> String {
        "put \(path) \(mode) \((text.hasSuffix("\n") ? String(text.dropLast()) : text).shellQuoted)"
    }
}
