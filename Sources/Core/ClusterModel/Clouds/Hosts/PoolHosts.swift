/// The hosts that a pool or the control plane lists.
public struct PoolHosts: Sendable {
    private let lines: [HostSpec]
    private let byAddress: [IPv4Address: HostSpec]

    /// Returns nil for an unknown pool, and on clouds that create machines.
    public init?(_ pool: String, of spec: ClusterSpec) {
        guard let lines = spec.hosts(of: pool) else { return nil }
        self.lines = lines
        byAddress = lines.keyed(by: \.address)
    }

    /// Whether the machine's host is still listed, with the same zone and addresses.
    public func lists(_ machine: DesiredMachine) -> Bool {
        machine.host.flatMap { host in byAddress[host.address]?.isSamePlace(as: host) } ?? false
    }

    /// Returns the unused hosts, in the order in which new machines get them.
    public func free(besides taken: Set<IPv4Address>) -> [HostSpec] { lines.filter { !taken.contains($0.address) } }
}
