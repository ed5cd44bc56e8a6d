public import ClusterModel

/// Pure functions from what is wanted and what is to a plan.
public enum Planner {
    /// The plan that makes the cluster what the spec says; the same for a first create, its continuation and an update.
    /// Empty when there is nothing to do.
    /// - Throws: `SlipwayError`: `.refused` when quorum is lost or a change is not safe, `.invalidSpec`.
    public static func converge(_ input: PlanningInput, intent: Plan.Intent) throws -> Plan {
        try plan(input, intent: intent, scope: .update)
    }

    /// The plan that replaces lost machines and starts stopped ones, and changes nothing in their number. Empty for a cluster whose etcd
    /// has not formed: with the machines that it has by now it would form for good, or of none.
    public static func repair(_ input: PlanningInput) throws -> Plan {
        try checkMarks(input)
        guard ControlPlaneRules.mark(input).isInitialised else { return Plan(intent: .repair, cluster: input.state.identity, steps: []) }
        return try plan(input, intent: .repair, scope: .repair)
    }

    /// The plan that starts the machines that there are, and what runs on them. None comes and none goes.
    public static func start(_ input: PlanningInput) throws -> Plan { try plan(input, intent: .start, scope: .start) }

    /// The plan that replaces machines, with all that an update would do.
    /// - Throws: `.notFound` for a pool or a machine that is not there; what `converge` throws.
    public static func roll(_ input: PlanningInput, _ selection: RollSelection) throws -> Plan {
        try check(selection, input)
        try UpgradeRules.check(selection, input)
        // One that was interrupted continues with the machines that it began with.
        let chosen = selection == .all ? RollSelection.upTo(input.state.rolling ?? input.state.highWater) : selection
        return try plan(input, intent: .roll, scope: .roll(chosen))
    }

    /// The plan that puts a copy of etcd's data in the place of what the cluster has: on one machine of the control plane, a new one where
    /// none is left. Whatever else there is to do, `converge` plans once that is done.
    /// - Parameter holder: the machine that has the copy; nil where it is brought along.
    /// - Throws: `.refused` for a cluster that was never formed, `.unreachable` while a machine of the control plane runs that does not
    ///   answer.
    public static func restore(_ input: PlanningInput, backup: String, on holder: String?) throws -> Plan {
        try refuseDeleting(input.state)
        try checkMarks(input)
        let fleet = try Fleet(input, scope: .update)
        var converge = try Converge(input, fleet: fleet)
        try converge.buildRestore(of: backup, on: holder)
        return Plan(
            intent: .restore, cluster: input.state.identity, steps: converge.builder.steps,
            tokens: [TokenGrant(.etcdMembership, count: 1), TokenGrant(.unavailable(pool: MachineRole.controlPlanePool), count: 1)],
            warnings: converge.warnings,
            deferrals: fleet.bastions.comesFirst ? [.bastion] : [], networkSummary: converge.networkSummary)
    }

