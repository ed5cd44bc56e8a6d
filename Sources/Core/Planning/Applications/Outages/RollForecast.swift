public import ClusterModel

/// Describes the effects of removing machines: which pods move, what blocks them, what would be lost and how long it may take.
struct RollForecast {
    private(set) var warnings: [Advice] = []
    /// The texts of the warnings that announce downtime or a loss of data.
    private(set) var losses: Set<String> = []
    private(set) var notes: [Advice] = []
    private(set) var turns: [MachineTurn] = []
    /// The owners whose long grace period has been mentioned.
    private var slowOwners: Set<String> = []

    private static let downtime = "the API does not answer while the only control plane node is stopped and started again"

    init(_ fleet: Fleet, input: PlanningInput) {
        describeControlPlane(fleet.controlPlaneChanges, input: input)
        describeMarks(fleet, input: input)
        for changeSet in fleet.poolChanges {
            let spec = input.desired.spec.pools.first { $0.name == changeSet.pool }
            describeRoll(changeSet, spec, input: input)
            describeTurns(changeSet, input: input)
            let leaving = (changeSet.leaving + changeSet.swaps.map(\.old) + changeSet.changes.map(\.machine)).filter {
                $0.method == .drain
            }
            for machine in leaving {
                describePods(machine.entry.name, options: input.drain.options(spec), input: input)
            }
        }
        describeVolumes(fleet, input: input)
    }

    /// Describes the drains of machines that return to service with their disks.
    init(draining machines: [(name: String, options: DrainOptions)], input: PlanningInput) {
        let volumes = Dictionary(
            grouping: (input.observation.cluster.workload?.boundVolumes ?? []).filter { $0.nodes.count == 1 }, by: \.nodes)
        for (name, options) in machines {
            addTurn(of: name, successor: name, input: input)
            describePods(name, options: options, input: input)
            let claims = Set((volumes[[name]] ?? []).map { "\($0.namespace)/\($0.claim)" })
            let bound = (input.seen.pods[name] ?? []).filter { pod in
                (pod.claims ?? []).contains { claims.contains("\(pod.namespace)/\($0)") }
            }
            for pod in bound.map(\.title).sorted() {
                warnOfLoss("pod \(pod) is down until \(name) is back, because no other node can mount its volume")
            }
        }
    }

    private mutating func warnOfLoss(_ warning: Advice) {
        warnings.append(warning)
        losses.insert(warning.text)
    }

    /// Warns about volumes that no machine can mount once the plan is applied.
    private mutating func describeVolumes(_ fleet: Fleet, input: PlanningInput) {
        guard let workload = input.observation.cluster.workload, let volumes = workload.boundVolumes else { return }
        let control = fleet.controlPlaneChanges
        let retired =
            fleet.poolChanges.flatMap { $0.lost + $0.leaving + $0.swaps.map(\.old) } + control.dead + control.leaving
            + control.swaps.map(\.old)
        let leaving = Dictionary(retired.map { ($0.entry.name, $0.entry.zone) }, uniquingKeysWith: { first, _ in first })
        let newZones = Set((fleet.poolChanges.flatMap { $0.added + $0.swaps.map(\.new) } + control.swaps.map(\.new)).map(\.zone))
        let rejoining = Set(retired.map(\.entry).filter(input.keepsVolumes).map(\.name))
        let moving = Set(retired.filter(input.movesVolumes).map(\.entry.name))
        describeReturningVolumes(volumes.filter(\.nodes.isEmpty).compactMap(\.folder), fleet, input: input)
        for volume in volumes where !volume.nodes.isEmpty && !moving.contains(volume.movableFolder?.node ?? "") {
            let zones = volume.nodes.compactMap { leaving[$0] }
            guard zones.count == volume.nodes.count, volume.isOfMachine || newZones.isDisjoint(with: zones) else { continue }
            let pods = workload.pods.filter { $0.namespace == volume.namespace && $0.claims?.contains(volume.claim) == true }.map(\.title)
            let users = pods.isEmpty ? "" : "; \(pods.sorted().joined(separator: ", ")) cannot start elsewhere"
            let claim = "the volume of claim \(volume.namespace)/\(volume.claim)"
            if let folder = volume.folder, input.hostCondition(of: folder.node) == .wiped {
                warnOfLoss(
                    "\(claim) was on the host of \(folder.node), which was reinstalled or cleaned; unless \(TerminalText.clean(folder.path)) "
                        + "has the data when the host joins again, its pod waits: \(input.state.remedy(for: folder))")
                continue
            }
            if volume.followsHost == true, let node = volume.nodes.first, rejoining.contains(node) {
                notes.append("\(claim) stays on the host of \(node), and is available again once that host has rejoined")
                continue
            }
            let onHost =
                volume.followsHost == true
                ? "stays on the host, unavailable unless the host joins again" : "stays on the host, where you must erase it yourself"
            let fate = input.usesExistingHosts ? onHost : "is deleted with the machine"
            warnOfLoss(
                volume.isOfMachine
                    ? "\(claim) is on \(volume.nodes.joined(separator: ", ")) itself, and its data \(fate)\(users)"
                    : "\(claim) stays in zone \(Set(zones).sorted().joined(separator: ", ")), where no machine is left\(users)")
        }
    }

