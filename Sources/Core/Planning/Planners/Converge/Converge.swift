import Bootstrap
import ClusterModel

/// Builds the plan for a create or update in phases: secrets, network, machines, etcd, control plane and nodes.
struct Converge {
    let input: PlanningInput
    /// The desired spec. Each access through `input` would copy it.
    let spec: ClusterSpec
    let version: KubernetesVersion
    let controlPlane: [MachineSituation]
    let workers: [MachineSituation]
    /// The control plane machines, and then the workers.
    let all: [MachineSituation]
    /// The control plane machines and workers, by name.
    let situations: [String: MachineSituation]
    let control: ControlPlaneChanges
    let mark: EtcdMark
    let poolChanges: [PoolChanges]
    let bastions: BastionChanges
    let changedInPlace: Set<String>
    let downMachines: DownMachines
    /// The `NodeSettings.summary` that each pool's machines should have.
    let settingsSummaries: [String: [String: String]]
    private var knownCompanions: [MachineRole: [KubernetesVersion: [String]]] = [:]
    var builder = PlanBuilder()
    var grants: [TokenGrant] = []
    var warnings: [String] = []
    /// The value for `Plan.networkSummary`.
    private(set) var networkSummary: String?

    /// The prerequisite steps for everything else, such as secrets and network. Empty if they already exist.
    private(set) var prerequisites: [String] = []
    /// The steps that logins to nodes wait for. Empty if the nodes are already reachable.
    var bastionSteps: [String] = []
    /// The steps that must finish before a machine's services start, by machine.
    var prepared: [String: [String]] = [:]
    /// The machines that keep their Kubernetes release and get other versions of its companions, such as containerd.
    var repinned: Set<String> = []
    var routes: [String: String] = [:]
    /// The steps that kubelet's start waits for in a new cluster, by machine. Kubelet doesn't wait for the API there.
    var runtimes: [String: [String]] = [:]
    /// The step that records that etcd has formed, or nil if it already had.
    var formed: String?
    var apiReady: [String] = []
    var manifests: String?
    /// The latest etcd membership change, which the next one waits for.
    var membership: [String] = []
    /// The last step of the most recently removed control plane machine. Empty if none is removed.
    var controlPlaneChanged: [String] = []
    /// The steps that upgrade add-ons, after the control plane and before the workers.
    private(set) var addonsUpgraded: [String] = []

    init(_ input: PlanningInput, fleet: Fleet) throws {
        guard let version = input.desired.spec.kubernetesVersion else {
            throw SlipwayError(.bug, doing: "planning", cause: "the Kubernetes version was not resolved")
        }
        self.input = input
        self.version = version
        let spec = input.desired.spec
        self.spec = spec
        let machines = fleet.machines.map { MachineSituation($0, input: input) }
        controlPlane = machines.filter { $0.design.role == .controlPlane }
        let allWorkers = machines.filter { $0.design.role == .worker }
        workers = allWorkers.filter { !$0.isSilentWorker }
        warnings = allWorkers.filter(\.isSilentWorker).map { Self.warning(onSilent: $0, in: input.state) }
        all = controlPlane + workers
        situations = Dictionary(all.map { ($0.design.name, $0) }, uniquingKeysWith: { first, _ in first })
        var summaries: [String: [String: String]] = [:]
        for machine in machines where summaries[machine.design.pool] == nil {
            summaries[machine.design.pool] = NodeSettings(of: machine.design, in: spec).summary
        }
        settingsSummaries = summaries
        control = fleet.controlPlaneChanges
        mark = ControlPlaneRules.mark(input)
        poolChanges = fleet.poolChanges
        bastions = fleet.bastions
        changedInPlace = Self.changedInPlace(fleet)
        downMachines = DownMachines(fleet, input: input)
        let down = controlPlane.filter(isHostDown)
        warnings += down.map { Self.warning(onSilent: $0, in: input.state) }
        warnings += fleet.selectionWarnings
    }

    var taggedMark: EtcdMark { ControlPlaneRules.taggedMark(input) }
    var name: String { input.state.name }

    mutating func companionBinaries(for role: MachineRole, _ version: KubernetesVersion) throws -> [String] {
        if let known = knownCompanions[role]?[version] { return known }
        let companions = try NodeBinaries(for: role, version, of: spec).companions
        knownCompanions[role, default: [:]][version] = companions
        return companions
    }

