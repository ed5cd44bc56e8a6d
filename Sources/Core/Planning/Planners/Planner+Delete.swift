public import ClusterModel

extension Planner {
    /// Plans the deletion of everything the cluster owns, according to the cloud's tags and the state. If the state was lost, pass nil and
    /// only the tags are used.
    /// - Parameter deletingVolumes: Whether to delete the `volumes` that the cluster owns. Others are always kept.
    /// - Throws: `.refused` if deletion protection is on in the spec or, without a state, in the network's tag.
    public static func delete(
        _ cluster: ClusterIdentity, state: ClusterState?, observation: CloudObservation, volumes: [VolumeRecord] = [],
        deletingVolumes: Bool = false, on provider: CloudProvider = .local
    ) throws -> Plan {
        try refuseProtected(cluster, state: state, observation: observation)

        let builder = PlanBuilder()
        var marked: String?
        if state?.deleting == false {
            marked = builder.add(
                Address(.state, "deleting"), .record(.markDeleting), reason: Reason("delete", new: "begun; only delete works from here on"))
        }
        let machinesGone = [marked] + deleteMachines(state, observation, after: marked, in: builder)

        var deletions = machinesGone
        for volume in volumes where deletingVolumes && volume.isOwned {
            let reason = Reason("delete", old: volume.summary)
            deletions.append(builder.add(Address(.volume, volume.id), .cloud(.deleteVolume), after: machinesGone, reason: reason))
        }
        if let reason = reasonToDeleteNetwork(state, observation) {
            let network = Address(.network, cluster.name)
            deletions.append(builder.add(network, .cloud(.deleteNetwork), after: deletions, guards: [.ownership], reason: reason))
        }
        if let state, let action = withdrawal(of: state) {
            let reason = Reason("delete", old: "IAM roles for pods")
            deletions.append(builder.add(Address(.cluster, cluster.name), .cloud(action), after: machinesGone, reason: reason))
        }
        if state != nil {
            let reason = Reason("state and secrets", old: "stored")
            builder.add(Address(.state, cluster.name), .record(.forgetCluster), after: deletions, reason: reason)
        }

        var warnings = volumeWarnings(on: volumes, of: cluster, at: provider, deletingVolumes: deletingVolumes)
        warnings += hostWarnings(state, observation)
        var plan = Plan(
            intent: .delete, cluster: cluster, steps: builder.steps, warnings: warnings,
            givesHostsBack: provider.traits.usesExistingHosts)
        plan.noteUntouchedHosts(in: observation)
        return plan
    }

    private static func refuseProtected(_ cluster: ClusterIdentity, state: ClusterState?, observation: CloudObservation) throws {
        if let state, state.desired.spec.deletionProtection {
            throw SlipwayError(
                .refused, at: Address(.cluster, cluster.name), doing: "planning the deletion", cause: "spec.deletionProtection is true",
                hint: "turn it off first: \(slipway: "set cluster \(cluster.name) spec.deletionProtection=false")")
        }
        // Treat any value other than "false" as protected.
        if state == nil, let tag = observation.network?.tags[Tag.deletionProtection], tag != "false" {
            throw SlipwayError(
                .refused, at: Address(.cluster, cluster.name), doing: "planning the deletion",
                cause: "its state is lost, and its network's tag \(Tag.deletionProtection) is \(tag)",
                hint: "rebuild the state: \(slipway: "update cluster \(cluster.name) --recover"); then turn off the protection: "
                    + "\(slipway: "set cluster \(cluster.name) spec.deletionProtection=false")")
        }
    }

    /// Deletes every machine that the cloud or the state knows, or whose host still has data. Returns the steps.
    private static func deleteMachines(
        _ state: ClusterState?, _ observation: CloudObservation, after marked: String?, in builder: PlanBuilder
    ) -> [String?] {
        let conditions = observation.hostConditions ?? [:]
        // AWS lists a machine for an hour after an earlier run has deleted it. Without a state, it may still be shutting down.
        let existing = observation.machines.filter { $0.status != .terminated || state == nil }
        var names = Set(existing.map(\.name))
        if let state {
            names.formUnion(state.machines.keys)
        }
        names.formUnion(conditions.filter(\.value.hasData).keys)

        let records = observation.machines.keyed(by: \.name)
        return names.sorted().map { name in
            let reason = Reason("delete", old: status(of: records[name], on: conditions[name]))
            return builder.add(Address(.machine, name), .cloud(.deleteMachine), after: [marked], guards: [.ownership], reason: reason)
        }
    }

