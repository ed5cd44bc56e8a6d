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
        var warnings: [Advice] = Dictionary(grouping: pending.compactMap { name, updates in updates?.problem.map { ($0, name) } }, by: \.0)
            .map { "\($0.value.map(\.1).sorted().joined(separator: ", ")): updates may be missing, because apt reports: \($0.key)" }
            .sorted().map(Advice.init(text:))
        var machines: [MachineEntry] = []
        for machine in input.state.machines.values.sorted(by: { (rank($0), $0.name) < (rank($1), $1.name) }) {
            guard interrupted.contains(machine.name) || pending.keys.contains(machine.name) else { continue }
            if updates(of: machine)?.problem != nil { skipped[machine.name] = .archive }
            if let obstacle = obstacles[machine.name] {
                warnings.append(
                    "\(machine.name) is skipped, because \(obstacle.rawValue): \(obstacle.command(on: name, machine: machine.name))")
                let isUpToDate = updates(of: machine).map { !$0.needsUpgrade && !$0.needsReboot && $0.problem == nil } ?? false
                if !isUpToDate { skipped[machine.name] = obstacle }
            } else if interrupted.contains(machine.name) || updates(of: machine).map({ $0.needsUpgrade || $0.needsReboot }) == true {
                machines.append(machine)
            }
        }
        let available = Dictionary(
            grouping: input.state.machines.values.filter { input.seen.nodes[$0.name]?.takesPods == true }, by: \.pool)
        var last: String?
        for machine in machines { last = plan(machine, after: last, othersInPool: max(0, (available[machine.pool]?.count ?? 0) - 1)) }
        let forecast = RollForecast(draining: machines.filter(\.isNode).map { ($0.name, drainOptions(for: $0)) }, input: input)
        return Plan(
            intent: .patch, cluster: input.state.identity, steps: builder.steps,
            warnings: warnings + downtime(machines) + EvenControlPlane.warnings(for: builder.steps, input) + forecast.warnings,
            notes: machines.isEmpty ? nil : notes(machines), turns: forecast.turns)
    }

    private func rank(_ machine: MachineEntry) -> Int {
        interrupted.contains(machine.name) ? 0 : machine.role == .controlPlane ? 1 : machine.isNode ? 2 : 3
    }

    /// Returns why machines wouldn't pass the validation after their patch.
    /// - Throws: `.refused` if that is true of a control plane machine, since every validation includes the control plane.
    private func obstacles() throws -> [String: PatchObstacle] {
        if let blocked = input.observation.cluster.blockedAPI {
            throw blocked.error(at: Address(.cluster, name), doing: "planning the patch", code: .refused)
        }
        guard input.observation.cluster.api.status == .ready else {
            throw SlipwayError(
                .refused, at: Address(.cluster, name), doing: "planning the patch", cause: "the API isn't ready",
                hint: "if a machine is rebooting, wait and run the same command again; otherwise: \(slipway: "validate cluster \(name)")")
        }
        var found: [String: PatchObstacle] = [:]
        let repairs: Set<Action.Name> = [.createMachine, .startMachine, .deleteMachine, .installBinaries, .installContent, .startServices]
        // The plan for an interrupted machine's pool may be refused while that machine is down.
        let update = interrupted.isEmpty ? try Planner.converge(input, intent: .update) : try? Planner.converge(input, intent: .update)
        for step in update?.steps ?? [] where repairs.contains(step.action.name) && input.state.machines[step.machineName] != nil {
            // An update may leave the successor of an unfinished roll to the next one.
            let predecessor = input.state.machines[step.machineName]?.replaces.flatMap { input.state.machines[$0] }
            found[step.machineName] = step.action.name == .deleteMachine && predecessor != nil ? .rolling : .differs
        }
        for machine in input.state.machines.values {
            let node = input.seen.nodes[machine.name]
            if machine.isNode, node?.isServing != true { found[machine.name] = .notReady }
            if node?.isMarkedByRoll == true { found[machine.name] = .rolling }
            if pending[machine.name] == .some(nil) { found[machine.name] = .silent }
            if found[machine.name]?.isBroken == true, input.seen.machines[machine.name]?.status != .running {
                found[machine.name] = .notRunning
            }
        }
        for machine in interrupted { found[machine] = nil }
        for machine in input.state.machines.controlPlane {
            guard let obstacle = found[machine.name] else { continue }
            let advice = input.adviceIfSilent(machine)
            throw SlipwayError(
                .refused, at: Address(.machine, machine.name), doing: "planning the patch",
                cause: "the control plane must be healthy first, and \(obstacle.rawValue)",
                hint: advice.map { "bring it back; \($0)" } ?? "see what it needs: \(slipway: "update cluster \(name)")")
        }
        return found
    }

    private func drainOptions(for machine: MachineEntry) -> DrainOptions {
        input.drain.options(keepingIn: input.desired.spec.pools.first { $0.name == machine.pool })
    }

    /// Adds one machine's steps, and returns the last of them.
    private mutating func plan(_ machine: MachineEntry, after: String?, othersInPool: Int) -> String? {
        let updates = updates(of: machine)
        let host = Address(.host, machine.name)
        let node = Address(.node, machine.name)
        let reason = Reason("operating system", new: updates?.needsUpgrade == false ? "rebooted" : "upgraded")
        var last = after
        func add(_ address: Address, _ action: Action, guards: [Guard] = []) {
            last = builder.add(address, action, after: [last], guards: guards, reason: reason)
        }
        let services = (machine.role == .controlPlane ? NodeService.controlPlane : []) + input.desired.spec.network.nodeServices
        if updates == nil { add(host, .machine(.connect)) }
        if machine.isNode {
            let guards: [Guard] = interrupted.contains(machine.name) ? [] : [.poolAvailable(pool: machine.pool, least: othersInPool)]
            add(node, .cluster(.cordonNode), guards: machine.role == .worker ? guards : [])
            add(node, .cluster(.drainNode(options: drainOptions(for: machine))))
        }
        // An interrupted machine with nothing left to do may not be a healthy member yet.
        let isDone = updates.map { !$0.needsUpgrade && !$0.needsReboot } ?? true
        if machine.role == .controlPlane, input.state.machines.controlPlane.count > 1, !isDone {
            add(Address(.etcd, machine.name), .etcd(.handOverEtcd), guards: [.etcdQuorum])
        }
        if updates?.needsUpgrade != false { add(host, .machine(.upgradePackages(versions: updates?.versions))) }
        add(host, .machine(.rebootMachine))
        guard machine.isNode else { return last }
        add(Address(.service, "\(machine.name)/start"), .machine(.startServices(services: services)))
        add(node, .cluster(.admitNode(design: currentDesign(of: machine))))
        add(node, .cluster(.uncordonNode))
        add(node, .cluster(.validateNode))
        return last
    }

    /// Returns one note for each group of machines with the same updates.
    private func notes(_ machines: [MachineEntry]) -> [Advice] {
        let groups = Dictionary(grouping: machines) { machine -> String in
            guard let updates = updates(of: machine), updates.needsUpgrade || updates.needsReboot else {
                return "an interrupted patch to finish"
            }
            let packages = "\(TerminalText.counted(updates.packages.count, "package")) (\(updates.packages.joined(separator: " ")))"
            let parts = [
                updates.isUnfinished ? "an interrupted installation" : nil, updates.needsReboot ? "a reboot" : nil,
                updates.packages.isEmpty ? nil : packages,
            ]
            return parts.compactMap(\.self).joined(separator: " and ")
        }
        return groups.map { "pending on \($0.value.map(\.name).joined(separator: ", ")): \($0.key)" }.sorted().map(Advice.init(text:))
    }

    private func downtime(_ machines: [MachineEntry]) -> [Advice] {
        guard input.state.machines.controlPlane.count == 1, let only = machines.first(where: { $0.role == .controlPlane }) else {
            return []
        }
        return ["the API does not answer while \(only.name), the only control plane node, reboots"]
    }

    /// Returns the node with the labels and taints that Slipway gave it last, so that a patch doesn't apply pending ones.
    private func currentDesign(of machine: MachineEntry) -> DesiredNode {
        guard let node = input.seen.nodes[machine.name] else { return input.content.node(machine.design) }
        // Compared with a design that has none, all of them are stale.
        let bare = DesiredNode(podCIDR: machine.design.podCIDR, labels: [:], taints: [])
        let keys = Set(bare.staleLabels(on: node))
        return DesiredNode(podCIDR: bare.podCIDR, labels: node.labels.filter { keys.contains($0.key) }, taints: bare.staleTaints(on: node))
    }
}
