/// The hosts that a pool or the control plane lists.
public struct PoolHosts: Sendable {
    private let lines: [HostSpec]
    private let byAddress: [IPv4Address: HostSpec]

    /// Nil where the cloud makes machines, and for a pool that the spec does not have.
    public init?(_ pool: String, of spec: ClusterSpec) {
        guard let lines = spec.hosts(of: pool) else { return nil }
        self.lines = lines
        byAddress = Dictionary(lines.map { ($0.address, $0) }, uniquingKeysWith: { first, _ in first })
    }

    /// Whether the machine may stay where it is.
    public func lists(_ machine: MachineDesign) -> Bool {
        machine.host.flatMap { host in byAddress[host.address]?.isSamePlace(as: host) } ?? false
    }

    /// Those that new machines get, in this order.
    public func free(besides taken: Set<IPv4Address>) -> [HostSpec] { lines.filter { !taken.contains($0.address) } }
}
