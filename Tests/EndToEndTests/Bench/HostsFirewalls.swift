/// Firewalls that the owner of the hosts has set up. They drop whatever they don't name.
struct HostsFirewalls: Sendable {
    private static let network = "10.77.0.0/16"
    private static let controlPlane = "10.77.1.8/29"

    let world: HostsWorld

    /// Lets logins in, and nothing else.
    func enableUFW(on host: HostsWorld.Host) async throws {
        try await world.addUFW(to: host)
        try await world.on(
            host,
            """
            ufw default deny incoming
            ufw default deny routed
            ufw allow proto tcp from \(Self.network) to any port 22
            ufw --force enable
            """)
    }

    /// The ports that docs/hosts.md names for a host of the control plane, and no others.
    func openUFW(on host: HostsWorld.Host) async throws {
        try await world.on(
            host,
            """
            ufw allow proto udp from \(Self.network) to any port 8472
            ufw allow proto tcp from \(Self.network) to any port 6443
            ufw allow proto tcp from \(Self.controlPlane) to any port 2379,2380,10250
            """)
    }

    /// A table with the ports that docs/hosts.md names for a worker, in the place of an earlier one.
    /// - Parameters:
    ///   - both: further rules of its chains `input` and `forward`.
    ///   - forward: further rules of the latter alone.
    func loadNftables(on host: HostsWorld.Host, both: String = "", forward: String = "") async throws {
        try await world.on(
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
