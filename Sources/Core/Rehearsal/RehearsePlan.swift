public import ClusterModel
public import Engine
public import Foundation
import Operations
public import SimulatedCloud
import Synchronization

/// Applies a plan to a simulated cloud in virtual time. Uses the real engine and drivers, and stores nothing.
public struct RehearsePlan: Sendable {
    private let plan: Plan
    private let state: ClusterState
    private let secrets: [String: Secret]?
    private let contents: Simulator.Contents
    private let conditions: Conditions
    private let start: Date
    private let parallelism: Int?
    private let store: String
    private let journal: (any RunJournal)?

    /// - Parameters:
    ///   - state: the state, with the spec that the plan is for.
    ///   - simulator: the cloud's contents before the plan.
    ///   - parallelism: see `OperationContext.parallelism`.
    ///   - journal: the journal to record the run in, or nil for none.
    public init(
        _ plan: Plan, state: ClusterState, secrets: [String: Secret]?, simulator contents: Simulator.Contents, conditions: Conditions,
        start: Date, parallelism: Int? = nil, store: String = "rehearsal",
        journal: (any RunJournal)? = nil
    ) {
        self.plan = plan
        self.state = state
        self.secrets = secrets
        self.contents = contents
        self.conditions = conditions
        self.start = start
        self.parallelism = parallelism
        self.store = store
        self.journal = journal
    }

    /// - Throws: `RunFailure` when the plan fails on the simulated cloud.
    public func callAsFunction() async throws -> Rehearsal {
        let time = VirtualTime(start: start)
        let simulator = Simulator(
            provider: state.desired.spec.cloud.provider, versions: [state.desired.spec.kubernetesVersion].compactMap { $0 },
            run: time.context, conditions: conditions, contents: contents)
        let clients = ClusterClients(
            Infrastructure(cloud: simulator, hosts: simulator, assets: { _, _ in simulator.assets }, connect: { simulator.connect($0) }),
            secrets: secrets,
            run: time.context)
        let events = Events()
        let engine = Engine(
            drivers: clients.drivers(for: plan, guardedBy: .forRehearsal, store: store, watchesBoots: false),
            journal: journal ?? TransientJournal(state),
            run: time.context,
            limits: EngineLimits(parallelism: parallelism, plan: plan), emit: { events.add($0) })
        _ = try await time.run { try await engine.run(plan) }
        return Rehearsal(plan, seed: conditions.seed, events: events.all)
    }

    private final class Events: Sendable {
        private let list = Mutex<[RunEvent]>([])
        func add(_ event: RunEvent) { list.withLock { $0.append(event) } }
        var all: [RunEvent] { list.withLock { $0 } }
    }
}