    /// Describes the volumes of former nodes whose hosts join again.
    private mutating func describeReturningVolumes(_ folders: [HostVolume.Folder], _ fleet: Fleet, input: PlanningInput) {
        guard !folders.isEmpty else { return }
        let joining = Set(fleet.machines.filter { input.state.machines[$0.name]?.providerID == nil }.compactMap { $0.host?.address })
        let hosts = (input.state.formerHosts ?? []).keyed(by: \.machine.name)
        for folder in folders {
            guard let address = hosts[folder.node]?.machine.host?.address, joining.contains(address) else { continue }
            notes.append("\(folder.title) is available again if \(TerminalText.clean(folder.path)) on \(address) still has its data")
        }
    }

    private mutating func describeRoll(_ changeSet: PoolChanges, _ spec: PoolSpec?, input: PlanningInput) {
        let cluster = input.state.name
        let surplus = changeSet.leaving.filter(\.isCreated)
        let removed = surplus.isEmpty ? "" : ", and \(surplus.count) more removed"
        if let budget = changeSet.budget, let reason = changeSet.changes.first?.machine.reason {
            let order = changeSet.changes.map(\.machine.entry.name).filter { !changeSet.broken.contains($0) }
            notes.append(
                "pool \(changeSet.pool): \(changeSet.changes.count) of \(changeSet.count) machines changed in place"
                    + "\(changeSet.swaps.isEmpty ? removed : ""); \(reason); "
                    + "at most \(budget.unavailable) at a time"
                    + (changeSet.needsCanary && order.count > 1 ? "; \(order[0]) first and alone until it is healthy" : ""))
            if !changeSet.broken.isEmpty {
                notes.append("broken, and changed without blocking the others: \(changeSet.broken.sorted().joined(separator: ", "))")
            }
        }
        if let budget = changeSet.budget, let spec, !changeSet.swaps.isEmpty {
            let number = changeSet.swaps.count
            var parts: [Advice] = ["pool \(changeSet.pool): \(number) of \(changeSet.count) machines replaced\(removed)"]
            for swap in changeSet.swaps.prefix(1) { parts.append("\(swap.old.reason)") }
            parts.append(
                "\(budget.surge + budget.unavailable) at a time"
                    + (budget.unavailable == 0 ? "" : ", and \(budget.unavailable) of them may go before the new one is there"))
            if changeSet.needsCanary, number > 1 { parts.append("\(changeSet.swaps[0].new.name) first and alone until it is healthy") }
            notes.append(parts.joined(separator: "; "))
            let turns = (number + budget.surge + budget.unavailable - 1) / (budget.surge + budget.unavailable)
            let drains = surplus.count { $0.method == .drain }
            let more = drains == 0 ? "" : ", and \(TerminalText.counted(drains, "more drain"))"
            let longest = Seconds((turns + drains) * input.drain.options(spec).timeout.value)
            notes.append(
                "pool \(changeSet.pool) takes \(TerminalText.counted(turns, "round")) of drains\(more), which may last up to \(longest)")
        }
        if !changeSet.waiting.isEmpty {
            warnings.append(
                "pool \(changeSet.pool) keeps \(TerminalText.counted(changeSet.waiting.count, "surplus machine")) "
                    + "until machines of its new instance type are ready\(slipway: "rolling-update cluster \(cluster)", after: ": ")")
        }
        describeOutdated(changeSet.outdated, strategy: spec?.update.strategy ?? .replace, cluster: cluster)
    }