    private static func plan(_ input: PlanningInput, intent: Plan.Intent, scope: RosterScope) throws -> Plan {
        try refuseDeleting(input.state)
        try checkUnchangeable(input.state, desired: input.desired)
        try checkMarks(input)
        try EtcdUpgradeRules.check(input)
        if let rest = try restForCertificates(input, intent: intent) { return rest }
        if let resize = resizeWithoutAPI(input, scope: scope) { return resize }
        let asleep = ControlPlaneRules.asleep(input)
        var fleet = try Fleet(input, scope: asleep.isEmpty ? scope : .start)
        // What nobody could look at may be in use.
        let isHeldUp = !input.knowsWorkload && fleet.takesAway
        if isHeldUp { fleet = try Fleet(input, scope: .grow) }
        // An update ends a restore that was interrupted, as the restore itself does. Which nodes a backup has brought back only the API says.
        let isRestoring = input.state.restoring != nil
        let isBlind = isRestoring && [.update, .restore, .roll].contains(intent) && !input.knowsWorkload
        var converge = try Converge(input, fleet: fleet)
        if asleep.isEmpty {
            // A repair changes nothing but what was lost, and a start nothing at all.
            let isWhole = [.create, .update, .roll, .restore].contains(intent)
            try converge.build(
                keepsKits: isWhole,
                // An older copy of the store does not know that there was a restore.
                forgetsNodes: isWhole || isRestoring,
                // The next part sees which ones there are.
                removesAddons: intent != .start && !isBlind)
        } else {
            try converge.buildStart(ofEtcdOn: asleep)
        }
        if isHeldUp { converge.warnings.append("only the API knows what runs on machines: which of them go is planned once it answers") }
        if !fleet.deferrals.isEmpty, input.borrowsHosts {
            let rest =
                intent == .roll
                ? "the rest is planned once it is done" : "update plans the rest once it is done, also after slipway apply"
            converge.warnings.append("this is the first part: \(rest)")
        }
        if scope == .start {
            let lost = input.state.machines.values.filter { $0.isLost(seen: input.seen.machines[$0.name]) }.map(\.name).sorted()
            if !lost.isEmpty {
                converge.warnings.append(
                    "gone from the cloud: \(lost.joined(separator: ", ")); slipway update cluster \(input.state.name) --yes replaces them")
            }
        }
        var deferrals = fleet.deferrals
        if !asleep.isEmpty { deferrals.append(.etcdStopped) }
        if isHeldUp { deferrals.append(.apiDown) }
        if isBlind { deferrals.append(.restore) }
        if intent != .repair, try leavesZone(fleet, input) { deferrals.append(.networkZones) }
        // A publication that fails would keep a roll from beginning its replacements.
        let publishes: Bool = [.create, .update, .restore].contains(intent) || (intent == .roll && !converge.mark.isInitialised)
        if asleep.isEmpty, publishes {
            // A roll that was planned again might replace its machines twice.
            if converge.planIssuer(switches: deferrals.isEmpty && [.create, .update].contains(intent)) { deferrals.append(.issuerSwitch) }
        }
        let forecast = RollForecast(fleet, input: input)
        let release =
            converge.builder.steps.isEmpty ? [] : ReleaseWarnings.all(for: converge.version, isCreate: intent == .create, now: input.now)

        return Plan(
            intent: intent, cluster: input.state.identity, steps: converge.builder.steps,
            tokens: [
                TokenGrant(.etcdMembership, count: 1), TokenGrant(.unavailable(pool: MachineRole.controlPlanePool), count: 1),
            ] + converge.grants, warnings: release + converge.warnings + fleet.controlPlaneRoster.warnings + forecast.warnings,
            notes: forecast.notes.isEmpty ? nil : forecast.notes,
            deferrals: deferrals,
            deletesVolumes: input.drain.deletesVolumes, needsRoll: fleet.needsRoll, givesHostsBack: input.borrowsHosts,
            networkSummary: converge.networkSummary)
    }

    /// Whether the plan removes a control plane machine from a zone that the network keeps only for such machines.
    private static func leavesZone(_ fleet: Fleet, _ input: PlanningInput) throws -> Bool {
        let (spec, roster) = (input.desired.spec, fleet.controlPlaneRoster)
        let removed = roster.dead + roster.leaving + roster.swaps.map(\.old)
        guard removed.contains(where: { !spec.controlPlane.zones.contains($0.entry.zone) }) else { return false }
        return try input.state.networkSpec(spec).networkParts() != spec.networkParts()
    }

    /// Everything after this reads the marks as if they were right.
    private static func checkMarks(_ input: PlanningInput) throws {
        let tags = input.observation.cloud.network?.tags ?? [:]
        _ = try NetworkMarks.etcd(tags, of: input.state.name)
        _ = try NetworkMarks.highWater(tags, of: input.state.name)
    }

    private static func check(_ selection: RollSelection, _ input: PlanningInput) throws {
        let missing: (what: String, known: [String])? =
            switch selection {
            case .pool(let name) where !input.desired.spec.poolNames.contains(name):
                ("pool '\(name)'", input.desired.spec.poolNames)
            case .machine(let name) where input.state.machines[name] == nil:
                ("machine '\(name)'", input.state.machines.keys.sorted())
            default: nil
            }
        guard let missing else { return }
        throw SlipwayError(
            .notFound, at: Address(.cluster, input.state.name), doing: "planning the rolling update",
            cause: "the cluster has no \(missing.what)",
            hint: "the cluster has: \(missing.known.joined(separator: ", "))")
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
        try UpgradeRules.check(state, desired: desired)
        try checkIssuer(state, desired: desired)
        if old.cloud.provider != new.cloud.provider {
            throw refuse("spec.cloud.provider", old.cloud.provider.rawValue, new.cloud.provider.rawValue)
        }
        if let change = new.cloud.settings.fixedChange(since: old.cloud, network: state.network) {
            throw refuse(change.field, change.old ?? "none", change.new ?? "none")
        }
    }
}
