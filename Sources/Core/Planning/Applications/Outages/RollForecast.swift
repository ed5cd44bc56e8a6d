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

            let affected = changeSet.leaving + changeSet.swaps.map(\.old) + changeSet.changes.map(\.machine)
            for machine in affected where machine.method == .drain {
                describePods(machine.entry.name, options: input.consents.options(spec), input: input)
            }
        }
        describeVolumes(fleet, input: input)
    }

    /// Describes the drains of machines that return to service with their disks.
    init(draining machines: [(name: String, options: DrainOptions)], input: PlanningInput) {
        let singleNodeVolumes = (input.observation.cluster.workload?.boundVolumes ?? []).filter { $0.nodes.count == 1 }
        let volumes = Dictionary(grouping: singleNodeVolumes, by: \.nodes)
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
        let controlPlane = fleet.controlPlaneChanges
        let retiredWorkers = fleet.poolChanges.flatMap { $0.lost + $0.leaving + $0.swaps.map(\.old) }
        let retired = retiredWorkers + controlPlane.dead + controlPlane.leaving + controlPlane.swaps.map(\.old)
        let zonesOfRetired = Dictionary(retired.map { ($0.entry.name, $0.entry.zone) }, uniquingKeysWith: { first, _ in first })
        let newWorkers = fleet.poolChanges.flatMap { $0.added + $0.swaps.map(\.new) }
        let newZones = Set((newWorkers + controlPlane.swaps.map(\.new)).map(\.zone))
        let rejoining = Set(retired.map(\.entry).filter(input.keepsVolumes).map(\.name))
        let moving = Set(retired.filter(input.movesVolumes).map(\.entry.name))

        describeReturningVolumes(volumes.filter(\.nodes.isEmpty).compactMap(\.folder), fleet, input: input)
        for volume in volumes where !volume.nodes.isEmpty && !moving.contains(volume.movableFolder?.node ?? "") {
            let zones = volume.nodes.compactMap { zonesOfRetired[$0] }
            let losesAllNodes = zones.count == volume.nodes.count
            guard losesAllNodes, volume.isOfMachine || newZones.isDisjoint(with: zones) else { continue }
            describeStrandedVolume(volume, in: zones, rejoining: rejoining, pods: workload.pods, input: input)
        }
    }

    /// Describes a volume whose nodes all leave.
    /// - Parameter rejoining: the machines whose hosts join again with their volumes.
    private mutating func describeStrandedVolume(
        _ volume: BoundVolume, in zones: [String], rejoining: Set<String>, pods: [PodObservation], input: PlanningInput
    ) {
        let claim = "the volume of claim \(volume.namespace)/\(volume.claim)"
        if let folder = volume.folder, input.hostCondition(of: folder.node) == .wiped {
            warnOfLoss(
                "\(claim) was on the host of \(folder.node), which was reinstalled or cleaned; unless \(TerminalText.clean(folder.path)) "
                    + "has the data when the host joins again, its pod waits: \(input.state.remedy(for: folder))")
            return
        }
        if volume.followsHost == true, let node = volume.nodes.first, rejoining.contains(node) {
            notes.append("\(claim) stays on the host of \(node), and is available again once that host has rejoined")
            return
        }

        let users = pods.filter { $0.namespace == volume.namespace && $0.claims?.contains(volume.claim) == true }.map(\.title)
        let effect = users.isEmpty ? "" : "; \(users.sorted().joined(separator: ", ")) cannot start elsewhere"
        guard volume.isOfMachine else {
            warnOfLoss("\(claim) stays in zone \(Set(zones).sorted().joined(separator: ", ")), where no machine is left\(effect)")
            return
        }
        let fate =
            if !input.usesExistingHosts {
                "is deleted with the machine"
            } else if volume.followsHost == true {
                "stays on the host, unavailable unless the host joins again"
            } else {
                "stays on the host, where you must erase it yourself"
            }
        warnOfLoss("\(claim) is on \(volume.nodes.joined(separator: ", ")) itself, and its data \(fate)\(effect)")
    }

    /// Describes the volumes of former nodes whose hosts join again.
    private mutating func describeReturningVolumes(_ folders: [HostVolume.Folder], _ fleet: Fleet, input: PlanningInput) {
        guard !folders.isEmpty else { return }
        let uncreated = fleet.machines.filter { input.state.machines[$0.name]?.providerID == nil }
        let joining = Set(uncreated.compactMap { $0.host?.address })
        let hosts = (input.state.formerHosts ?? []).keyed(by: \.machine.name)
        for folder in folders {
            guard let address = hosts[folder.node]?.machine.host?.address, joining.contains(address) else { continue }
            notes.append("\(folder.title) is available again if \(TerminalText.clean(folder.path)) on \(address) still has its data")
        }
    }

    private mutating func describeRoll(_ changeSet: PoolChanges, _ spec: PoolSpec?, input: PlanningInput) {
        let cluster = input.state.name
        if let budget = changeSet.budget {
            describeChangesInPlace(changeSet, budget: budget)
            if let spec, !changeSet.swaps.isEmpty {
                describeReplacements(changeSet, budget: budget)
                describeDuration(changeSet, budget: budget, drainTimeout: input.consents.options(spec).timeout)
            }
        }
        if !changeSet.waiting.isEmpty {
            warnings.append(
                "pool \(changeSet.pool) keeps \(TerminalText.counted(changeSet.waiting.count, "surplus machine")) "
                    + "until machines of its new instance type are ready\(slipway: "rolling-update cluster \(cluster)", after: ": ")")
        }
        describeOutdated(changeSet.outdated, strategy: spec?.update.strategy ?? .replace, cluster: cluster)
    }

    private mutating func describeChangesInPlace(_ changeSet: PoolChanges, budget: RollBudget) {
        guard let reason = changeSet.changes.first?.machine.reason else { return }
        // If there are replacements, their note counts the removals.
        let removals = changeSet.swaps.isEmpty ? Self.removalsClause(of: changeSet) : ""
        var parts: [Advice] = [
            "pool \(changeSet.pool): \(changeSet.changes.count) of \(changeSet.count) machines changed in place\(removals)",
            "\(reason)",
            "at most \(budget.unavailable) at a time",
        ]
        let order = changeSet.changes.map(\.machine.entry.name).filter { !changeSet.broken.contains($0) }
        if changeSet.needsCanary, order.count > 1 {
            parts.append("\(order[0]) first and alone until it is healthy")
        }
        notes.append(parts.joined(separator: "; "))

        if !changeSet.broken.isEmpty {
            notes.append("broken, and changed without blocking the others: \(changeSet.broken.sorted().joined(separator: ", "))")
        }
    }

    private mutating func describeReplacements(_ changeSet: PoolChanges, budget: RollBudget) {
        guard let first = changeSet.swaps.first else { return }
        let removals = Self.removalsClause(of: changeSet)
        let early = budget.unavailable == 0 ? "" : ", and \(budget.unavailable) of them may go before the new one is there"
        var parts: [Advice] = [
            "pool \(changeSet.pool): \(changeSet.swaps.count) of \(changeSet.count) machines replaced\(removals)",
            "\(first.old.reason)",
            "\(budget.surge + budget.unavailable) at a time\(early)",
        ]
        if changeSet.needsCanary, changeSet.swaps.count > 1 {
            parts.append("\(first.new.name) first and alone until it is healthy")
        }
        notes.append(parts.joined(separator: "; "))
    }

    private static func removalsClause(of changeSet: PoolChanges) -> String {
        let removals = changeSet.leaving.count(where: \.isCreated)
        return removals == 0 ? "" : ", and \(removals) more removed"
    }

    private mutating func describeDuration(_ changeSet: PoolChanges, budget: RollBudget, drainTimeout: Seconds) {
        let perRound = budget.surge + budget.unavailable
        let rounds = (changeSet.swaps.count + perRound - 1) / perRound
        let surplusDrains = changeSet.leaving.count { $0.isCreated && $0.method == .drain }
        let more = surplusDrains == 0 ? "" : ", and \(TerminalText.counted(surplusDrains, "more drain"))"
        let longest = Seconds((rounds + surplusDrains) * drainTimeout.value)
        notes.append(
            "pool \(changeSet.pool) takes \(TerminalText.counted(rounds, "round")) of drains\(more), which may last up to \(longest)")
    }

    /// Lists a pool's replacements and removals. Machines that are down or already replaced don't wait for the replacements.
    private mutating func describeTurns(_ changeSet: PoolChanges, input: PlanningInput) {
        var leaving: [(name: String, goesFirst: Bool)] = []
        for (index, machine) in changeSet.leaving.enumerated() where machine.isCreated {
            let isReplaced = index < changeSet.succeeded
            leaving.append((name: machine.entry.name, goesFirst: machine.condition.isRemovedFirst || isReplaced))
        }
        let successors = Self.successors(of: leaving.map(\.name), in: changeSet)

        for (name, goesFirst) in leaving where goesFirst {
            addTurn(of: name, successor: successors[name], input: input)
        }
        for swap in changeSet.swaps {
            addTurn(of: swap.old.entry.name, successor: swap.new.name, input: input)
        }
        for name in changeSet.changes.map(\.machine.entry.name) {
            addTurn(of: name, successor: name, input: input)
        }
        for (name, goesFirst) in leaving where !goesFirst {
            addTurn(of: name, successor: successors[name], input: input)
        }
    }

    /// Pairs machines that leave with the replacements that an earlier run created, and the others with new hosts.
    private static func successors(of leaving: [String], in changeSet: PoolChanges) -> [String: String] {
        var successors: [String: String] = [:]
        for machine in changeSet.kept + changeSet.added {
            if let old = machine.replaces {
                successors[old] = machine.name
            }
        }
        let unpaired = leaving.filter { successors[$0] == nil }
        let newHosts = changeSet.added.filter { $0.replaces == nil }
        for (old, new) in zip(unpaired, newHosts) {
            successors[old] = new.name
        }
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
            if !marks.labels.isEmpty {
                kept["\(CustomNodeMetadata(labels: marks.labels))", default: []].append(old)
            }
            if !marks.taints.isEmpty {
                dropped["\(CustomNodeMetadata(taints: marks.taints)); set pool-wide taints in spec.pools", default: []].append(old)
            }
        }

        addNotes(onMarks: dropped, lead: "dropped with")
        addNotes(onMarks: kept, lead: "kept from")
    }

    private mutating func addNotes(onMarks nodesByMarks: [String: [String]], lead: String) {
        for (marks, names) in nodesByMarks.sorted(by: { $0.key < $1.key }) {
            let others = names.count > 1 ? " and \(names.count - 1) more" : ""
            notes.append("\(lead) \(names[0])\(others): \(marks)")
        }
    }

    /// - Parameter isOnly: Whether this is the only control plane machine.
    private mutating func describeOutdated(
        _ outdated: [Outdated], strategy: UpdateStrategy, isOnly: Bool = false, cluster: String
    ) {
        let how =
            switch strategy {
            case .replace: "which needs new machines, without downtime"
            case .inPlace where isOnly: "which is changed in place; \(Self.downtime)"
            case .inPlace: "which is changed in place, machine by machine"
            }

        let reasons = Dictionary(grouping: outdated, by: { "\($0.reason)" })
        for (reason, machines) in reasons.sorted(by: { $0.key < $1.key }) {
            let names = machines.map(\.name).joined(separator: ", ")
            warnings.append("\(names): \(reason), \(how)\(slipway: "rolling-update cluster \(cluster)", after: ": ")")
        }
    }

    private mutating func describeControlPlane(_ changeSet: ControlPlaneChanges, input: PlanningInput) {
        let spec = input.desired.spec.controlPlane
        describeZones(changeSet, input: input)

        // Regardless of the strategy, a change that can't be made in place uses a new machine if the cloud can create one.
        let isReplaced = changeSet.outdated.contains { outdated in
            guard let machine = input.state.machines[outdated.name] else { return false }
            return !Outdated.canChangeInPlace(machine, spec, input.desired.spec)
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
        describeTurns(changeSet, input: input)
    }

    private mutating func describeTurns(_ changeSet: ControlPlaneChanges, input: PlanningInput) {
        for swap in changeSet.swaps {
            addTurn(of: swap.old.entry.name, successor: swap.new.name, input: input)
        }
        for name in changeSet.changes.map(\.machine.entry.name) {
            addTurn(of: name, successor: name, input: input)
        }
        for machine in changeSet.leaving {
            addTurn(of: machine.entry.name, successor: nil, input: input)
        }

        let affected = changeSet.leaving + changeSet.swaps.map(\.old) + changeSet.changes.map(\.machine)
        for machine in affected where machine.method == .drain {
            describePods(machine.entry.name, options: input.consents.options(nil), input: input)
        }
    }

    /// Warns if the machines aren't spread over the spec's zones, which protect nothing until they are.
    private mutating func describeZones(_ changeSet: ControlPlaneChanges, input: PlanningInput) {
        let spec = input.desired.spec.controlPlane
        let replaced = Set(changeSet.swaps.map(\.old.entry.name))
        let machines = changeSet.kept.filter { !replaced.contains($0.name) } + changeSet.added + changeSet.swaps.map(\.new)
        let zones = Set(machines.map(\.zone))
        let isSettled = changeSet.outdated.isEmpty && machines.count == spec.count
        let possibleZoneCount = min(spec.count, Set(spec.zones).count)
        guard spec.hosts == nil, isSettled, zones.count < possibleZoneCount else { return }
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
            case .evict:
                if !pod.isFinished {
                    moving.append(pod)
                }
            case .refuse(let why, let flag) where pod.belongsToJob:
                warnings.append(
                    "pod \(pod.title) on \(node): \(why); without \(flag), the drain waits up to \(options.timeout) for its Job")
            case .refuse(let why, let flag): warnOfLoss("pod \(pod.title) on \(node): \(why); the drain needs \(flag)")
            }
        }

        let jobPods = moving.filter { !$0.isEnding && $0.belongsToJob }
        let jobs = Set(jobPods.map { "\($0.namespace)/\($0.controller?.name ?? "")" })
        for job in jobs.sorted() {
            warnOfLoss("Job \(job) loses its pod on \(node), and fails if that exceeds its backoffLimit")
        }
        describeSlowestPod(among: pods, on: node, options: options, input: input)
    }

    /// Warns about a pod whose grace period outlasts the drain, once for each owner.
    private mutating func describeSlowestPod(among pods: [PodObservation], on node: String, options: DrainOptions, input: PlanningInput) {
        // On a node that isn't ready, the drain doesn't give up on a slow pod.
        guard input.seen.nodes[node]?.isReady == true else { return }
        // A pod that needs a flag is evicted too, once the user has given it.
        let leaving = pods.filter { !$0.isFinished && DrainVerdict($0, options: options) != .leave }
        guard let slowest = leaving.max(by: { $0.gracePeriod.value < $1.gracePeriod.value }) else { return }
        guard slowest.gracePeriod.value > options.timeout.value, options.isForced != true else { return }

        let owner = slowest.application?.description ?? slowest.title
        guard slowOwners.insert(owner).inserted else { return }
        warnings.append(
            "pod \(slowest.title) on \(node) may take \(slowest.gracePeriod) to stop, and the drain gives up after \(options.timeout): "
                + "raise --drain-timeout")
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
            let matching = index.matching(budget.selector, in: [budget.namespace]).map { workload.pods[$0] }
            let covered = matching.filter { !$0.isFinished && $0.application.map(startsFirst.contains) != true }
            return warnings(on: budget, holding: covered, in: drains)
        }
    }

    /// Returns a warning for each node whose drain would wait for the budget.
    private static func warnings(on budget: DisruptionBudget, holding pods: [PodObservation], in drains: [String: DrainOptions]) -> [Advice]
    {
        let podsByNode = Dictionary(grouping: pods) { $0.node ?? "" }
        return podsByNode.sorted { $0.key < $1.key }.compactMap { node, pods -> Advice? in
            guard let options = drains[node] else { return nil }
            let held = pods.filter { DrainVerdict($0, options: options) == .evict }.map(\.name).sorted()
            guard !held.isEmpty else { return nil }
            return "PodDisruptionBudget \(budget.namespace)/\(budget.name) allows no eviction right now: "
                + "\(held.joined(separator: ", ")) on \(node) would wait for it, up to \(options.timeout)"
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
        var rejoining: Set<String> = []
        for step in plan.steps {
            guard case .cluster(.drainNode(let options)) = step.action, options.deletesVolumes == true else { continue }
            rejoining.insert(step.address.name)
        }
        return deletedVolumes(plan, seen: seen).filter { volume in
            let comesBack = volume.followsHost == true && rejoining.isSuperset(of: volume.nodes)
            return !comesBack
        }
    }

    /// Returns the volumes that the plan deletes with their machines. Omits those of already lost machines.
    /// - Parameter later: machines that later stages of the same command delete.
    static func deletedVolumes(_ plan: Plan, seen: Observation, later: Set<String> = []) -> [BoundVolume] {
        guard let volumes = seen.cluster.workload?.boundVolumes else { return [] }
        let existing = seen.machines { $0.power != .absent }
        let deleted = plan.targets(of: .deleteMachine).intersection(existing).union(later)
        let moved = Set((plan.volumeMoves ?? []).flatMap(\.claims))
        return volumes.filter { volume in
            guard volume.isOfMachine, !volume.nodes.isEmpty else { return false }
            return deleted.isSuperset(of: volume.nodes) && !moved.contains(volume.claimTitle)
        }
    }
}

extension Plan {
    /// Returns the options of each drain that waits for its pods, by node. A drain doesn't wait long on a node that isn't ready.
    func drainsOfReadyNodes(in seen: Observation) -> [String: DrainOptions] {
        let ready = Set(seen.cluster.nodes.filter(\.isReady).map(\.name))
        var drains: [String: DrainOptions] = [:]
        for step in steps where ready.contains(step.machineName) {
            if case .cluster(.drainNode(let options)) = step.action {
                drains[step.machineName] = options
            }
        }
        return drains
    }
}
