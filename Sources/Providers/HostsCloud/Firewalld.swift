import ClusterModel

/// Queries for firewalld, and commands to suggest to a host's owner. Slipway never changes firewalld's settings itself.
enum Firewalld {
    static let trustingPods: String = command(zone: "trusted", ["--change-interface=cni0", "--change-interface=slipway0"])

    /// Returns a command that changes both runtime and permanent rules. A reload would drop unsaved rules and all iptables rules.
    static func command(zone: String, _ options: [String]) -> String {
        "for how in '' --permanent; do firewall-cmd $how --zone=\(zone) \(options.joined(separator: " ")); done"
    }

    /// - Parameter kind: `tcp` or `udp`.
    static func opening(_ kind: String, port: Int, to sources: [IPv4CIDR], zone: String) -> String {
        let rules: [String] = sources.map { source in
            "--add-rich-rule='rule family=ipv4 source address=\(source) port port=\(port) protocol=\(kind) accept'"
        }
        return command(zone: zone, rules)
    }

    /// Returns a script that prints `zone NAME` for the link with this address, if firewalld is running.
    static func zoneScript(of address: IPv4Address) -> String {
        """
        if systemctl is-active --quiet firewalld.service; then
            link=$(ip -4 -o address show to \(address)/32 | awk 'NR == 1 { print $2 }')
            echo "zone $(firewall-cmd --get-zone-of-interface="$link" 2>/dev/null || firewall-cmd --get-default-zone)"
        fi
        """
    }

    /// Parses the output of `zoneScript`. Users paste the name into a shell, so only valid zone names are accepted.
    static func zone(in output: String) -> String? {
        guard let name = HostLines(output).first("zone"), !name.isEmpty else { return nil }
        return name.allSatisfy { $0.isLetter || $0.isNumber || "-_/".contains($0) } ? name : nil
    }
}
