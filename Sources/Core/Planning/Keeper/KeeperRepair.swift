/// One unit of keeper work: repairing machines of one pool that have the same problem, or resizing a pool.
public struct KeeperRepair: Codable, Sendable, Equatable {
    /// The cases are in order of urgency: cheap work that adds capacity comes first.
    public enum Kind: String, Codable, Sendable, CaseIterable {
        case gone
        /// Admits a node that registered again, which brings back its startup taint.
        case unadmitted
        case shrink, grow, stopped
        /// Restarts kubelet and the container runtime.
        case unready
        /// Replaces a running machine whose node stays down.
        case hung

        public var scales: Bool { self == .grow || self == .shrink }
        public var replaces: Bool { self == .gone || self == .hung }
        var createsMachines: Bool { replaces || self == .grow }
    }

    public var kind: Kind
    public var pool: String
    public var machines: [String]
    /// The machines that were planned as replacements.
    public var made: [String] = []
    /// The target size of a growing pool.
    public var size: Int?
    /// The zone of each machine in `made` that never came up, and that is deleted in favor of another.
    var discarded: [String: String]?
    /// The zones that new machines avoid if the pool has another.
    var avoidedZones: [String]?
    /// True if the machine of a `hung` repair still accepts logins.
    var acceptsLogins: Bool?

    /// Returns whether the two are passes of the same work. Different kinds of work on a pool don't wait for each other.
    func continues(_ other: KeeperRepair) -> Bool { pool == other.pool && kind == other.kind }

    /// A short description, such as `replace demo-nodes-a-1 (gone)`.
    public var title: String {
        let names = machines.joined(separator: ", ")
        return switch kind {
        case .gone, .hung: "replace \(names) (\(acceptsLogins == true ? "not ready" : kind.rawValue))"
        case .stopped: "start \(names) (stopped)"
        case .unready: "restart the kubelet of \(names) (not ready)"
        case .unadmitted: "admit \(names) (registered again)"
        case .grow: "grow pool \(pool) to \(size ?? 0)"
        case .shrink: "remove \(names) (not needed)"
        }
    }
}
