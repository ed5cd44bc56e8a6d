import ClusterModel
import Planning

/// A command's limits, and how much of them its run has used.
struct RunBounds: Sendable {
    let limits: PlanLimits
    /// The machines that the command has created or is about to create.
    var created: Set<String> = []
    /// The saved plan that the limits come from.
    var file: PlanFile?

    /// Returns the machines that the command may not delete.
    func protectedMachines(in state: ClusterState) -> Set<String> {
        Set(state.machines.keys).subtracting(created).subtracting(limits.deletes).subtracting(candidates)
    }

    /// - Throws: `.refused` if the plan goes beyond the limits, or beyond the losses that a saved plan showed.
    func check(_ planned: Planned) throws {
        let excess = excess(of: planned)
        if !excess.isEmpty {
            let list = TerminalText.listed(excess, atMost: 8)
            throw file?.refusal("matching the spec now takes more than the plan allows: \(list)")
                ?? SlipwayError(
                    .refused, at: Address(.cluster, planned.state.name), doing: "continuing the command",
                    cause: "the cluster now needs more than its plan showed: \(list)",
                    hint: "review the rest by running the same command without --yes, and then apply it")
        }
        if let file, let cause = file.unreviewedLosses(of: planned.plan, seen: planned.seen) { throw file.refusal(cause) }
    }

    private var candidates: Set<String> { Set((limits.choices ?? []).flatMap(\.among)) }

    /// Describes what the plan does beyond the limits, for example `delete demo-nodes-a-3`.
    private func excess(of planned: Planned) -> [String] {
        let plan = planned.plan
        let deletable = created.union(limits.deletes).union(candidates)
        let drainable = deletable.union(limits.drains)
        let deleted = plan.targets(of: .deleteMachine)
        var found = excessCreations(of: planned)
        found += plan.machinesTakenOutOfService.subtracting(deleted).subtracting(drainable).sorted().map { "drain or stop \($0)" }
        var unlisted = deleted.subtracting(deletable)
        for choice in limits.choices ?? [] {
            let gone = choice.among.filter { deleted.contains($0) || planned.state.machines[$0] == nil }
            if gone.count > choice.count { unlisted.formUnion(deleted.intersection(gone)) }
        }
        found += unlisted.sorted().map { "delete \($0)" }
        if let restarts = limits.restarts {
            // A machine that is down has no services to restart.
            let restarted = plan.targets(of: .installContent).filter { planned.seen.hosts[$0]?.facts?.specDigest != nil }
            found += restarted.subtracting(drainable).subtracting(restarts).sorted().map { "restart services on \($0)" }
        }
        found += excessReleases(of: planned)
        return found + Set(plan.objectsLosingData).subtracting(limits.deletesObjects).sorted().map { "delete \($0)" }
    }

    /// Someone else's change of a release, such as a rollback in an incident, is undone only by a plan that shows it.
    private func excessReleases(of planned: Planned) -> [String] {
        guard let allowed = limits.releases else { return [] }
        return planned.plan.steps.filter { $0.address.kind == .release }.compactMap { step in
            let id = step.address.name
            let newest = planned.seen.cluster.helmReleases?[step.address.name]
            let isOwn = newest.map { $0.isOwn || $0.isResult(of: .uninstall) } == true
            return isOwn || allowed[id] == newest?.number ?? 0 ? nil : "change the Helm release \(id), which was changed outside Slipway"
        }
    }

    /// A machine of the command that is gone again, for example because its zone was full, doesn't count.
    private func excessCreations(of planned: Planned) -> [String] {
        guard let allowed = limits.creates else { return [] }
        let existing = planned.seen.machines { $0.power != .absent }
        let earlier = created.intersection(existing).compactMap { planned.state.machines[$0]?.definition }
        let totals = (earlier + planned.plan.newMachines).uniqued(by: \.name).countsByPool
        return planned.plan.newMachines.countsByPool.keys.sorted().compactMap { pool in
            let more = totals[pool, default: 0] - allowed[pool, default: 0]
            return more > 0 ? "create \(TerminalText.counted(more, "more machine")) in pool \(pool)" : nil
        }
    }
}

extension PlanLimits {
    /// Creates the narrowest limits that allow a command.
    /// - Parameters:
    ///   - whole: the steps of all stages.
    ///   - first: the first stage. The others were planned without pods if the API was down.
    init(allowing whole: Planned, ofWhichExact first: Plan) {
        let plan = whole.plan
        // Another command may take the name of a machine that doesn't exist yet, so the run records those that it has created.
        let added = Set(plan.newMachines.map(\.name).filter { whole.state.machines[$0] == nil })
        let choices = whole.knowsLaterStages ? [] : Self.choices(in: whole, after: first)
        let deleted = plan.targets(of: .deleteMachine).subtracting(added)
        self.init(
            drains: Array(plan.machinesTakenOutOfService.subtracting(added).subtracting(deleted)),
            deletes: Array(deleted.subtracting(choices.flatMap(\.among))), deletesObjects: plan.objectsLosingData)
        self.choices = choices.isEmpty ? nil : choices
        creates = plan.newMachines.countsByPool
        let revisions = whole.seen.cluster.helmReleases
        let statuses = HelmStatus.all(in: whole.desired.spec, releases: revisions, state: whole.state)
        if !statuses.isEmpty, whole.seen.cluster.api.status == .ready {
            let due = statuses.filter { !$0.status.matchesSpec }
            releases = Dictionary(due.map { ($0.id, revisions?[$0.id]?.number ?? 0) }) { $1 }
        }
        if whole.knowsLaterStages { restarts = plan.targets(of: .installContent).subtracting(added).subtracting(deleted).sorted() }
    }

    /// Returns the pools that shrink in a later stage. Which of their machines are surplus is only a guess.
    private static func choices(in whole: Planned, after first: Plan) -> [Choice] {
        let deleted = whole.plan.targets(of: .deleteMachine)
        let replaced = Set(whole.plan.newMachines.compactMap(\.replaces)).union(first.targets(of: .deleteMachine))
        let existing = whole.seen.machines { $0.power != .absent }
        let members = whole.state.machines.values.filter { $0.isNode && existing.contains($0.name) && !replaced.contains($0.name) }
        return Dictionary(grouping: members, by: \.pool).sorted { $0.key < $1.key }.compactMap { pool, members in
            let hosts = PoolHosts(pool, of: whole.desired.spec)
            let names = members.filter { $0.host == nil || hosts?.lists($0.definition) == true }.map(\.name)
            let count = names.count { deleted.contains($0) }
            return count > 0 && count < names.count ? Choice(count: count, among: names) : nil
        }
    }
}

extension Plan {
    fileprivate var machinesTakenOutOfService: Set<String> { targets(of: .resizeMachine).union(disruptions.map(\.machine)) }

    fileprivate var objectsLosingData: [String] {
        let deleted: [DeletedObject] = steps.flatMap { $0.deletes ?? [] }.filter { $0.holdsData == true }
        let losses: [DataLoss] = steps.flatMap { $0.losses ?? [] }
        return deleted.map(\.title) + losses.map(\.title)
    }
}

extension [DesiredMachine] {
    fileprivate var countsByPool: [String: Int] { Dictionary(map { ($0.pool, 1) }, uniquingKeysWith: +) }
}
