public import ClusterModel

/// Pure functions that compute a plan from the desired and the observed state.
public enum Planner {
    /// Plans the changes that make the cluster match the spec, for a create, a resumed create or an update. Empty if there is nothing to
    /// do.
    /// - Throws: `.refused` if quorum is lost or a change is unsafe, or `.invalidSpec`.
    public static func converge(_ input: PlanningInput, intent: Plan.Intent) throws -> Plan {
        try plan(input, intent: intent, scope: .update)
    }

    /// Plans replacing lost machines and starting stopped ones, without changing their number. Empty until etcd has formed, because it
    /// would form permanently from the machines that happen to exist, or from none.
    public static func repair(_ input: PlanningInput) throws -> Plan {
        try checkMarks(input)
        guard ControlPlaneRules.mark(input).isInitialised else { return Plan(intent: .repair, cluster: input.state.identity, steps: []) }
        return try plan(input, intent: .repair, scope: .repair)
    }

    /// Plans starting the existing machines and their services. No machine is created or deleted.
    public static func start(_ input: PlanningInput) throws -> Plan { try plan(input, intent: .start, scope: .start) }

    /// Plans a rolling update, including everything that an update would do.
    /// - Throws: `.notFound` for an unknown pool or machine or an unused role, or any error from `converge`.
    public static func roll(_ input: PlanningInput, _ selection: RollSelection) throws -> Plan {
        try check(selection, input)
        try UpgradeRules.check(selection, input)
        // An interrupted rolling update continues with the machines it started with.
        let chosen = selection.isForced ? RollSelection.upTo(input.state.rolling ?? input.state.highWater, of: selection.group) : selection
        return try plan(input, intent: .roll, scope: .roll(chosen))
    }

    /// Plans everything that makes the cluster match its spec: repairs, an update and a rolling update of the machines that differ.
    /// - Throws: any error from `converge`.
    public static func reconcile(_ input: PlanningInput) throws -> Plan {
        var state = input.state
        state.desired = input.desired
        guard state.rollReasons.isEmpty else { return try roll(input, .differing) }
        // A machine that is only intended may be outdated too.
        return try plan(input, intent: ControlPlaneRules.mark(input).isInitialised ? .update : .create, scope: .roll(.differing))
    }

    /// Plans restoring an etcd snapshot onto one control plane machine, creating one if none is left. `converge` plans the rest afterwards.
    /// - Parameter holder: The machine that has the snapshot, or nil if it is uploaded.
    /// - Throws: `.refused` if etcd was never formed, or `.unreachable` if a running control plane machine doesn't respond.
    public static func restore(_ input: PlanningInput, backup: String, on holder: String?) throws -> Plan {
        try refuseDeleting(input.state)
        try checkMarks(input)
        let fleet = try Fleet(input, scope: .update)
        let converge = try Converge(input, fleet: fleet)
        try RestoreSteps(fleet: converge.fleet, builder: converge.builder).plan(backup, on: holder)
        return Plan(
            intent: .restore, cluster: input.state.identity, steps: converge.builder.steps,
            tokens: [TokenGrant(.etcdMembership, count: 1), TokenGrant(.unavailable(pool: MachineRole.controlPlanePool), count: 1)],
            warnings: converge.builder.warnings,
            deferrals: fleet.bastions.comesFirst ? [.bastion] : [], networkSummary: converge.builder.networkSummary)
    }

