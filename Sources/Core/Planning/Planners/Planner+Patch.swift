public import Bootstrap
public import ClusterModel

/// The reason that a machine can't be patched.
public enum PatchObstacle: String, Sendable {
    case differs = "it differs from the spec"
    case notRunning = "it isn't running"
    case notReady = "its node isn't ready"
    case silent = "it doesn't respond"
    case rolling = "a rolling update of it is unfinished"
    /// The updates that apt does know of are installed all the same.
    case archive = "apt couldn't read all of its package archives"

    /// Whether the machine runs but doesn't work, so that no command is sure to help.
    public var isBroken: Bool { self == .notReady || self == .silent }

    /// Returns the command that removes the obstacle, or explains it if the machine is broken.
    public func command(on cluster: String, machine: String) -> Advice {
        switch self {
        case .archive: "\(slipway: "ssh \(cluster) \(machine) -- apt-get update")"
        case .differs, .notRunning: "\(slipway: "update cluster \(cluster) --yes")"
        case .notReady, .silent: "\(slipway: "validate cluster \(cluster)")"
        case .rolling: "\(slipway: "rolling-update cluster \(cluster) --yes")"
        }
    }
}

extension Planner {
    /// Plans the update of the machines' operating systems, one machine at a time: the control plane, the workers, then the bastion.
    /// - Parameters:
    ///   - pending: the updates of each selected machine, or nil for a machine that didn't respond.
    ///   - interrupted: the machines that an earlier patch left cordoned. They come first, whether or not they respond.
    /// - Returns: the plan, and the selected machines that it skips although they may have updates pending.
    /// - Throws: `.refused` if the control plane isn't healthy or differs from the spec.
    public static func patch(_ input: PlanningInput, pending: [String: SystemPatch.Pending?], interrupted: Set<String>) throws -> (
        plan: Plan, skipped: [String: PatchObstacle]
    ) {
        var patch = Patch(input: input, pending: pending, interrupted: interrupted)
        let plan = try patch.plan()
        return (plan, patch.skipped)
    }
}

extension SystemPatch.Pending {
    fileprivate var needsPatch: Bool { needsUpgrade || needsReboot }

    /// Whether it is certain that the machine needs nothing.
    fileprivate var isUpToDate: Bool { !needsPatch && problem == nil }
}

private struct Patch {
    let input: PlanningInput
    let pending: [String: SystemPatch.Pending?]
    let interrupted: Set<String>
    let builder = PlanBuilder()
    var skipped: [String: PatchObstacle] = [:]

    private var name: String { input.state.name }

    private func updates(of machine: MachineEntry) -> SystemPatch.Pending? { pending[machine.name] ?? nil }

    mutating func plan() throws -> Plan {
        try Planner.refuseDeleting(input.state)
        let obstacles = try obstacles()
        var warnings = archiveWarnings()
        let machines = selectMachines(avoiding: obstacles, warnings: &warnings)

        let available = input.state.machines.values.filter { input.seen.nodes[$0.name]?.takesPods == true }
        let availableByPool = Dictionary(grouping: available, by: \.pool)
        var last: String?
        for machine in machines {
            let availableInPool = availableByPool[machine.pool]?.count ?? 0
            last = plan(machine, after: last, othersInPool: max(0, availableInPool - 1))
        }

        let drains = machines.filter(\.isNode).map { ($0.name, drainOptions(for: $0)) }
        let forecast = RollForecast(draining: drains, input: input)
        warnings += downtime(machines)
        warnings += EvenControlPlane.warnings(for: builder.steps, input)
        warnings += forecast.warnings
        return Plan(
            intent: .patch, cluster: input.state.identity, steps: builder.steps, warnings: warnings,
            notes: machines.isEmpty ? nil : notes(machines), turns: forecast.turns)
    }

    /// Returns one warning for each problem that apt reports.
    private func archiveWarnings() -> [Advice] {
        var machinesByProblem: [String: [String]] = [:]
        for (machine, updates) in pending {
            guard let problem = updates?.problem else { continue }
            machinesByProblem[problem, default: []].append(machine)
        }
        let texts = machinesByProblem.map { problem, machines in
            "\(machines.sorted().joined(separator: ", ")): updates may be missing, because apt reports: \(problem)"
        }
        return texts.sorted().map(Advice.init(text:))
    }