    /// Lists a pool's replacements and removals. Machines that are down or already replaced don't wait for the replacements.
    private mutating func describeTurns(_ changeSet: PoolChanges, input: PlanningInput) {
        let leaving = changeSet.leaving.enumerated().filter(\.element.isCreated).map {
            ($1.entry.name, $1.condition.isRemovedFirst || $0 < changeSet.succeeded)
        }
        let successors = Self.successors(of: leaving.map(\.0), in: changeSet)
        for (name, isFirst) in leaving where isFirst { addTurn(of: name, successor: successors[name], input: input) }
        for swap in changeSet.swaps { addTurn(of: swap.old.entry.name, successor: swap.new.name, input: input) }
        for name in changeSet.changes.map(\.machine.entry.name) { addTurn(of: name, successor: name, input: input) }
        for (name, isFirst) in leaving where !isFirst { addTurn(of: name, successor: successors[name], input: input) }
    }

    /// Pairs machines that leave with the replacements that an earlier run created, and the others with new hosts.
    private static func successors(of leaving: [String], in changeSet: PoolChanges) -> [String: String] {
        var successors: [String: String] = [:]
        for machine in changeSet.kept + changeSet.added {
            if let old = machine.replaces { successors[old] = machine.name }
        }
        let unpaired = leaving.filter { successors[$0] == nil }
        for (old, new) in zip(unpaired, changeSet.added.filter { $0.replaces == nil }) { successors[old] = new.name }
        return successors
    }

    private mutating func addTurn(of machine: String, successor: String?, input: PlanningInput) {
        let moving = (input.seen.pods[machine] ?? []).filter { $0.isMovable && !$0.isEnding && !$0.isFinished }
        let names = Set(moving.compactMap(\.application).map { "\($0.namespace)/\($0.name)" })
        turns.append(MachineTurn(machine: machine, successor: successor, applications: names.sorted()))
    }

    /// Describes the labels and taints that users added to replaced nodes. Replacements only inherit the labels.
    private mutating func describeMarks(_ fleet: Fleet, input: PlanningInput) {
        let places = fleet.machines + fleet.controlPlaneChanges.swaps.map(\.new)
        var kept: [String: [String]] = [:]
        var dropped: [String: [String]] = [:]
        for old in places.compactMap(\.replaces) {
            guard let marks = input.customMetadata(on: old) else { continue }
            if !marks.labels.isEmpty { kept["\(CustomNodeMetadata(labels: marks.labels))", default: []].append(old) }
            if !marks.taints.isEmpty {
                dropped["\(CustomNodeMetadata(taints: marks.taints)); set pool-wide taints in spec.pools", default: []].append(old)
            }
        }
        for (lead, nodes) in [("dropped with", dropped), ("kept from", kept)] {
            for (marks, names) in nodes.sorted(by: { $0.key < $1.key }) {
                notes.append("\(lead) \(names[0])\(names.count > 1 ? " and \(names.count - 1) more" : ""): \(marks)")
            }
        }
    }

    /// - Parameter isOnly: Whether this is the only control plane machine.
    private mutating func describeOutdated(
        _ outdated: [Outdated], strategy: UpdateStrategy, isOnly: Bool = false, cluster: String
    ) {
        let how =
            switch strategy {
            case .replace: "which needs new machines, without downtime"
            case .inPlace: isOnly ? "which is changed in place; \(Self.downtime)" : "which is changed in place, machine by machine"
            }

        let reasons = Dictionary(grouping: outdated, by: { "\($0.reason)" })
        for (reason, machines) in reasons.sorted(by: { $0.key < $1.key }) {
            warnings.append(
                "\(machines.map(\.name).joined(separator: ", ")): \(reason), \(how)\(slipway: "rolling-update cluster \(cluster)", after: ": ")"
            )
        }
    }