    private static func plan(_ input: PlanningInput, intent: Plan.Intent, scope: ChangeScope) throws -> Plan {
        try refuseDeleting(input.state)
        try checkUnchangeable(input.state, desired: input.desired)
        try checkMarks(input)
        try EtcdUpgradeRules.check(input)
        if let rest = try stopForCertificateRenewal(input, intent: intent) { return rest }
        if let resize = resizeWithoutAPI(input, scope: scope) { return resize }
        let stoppedEtcdMachines = ControlPlaneRules.stoppedEtcdMachines(input)
        var fleet = try Fleet(input, scope: stoppedEtcdMachines.isEmpty ? scope : .start)
        // Don't remove machines whose workload is unknown, because they may be in use.
        let isBlocked = !input.knowsWorkload && fleet.disruptsMachines
        if isBlocked { fleet = try Fleet(input, scope: .grow) }
        let unknownAddons = deferralForUnknownAddons(input, intent: intent)
        let converge = try Converge(input, fleet: fleet)
        if stoppedEtcdMachines.isEmpty {
            // A repair only replaces what was lost, and a start changes nothing.
            let isFullUpdate = [.create, .update, .roll, .restore].contains(intent)
            try converge.build(
                updatesRecoveryBundles: isFullUpdate,
                // Also without a recorded restore, because an older copy of the store doesn't know about it.
                forgetsNodes: isFullUpdate || input.state.restoring != nil,
                // The next plan will see which add-ons are installed.
                removesAddons: intent != .start && unknownAddons != .restore)
        } else {
            try converge.buildStart(ofEtcdOn: stoppedEtcdMachines)
        }
        converge.builder.warnings += try EtcdUpgradeRules.warnings(input) + EvenControlPlane.warnings(for: converge.builder.steps, input)
        if !fleet.deferrals.isEmpty, input.usesExistingHosts {
            let rest =
                intent == .roll
                ? "the rest is planned once it is done" : "update plans the rest once it is done, also after slipway apply"
            converge.builder.warnings.append("this is the first part: \(rest)")
        }
        if scope == .start {
            let lost = input.state.machines.values.filter { $0.isLost(seen: input.seen.machines[$0.name]) }.map(\.name).sorted()
            if !lost.isEmpty {
                converge.builder.warnings.append(
                    "these machines are lost: \(lost.joined(separator: ", ")); "
                        + "\(slipway: "update cluster \(input.state.name) --yes") replaces them")
            }
        }
        var deferrals = fleet.deferrals
        if !stoppedEtcdMachines.isEmpty { deferrals.append(.etcdStopped) }
        if isBlocked, unknownAddons != .apiDown { deferrals.append(.apiDown) }
        if let unknownAddons { deferrals.append(unknownAddons) }
        if scope != .repair, try leavesZone(fleet, input) { deferrals.append(.networkZones) }
        // A failed publication would block a rolling update's replacements.
        let isUpdate = intent == .create || input.isUpdate(intent)
        let publishes: Bool = isUpdate || intent == .restore || (intent == .roll && !converge.fleet.mark.isInitialised)
        if stoppedEtcdMachines.isEmpty, publishes {
            // Switching needs a second plan, in which a forced rolling update might replace its machines again.
            let issuer = IssuerSteps(fleet: converge.fleet, builder: converge.builder)
            if issuer.plan(switches: deferrals.isEmpty && isUpdate) { deferrals.append(.issuerSwitch) }
        }
        let forecast = RollForecast(fleet, input: input)
        let release =
            converge.builder.steps.isEmpty
            ? [] : ReleaseWarnings.all(for: converge.fleet.version, isCreate: intent == .create, now: input.now)

        var plan = Plan(
            intent: intent, cluster: input.state.identity, steps: converge.builder.steps,
            tokens: [
                TokenGrant(.etcdMembership, count: 1), TokenGrant(.unavailable(pool: MachineRole.controlPlanePool), count: 1),
            ] + converge.builder.grants,
            warnings: release + converge.builder.warnings + fleet.controlPlaneChanges.warnings + forecast.warnings,
            notes: forecast.notes.isEmpty ? nil : forecast.notes, turns: forecast.turns,
            deferrals: deferrals,
            deletesVolumes: input.drain.deletesVolumes, needsRoll: fleet.needsRoll, givesHostsBack: input.usesExistingHosts,
            networkSummary: converge.builder.networkSummary)
        plan.lossWarnings = forecast.losses
        return plan
    }

    /// Returns the reason to plan again once the API is back, if the command has to remove add-ons that the spec doesn't list. Only the API
    /// knows which are installed, or which a backup has brought back.
    private static func deferralForUnknownAddons(_ input: PlanningInput, intent: Plan.Intent) -> Deferral? {
        guard !input.knowsWorkload else { return nil }
        // An update or a rolling update also completes an interrupted restore.
        if input.state.restoring != nil, [.update, .restore, .roll].contains(intent) { return .restore }
        return input.isUpdate(intent) ? .apiDown : nil
    }

