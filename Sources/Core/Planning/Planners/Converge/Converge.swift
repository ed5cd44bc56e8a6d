import ClusterModel

/// Plans a create, an update or a rolling update in stages. Each stage takes the steps that its own must wait for, and returns those
/// that later stages wait for, so the compiler keeps them in order.
struct Converge {
    let fleet: FleetSituation
    let builder = PlanBuilder()

    init(_ input: PlanningInput, fleet changes: Fleet) throws {
        fleet = try FleetSituation(changes, input: input)
        builder.warnings = fleet.silentHostWarnings + changes.selectionWarnings

        let conditions = input.observation.cloud.hostConditions ?? [:]
        for (name, condition) in conditions.sorted(by: { $0.key < $1.key }) where condition.hasData {
            guard input.state.machines[name] != nil else { continue }
            builder.warnings.append("the host of \(name) has lost its claim file, so it is cleaned without a drain; its volumes stay")
        }
    }

    /// - Parameters:
    ///   - updatesRecoveryBundles: Whether to update outdated recovery bundles. New control plane machines always get theirs.
    ///   - forgetsNodes: Whether to delete nodes that a backup restored and whose machines no longer exist.
    ///   - removesAddons: Whether to remove add-ons that are no longer in the spec.
    func build(updatesRecoveryBundles: Bool, forgetsNodes: Bool, removesAddons: Bool) throws {
        try check()
        defer { builder.sort() }

        let returnedHosts = forgetsNodes ? ReturnedHosts(input: fleet.input, builder: builder) : nil
        let network = try NetworkStage(fleet: fleet, builder: builder).plan(cleaning: returnedHosts)
        guard !fleet.bastions.comesFirst else {
            builder.warnings.append("the machines are unreachable without the bastion: the remaining changes are planned once it is up")
            return
        }

        let machines = try MachineStage(fleet: fleet, builder: builder, network: network).plan()
        let etcd = EtcdStage(fleet: fleet, builder: builder, network: network).plan(after: machines)
        let api = try APIStage(fleet: fleet, builder: builder, network: network).plan(after: etcd)
        let nodes = NodeStage(fleet: fleet, builder: builder, network: network, etcd: etcd, api: api).plan(routes: machines.routes)

        let addons = AddonStage(fleet: fleet, builder: builder, nodes: nodes)
        addons.plan(removes: removesAddons)
        if let returnedHosts {
            builder.deleteStaleNodes(fleet.input, after: nodes.apiReady)
            returnedHosts.deleteNodes(after: nodes.apiReady)
        }

        let inPlace = InPlaceSteps(fleet: fleet, builder: builder, network: network, nodes: nodes, routes: machines.routes)
        let rolled = try ControlPlaneRollStage(fleet: fleet, builder: builder, network: network, nodes: nodes, inPlace: inPlace).plan()
        // Add-ons are upgraded before workers are replaced, so that new workers get the right images.
        let upgraded = addons.planUpgrade(after: rolled)
        try WorkerRollStage(fleet: fleet, builder: builder, nodes: nodes, inPlace: inPlace, controlPlane: rolled, addonsUpgraded: upgraded)
            .plan()

        // These look at all of the steps above.
        RecoveryBundleSteps(fleet: fleet, builder: builder).plan(network: network, nodes: nodes, updatesOutdated: updatesRecoveryBundles)
        BastionSteps(fleet: fleet, builder: builder, prerequisites: network.prerequisites).planSwap()
        SettingsOrder(fleet: fleet, builder: builder, nodes: nodes).apply()
        fleet.downMachines.orderDrains(in: builder)
    }

    /// Plans a start of the existing machines, and of etcd wherever it may have data. Only etcd knows its members: the state may list
    /// machines that never joined, or may not record that one has left.
    func buildStart(ofEtcdOn names: [String]) throws {
        try fleet.refuseUnknown()
        defer { builder.sort() }
        let network = try NetworkStage(fleet: fleet, builder: builder).plan()
        guard !fleet.bastions.comesFirst else { return }

        let stage = MachineStage(fleet: fleet, builder: builder, network: network)
        var machines = MachineSteps()
        for machine in fleet.all {
            try stage.planRoute(of: machine, &machines)
        }
        for machine in fleet.controlPlane where names.contains(machine.definition.name) {
            try stage.planContent(of: [machine], &machines)
            builder.add(
                Address(.service, "\(machine.definition.name)/etcd"), .machine(.startEtcd),
                after: machines.prepared.steps(of: machine, or: network.prerequisites + network.bastions),
                reason: Reason("etcd", old: "inactive", new: "says who its members are"))
        }
        builder.warnings.append("only etcd knows its members: the remaining changes are planned once it is running")
    }

    /// Stops the etcd members and delivers what they need to accept each other's certificates. Unreachable members are left for later.
    func buildOfflineRenewal() throws {
        let stage = MachineStage(fleet: fleet, builder: builder, network: NetworkSteps())
        var machines = MachineSteps()
        for machine in fleet.controlPlane where machine.facts != nil {
            try stage.planContentWhileStopped(of: machine, &machines)
        }
        builder.sort()
    }

    private func check() throws {
        try ControlPlaneRules.check(fleet.input, mark: fleet.mark)
        // A start creates no machines, and would otherwise form etcd without members.
        guard fleet.mark.isInitialised || !fleet.controlPlane.isEmpty else {
            throw SlipwayError(
                .refused, at: Address(.cluster, fleet.name), doing: "planning",
                cause: "the cluster was never fully created, and it has no control plane machine",
                hint: "finish creating it: \(slipway: "update cluster \(fleet.name) --yes")")
        }
        if !fleet.mark.isInitialised {
            try EvenControlPlane.check(fleet.input.desired, existing: 0)
        }
        try fleet.refuseUnknown()
    }
}
