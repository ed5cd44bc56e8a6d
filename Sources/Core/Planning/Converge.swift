import Bootstrap
import ClusterModel

/// Builds the plan of a create or an update, part by part: secrets, network, machines, etcd, control plane, nodes.
struct Converge {
    let input: PlanningInput
    let version: KubernetesVersion
    let controlPlane: [MachineSituation]
    let workers: [MachineSituation]
    /// All of them by name.
    let situations: [String: MachineSituation]
    let control: ControlPlaneRoster
    let mark: EtcdMark
    let rosters: [PoolRoster]
    let bastions: BastionRoster
    let changedInPlace: Set<String>
    var builder = PlanBuilder()
    var grants: [TokenGrant] = []
    var warnings: [String] = []
    /// As `Plan.networkSummary`.
    private(set) var networkSummary: String?

    /// The last step that prepares the ground (secrets, network); nil when both are there.
    private(set) var ground: [String] = []
    /// What logins to nodes come after; empty where the way to them is open.
    var bastionSteps: [String] = []
    /// Per machine, the steps that a start of its services comes after.
    var prepared: [String: [String]] = [:]
    var routes: [String: String] = [:]
    /// Per machine of a cluster that is just made, what kubelet's start comes after: it does not wait for the API.
    var runtimes: [String: [String]] = [:]
    /// The note that etcd has formed; nil when it had before.
    var formed: String?
    var apiReady: [String] = []
    var manifests: String?
    /// The last change of etcd's members; the next one comes after it.
    var membership: [String] = []
    /// The last step of the last control plane machine that left; empty while none does.
    var controlPlaneChanged: [String] = []
    /// What brings add-ons to a new release between the control plane and the workers.
    private(set) var addonsUpgraded: [String] = []

    init(_ input: PlanningInput, fleet: Fleet) throws {
        guard let version = input.desired.spec.kubernetesVersion else {
            throw SlipwayError(.bug, doing: "planning", cause: "the Kubernetes version was not resolved")
        }
        self.input = input
        self.version = version
        controlPlane = fleet.controlPlane.map { MachineSituation($0, input: input) }
        let allWorkers = fleet.workers.map { MachineSituation($0, input: input) }
        workers = allWorkers.filter { !$0.isSilentHost }
        warnings = allWorkers.filter(\.isSilentHost).map(Self.warning(onSilent:))
        situations = Dictionary((controlPlane + workers).map { ($0.design.name, $0) }, uniquingKeysWith: { first, _ in first })
        control = fleet.controlPlaneRoster
        mark = ControlPlaneRules.mark(input)
        rosters = fleet.rosters
        bastions = fleet.bastions
        changedInPlace = Self.changedInPlace(fleet)
    }

    var taggedMark: EtcdMark { ControlPlaneRules.taggedMark(input) }
    var name: String { input.state.name }
    var all: [MachineSituation] { controlPlane + workers }

    /// - Parameters:
    ///   - keepsKits: whether what control plane machines keep for recovery is brought up to date.
    ///   - forgetsNodes: whether nodes go that a backup has brought back, and whose machines are gone.
    ///   - removesAddons: whether add-ons go that the spec no longer has.
    mutating func build(keepsKits: Bool, forgetsNodes: Bool, removesAddons: Bool) throws {
        try ControlPlaneRules.check(input, mark: mark)
        try refuseUnknown()
        try planSecrets()
        if forgetsNodes { ground += planReturnedHosts() }
        try planNetwork()
        planBastions()
        guard !bastions.comesFirst else {
            warnings.append("nobody can look at the machines without their bastion: what else there is to do is planned once it is there")
            builder.sort()
            return
        }
        for machine in all { try planMachine(machine) }
        for machine in all { try planRoute(machine) }
        for machine in all where !isServing(machine) { try planContent(machine) }
        for machine in all { planRuntime(machine) }
        planDeadControlPlaneNodes()
        planEtcd()
        try planServingControlPlaneNodes()
        planControlPlane()
        planManifests()
        for machine in all { planNode(machine) }
        // An earlier run may have ended between the control plane and the add-ons.
        let upgradesWorkers = rosters.flatMap { $0.swaps.map(\.old) + $0.changes.map(\.machine) }.contains { $0.entry.version != nil }
        let nextAddons = control.isUpgraded ? input.content.nextAddons ?? (upgradesWorkers ? input.content.addons : nil) : nil
        let ready = readyForAddons
        if nextAddons == nil { planAddons(input.content.addons, after: ready) }
        if removesAddons { planAddonRemovals(after: ready) }
        if forgetsNodes {
            planForgottenNodes()
            planNodesOfReturnedHosts()
        }
        planUnfinishedUpgrades()
        planLeavingControlPlane()
        try planControlPlaneSwaps()
        try planControlPlaneChanges()
        // Before workers are replaced: new ones get the images that these need.
        if let nextAddons {
            let successors = Set(rosters.flatMap(\.swaps).map { Step.id(Address(.node, $0.new.name), .admitNode) })
            addonsUpgraded = planAddons(nextAddons, after: controlPlaneSettled + ready.filter { !successors.contains($0) })
        }
        try planRosters()
        if keepsKits { planRecoveryKits() }
        planBastionSwap()
        builder.sort()
    }

