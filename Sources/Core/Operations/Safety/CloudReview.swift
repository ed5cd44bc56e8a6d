import ClusterModel
import Planning

/// Asks the cloud whether it would refuse a step of the plan. It judges only the machines that the plan creates, resizes or drains, so a
/// catalog that has changed never blocks work on the others.
struct CloudReview {
    let plan: Plan
    let state: ClusterState
    let desired: Cluster
    let seen: CloudObservation
    let cloud: any Cloud

    /// Returns nil if the cloud has no objection.
    func verdict() async throws -> Verdict? {
        let existing = seen.machines.filter { $0.status != .terminated }
        let currentTypes = existing.keyed(by: \.name).mapValues(\.instanceType)
        // An interrupted run may have done part of this already.
        let created = plan.newMachines.filter { currentTypes[$0.name] == nil }
        let resized = plan.resizedMachines(of: state).filter { currentTypes[$0.name] != $0.instanceType }
        let shortages = try await shortages(for: created + resized)

        let resizeObstacles = try await resized.concurrentMap { machine in
            try await self.obstacles(toResizing: machine, from: currentTypes[machine.name], given: shortages)
        }
        var obstacles = resizeObstacles.flatMap(\.self)
        let drained = plan.targets(of: .drainNode)
        let removed = drained.intersection(plan.targets(of: .deleteMachine))
        if !removed.isEmpty {
            obstacles += try await cloud.checks.obstacles(to: Deletion(of: state.identity, machines: removed))
        }

        let impossible = created.filter { machine in
            acceptedKinds(of: machine).allSatisfy { shortages[$0] != nil }
        }
        let lacking = impossible.flatMap(acceptedKinds).flatMap { shortages[$0] ?? [] }
        // A plan that takes nothing down may go ahead for the sake of its other work. Its steps fail independently.
        let hasOtherWork = impossible.count < created.count || startsMachinesOrServices(existing: currentTypes)
        let mayGoAhead = state.etcd.isInitialised && drained.isEmpty && hasOtherWork
        if !mayGoAhead {
            obstacles += lacking.map(\.obstacle)
        }

        if var refusal = obstacles.refusal(of: state.name, doing: "checking the plan against \(cloud.provider.traits.title)") {
            // The autoscaler then tries another pool.
            refusal.lacksCapacity = !lacking.isEmpty
            return .refuses(refusal)
        }
        guard !lacking.isEmpty else { return nil }
        return .informs(lacking.warnings.map(\.text).joined(separator: "; "))
    }

    /// Returns the current shortages of every kind that these machines accept.
    private func shortages(for machines: [DesiredMachine]) async throws -> [MachineKind: [Shortage]] {
        let kinds = machines.flatMap(acceptedKinds).uniqued()
        guard !kinds.isEmpty else { return [:] }
        let found = try await cloud.checks.shortages(of: kinds, in: desired)
        return Dictionary(grouping: found.filter { $0.degree != .ending }, by: \.kind)
    }

    /// - Parameter existing: the instance type of each existing machine. The services of new machines don't count.
    private func startsMachinesOrServices(existing: [String: String]) -> Bool {
        guard plan.targets(of: .startMachine).isEmpty else { return true }
        return plan.steps.contains { $0.action.name == .startServices && existing[$0.machineName] != nil }
    }

    private func kind(of machine: DesiredMachine) -> MachineKind {
        MachineKind(machine.instanceType, in: machine.zone, image: desired.spec.template(of: machine.pool)?.image)
    }

    /// Returns the kinds that the machine's step tries in turn.
    private func acceptedKinds(of machine: DesiredMachine) -> [MachineKind] {
        let own = kind(of: machine)
        let others = desired.spec.pools.first { $0.name == machine.pool }?.instanceTypes ?? []
        return [own] + others.filter { $0 != own.instanceType }.map { MachineKind($0, in: own.zone, image: own.image) }
    }

    /// Judges the resize to the first accepted type that is available. If none is, the shortages are the obstacles.
    private func obstacles(
        toResizing machine: DesiredMachine, from former: String?, given shortages: [MachineKind: [Shortage]]
    ) async throws -> [Obstacle] {
        func lacking(_ kind: MachineKind) -> [Obstacle] {
            (shortages[kind] ?? []).filter { !$0.isOfImage }.map(\.obstacle)
        }
        let kinds = acceptedKinds(of: machine)
        guard let available = kinds.first(where: { lacking($0).isEmpty }) else { return kinds.flatMap(lacking) }
        var machine = machine
        machine.instanceType = available.instanceType
        return try await obstacles(toResizing: machine, from: former)
    }

    private func obstacles(toResizing machine: DesiredMachine, from former: String?) async throws -> [Obstacle] {
        guard let former else { return [] }
        var obstacle = try await cloud.checks.obstacle(toResizing: machine.name, of: state.identity, to: machine.instanceType)
        let old = try await cloud.architecture(of: former)
        let new = try await cloud.architecture(of: machine.instanceType)
        if old != new {
            obstacle = Obstacle(
                "\(machine.name) has a system for \(old.rawValue), and \(machine.instanceType) is \(new.rawValue)",
                hint: "choose a type for \(old.rawValue)")
        }

        guard var obstacle else { return [] }
        let group = machine.role == .controlPlane ? "controlPlane" : "pools.\(machine.pool)"
        // A `set` command would be undone by the next `apply -f`.
        obstacle.hint = obstacle.hint + ", or have the machine replaced: set \(group).update.strategy to replace in the spec"
        return [obstacle]
    }
}
