import Bootstrap
import ClusterModel

/// The facts that all stages of `Converge` plan from. It is a class, because it is large and is passed around constantly.
final class FleetSituation {
    let input: PlanningInput
    let spec: ClusterSpec
    let version: KubernetesVersion
    let controlPlane: [MachineSituation]
    /// The workers, apart from those on hosts that don't respond and those that get no repair.
    let workers: [MachineSituation]
    /// The control plane machines, and then the workers.
    let all: [MachineSituation]
    /// The control plane machines and workers, by name.
    let situations: [String: MachineSituation]
    let control: ControlPlaneChanges
    let mark: EtcdMark
    let poolChanges: [PoolChanges]
    let finishesUpgrade: Bool
    let bastions: BastionChanges
    /// The machines that regular delivery skips: those changed in place, which get their content after they stop, and those of pools that
    /// are no longer in the spec.
    let changedInPlace: Set<String>
    let downMachines: DownMachines
    private let silentWorkers: [MachineSituation]
    /// The `NodeSettings.summary` that each pool's machines should have.
    private let settingsSummaries: [String: [String: String]]
    private var knownCompanions: [MachineRole: [KubernetesVersion: [String]]] = [:]

    init(_ fleet: Fleet, input: PlanningInput) throws {
        let spec = input.desired.spec
        guard let version = spec.kubernetesVersion else {
            throw SlipwayError(.bug, doing: "planning", cause: "the Kubernetes version was not resolved")
        }
        self.input = input
        self.spec = spec
        self.version = version

        let machines = fleet.machines.map { MachineSituation($0, input: input) }
        controlPlane = machines.filter { $0.definition.role == .controlPlane }
        workers = machines.filter { machine in
            let isLeftAlone = machine.isSilentWorker || input.unrepaired.contains(machine.definition.name)
            return machine.definition.role == .worker && !isLeftAlone
        }
        silentWorkers = machines.filter(\.isSilentWorker)
        all = controlPlane + workers
        situations = all.keyed(by: \.definition.name)

        var summaries: [String: [String: String]] = [:]
        for machine in machines where summaries[machine.definition.pool] == nil {
            summaries[machine.definition.pool] = NodeSettings(of: machine.definition, in: spec).summary
        }
        settingsSummaries = summaries

        control = fleet.controlPlaneChanges
        mark = ControlPlaneRules.mark(input)
        poolChanges = fleet.poolChanges
        finishesUpgrade = fleet.finishesUpgrade
        bastions = fleet.bastions

        let inPlaceChanges = fleet.controlPlaneChanges.changes + fleet.poolChanges.flatMap(\.changes)
        let inRemovedPools = fleet.poolChanges.filter { !$0.isInSpec }.flatMap(\.kept)
        changedInPlace = Set(inPlaceChanges.map(\.machine.entry.name)).union(inRemovedPools.map(\.name))
        downMachines = DownMachines(fleet, input: input)
    }

    var taggedMark: EtcdMark { ControlPlaneRules.taggedMark(input) }
    var name: String { input.state.name }

    /// Whether the machines let a new one reach etcd only once they have its route.
    var routesOpenPorts: Bool { spec.cloud.hosts?.firewall == true }

    var silentHostWarnings: [Advice] {
        let silent = input.observation.cloud.silentMachines
        let catchUp: Advice? = all.contains(where: \.needsCreation) ? "\(slipway: "update cluster \(name) --yes")" : nil
        return (silentWorkers + controlPlane.filter(isHostDown)).map { machine in
            let effect = machine.definition.role == .worker ? " and is left as it is" : ", which blocks changes to the control plane"
            let cause = machine.unreachable ?? "not checked"
            let advice = machine.entry.flatMap { input.state.adviceForSilentHost(of: $0, among: silent) }
            return "\(machine.definition.name) does not answer\(effect) (\(cause))\(advice, after: "; ")"
                + "\(catchUp, after: "; once it is back, its pods reach those of the new hosts only after: ")"
        }
    }

