/// The waits and limits of a keeper's repairs, wherever the keeper runs.
public struct RepairSpec: Codable, Sendable, Hashable {
    /// How long a running machine's node may be down before the machine is replaced. Its kubelet is restarted halfway.
    public var wait = Seconds(600)
    /// The hourly limit for replacements of running machines across the cluster, and for each other kind of repair of one machine.
    public var maxPerHour = 3
    /// The share of a pool that may be down before repairs are held. A single failed machine never holds them.
    public var maxUnhealthyPercent = 20
    /// Whether a failed control plane machine is started or replaced while all others are healthy.
    public var controlPlane = false

    public init() {}
}