    private mutating func describeControlPlane(_ changeSet: ControlPlaneChanges, input: PlanningInput) {
        let spec = input.desired.spec.controlPlane
        describeZones(changeSet, input: input)
        // Regardless of the strategy, a change that can't be made in place uses a new machine if the cloud can create one.
        let isReplaced = changeSet.outdated.contains { outdated in
            input.state.machines[outdated.name].map { !Outdated.canChangeInPlace($0, spec, input.desired.spec) }
                == true
        }
        describeOutdated(
            changeSet.outdated, strategy: isReplaced ? .replace : spec.strategy, isOnly: changeSet.kept.count == 1,
            cluster: input.state.name)
        if let first = changeSet.swaps.first {
            notes.append(
                "control plane: \(changeSet.swaps.count) of \(changeSet.kept.count) machines replaced, one after the other; \(first.old.reason); "
                    + "the new one is a healthy member before the old one goes")
        }
        if let first = changeSet.changes.first {
            let names = changeSet.changes.map(\.machine.entry.name).joined(separator: ", ")
            if changeSet.kept.count == 1 {
                warnOfLoss("\(names): \(first.machine.reason), changed in place; \(Self.downtime)")
            } else {
                notes.append("control plane: \(names) changed in place, one after the other; \(first.machine.reason)")
            }
        }
        for swap in changeSet.swaps { addTurn(of: swap.old.entry.name, successor: swap.new.name, input: input) }
        for name in changeSet.changes.map(\.machine.entry.name) { addTurn(of: name, successor: name, input: input) }
        for machine in changeSet.leaving { addTurn(of: machine.entry.name, successor: nil, input: input) }
        for machine in changeSet.leaving + changeSet.swaps.map(\.old) + changeSet.changes.map(\.machine) where machine.method == .drain {
            describePods(machine.entry.name, options: input.drain.options(nil), input: input)
        }
    }

    /// Warns if the machines aren't spread over the spec's zones, which protect nothing until they are.
    private mutating func describeZones(_ changeSet: ControlPlaneChanges, input: PlanningInput) {
        let spec = input.desired.spec.controlPlane
        let replaced = Set(changeSet.swaps.map(\.old.entry.name))
        let machines = changeSet.kept.filter { !replaced.contains($0.name) } + changeSet.added + changeSet.swaps.map(\.new)
        let zones = Set(machines.map(\.zone))
        guard spec.hosts == nil, changeSet.outdated.isEmpty, machines.count == spec.count,
            zones.count < min(spec.count, Set(spec.zones).count)
        else { return }
        warnings.append(
            "the control plane machines are only in \(zones.sorted().joined(separator: ", ")); to spread them over the spec's zones: "
                + "\(slipway: "rolling-update cluster \(input.state.name) --all")")
    }

    private mutating func describePods(_ node: String, options: DrainOptions, input: PlanningInput) {
        let pods = (input.seen.pods[node] ?? []).sorted { $0.title < $1.title }
        var moving: [PodObservation] = []
        for pod in pods {
            switch DrainVerdict(pod, options: options) {
            case .leave: break
            case .evict: if !pod.isFinished { moving.append(pod) }
            case .refuse(let why, let flag) where pod.belongsToJob:
                warnings.append(
                    "pod \(pod.title) on \(node): \(why); without \(flag), the drain waits up to \(options.timeout) for its Job")
            case .refuse(let why, let flag): warnOfLoss("pod \(pod.title) on \(node): \(why); the drain needs \(flag)")
            }
        }
        let jobs = Set(moving.filter { !$0.isEnding && $0.belongsToJob }.map { "\($0.namespace)/\($0.controller?.name ?? "")" })
        for job in jobs.sorted() {
            warnOfLoss("Job \(job) loses its pod on \(node), and fails if that exceeds its backoffLimit")
        }
        // On a node that isn't ready, the drain doesn't give up on a slow pod.
        guard input.seen.nodes[node]?.isReady == true else { return }
        // A pod that needs a flag is evicted too, once the user has given it.
        let leaving = pods.filter { !$0.isFinished && DrainVerdict($0, options: options) != .leave }
        if let slow = leaving.max(by: { $0.gracePeriod.value < $1.gracePeriod.value }), slow.gracePeriod.value > options.timeout.value,
            options.isForced != true, slowOwners.insert(slow.application?.description ?? slow.title).inserted
        {
            warnings.append(
                "pod \(slow.title) on \(node) may take \(slow.gracePeriod) to stop, and the drain gives up after \(options.timeout): "
                    + "raise --drain-timeout")
        }
    }
}

