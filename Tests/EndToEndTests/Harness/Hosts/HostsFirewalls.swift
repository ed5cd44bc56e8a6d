/// Firewalls set up by the hosts' owner. They drop all traffic that they don't explicitly allow.
struct HostsFirewalls: Sendable {
    private static let network = "10.77.0.0/16"
    private static let controlPlane = "10.77.1.8/29"
    private static let python = ["python3-minimal", "python3.11-minimal", "libpython3.11-minimal", "libpython3.11-stdlib"]

    let mock: HostsMock

    /// Enables ufw, allowing only SSH.
    func enableUFW(on host: HostsMock.Host) async throws {
        try await mock.unpack(["ufw"] + Self.python, on: host)
        try await mock.on(
            host,
            """
            install -m 640 /usr/share/ufw/iptables/*.rules /usr/share/ufw/ufw.conf /etc/ufw
            ufw default deny incoming
            ufw default deny routed
            ufw allow proto tcp from \(Self.network) to any port 22
            ufw --force enable
            """)
    }

    /// Opens exactly the ports that docs/start/hosts.md lists for a control plane host.
    func openUFW(on host: HostsMock.Host) async throws {
        try await mock.on(
            host,
            """
            ufw allow proto udp from \(Self.network) to any port 8472
            ufw allow proto tcp from \(Self.network) to any port 6443
            ufw allow proto tcp from \(Self.controlPlane) to any port 2379,2380,10250
            """)
    }

    /// Enables firewalld with Debian's defaults, which allow SSH. Root doesn't need polkit.
    func enableFirewalld(on host: HostsMock.Host) async throws {
        let packages: [String] = [
            "firewalld", "python3-firewall", "python3-nftables", "python3-jsonschema", "python3-attr", "python3-pyrsistent",
            "python3-dbus", "python3-gi", "gir1.2-glib-2.0", "libgirepository-1.0-1",
        ]
        try await mock.unpack(packages + Self.python, on: host)
        try await mock.on(
            host,
            """
            systemctl try-reload-or-restart dbus.service
            systemctl enable --now firewalld.service
            until firewall-cmd --state; do sleep 0.5; done
            """)
    }

    /// Loads or replaces a table that opens the ports that docs/start/hosts.md lists for a worker.
    /// - Parameters:
    ///   - both: Extra rules for the `input` and `forward` chains.
    ///   - forward: Extra rules for the `forward` chain only.
    func loadNftables(on host: HostsMock.Host, both: String = "", forward: String = "") async throws {
        try await mock.on(
            host,
            """
            nft -f - <<'RULES'
            table inet own
            delete table inet own
            table inet own {
                chain input {
                    type filter hook input priority filter; policy drop;
                    iif lo accept
                    ct state established,related accept
                    ip saddr \(Self.network) tcp dport 22 accept
                    ip saddr \(Self.network) udp dport 8472 accept
                    ip saddr \(Self.controlPlane) tcp dport 10250 accept
                    \(both)
                }
                chain forward {
                    type filter hook forward priority filter; policy drop;
                    \(both)
                    \(forward)
                }
            }
            RULES
            """)
    }
}
