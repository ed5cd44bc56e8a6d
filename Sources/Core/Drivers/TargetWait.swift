import ClusterModel

/// Waits for load balancers of a cloud: they take minutes to lead to a new machine, and to let go of one that leaves.
struct TargetWait {
    private let balancers: (any LoadBalancerService)?

    private static let interval: Duration = .seconds(3)
    /// How long a new machine may take until it is led to.
    private static let arrival: Duration = .seconds(300)
    /// How long controllers may take to take a machine out. Where none runs nobody does.
    private static let removal: Duration = .seconds(120)
    /// Whoever lets connections end for longer than this has them cut off.
    private static let departure: Duration = .seconds(900)

    init(_ balancers: (any LoadBalancerService)?) { self.balancers = balancers }

    /// Before a machine is taken out: those that have just been put in might be the only other ones.
    /// - Parameter peers: nodes that controllers put into the same load balancers. They may not have come to it yet.
    func untilOthersServe(besides machine: String, peers: @Sendable () async -> [String], state: ClusterState, context: StepContext)
        async throws
    {
        guard let balancers else { return }
        let lines = ProgressOnChange(context.progress)
        _ = try await context.run.poll(every: Self.interval, for: Self.arrival, ridingOut: { lines.say($0.cause) }) { () -> Bool? in
            let targets = try await balancers.targets(state.identity)
            guard let own = targets[machine] else { return true }
            var new = targets.filter { $0.key != machine && $0.value == .initial }.keys.sorted()
            if new.isEmpty, own == .registered {
                let peers = await peers()
                if !peers.contains(where: { targets[$0] == .registered }) { new = peers }
            }
            guard !new.isEmpty else { return true }
            lines.say("waiting until load balancers route to \(new.joined(separator: ", "))")
            return nil
        }
    }

    /// Before a worker's pods go: a Service that routes to local pods alone drops what still comes to a node without any.
    func untilDraining(_ machine: String, state: ClusterState, context: StepContext) async throws {
        guard let balancers else { return }
        let lines = ProgressOnChange(context.progress)
        let isDraining = try await context.run.poll(every: Self.interval, for: Self.removal, ridingOut: { lines.say($0.cause) }) {
            () -> Bool? in
            guard let target = try await balancers.targets(state.identity)[machine], target != .draining else { return true }
            lines.say("waiting until it is taken out of its load balancers")
            return nil
        }
        if isDraining == nil { lines.say("nothing deregisters it from its load balancers: continuing") }
    }

    /// While it is draining, new connections still come for minutes, and old ones go on.
    func untilGone(_ machine: String, state: ClusterState, context: StepContext) async throws {
        guard let balancers else { return }
        let lines = ProgressOnChange(context.progress)
        _ = try await context.run.poll(every: Self.interval, for: Self.departure, ridingOut: { lines.say($0.cause) }) { () -> Bool? in
            guard try await balancers.targets(state.identity)[machine] == .draining else { return true }
            lines.say("waiting until load balancers have let go of it")
            return nil
        }
    }
}