extension Planner {
    /// Warns about the disruption budgets that would hold up the plan's drains. They don't hold up a pod that a rollout replaces, or one
    /// on a node that isn't ready.
    public static func warnings(onBudgetsBlocking plan: Plan, seen: Observation) -> [Advice] {
        guard let workload = seen.cluster.workload else { return [] }
        let exhausted = workload.budgets.filter { $0.disruptionsAllowed == 0 }
        let drains = plan.drainsOfReadyNodes(in: seen)
        guard !exhausted.isEmpty, !drains.isEmpty else { return [] }
        let index = PodIndex(workload.pods)
        let startsFirst = Set(plan.startsFirst ?? [])
        return exhausted.flatMap { budget -> [Advice] in
            let covered = index.matching(budget.selector, in: [budget.namespace]).map { workload.pods[$0] }
                .filter { !$0.isFinished && $0.application.map(startsFirst.contains) != true }
            return Dictionary(grouping: covered) { $0.node ?? "" }.sorted { $0.key < $1.key }.compactMap { node, pods -> Advice? in
                guard let options = drains[node] else { return nil }
                let held = pods.filter { DrainVerdict($0, options: options) == .evict }.map(\.name).sorted()
                guard !held.isEmpty else { return nil }
                return "PodDisruptionBudget \(budget.namespace)/\(budget.name) allows no eviction right now: "
                    + "\(held.joined(separator: ", ")) on \(node) would wait for it, up to \(options.timeout)"
            }
        }
    }

    /// Returns the pods that the plan's drains would lose without the user's permission.
    public static func refusedPods(_ plan: Plan, workload: ClusterObservation.Workload?) -> [Drain.Refused] {
        let pods = Dictionary(grouping: workload?.pods ?? [], by: { $0.node ?? "" })
        return plan.steps.flatMap { step -> [Drain.Refused] in
            guard case .cluster(.drainNode(let options)) = step.action else { return [] }
            return (pods[step.address.name] ?? []).compactMap { pod in
                guard case .refuse(let why, let flag) = DrainVerdict(pod, options: options) else { return nil }
                return Drain.Refused(pod: pod, why: why, flag: flag)
            }
        }
    }
}

extension Planner {
    /// Returns the volumes that the plan would delete with their machines without the user's permission.
    public static func refusedVolumes(_ plan: Plan, seen: Observation) -> [BoundVolume] {
        guard plan.deletesVolumes != true else { return [] }
        // Without the flag, a drain accepts volumes only if its host gets them back.
        let rejoining = Set(
            plan.steps.compactMap { step -> String? in
                guard case .cluster(.drainNode(let options)) = step.action, options.deletesVolumes == true else { return nil }
                return step.address.name
            })
        return deletedVolumes(plan, seen: seen).filter { $0.followsHost != true || !rejoining.isSuperset(of: $0.nodes) }
    }

    /// Returns the volumes that the plan deletes with their machines. Omits those of already lost machines.
    /// - Parameter later: machines that later stages of the same command delete.
    static func deletedVolumes(_ plan: Plan, seen: Observation, later: Set<String> = []) -> [BoundVolume] {
        guard let volumes = seen.cluster.workload?.boundVolumes else { return [] }
        let going = plan.targets(of: .deleteMachine).intersection(seen.machines { $0.power != .absent }).union(later)
        let moved = Set((plan.volumeMoves ?? []).flatMap(\.claims))
        return volumes.filter { $0.isOfMachine && !$0.nodes.isEmpty && going.isSuperset(of: $0.nodes) && !moved.contains($0.claimTitle) }
    }
}

extension Plan {
    /// Returns the options of each drain that waits for its pods, by node. A drain doesn't wait long on a node that isn't ready.
    func drainsOfReadyNodes(in seen: Observation) -> [String: DrainOptions] {
        let ready = Set(seen.cluster.nodes.filter(\.isReady).map(\.name))
        var drains: [String: DrainOptions] = [:]
        for step in steps where ready.contains(step.machineName) {
            if case .cluster(.drainNode(let options)) = step.action { drains[step.machineName] = options }
        }
        return drains
    }
}