    /// - Parameters:
    ///   - updatesRecoveryBundles: Whether to update outdated recovery bundles. New control plane machines always get theirs.
    ///   - forgetsNodes: Whether to delete nodes that a backup restored and whose machines no longer exist.
    ///   - removesAddons: Whether to remove add-ons that are no longer in the spec.
    mutating func build(updatesRecoveryBundles: Bool, forgetsNodes: Bool, removesAddons: Bool) throws {
        try ControlPlaneRules.check(input, mark: mark)
        // A start creates no machines, and would otherwise form etcd without members.
        guard mark.isInitialised || !controlPlane.isEmpty else {
            throw SlipwayError(
                .refused, at: Address(.cluster, name), doing: "planning",
                cause: "the cluster was never fully created, and it has no control plane machine",
                hint: "finish creating it: slipway update cluster \(name) --yes")
        }
        if !mark.isInitialised { try EvenControlPlane.check(input.desired, existing: 0) }
        try refuseUnknown()
        try planSecrets()
        if forgetsNodes { prerequisites += planReturnedHosts() }
        try planNetwork()
        planBastions()
        guard !bastions.comesFirst else {
            warnings.append("the machines are unreachable without the bastion: the remaining changes are planned once it is up")
            builder.sort()
            return
        }
        for machine in all { try planMachine(machine) }
        for machine in all { try planRoute(machine) }
        try planContent(all.filter { !isActiveMember($0) })
        planDeadControlPlaneNodes()
        planEtcd()
        // A machine runs one command at a time, so the control plane's runtime comes after etcd, which the API server is waiting for.
        for machine in all { planRuntime(machine) }
        try planActiveMembers()
        planControlPlane()
        planManifests()
        for machine in all { planNode(machine) }
        // An earlier run may have stopped after upgrading the control plane but before the add-ons.
        let upgradesWorkers = poolChanges.flatMap { $0.swaps.map(\.old) + $0.changes.map(\.machine) }.contains { $0.entry.version != nil }
        let nextAddons = control.isUpgraded ? input.content.nextAddons ?? (upgradesWorkers ? input.content.addons : nil) : nil
        let ready = readyForAddons
        if nextAddons == nil { planAddons(input.content.addons, after: ready) }
        if removesAddons { planAddonRemovals(after: ready) }
        if forgetsNodes {
            builder.deleteStaleNodes(input, after: apiReady)
            planNodesOfReturnedHosts()
        }
        planUnfinishedUpgrades()
        planLeavingControlPlane()
        try planControlPlaneSwaps()
        try planControlPlaneChanges()
        // Upgrade add-ons before replacing workers, so that new workers get the right images.
        if let nextAddons {
            let successors = Set(poolChanges.flatMap(\.swaps).map { Step.id(Address(.node, $0.new.name), .admitNode) })
            addonsUpgraded = planAddons(nextAddons, after: controlPlaneSettled + ready.filter { !successors.contains($0) })
        }
        try planPoolChanges()
        planRecoveryBundles(updatesOutdated: updatesRecoveryBundles)
        planBastionSwap()
        orderSettingsChanges()
        orderDrainsAfterDownMachines()
        builder.sort()
    }

    /// Plans a start of the existing machines, and of etcd wherever it may have data. Only etcd knows its members: the state may list
    /// machines that never joined, or may not record that one has left.
    mutating func buildStart(ofEtcdOn machines: [String]) throws {
        try refuseUnknown()
        try planSecrets()
        try planNetwork()
        planBastions()
        guard !bastions.comesFirst else { return builder.sort() }
        for machine in all { try planRoute(machine) }
        let stoppedEtcdMachines = Set(machines)
        for machine in controlPlane where stoppedEtcdMachines.contains(machine.design.name) {
            try planContent([machine])
            builder.add(
                Address(.service, "\(machine.design.name)/etcd"), .machine(.startEtcd),
                after: prepared[machine.design.name] ?? prerequisites + bastionSteps,
                reason: Reason("etcd", old: "inactive", new: "says who its members are"))
        }
        warnings.append("only etcd knows its members: the remaining changes are planned once it is running")
        builder.sort()
    }

    func refuseUnknown() throws {
        let unknown = input.observation.cloud.machines.filter { $0.status == .unknown }
        guard !unknown.isEmpty else { return }
        let names = Set(all.map(\.design.name) + control.leaving.map(\.entry.name) + bastions.kept.map(\.design.name))
        try unknown.filter { names.contains($0.name) }.refuseUnknown()
    }

    // MARK: Secrets and network