    /// Returns the machines to patch, in order, and records those that are skipped.
    private mutating func selectMachines(avoiding obstacles: [String: PatchObstacle], warnings: inout [Advice]) -> [MachineEntry] {
        let ordered = input.state.machines.values.sorted { (rank($0), $0.name) < (rank($1), $1.name) }
        var machines: [MachineEntry] = []
        for machine in ordered {
            let isInterrupted = interrupted.contains(machine.name)
            guard isInterrupted || pending.keys.contains(machine.name) else { continue }

            let updates = updates(of: machine)
            if updates?.problem != nil {
                skipped[machine.name] = .archive
            }
            if let obstacle = obstacles[machine.name] {
                let command = obstacle.command(on: name, machine: machine.name)
                warnings.append("\(machine.name) is skipped, because \(obstacle.rawValue): \(command)")
                if updates?.isUpToDate != true {
                    skipped[machine.name] = obstacle
                }
            } else if isInterrupted || updates?.needsPatch == true {
                machines.append(machine)
            }
        }
        return machines
    }

    /// Machines with a lower rank are patched first.
    private func rank(_ machine: MachineEntry) -> Int {
        if interrupted.contains(machine.name) {
            return 0
        }
        if machine.role == .controlPlane {
            return 1
        }
        return machine.isNode ? 2 : 3
    }

    /// Returns why machines wouldn't pass the validation after their patch.
    /// - Throws: `.refused` if that is true of a control plane machine, since every validation includes the control plane.
    private func obstacles() throws -> [String: PatchObstacle] {
        try requireReadyAPI()

        var found = try obstaclesFromPendingUpdate()
        for machine in input.state.machines.values {
            let node = input.seen.nodes[machine.name]
            if machine.isNode, node?.isServing != true {
                found[machine.name] = .notReady
            }
            if node?.isMarkedByRoll == true {
                found[machine.name] = .rolling
            }
            if pending[machine.name] == .some(nil) {
                found[machine.name] = .silent
            }
            if found[machine.name]?.isBroken == true, input.seen.machines[machine.name]?.status != .running {
                found[machine.name] = .notRunning
            }
        }
        for machine in interrupted {
            found[machine] = nil
        }

        try requireHealthyControlPlane(given: found)
        return found
    }

    private func requireReadyAPI() throws {
        if let blocked = input.observation.cluster.blockedAPI {
            throw blocked.error(at: Address(.cluster, name), doing: "planning the patch", code: .refused)
        }
        guard input.observation.cluster.api.status == .ready else {
            throw SlipwayError(
                .refused, at: Address(.cluster, name), doing: "planning the patch", cause: "the API isn't ready",
                hint: "if a machine is rebooting, wait and run the same command again; otherwise: \(slipway: "validate cluster \(name)")")
        }
    }

    /// Returns an obstacle for each existing machine that an update would repair or delete.
    private func obstaclesFromPendingUpdate() throws -> [String: PatchObstacle] {
        let update: Plan
        do {
            update = try Planner.converge(input, intent: .update)
        } catch {
            // The plan for an interrupted machine's pool may be refused while that machine is down.
            guard interrupted.isEmpty else { return [:] }
            throw error
        }

        let repairs: Set<Action.Name> = [.createMachine, .startMachine, .deleteMachine, .installBinaries, .installContent, .startServices]
        var found: [String: PatchObstacle] = [:]
        for step in update.steps where repairs.contains(step.action.name) {
            guard let machine = input.state.machines[step.machineName] else { continue }
            // An update may leave the successor of an unfinished roll to the next one.
            let predecessor = machine.replaces.flatMap { input.state.machines[$0] }
            let deletesSuccessor = step.action.name == .deleteMachine && predecessor != nil
            found[step.machineName] = deletesSuccessor ? .rolling : .differs
        }
        return found
    }

    private func requireHealthyControlPlane(given obstacles: [String: PatchObstacle]) throws {
        for machine in input.state.machines.controlPlane {
            guard let obstacle = obstacles[machine.name] else { continue }
            let hint: Advice =
                if let advice = input.adviceIfSilent(machine) {
                    "bring it back; \(advice)"
                } else {
                    "see what it needs: \(slipway: "update cluster \(name)")"
                }
            throw SlipwayError(
                .refused, at: Address(.machine, machine.name), doing: "planning the patch",
                cause: "the control plane must be healthy first, and \(obstacle.rawValue)", hint: hint)
        }
    }

