import ClusterModel

/// The machines that a run has created, resized and deleted, going by the state before and after it.
public struct MachineTotals: Sendable, Equatable {
    public var created: [String] = []
    public var resized: [String] = []
    public var deleted: [String] = []

    public init() {}

    init(from before: ClusterState, to after: ClusterState) {
        let old = Self.instanceTypes(in: before)
        let new = Self.instanceTypes(in: after)
        created = new.keys.filter { old[$0] == nil }.sorted()
        resized = new.keys.filter { old[$0] != nil && old[$0] != new[$0] }.sorted()
        deleted = old.keys.filter { new[$0] == nil }.sorted()
    }

    /// Returns the type of each machine that the cloud has created, by name.
    private static func instanceTypes(in state: ClusterState) -> [String: String] {
        let created = state.machines.values.filter { $0.providerID != nil }
        return created.keyed(by: \.name).mapValues(\.instanceType)
    }

    public mutating func add(_ other: MachineTotals) {
        created += other.created
        resized += other.resized
        deleted += other.deleted
    }

    /// Each kind of change that has machines, with its verb.
    public var changes: [(verb: String, machines: [String])] {
        [("created", created), ("resized", resized), ("deleted", deleted)].filter { !$0.machines.isEmpty }
    }
}
