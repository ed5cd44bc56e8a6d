public import ClusterModel

/// The soak times of a plan's drains.
public struct SoakTimes: Sendable {
    public private(set) var byMachine: [String: Seconds] = [:]
    /// One line for each pool, with the time that its soaks add.
    public private(set) var notes: [Advice] = []

    /// A broken machine has no soak time, because its replacement may be the cure. Neither has the keeper's work, which would block its
    /// other repairs.
    public init(of plan: Plan, state: ClusterState, spec: ClusterSpec, seen: Observation?, consents: Consents) {
        guard plan.intent != .repair, consents.skipsPodWait != true, let seen else { return }
        guard spec.pools.contains(where: { $0.update.soak != nil }) else { return }

        let drained = plan.targets(of: .drainNode).intersection(seen.machines(where: \.isWorking))
        let byPool = Dictionary(grouping: drained.compactMap { state.machines[$0] }, by: \.pool)
        for (pool, machines) in byPool.sorted(by: { $0.key < $1.key }) {
            guard let soak = spec.soak(of: machines.first) else { continue }
            for machine in machines {
                byMachine[machine.name] = soak
            }

            let tokens = plan.tokens.filter { [.surge(pool: pool), .unavailable(pool: pool)].contains($0.token) }
            let drainsAtOnce = max(1, tokens.map(\.count).reduce(0, +))
            let rounds = (machines.count + drainsAtOnce - 1) / drainsAtOnce
            let total = Seconds(rounds * soak.value)
            notes.append("time: pool \(pool) soaks for \(soak) after each drain, which adds at least \(total)")
        }
    }
}
