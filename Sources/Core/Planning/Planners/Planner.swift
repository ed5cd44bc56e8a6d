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
        guard ControlPlaneRules.mark(input).isInitialised else {
            return Plan(intent: .repair, cluster: input.state.identity, steps: [])
        }
        return try plan(input, intent: .repair, scope: .repair)
    }

    /// Plans starting the existing machines and their services. No machine is created or deleted.
    public static func start(_ input: PlanningInput) throws -> Plan { try plan(input, intent: .start, scope: .start) }

    /// Plans a rolling update, including everything that an update would do.
    /// - Throws: `.notFound` for an unknown pool or machine or an unused role, or any error from `converge`.
    public static func roll(_ input: PlanningInput, _ selection: RollSelection) throws -> Plan {
        try check(selection, input)
        try UpgradeRules.check(selection, input)
        guard selection.isForced else { return try plan(input, intent: .roll, scope: .roll(selection)) }

        // An interrupted rolling update continues with the machines it started with.
        let forced = RollSelection.upTo(input.state.rolling ?? input.state.highWater, of: selection.group)
        return try plan(input, intent: .roll, scope: .roll(forced))
    }

    /// Plans everything that makes the cluster match its spec: repairs, an update and a rolling update of the machines that differ.
    /// - Throws: any error from `converge`.
    public static func reconcile(_ input: PlanningInput) throws -> Plan {
        var state = input.state
        state.desired = input.desired
        guard state.rollReasons.isEmpty else { return try roll(input, .differing) }

        let intent: Plan.Intent = ControlPlaneRules.mark(input).isInitialised ? .update : .create
        // A machine that is only intended may be outdated too.
        return try plan(input, intent: intent, scope: .roll(.differing))
    }

    /// Plans restoring an etcd snapshot onto one control plane machine, creating one if none is left. `converge` plans the rest afterwards.
    /// - Parameter holder: The machine that has the snapshot, or nil if it is uploaded.
    /// - Throws: `.refused` if etcd was never formed, or `.unreachable` if a running control plane machine doesn't respond.
    public static func restore(_ input: PlanningInput, backup: String, on holder: String?) throws -> Plan {
        try refuseDeleting(input.state)
        try checkMarks(input)

        let fleet = try Fleet(input, scope: .update)
        let converge = try Converge(input, fleet: fleet)
        let builder = converge.builder
        try RestoreSteps(fleet: converge.fleet, builder: builder).plan(backup, on: holder)
        return Plan(
            intent: .restore, cluster: input.state.identity, steps: builder.steps,
            tokens: controlPlaneTokens,
            warnings: builder.warnings,
            deferrals: fleet.bastions.comesFirst ? [.bastion] : [],
            networkSummary: builder.networkSummary)
    }

    /// The tokens that let etcd's members and the control plane machines change one at a time.
    private static var controlPlaneTokens: [TokenGrant] {
        [TokenGrant(.etcdMembership, count: 1), TokenGrant(.unavailable(pool: MachineRole.controlPlanePool), count: 1)]
    }

    private static func plan(_ input: PlanningInput, intent: Plan.Intent, scope: ChangeScope) throws -> Plan {
        try checkPreconditions(input)
        if let renewal = try stopForCertificateRenewal(input, intent: intent) {
            return renewal
        }
        if let resize = resizeWithoutAPI(input, scope: scope) {
            return resize
        }

        let stoppedEtcdMachines = ControlPlaneRules.stoppedEtcdMachines(input)
        let onlyStartsEtcd = !stoppedEtcdMachines.isEmpty
        var fleet = try Fleet(input, scope: onlyStartsEtcd ? .start : scope)
        // Don't remove machines whose workload is unknown, because they may be in use.
        let removalsAwaitAPI = !input.knowsWorkload && fleet.disruptsMachines
        if removalsAwaitAPI {
            fleet = try Fleet(input, scope: .grow)
        }

        let unknownAddons = deferralForUnknownAddons(input, intent: intent)
        let converge = try Converge(input, fleet: fleet)
        if onlyStartsEtcd {
            try converge.buildStart(ofEtcdOn: stoppedEtcdMachines)
        } else {
            try build(converge, intent: intent, unknownAddons: unknownAddons)
        }
        try addWarnings(to: converge.builder, fleet, input, intent: intent, scope: scope)

        var deferrals = fleet.deferrals
        if onlyStartsEtcd {
            deferrals.append(.etcdStopped)
        }
        if removalsAwaitAPI, unknownAddons != .apiDown {
            deferrals.append(.apiDown)
        }
        if let unknownAddons {
            deferrals.append(unknownAddons)
        }
        if scope != .repair, try leavesZone(fleet, input) {
            deferrals.append(.networkZones)
        }
        if !onlyStartsEtcd {
            let switchesIssuer = planIssuer(in: converge, intent: intent, isDeferred: !deferrals.isEmpty)
            if switchesIssuer {
                deferrals.append(.issuerSwitch)
            }
        }
        return finishedPlan(from: converge, fleet, intent: intent, deferrals: deferrals)
    }

    private static func checkPreconditions(_ input: PlanningInput) throws {
        try refuseDeleting(input.state)
        try checkUnchangeable(input.state, desired: input.desired)
        try checkMarks(input)
        try EtcdUpgradeRules.check(input)
    }

    private static func build(_ converge: Converge, intent: Plan.Intent, unknownAddons: Deferral?) throws {
        // A repair only replaces what was lost, and a start changes nothing.
        let isFullUpdate = [.create, .update, .roll, .restore].contains(intent)
        try converge.build(
            updatesRecoveryBundles: isFullUpdate,
            // Also without a recorded restore, because an older copy of the store doesn't know about it.
            forgetsNodes: isFullUpdate || converge.fleet.input.state.restoring != nil,
            // The next plan will see which add-ons are installed.
            removesAddons: intent != .start && unknownAddons != .restore)
    }

    private static func addWarnings(
        to builder: PlanBuilder, _ fleet: Fleet, _ input: PlanningInput, intent: Plan.Intent, scope: ChangeScope
    ) throws {
        builder.warnings += try EtcdUpgradeRules.warnings(input)
        builder.warnings += EvenControlPlane.warnings(for: builder.steps, input)

        if !fleet.deferrals.isEmpty, input.usesExistingHosts {
            let rest =
                if intent == .roll {
                    "the rest is planned once it is done"
                } else {
                    "update plans the rest once it is done, also after slipway apply"
                }
            builder.warnings.append("this is the first part: \(rest)")
        }

        guard scope == .start else { return }
        let lost = input.state.machines.values.filter { $0.isLost(seen: input.seen.machines[$0.name]) }
        guard !lost.isEmpty else { return }
        let names = lost.map(\.name).sorted().joined(separator: ", ")
        builder.warnings.append(
            "these machines are lost: \(names); "
                + "\(slipway: "update cluster \(input.state.name) --yes") replaces them")
    }

    /// Adds the steps for the token issuer, if the command publishes it.
    /// - Returns: Whether the plan switches the issuer.
    private static func planIssuer(in converge: Converge, intent: Plan.Intent, isDeferred: Bool) -> Bool {
        let isUpdate = intent == .create || converge.fleet.input.isUpdate(intent)
        // In an existing cluster, a failed publication would block a rolling update's replacements.
        let rollsNewCluster = intent == .roll && !converge.fleet.mark.isInitialised
        guard isUpdate || intent == .restore || rollsNewCluster else { return false }

        // Switching needs a second plan, in which a forced rolling update might replace its machines again.
        let issuer = IssuerSteps(fleet: converge.fleet, builder: converge.builder)
        return issuer.plan(switches: !isDeferred && isUpdate)
    }

    /// Combines the steps with their tokens, warnings and forecast.
    private static func finishedPlan(from converge: Converge, _ fleet: Fleet, intent: Plan.Intent, deferrals: [Deferral]) -> Plan {
        let input = converge.fleet.input
        let builder = converge.builder
        let forecast = RollForecast(fleet, input: input)

        var warnings: [Advice] = []
        if !builder.steps.isEmpty {
            warnings += ReleaseWarnings.all(for: converge.fleet.version, isCreate: intent == .create, now: input.now)
        }
        warnings += builder.warnings
        warnings += fleet.controlPlaneChanges.warnings
        warnings += forecast.warnings

        var plan = Plan(
            intent: intent, cluster: input.state.identity, steps: builder.steps,
            tokens: controlPlaneTokens + builder.grants,
            warnings: warnings,
            notes: forecast.notes.isEmpty ? nil : forecast.notes,
            turns: forecast.turns,
            deferrals: deferrals,
            deletesVolumes: input.consents.deletesVolumes,
            needsRoll: fleet.needsRoll,
            givesHostsBack: input.usesExistingHosts,
            networkSummary: builder.networkSummary)
        plan.lossWarnings = forecast.losses
        return plan
    }

    /// Returns the reason to plan again once the API is back, if the command has to remove add-ons that the spec doesn't list. Only the API
    /// knows which are installed, or which a backup has brought back.
    private static func deferralForUnknownAddons(_ input: PlanningInput, intent: Plan.Intent) -> Deferral? {
        guard !input.knowsWorkload else { return nil }
        // An update or a rolling update also completes an interrupted restore.
        if input.state.restoring != nil, [.update, .restore, .roll].contains(intent) {
            return .restore
        }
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
        let spec = input.desired.spec
        func notFound(_ what: String, known: [String]) -> SlipwayError {
            let hint: Advice =
                if known.isEmpty {
                    "it has no machines yet; create them: \(slipway: "update cluster \(input.state.name) --yes")"
                } else {
                    "the cluster has: \(known.joined(separator: ", "))"
                }
            return SlipwayError(
                .notFound, at: Address(.cluster, input.state.name), doing: "planning the rolling update",
                cause: "the cluster has no \(what)", hint: hint)
        }

        switch selection.group {
        case .pool(let name) where !spec.poolNames.contains(name):
            throw notFound("pool '\(name)'", known: spec.poolNames)
        case .role(.bastion) where !spec.hasBastion:
            throw notFound("bastion", known: spec.poolNames)
        case .role(.worker) where spec.pools.isEmpty:
            throw notFound("worker pool", known: spec.poolNames)
        case .machine(let name) where input.state.machines[name] == nil:
            throw notFound("machine '\(name)'", known: input.state.machines.keys.sorted())
        default:
            break
        }
    }

    /// Checks that `desired` changes nothing that cannot change once machines exist.
    /// - Throws: `.refused`, naming the field with its old and its new value.
    public static func checkUnchangeable(_ state: ClusterState, desired: Cluster) throws {
        let old = state.desired.spec
        let new = desired.spec
        guard !state.machines.isEmpty || state.network != nil else { return }

        try checkUnchangeableNetwork(state, desired: desired)
        let controlPlaneSize = max(old.controlPlane.count, state.machines.controlPlane.count)
        try EvenControlPlane.check(desired, existing: controlPlaneSize)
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
            throw refusal(toChange: "spec.cloud.provider", from: old.cloud.provider.rawValue, to: new.cloud.provider.rawValue, in: state)
        }
        if let change = new.cloud.settings.immutableChange(since: old.cloud, network: state.network) {
            throw refusal(toChange: change.field, from: change.old ?? "none", to: change.new ?? "none", in: state)
        }
    }

    private static func checkUnchangeableNetwork(_ state: ClusterState, desired: Cluster) throws {
        let old = state.desired.spec.network
        let new = desired.spec.network
        if old.podCIDR != new.podCIDR {
            throw refusal(toChange: "spec.network.podCIDR", from: "\(old.podCIDR)", to: "\(new.podCIDR)", in: state)
        }
        if old.serviceCIDR != new.serviceCIDR {
            throw refusal(toChange: "spec.network.serviceCIDR", from: "\(old.serviceCIDR)", to: "\(new.serviceCIDR)", in: state)
        }
        if old.connectsPods != new.connectsPods {
            let oldProvider = old.provider ?? .bridge
            let newProvider = new.provider ?? .bridge
            throw refusal(toChange: "spec.network.provider", from: oldProvider.rawValue, to: newProvider.rawValue, in: state)
        }
        // A switch would cut off Services, or leave kube-proxy's stale rules on running nodes.
        if old.runsKubeProxy != new.runsKubeProxy {
            throw refusal(toChange: "spec.network.kubeProxy", from: "\(old.runsKubeProxy)", to: "\(new.runsKubeProxy)", in: state)
        }
    }

    private static func refusal(toChange field: String, from old: String, to new: String, in state: ClusterState) -> SlipwayError {
        SlipwayError(
            .refused, at: Address(.cluster, state.name), doing: "planning",
            cause: "\(field) cannot be changed while the cluster exists (\(old) -> \(new))", hint: "set it back to \(old)")
    }
}