    private static func status(of machine: MachineRecord?, on host: HostCondition?) -> String {
        if machine?.isSilent == true || host?.responds == false {
            return "does not answer"
        }
        if let machine {
            return machine.status.rawValue
        }
        return host?.hasData == true ? "removed" : "known to the state only"
    }

    /// Returns nil if no part of the network can exist.
    private static func reasonToDeleteNetwork(_ state: ClusterState?, _ observation: CloudObservation) -> Reason? {
        if let network = observation.network {
            return Reason("delete", old: "\(network.record.cidr)")
        }
        guard let state else { return nil }

        // Roles are created alongside the network, so they may exist although the cloud refused the network itself.
        let mayHaveRoles = state.account != nil && state.desired.spec.cloud.provider.traits.machinesHaveRoles
        guard state.network != nil || mayHaveRoles else { return nil }
        return Reason("delete", old: "known to the state only")
    }

    /// Returns the error for listed hosts that don't respond, or nil if there are none. Deleting the others first would take the cluster
    /// down, and still fail.
    public static func refusal(ofSilentHostsIn observation: CloudObservation, deleting cluster: String) -> SlipwayError? {
        let silent = observation.machines.filter { $0.isSilent == true && observation.hostConditions?[$0.name] == nil }
        guard !silent.isEmpty else { return nil }

        let addresses = silent.map(\.loginAddress).sorted().map(\.description)
        return SlipwayError(
            .unreachable, at: Address(.cluster, cluster), doing: "planning the deletion",
            cause: "these hosts don't answer, and can't be cleaned: \(addresses.joined(separator: ", "))",
            hint: "bring them back, or leave them as they are: \(slipway: "delete cluster \(cluster) --forget-machines --yes")")
    }

    /// The state is the only record of removed hosts, so this is the last time that they are named.
    private static func hostWarnings(_ state: ClusterState?, _ observation: CloudObservation) -> [Advice] {
        let left = (state?.removedHosts ?? []).filter { observation.hostConditions?[$0.machine.name]?.responds != true }
        return left.map {
            "\($0.address) was removed earlier and still can't be cleaned; if it comes back, run slipway-clean-host --yes on it"
        }
    }

    /// Returns the command that deletes the volumes of a cluster that is deleted already.
    public static func deletion(ofKeptVolumesOf cluster: ClusterIdentity, at provider: CloudProvider) -> Advice {
        "\(slipway: "delete cluster \(cluster.name) --cloud \(provider.rawValue) --uid \(cluster.uid) --delete-volumes --yes")"
    }

    /// Returns warnings about the volumes that are kept.
    private static func volumeWarnings(
        on volumes: [VolumeRecord], of cluster: ClusterIdentity, at provider: CloudProvider, deletingVolumes: Bool
    ) -> [Advice] {
        func list(_ some: [VolumeRecord]) -> String { some.map { "\($0.id) (\($0.summary))" }.joined(separator: ", ") }
        let kept = deletingVolumes ? [] : volumes.filter(\.isOwned)
        let others = volumes.filter { !$0.isOwned }

        var warnings: [Advice] = []
        if !kept.isEmpty {
            let place = kept.first?.folder.map { "in \($0)" } ?? "and are still billed"
            warnings.append(
                "volumes are kept with their data, \(place), unless you pass --delete-volumes: \(list(kept)); "
                    + "to delete them later: \(deletion(ofKeptVolumesOf: cluster, at: provider))")
        }
        if !others.isEmpty {
            warnings.append(
                "keeping volumes that have the cluster's name but not its uid, and may belong to another cluster: \(list(others))")
        }
        return warnings
    }
}

extension VolumeRecord {
    /// A short description, such as `10 GiB for default/data-0`.
    fileprivate var summary: String { "\(gibibytes) GiB" + (claim.map { " for \($0)" } ?? "") }
}
