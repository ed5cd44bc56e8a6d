import Bootstrap
public import ClusterModel
import Drivers
public import Planning

/// Updates the operating system of a cluster's machines, one at a time.
public struct PatchCluster: Sendable {
    /// The check downloads package lists.
    private static let checkTimeout: Duration = .seconds(240)
    /// The concurrency limit for checks, which all query the same package archives.
    private static let checksAtOnce = 32

    private let context: OperationContext

    public init(_ context: OperationContext) { self.context = context }

    /// Plans, and with `yes` applies the plan. A rerun needs no record: machines that are done have no updates pending, and the one that
    /// was interrupted is still cordoned.
    /// - Returns: the result, and whether a preview skips machines that may have updates pending.
    /// - Throws: `.notFound`; `.refused` for local machines or an unhealthy control plane, and after the run if it skipped such machines;
    ///   any error from planning or the run.
    public func callAsFunction(
        _ name: String, pool: String? = nil, machine: String? = nil, consents: Consents = Consents(), yes: Bool,
        preview: @Sendable (Plan) -> Void
    ) async throws -> (result: OperationResult, skipsMachines: Bool) {
        var refusal: SlipwayError?
        let planner: PlanRun.PlanMaker = { stage in
            let open = stage.open
            let state = try await stage.state()
            let selected = try Self.select(pool: pool, machine: machine, in: state)
            let seen = try await stage.observe()
            let interrupted = seen.cluster.nodes.filter {
                $0.annotations[DesiredNode.cordonAnnotation]?.hasSuffix("-\(CommandKind.patch.name)") == true
                    && state.machines[$0.name] != nil
            }.map(\.name)
            let names = Set(selected + interrupted).sorted()
            let pending = try await RunContext.waiting {
                try await names.concurrentMap(atOnce: Self.checksAtOnce) {
                    try await Self.check($0, facts: seen.hosts[$0]?.facts, state: state, clients: open.clients)
                }
            }
            var planned = try await stage.plan(seen: seen) {
                let made = try Planner.patch(
                    $0, pending: Dictionary(uniqueKeysWithValues: zip(names, pending)), interrupted: Set(interrupted))
                refusal = Self.refusal(of: made.skipped, in: state)
                return made.plan
            }
            planned.plan.warnings += await Self.newerImages(for: selected, state: state, cloud: open.cloud)
            return planned
        }
        let run = PlanRun(command: .patch, planner: planner, consents: consents)
        let results: [OperationResult]
        if yes {
            results = try await context.execute(run, on: name, yes: true, preview: preview)
            if let refusal { throw refusal }
        } else {
            // The checks can take minutes, and a preview mustn't lock out other commands for that long.
            results = try await context.unlocked(name, run.command.name) {
                try await context.execute(run, in: $0, yes: false, preview: preview)
            }
        }
        return (try results.finalResult, refusal != nil)
    }

    /// Returns the error for skipped machines, or nil if there are none. Broken ones come first, because an update would fail on them.
    private static func refusal(of skipped: [String: PatchObstacle], in state: ClusterState) -> SlipwayError? {
        let all = skipped.sorted { ($0.value.isBroken ? 0 : 1, $0.key) < ($1.value.isBroken ? 0 : 1, $1.key) }
        guard let first = all.first else { return nil }
        var hint: Advice = "run \(first.value.command(on: state.name, machine: first.key)), then patch again"
        if first.value.isBroken, let machine = state.machines[first.key], let advice = state.replacementAdvice(for: machine) {
            hint += "; if \(first.key) stays broken, \(advice)"
        }
        return SlipwayError(
            .refused, at: Address(.cluster, state.name), doing: "patching the machines",
            cause: all.map { "\($0) \($1 == .archive ? "may lack updates" : "was not patched"), because \($1.rawValue)" }.joined(
                separator: "; "), hint: hint)
    }

    private static func select(pool: String?, machine: String?, in state: ClusterState) throws -> [String] {
        guard state.desired.spec.cloud.provider.traits.canPatchMachines else {
            throw SlipwayError(
                .refused, at: Address(.cluster, state.name), doing: "planning the patch",
                cause: "local machines run on this host's kernel and a shared image, so they aren't patched one by one",
                hint: "update this host; for new machines, run: \(slipway: "rolling-update cluster \(state.name) --all")")
        }
        let selected = state.machines.values.filter {
            $0.providerID != nil && (pool == nil || $0.pool == pool) && (machine == nil || $0.name == machine)
        }
        guard selected.isEmpty else { return selected.map(\.name) }
        let what = machine.map { "machine \(TerminalText.quoted($0))" } ?? pool.map { "machine in pool \(TerminalText.quoted($0))" }
        throw SlipwayError(
            .notFound, at: Address(.cluster, state.name), doing: "planning the patch", cause: "it has no \(what ?? "machines")",
            hint: "list the machines: \(slipway: "get machines \(state.name)")")
    }

    /// Returns a machine's pending updates, or nil if it doesn't respond.
    /// - Parameter facts: nil if the observation didn't reach the machine. It is then tried again, so that a refused login is an error.
    private static func check(_ machine: String, facts: HostFacts?, state: ClusterState, clients: ClusterClients) async throws
        -> SystemPatch.Pending?
    {
        let hosts = clients.infrastructure.hosts
        do {
            let endpoint = try await clients.login.endpoint(machine, state: state)
            var facts = facts
            if facts == nil {
                facts = try ObservationScript.facts(
                    from: try await hosts.run(ObservationScript.script, on: endpoint, timeout: .seconds(15)).text,
                    role: state.machines[machine]?.role)
            }
            let result = try await hosts.run(SystemPatch.checkScript, on: endpoint, timeout: checkTimeout)
            var pending = SystemPatch.Pending(result.text, needsReboot: facts?.needsReboot == true)
            if result.exitStatus != 0 { pending.problem = pending.problem ?? TerminalText.clean(result.errorText) }
            return pending
        } catch let error as SlipwayError where error.code != .tryAgain && !error.isLoginRefused {
            return nil
        }
    }

    /// A failed lookup is only reported, because it must not keep a security fix from being installed.
    private static func newerImages(for machines: [String], state: ClusterState, cloud: any Cloud) async -> [Advice] {
        do {
            let newer = try await cloud.newerImages(state.identity, spec: state.desired.spec)
            let groups = Dictionary(grouping: machines.sorted().filter { newer[$0] != nil }) { newer[$0] ?? "" }
            return groups.sorted { $0.key < $1.key }.map { image, names in
                "a newer image exists for \(names.joined(separator: ", ")): \(image); "
                    + "to replace the machines instead: \(slipway: "rolling-update cluster \(state.name) --all")"
            }
        } catch {
            return ["could not check for a newer image: \(SlipwayError(wrapping: error, doing: "checking images").cause)"]
        }
    }
}
