public import ClusterModel
import Planning
import StateStore

/// Cleans one host that was removed while it didn't respond, and leaves all pending changes for the next update.
public struct CleanHost: Sendable {
    private let context: OperationContext

    public init(_ context: OperationContext) { self.context = context }

    /// Plans, and with `yes` applies the plan.
    /// - Parameters:
    ///   - host: the host's address or name, as the spec had it.
    ///   - forgets: whether to record the host as cleaned without touching it.
    /// - Throws: `.notFound` if the cluster has no record of the host; `.refused` if it is in use; any error from planning or the run.
    public func callAsFunction(
        _ name: String, host: String, forgets: Bool = false, yes: Bool, preview: @Sendable (Plan) -> Void
    ) async throws -> OperationResult {
        var run = PlanRun(command: .cleanHost) { stage in
            let seen = try await stage.observe()
            var records = try Self.removedHosts(named: host, in: try await stage.state())
            if records.isEmpty {
                context.say("\(host) already counts as cleaned; if it was only forgotten, run slipway-clean-host --yes on it")
            }
            if forgets {
                if let running = records.first(where: { seen.cloud.hostConditions?[$0.machine.name] == .running }) {
                    throw SlipwayError(
                        .refused, at: Address(.host, running.address), doing: "forgetting it",
                        cause: "it is up, and still runs the cluster's services",
                        hint: "turn it off, or clean it: \(slipway: "clean host \(name) \(running.address) --yes")")
                }
                for record in records {
                    if seen.cloud.hostConditions?[record.machine.name] == .idle {
                        context.say("warning: \(record.address) still has the cluster's keys and data")
                    }
                    context.say(
                        "\(record.address) \(yes ? "now counts" : "would count") as cleaned: Slipway stops checking it and warning about it"
                    )
                }
                records = []
            }
            return try await stage.plan(seen: seen) { [records] in
                try Planner.cleanHost($0, at: records.first?.address ?? host, machines: records.map(\.machine.name))
            }
        }
        run.prepare = { open, stage in
            guard forgets else { return }
            for record in try Self.removedHosts(named: host, in: stage.planned.state) {
                try await open.session.record(.hostLeft(HostRecord(record.machine, .cleaned)))
            }
        }
        return try await context.execute(run, on: name, yes: yes, preview: preview).finalResult
    }

    /// Returns no records for a host that is cleaned already.
    private static func removedHosts(named host: String, in state: ClusterState) throws -> [HostRecord] {
        func matches(_ machine: MachineEntry) -> Bool { machine.host.map { "\($0.address)" == host || $0.name == host } ?? false }
        let removed = state.removedHosts.filter { matches($0.machine) }
        guard removed.isEmpty else { return removed }
        if let machine = state.machines.values.first(where: matches), let address = machine.host?.address {
            throw SlipwayError(
                .refused, at: Address(.host, "\(address)"), doing: "cleaning it", cause: "it is in use as \(machine.name)",
                hint: "\(HostRemoval(state.desired.spec).advice(for: [address])): \(slipway: "edit cluster \(state.name)"); "
                    + "then this drains and cleans it: \(slipway: "update cluster \(state.name) --yes")")
        }
        if state.formerHosts?.contains(where: { matches($0.machine) }) == true { return [] }
        guard state.desired.spec.cloud.provider.traits.usesExistingHosts else {
            throw SlipwayError(
                .usage, at: Address(.cluster, state.name), doing: "cleaning a host",
                cause: "the cluster has no hosts of yours: its cloud is \(state.desired.spec.cloud.provider.rawValue)",
                hint: "to replace a machine: \(slipway: "delete machine \(state.name) MACHINE")")
        }
        throw SlipwayError(
            .notFound, at: Address(.cluster, state.name), doing: "cleaning a host",
            cause: "it has no record of a removed host \(TerminalText.quoted(host))",
            hint: "list the hosts: \(slipway: "get hosts \(state.name)"); if an older Slipway removed it, list it as a spare, and update")
    }
}