    /// Whether the plan removes a control plane machine from a zone that the network keeps only for such machines.
    private static func leavesZone(_ fleet: Fleet, _ input: PlanningInput) throws -> Bool {
        let spec = input.desired.spec
        let changeSet = fleet.controlPlaneChanges
        let removed = changeSet.dead + changeSet.leaving + changeSet.swaps.map(\.old)
        guard removed.contains(where: { !spec.controlPlane.zones.contains($0.entry.zone) }) else { return false }
        return try input.state.networkSpec(spec).networkParts() != spec.networkParts()
    }

    /// Validates the network's marks, which all later code assumes to be valid.
    private static func checkMarks(_ input: PlanningInput) throws {
        let tags = input.observation.cloud.network?.tags ?? [:]
        _ = try NetworkMarks.etcd(tags, of: input.state.name)
        _ = try NetworkMarks.highWater(tags, of: input.state.name)
    }

    private static func check(_ selection: RollSelection, _ input: PlanningInput) throws {
        let missing: (what: String, known: [String])? =
            switch selection.group {
            case .pool(let name) where !input.desired.spec.poolNames.contains(name):
                ("pool '\(name)'", input.desired.spec.poolNames)
            case .role(.bastion) where !input.desired.spec.hasBastion:
                ("bastion", input.desired.spec.poolNames)
            case .role(.worker) where input.desired.spec.pools.isEmpty:
                ("worker pool", input.desired.spec.poolNames)
            case .machine(let name) where input.state.machines[name] == nil:
                ("machine '\(name)'", input.state.machines.keys.sorted())
            default: nil
            }
        guard let missing else { return }
        throw SlipwayError(
            .notFound, at: Address(.cluster, input.state.name), doing: "planning the rolling update",
            cause: "the cluster has no \(missing.what)",
            hint: missing.known.isEmpty
                ? "it has no machines yet; create them: \(slipway: "update cluster \(input.state.name) --yes")"
                : "the cluster has: \(missing.known.joined(separator: ", "))")
    }

    /// Checks that `desired` changes nothing that cannot change once machines exist.
    /// - Throws: `.refused`, naming the field with its old and its new value.
    public static func checkUnchangeable(_ state: ClusterState, desired: Cluster) throws {
        let old = state.desired.spec
        let new = desired.spec
        guard !state.machines.isEmpty || state.network != nil else { return }
        func refuse(_ field: String, _ old: String, _ new: String) -> SlipwayError {
            SlipwayError(
                .refused, at: Address(.cluster, state.name), doing: "planning",
                cause: "\(field) cannot be changed while the cluster exists (\(old) -> \(new))", hint: "set it back to \(old)")
        }
        if old.network.podCIDR != new.network.podCIDR {
            throw refuse("spec.network.podCIDR", "\(old.network.podCIDR)", "\(new.network.podCIDR)")
        }
        if old.network.serviceCIDR != new.network.serviceCIDR {
            throw refuse("spec.network.serviceCIDR", "\(old.network.serviceCIDR)", "\(new.network.serviceCIDR)")
        }
        if old.network.connectsPods != new.network.connectsPods {
            let names = [old, new].map { ($0.network.provider ?? .bridge).rawValue }
            throw refuse("spec.network.provider", names[0], names[1])
        }
        // A switch would cut off Services, or leave kube-proxy's stale rules on running nodes.
        if old.network.runsKubeProxy != new.network.runsKubeProxy {
            throw refuse("spec.network.kubeProxy", "\(old.network.runsKubeProxy)", "\(new.network.runsKubeProxy)")
        }
        try EvenControlPlane.check(desired, existing: max(old.controlPlane.count, state.machines.controlPlane.count))
        try UpgradeRules.check(state, desired: desired)
        try checkIssuer(state, desired: desired)
        // Only here is it known that a spec without the setting belongs to a cluster with open ports.
        if new.exposesMetrics, let hosts = new.cloud.hosts, hosts.firewall != true {
            throw SlipwayError(
                .refused, at: Address(.cluster, state.name), doing: "planning",
                cause: "the hosts' firewall is off, so anyone could read the metrics of spec.monitoring.controlPlane",
                hint: "set spec.cloud.hosts.firewall to true")
        }
        if old.cloud.provider != new.cloud.provider {
            throw refuse("spec.cloud.provider", old.cloud.provider.rawValue, new.cloud.provider.rawValue)
        }
        if let change = new.cloud.settings.immutableChange(since: old.cloud, network: state.network) {
            throw refuse(change.field, change.old ?? "none", change.new ?? "none")
        }
    }
}