    mutating func planSecrets() throws {
        guard !input.hasSecrets else { return }
        if mark != .none || input.state.dependsOnSecrets { throw input.state.lostSecrets(doing: "planning") }
        prerequisites.append(
            builder.add(
                Address(.secrets, name), .record(.ensureSecrets),
                reason: Reason("certificate authorities and keys", new: "created once, stored encrypted")))
    }

    mutating func planNetwork() throws {
        let spec = input.state.networkSpec(input.desired.spec)
        let observed = input.observation.cloud.network
        let differences =
            try spec.networkParts().map {
                NetworkDifference.reasons(on: spec.cloud.provider, desired: $0, observed: observed?.parts ?? [:])
            } ?? []
        guard observed?.isUp != true || input.state.network != observed?.record || !differences.isEmpty else { return }
        let cidr = input.state.network?.cidr ?? spec.cloud.settings.machineRange
        let summary: String? = observed == nil ? try spec.networkSummary() : nil
        networkSummary = summary
        prerequisites.append(
            builder.add(
                Address(.network, name),
                .cloud(.ensureNetwork(cidr: cidr, podCIDR: spec.network.podCIDR, serviceCIDR: spec.network.serviceCIDR)),
                after: prerequisites,
                reason: observed == nil
                    ? Reason("network", new: summary ?? cidr.map { "\($0)" } ?? "a free range")
                    : NetworkDifference.summary(differences) ?? Reason("network", old: "down", new: "up")))
    }

    func short(_ digest: String) -> String { String(digest.prefix(12)) }

    /// Adds a step that starts the inactive services. By default, the machine's later steps wait for it.
    @discardableResult
    mutating func start(
        _ services: [NodeService], part: String, on machine: MachineSituation, after: [String], blocksLaterSteps: Bool = true
    ) -> String? {
        // This machine is stopped through the cloud anyway, and all its services are started afterwards.
        guard machine.unreachable == nil || !changedInPlace.contains(machine.design.name) else { return nil }
        let missing = machine.needsStart || machine.lacksFacts ? services : services.filter { !machine.isActive($0) }
        guard !missing.isEmpty else { return nil }
        let id = builder.add(
            Address(.service, "\(machine.design.name)/\(part)"), .machine(.startServices(services: missing)), after: after,
            reason: Reason("services", old: machine.facts.map { statuses(missing, $0) }, new: "active"))
        if blocksLaterSteps { prepared[machine.design.name, default: []].append(id) }
        return id
    }

    /// Returns the services' statuses, collapsed to one word if they are all the same.
    private func statuses(_ services: [NodeService], _ facts: HostFacts) -> String {
        let each = services.map { facts.services[$0] ?? "absent" }
        return Set(each).count == 1 ? each[0] : each.joined(separator: ", ")
    }

    // MARK: Nodes

    private mutating func planNode(_ machine: MachineSituation) {
        let design = machine.design
        guard !changedInPlace.contains(design.name) else { return }
        let route = routes[design.name]
        let before = (prepared[design.name] ?? []) + apiReady + [manifests, route].compactMap { $0 }
        let network = spec.network
        let started: Bool
        if let runtime = runtimes[design.name] {
            let count = builder.steps.count
            // Start kubelet in parallel with the API servers, because some releases spend their first five seconds searching for Docker.
            // The proxy doesn't wait for kubelet, because after a reboot kubelet waits for the proxy.
            start([.kubelet], part: "kubelet", on: machine, after: runtime + [route, formed].compactMap { $0 })
            if network.runsKubeProxy { start([.proxy], part: "proxy", on: machine, after: before + runtime) }
            started = builder.steps.count > count
        } else {
            started = start(network.nodeServices, part: "node", on: machine, after: before) != nil
        }
        let wanted = input.desiredNode(of: design)
        guard
            let problem = machine.node.map({ NodeDifference.first(wanted, $0, providerID: machine.entry?.providerID) })
                ?? Reason("node", new: "admitted")
        else {
            // Skip the node if nothing changes on this machine, whatever happens to others.
            guard started || !(prepared[design.name] ?? []).isEmpty || routes[design.name] != nil else { return }
            admit(design, wanted, after: before, reason: Reason("node", new: "verified again"))
            return
        }
        admit(design, wanted, after: before, reason: problem)
    }

    mutating func admit(_ design: DesiredMachine, _ wanted: DesiredNode, after: [String], reason: Reason) {
        builder.add(
            Address(.node, design.name), .cluster(.admitNode(design: wanted)), after: after + (prepared[design.name] ?? []), reason: reason)
    }
}