    /// Starts what there is, and etcd wherever it may have data: who its members are only they can say. The state may have machines that
    /// never joined it, and lack the note that one has left.
    mutating func buildStart(ofEtcdOn machines: [String]) throws {
        try refuseUnknown()
        try planSecrets()
        try planNetwork()
        planBastions()
        guard !bastions.comesFirst else { return builder.sort() }
        for machine in all { try planRoute(machine) }
        let asleep = Set(machines)
        for machine in controlPlane where asleep.contains(machine.design.name) {
            try planContent(machine)
            builder.add(
                Address(.service, "\(machine.design.name)/etcd"), .machine(.startEtcd),
                after: prepared[machine.design.name] ?? ground + bastionSteps,
                reason: Reason("etcd", old: "inactive", new: "says who its members are"))
        }
        warnings.append("only etcd knows its members: what else there is to do is planned once it runs")
        builder.sort()
    }

    func refuseUnknown() throws {
        let names = Set(all.map(\.design.name) + control.leaving.map(\.entry.name) + bastions.kept.map(\.design.name))
        try input.observation.cloud.machines.filter { names.contains($0.name) }.refuseUnknown()
    }

    // MARK: The ground

    mutating func planSecrets() throws {
        guard !input.hasSecrets else { return }
        if mark != .none || input.state.machines.values.contains(where: { $0.providerID != nil }) {
            throw SlipwayError(
                .refused, at: Address(.secrets, name), doing: "planning",
                cause: "the cluster's secrets are gone from the store, and its machines live by them",
                hint: "put secrets.enc back from a copy of the store; or have them read from its control plane, with a key of "
                    + "access.sshPublicKeys: slipway update cluster \(name) --recover --ssh-key FILE; where the store has a backup of the "
                    + "cluster, --recover alone is enough")
        }
        ground.append(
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
        ground.append(
            builder.add(
                Address(.network, name),
                .cloud(.ensureNetwork(cidr: cidr, podCIDR: spec.network.podCIDR, serviceCIDR: spec.network.serviceCIDR)), after: ground,
                reason: observed == nil
                    ? Reason("network", new: summary ?? cidr.map { "\($0)" } ?? "a free range")
                    : NetworkDifference.summary(differences) ?? Reason("network", old: "down", new: "up")))
    }

    func short(_ digest: String) -> String { String(digest.prefix(12)) }

    /// Adds the start of those services that do not run, and makes later steps of the machine wait for it unless told not to.
    @discardableResult
    mutating func start(
        _ services: [NodeService], part: String, on machine: MachineSituation, after: [String], holdsUpOthers: Bool = true
    ) -> String? {
        // It is stopped from outside anyway, and all its services are started after that.
        guard machine.unreachable == nil || !changedInPlace.contains(machine.design.name) else { return nil }
        let missing = machine.needsStart || machine.isOpaque ? services : services.filter { !machine.isActive($0) }
        guard !missing.isEmpty else { return nil }
        let id = builder.add(
            Address(.service, "\(machine.design.name)/\(part)"), .machine(.startServices(services: missing)), after: after,
            reason: Reason("services", old: machine.facts.map { statuses(missing, $0) }, new: "active"))
        if holdsUpOthers { prepared[machine.design.name, default: []].append(id) }
        return id
    }

    /// One word for all when they are alike, as they mostly are.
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
        let started: Bool
        if let runtime = runtimes[design.name] {
            let count = builder.steps.count
            // Kubelet starts while the API servers do and then looks for them: in some releases its first five seconds go into
            // looking for Docker. The proxy does not wait for it: after a reboot it is kubelet that waits for the proxy.
            start([.kubelet], part: "kubelet", on: machine, after: runtime + [route, formed].compactMap { $0 })
            start([.proxy], part: "proxy", on: machine, after: before + runtime)
            started = builder.steps.count > count
        } else {
            started = start(NodeService.node, part: "node", on: machine, after: before) != nil
        }
        let wanted = input.nodeDesign(of: design)
        let node = input.seen.nodes[design.name]
        guard
            let problem = node.map({ NodeDifference.first(wanted, $0, providerID: machine.entry?.providerID) })
                ?? Reason("node", new: "admitted")
        else {
            // Nothing about this machine changes, whatever is done to others.
            guard started || !(prepared[design.name] ?? []).isEmpty || routes[design.name] != nil else { return }
            admit(design, wanted, after: before, reason: Reason("node", new: "verified again"))
            return
        }
        admit(design, wanted, after: before, reason: problem)
    }

    mutating func admit(_ design: MachineDesign, _ wanted: NodeDesign, after: [String], reason: Reason) {
        builder.add(
            Address(.node, design.name), .cluster(.admitNode(design: wanted)), after: after + (prepared[design.name] ?? []), reason: reason)
    }
}
