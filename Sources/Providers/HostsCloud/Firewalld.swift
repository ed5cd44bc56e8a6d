import ClusterModel

/// What Slipway asks of firewalld, and what it tells a host's owner to type. Slipway itself changes none of its settings.
enum Firewalld {
    static let trustingPods: String = command(zone: "trusted", ["--change-interface=cni0", "--change-interface=slipway0"])

    /// Changes the running rules and the stored ones. A reload would drop what the owner has not stored, and all rules of iptables.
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

    /// Where firewalld runs, it prints `zone NAME` for the link with this address.
    static func zoneScript(of address: IPv4Address) -> String {
        """
        if systemctl is-active --quiet firewalld.service; then
            link=$(ip -4 -o address show to \(address)/32 | awk 'NR == 1 { print $2 }')
            echo "zone $(firewall-cmd --get-zone-of-interface="$link" 2>/dev/null || firewall-cmd --get-default-zone)"
        fi
        """
    }

    /// From the output of `zoneScript`. People paste it into a shell, so only a name that firewalld allows counts.
    static func zone(in output: String) -> String? {
        guard let name = HostLines(output).first("zone"), !name.isEmpty else { return nil }
        return name.allSatisfy { $0.isLetter || $0.isNumber || "-_/".contains($0) } ? name : nil
    }
}