    /// The remaining machines whose upgrade an earlier run started and didn't finish.
    var unfinishedUpgrades: [DesiredMachine] {
        all.filter { $0.entry?.isUpgrading == true && !changedInPlace.contains($0.definition.name) }.map(\.definition)
    }

    /// Returns the steps that finish the interrupted upgrades of workers. Omits unreachable workers, so that no step waits for them.
    /// - Parameter pool: The pool, or nil for all pools.
    func validationsOfUnfinishedWorkers(in pool: String? = nil) -> [String] {
        let reachable = unfinishedUpgrades.filter { $0.role == .worker && situations[$0.name]?.unreachable == nil }
        let inPool = reachable.filter { pool == nil || $0.pool == pool }
        return inPool.map { Step.id(Address(.node, $0.name), .validateNode) }
    }

    func companionBinaries(for role: MachineRole, _ version: KubernetesVersion) throws -> [String] {
        if let known = knownCompanions[role]?[version] {
            return known
        }
        let companions = try NodeBinaries(for: role, version, of: spec).companions
        knownCompanions[role, default: [:]][version] = companions
        return companions
    }

    func refuseUnknown() throws {
        let unknown = input.observation.cloud.machines.filter { $0.status == .unknown }
        guard !unknown.isEmpty else { return }
        let names = Set(all.map(\.definition.name) + control.leaving.map(\.entry.name) + bastions.kept.map(\.definition.name))
        try unknown.filter { names.contains($0.name) }.refuseUnknown()
    }

    /// Returns whether the machine is a voting member of etcd, and runs both etcd and the API server.
    func isActiveMember(_ machine: MachineSituation) -> Bool {
        guard mark.isInitialised, machine.definition.role == .controlPlane else { return false }
        guard machine.isActive(.etcd), machine.isActive(.apiserver) else { return false }
        return !isJoining(machine)
    }

    /// Returns whether the machine is not yet a voting member.
    func isJoining(_ machine: MachineSituation) -> Bool {
        guard let members = ControlPlaneRules.members(input) else { return machine.entry?.providerID == nil }
        guard let member = members.first(where: { $0.name == machine.definition.name }) else { return true }
        if member.isLearner {
            return true
        }
        guard let facts = machine.facts else { return false }
        return !facts.hasEtcdData || facts.isFormingEtcd
    }

    /// Returns whether the machine is running but unreachable while a control plane node is reachable.
    func isSilent(_ machine: MachineSituation) -> Bool {
        machine.unreachable != nil && controlPlane.contains { $0.facts != nil }
    }

    /// Returns whether the machine has served, and its host doesn't respond although a control plane host does. It isn't worth waiting for.
    func isHostDown(_ machine: MachineSituation) -> Bool {
        machine.condition.isSilentHost && isSilent(machine)
    }

    func settingsChange(of machine: MachineSituation) -> SettingsChange? {
        guard let facts = machine.facts else { return nil }
        let installed = facts.settings ?? [:]
        guard installed != settingsSummaries[machine.definition.pool] else { return nil }
        return SettingsChange(
            on: facts, to: NodeSettings(of: machine.definition, in: spec), role: machine.definition.role,
            nodeServices: spec.network.nodeServices)
    }

    /// Returns the services that can be stopped gracefully. Without a login, the only option is to leave the cloud's endpoint.
    func stoppable(_ services: [NodeService], on machine: Retirement) -> [NodeService] {
        // Systemd refuses to stop a unit that doesn't exist. An interrupted run may have partly released a host, and kubelet's unit may
        // have been deleted on any machine.
        if let facts = input.observation.hosts[machine.entry.name]?.facts {
            return services.filter { service in
                let mayLackUnit = machine.entry.host != nil || service == .kubelet
                return !mayLackUnit || facts.services[service] != nil
            }
        }
        guard !machine.isReached else { return services }
        return spec.cloud.provider.traits.sharesAPIAddress ? [] : services.filter { $0 == .apiAddress }
    }
}