    private func drainOptions(for machine: MachineEntry) -> DrainOptions {
        input.consents.options(keepingIn: input.desired.spec.pools.first { $0.name == machine.pool })
    }

    /// Adds one machine's steps, and returns the last of them.
    private mutating func plan(_ machine: MachineEntry, after: String?, othersInPool: Int) -> String? {
        let updates = updates(of: machine)
        let host = Address(.host, machine.name)
        let node = Address(.node, machine.name)
        let upgrades = updates?.needsUpgrade ?? true
        let reason = Reason("operating system", new: upgrades ? "upgraded" : "rebooted")
        var last = after
        func add(_ address: Address, _ action: Action, guards: [Guard] = []) {
            last = builder.add(address, action, after: [last], guards: guards, reason: reason)
        }

        if updates == nil {
            add(host, .machine(.connect))
        }
        if machine.isNode {
            let checksPool = machine.role == .worker && !interrupted.contains(machine.name)
            add(node, .cluster(.cordonNode), guards: checksPool ? [.poolAvailable(pool: machine.pool, least: othersInPool)] : [])
            add(node, .cluster(.drainNode(options: drainOptions(for: machine))))
        }
        // An interrupted machine with nothing left to do may not be a healthy member yet.
        let needsPatch = updates?.needsPatch == true
        if machine.role == .controlPlane, input.state.machines.controlPlane.count > 1, needsPatch {
            add(Address(.etcd, machine.name), .etcd(.handOverEtcd), guards: [.etcdQuorum])
        }

        if upgrades {
            add(host, .machine(.upgradePackages(versions: updates?.versions)))
        }
        add(host, .machine(.rebootMachine))
        guard machine.isNode else { return last }

        let controlPlaneServices = machine.role == .controlPlane ? NodeService.controlPlane : []
        let services = controlPlaneServices + input.desired.spec.network.nodeServices
        add(Address(.service, "\(machine.name)/start"), .machine(.startServices(services: services)))
        add(node, .cluster(.admitNode(definition: currentDefinition(of: machine))))
        add(node, .cluster(.uncordonNode))
        add(node, .cluster(.validateNode))
        return last
    }

    /// Returns one note for each group of machines with the same updates.
    private func notes(_ machines: [MachineEntry]) -> [Advice] {
        let groups = Dictionary(grouping: machines, by: pendingWork)
        let texts = groups.map { work, machines in
            "pending on \(machines.map(\.name).joined(separator: ", ")): \(work)"
        }
        return texts.sorted().map(Advice.init(text:))
    }

    private func pendingWork(on machine: MachineEntry) -> String {
        guard let updates = updates(of: machine), updates.needsPatch else { return "an interrupted patch to finish" }

        var parts: [String] = []
        if updates.isUnfinished {
            parts.append("an interrupted installation")
        }
        if updates.needsReboot {
            parts.append("a reboot")
        }
        if !updates.packages.isEmpty {
            let count = TerminalText.counted(updates.packages.count, "package")
            parts.append("\(count) (\(updates.packages.joined(separator: " ")))")
        }
        return parts.joined(separator: " and ")
    }

    private func downtime(_ machines: [MachineEntry]) -> [Advice] {
        guard input.state.machines.controlPlane.count == 1 else { return [] }
        guard let only = machines.first(where: { $0.role == .controlPlane }) else { return [] }
        return ["the API does not answer while \(only.name), the only control plane node, reboots"]
    }

    /// Returns the node with the labels and taints that Slipway gave it last, so that a patch doesn't apply pending ones.
    private func currentDefinition(of machine: MachineEntry) -> DesiredNode {
        guard let node = input.seen.nodes[machine.name] else { return input.content.node(machine.definition) }
        // Compared with a definition that has none, all of them are stale.
        let bare = DesiredNode(podCIDR: machine.definition.podCIDR, labels: [:], taints: [])
        let keys = Set(bare.staleLabels(on: node))
        let labels = node.labels.filter { keys.contains($0.key) }
        return DesiredNode(podCIDR: bare.podCIDR, labels: labels, taints: bare.staleTaints(on: node))
    }
}
