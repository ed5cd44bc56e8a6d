public import ClusterModel

/// The maximum number of concurrent steps for each kind of action.
public struct EngineLimits: Sendable, Equatable {
    public var byKind: [Action.Kind: Int]

    public init(byKind: [Action.Kind: Int]) { self.byKind = byKind }

    /// Limits cloud, machine and cluster steps to `parallelism` each. Etcd and record steps always run one at a time.
    public init(parallelism: Int) {
        byKind = [.cloud: parallelism, .machine: parallelism, .cluster: parallelism, .etcd: 1, .record: 1]
    }

    public static let standard = EngineLimits(parallelism: standardParallelism)
    public static let standardParallelism = 16
    /// The upper limit for a parallelism that is derived from the plan.
    private static let maxParallelism = 256

    /// - Parameter parallelism: nil to use the default, raised to the number of machines that the plan's pools may work on at once.
    public init(parallelism: Int?, plan: Plan) {
        let wanted = plan.tokens.map(\.count).reduce(0, +)
        self.init(parallelism: parallelism ?? min(max(wanted, Self.standardParallelism), Self.maxParallelism))
    }

    /// Returns the limit for `kind`, which is at least 1.
    public func limit(of kind: Action.Kind) -> Int { max(1, byKind[kind] ?? 1) }
}
