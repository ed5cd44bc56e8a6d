public import ClusterModel

/// A place where `validate --deep` runs a test pod.
public struct TestTarget: Sendable {
    /// Nil for a control plane node that runs workloads.
    public var pool: PoolSpec?
    /// Nil if no node of the pool takes pods. The scheduler then explains why.
    public var node: String?

    static let limitPerPool = 10

    /// Returns every node of a small pool, and consecutive nodes of a large one.
    /// - Parameter start: any number that isn't negative. It differs between runs, so that the sample does.
    public static func sample(of nodes: [NodeObservation], in state: ClusterState, start: Int) -> [TestTarget] {
        let spec = state.desired.spec
        let members = Dictionary(grouping: nodes.filter(\.takesPods)) { state.machines[$0.name]?.pool ?? "" }
        func targets(in name: String, pool: PoolSpec?) -> [TestTarget] {
            let tolerated = Set((pool?.taints ?? []).map(\.key))
            let open = (members[name] ?? []).filter { node in
                node.taints.allSatisfy { $0.effect == .preferNoSchedule || tolerated.contains($0.key) }
            }.map(\.name).sorted()
            let first = open.count > limitPerPool ? start % open.count : 0
            return (0..<min(limitPerPool, open.count)).map { TestTarget(pool: pool, node: open[(first + $0) % open.count]) }
        }
        let workers = spec.pools.filter { state.size(of: $0) > 0 }.flatMap { pool in
            let found = targets(in: pool.name, pool: pool)
            return found.isEmpty ? [TestTarget(pool: pool, node: nil)] : found
        }
        return workers + (spec.runsWorkloads(on: .controlPlane) ? targets(in: MachineRole.controlPlanePool, pool: nil) : [])
    }
}

extension ValidationReport {
    /// A policy that refuses the test's objects works as intended, so the cluster stays healthy.
    public func skippingDeepCheck(because refusal: String) -> ValidationReport {
        var report = self
        report.warnings.append(
            Warning(
                name: .admission, address: Address(.cluster, cluster),
                cause: TerminalText.clean("no test pod ran, because a policy refused the test's objects: \(refusal)"),
                remedy: "give them a namespace that it accepts with --deep-namespace, or labels: "
                    + "\(slipway: "validate cluster \(cluster) --deep --deep-label KEY=VALUE")"))
        return report
    }
}
