import ClusterModel

/// Waits for a cloud's load balancers, which take minutes to start routing to a new machine and to deregister an old one.
struct TargetWait {
    private let balancers: (any LoadBalancerService)?

    private static let interval: Duration = .seconds(3)
    /// The timeout for a new machine to receive traffic.
    private static let arrival: Duration = .seconds(300)
    /// The timeout for health checks to notice pods that have just moved. With the clouds' defaults, that takes up to 45 seconds.
    private static let health: Duration = .seconds(90)
    /// The timeout for controllers to deregister a machine. That never happens if none is running.
    private static let removal: Duration = .seconds(120)
    /// The timeout for connection draining. Connections that last longer are cut off.
    private static let departure: Duration = .seconds(900)

    init(_ balancers: (any LoadBalancerService)?) { self.balancers = balancers }

    /// Waits until other machines receive traffic before one is removed, because they may have only just been registered.
    /// - Parameter peers: The nodes that controllers will register with the same load balancers, if they haven't yet.
    /// - Returns: the load balancers that still have no other healthy target.
    /// - Throws: `.refused` if no other machine has even been registered with them, unless `acceptsOutage` is set.
    func untilOthersServe(
        besides machine: String, peers: @Sendable () async -> [String], acceptsOutage: Bool, state: ClusterState, context: StepContext
    ) async throws -> [ServiceBalancer] {
        guard let balancers else { return [] }
        let areServing = try await context.pollUntilDone(every: Self.interval, for: Self.arrival) {
            let targets = try await balancers.targets(state.identity)
            guard let own = targets[machine] else { return nil }
            var new = targets.filter { $0.key != machine && $0.value == .initial }.keys.sorted()
            if new.isEmpty, own == .registered {
                let peers = await peers()
                if !peers.contains(where: { targets[$0] == .registered }) { new = peers }
            }
            return new.isEmpty ? nil : "waiting until load balancers route to \(new.joined(separator: ", "))"
        }
        let others = await peers()
        if !areServing {
            let stranded = try await dependents(of: machine, besides: others, state: state)
            guard stranded.isEmpty || acceptsOutage else { throw Self.refusal(toRemove: machine, from: stranded) }
            context.warn("load balancers route to no new machine yet: continuing")
        }
        // With a local traffic policy, a node is healthy only some time after one of the Service's pods has moved there.
        let hasOthers = try await context.pollUntilDone(every: Self.interval, for: Self.health) {
            let isLast = try await !dependents(of: machine, besides: others, state: state).isEmpty
            return isLast ? "waiting until its load balancers have another healthy target" : nil
        }
        return hasOthers ? [] : try await dependents(of: machine, besides: others, state: state)
    }

    /// Returns the load balancers whose last healthy target is the machine. Without peers, the plan has announced the outage.
    func dependents(of machine: String, besides peers: [String], state: ClusterState) async throws -> [ServiceBalancer] {
        guard let balancers, !peers.isEmpty else { return [] }
        return try await balancers.serviceBalancers(state.identity).filter {
            $0.healthy.contains(machine) && $0.healthy.isDisjoint(with: peers)
        }
    }

    /// Waits until each of these load balancers has a healthy target among the peers, now that the machine's pods have moved.
    /// - Throws: `.refused` if one doesn't.
    func untilReplaced(
        _ machine: String, in dependents: [ServiceBalancer], by peers: [String], state: ClusterState, context: StepContext
    ) async throws {
        guard let balancers, !dependents.isEmpty else { return }
        let ids = Set(dependents.map(\.id))
        @Sendable func stranded() async throws -> [ServiceBalancer] {
            try await balancers.serviceBalancers(state.identity).filter { ids.contains($0.id) && $0.healthy.isDisjoint(with: peers) }
        }
        let isReplaced = try await context.pollUntilDone(every: Self.interval, for: Self.arrival) {
            try await stranded().isEmpty ? nil : "waiting until its load balancers have another healthy target"
        }
        let left = isReplaced ? [] : try await stranded()
        guard left.isEmpty else { throw Self.refusal(toRemove: machine, from: left) }
    }

    private static func refusal(toRemove machine: String, from balancers: [ServiceBalancer]) -> SlipwayError {
        let names = TerminalText.listed(balancers.map(\.name).uniqued(), atMost: 3)
        return SlipwayError(
            .refused, doing: "taking the machine out of its load balancers",
            cause: "no other worker has become a healthy target of the load balancer \(names)",
            hint: "\(machine) stays in service; check the load balancer's zones and health checks, and that its controller runs, "
                + "then run the same command again; to allow the downtime: \(consent: .skipPodWait)")
    }

    /// Waits for deregistration to begin before a worker's pods are evicted. A Service with local traffic policy drops requests on a node
    /// that has none of its pods.
    func untilDraining(_ machine: String, state: ClusterState, context: StepContext) async throws {
        guard let balancers else { return }
        let lines = ProgressOnChange(context.progress)
        let isDraining = try await context.pollUntilDone(every: Self.interval, for: Self.removal, lines: lines) {
            guard let target = try await balancers.targets(state.identity)[machine], target != .draining else { return nil }
            return "waiting until it is taken out of its load balancers"
        }
        if !isDraining { lines.report("nothing deregisters it from its load balancers: continuing") }
    }

    /// Waits for deregistration to finish. A draining target still gets new connections for minutes, and existing ones continue.
    func untilDeregistered(_ machine: String, state: ClusterState, context: StepContext) async throws {
        guard let balancers else { return }
        let isGone = try await context.pollUntilDone(every: Self.interval, for: Self.departure) {
            try await balancers.targets(state.identity)[machine] == .draining ? "waiting until load balancers have deregistered it" : nil
        }
        if !isGone { context.warn("load balancers still list \(machine): continuing") }
    }
}
