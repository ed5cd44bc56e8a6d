import ClusterModel

/// Forms or joins etcd, and starts the control plane on top of it.
extension Converge {
    mutating func planEtcd() {
        let members = controlPlane.map(\.design.name)
        let etcd = Address(.etcd, name)
        let controlPlaneSteps = controlPlane.flatMap { prepared[$0.design.name] ?? [] }
        switch mark {
        case .none, .initialising:
            let token = "\(name)-\(input.state.uid)"
            // An earlier run may have formed etcd with more machines. Delete those first, so that they don't keep that etcd alive.
            let surplus = (control.dead + control.leaving).map { Step.id(Address(.machine, $0.entry.name), .deleteMachine) }
            var before = controlPlaneSteps + prerequisites + surplus
            let forming = EtcdMark.initialising(token: token, members: members)
            // The mark is written in two places, and a crash in between leaves one stale.
            if input.state.etcd != forming || taggedMark != forming {
                before.append(
                    builder.add(
                        Address(.state, "etcd-initialising"), .record(.markEtcd(mark: forming)), after: before,
                        reason: Reason("etcd", old: "never started", new: "may form once")))
            }
            let forms = builder.add(
                etcd, .etcd(.formEtcd(token: token, members: members)), after: before, tokens: [.etcdMembership],
                guards: [.neverInitialised],
                reason: Reason("etcd members", new: members.joined(separator: ", ")))
            let marked = builder.add(
                Address(.state, "etcd-initialised"), .record(.markEtcd(mark: .initialised(token: token))), after: [forms],
                reason: Reason("etcd", old: "forming", new: "never formed again"))
            for machine in controlPlane { prepared[machine.design.name, default: []].append(marked) }
            formed = marked
        case .initialised:
            planInitialisedMark(after: prerequisites)
            for machine in controlPlane where !isJoining(machine) && (!machine.isActive(.etcd) || machine.needsStart) {
                start([.etcd], part: "etcd", on: machine, after: prepared[machine.design.name] ?? [])
            }
            planMembersWithoutData()
            for machine in controlPlane where isJoining(machine) { planJoin(machine) }
        }
    }

    /// Records that etcd is initialised, if the state or the network's tag doesn't say so yet.
    /// - Returns: the step, or nil if both do.
    @discardableResult
    mutating func planInitialisedMark(after: [String]) -> String? {
        guard input.state.etcd != mark || taggedMark != mark else { return nil }
        let behind = input.state.etcd != mark ? "the state" : "the network's tag"
        return builder.add(
            Address(.state, "etcd-initialised"), .record(.markEtcd(mark: mark)), after: after,
            reason: Reason("etcd", old: "not yet noted in \(behind)", new: "initialised"))
    }

    /// Returns whether the machine is not yet a voting member.
    func isJoining(_ machine: MachineSituation) -> Bool {
        guard let members = ControlPlaneRules.members(input) else { return machine.entry?.providerID == nil }
        let own = members.first { $0.name == machine.design.name }
        return own == nil || own?.isLearner == true || (machine.facts.map { !$0.hasEtcdData || $0.isFormingEtcd } ?? false)
    }

    /// Removes members that lost their data while the others kept theirs. They have to rejoin as new members, and etcd accepts no new
    /// member while one is dead.
    private mutating func planMembersWithoutData() {
        let members = ControlPlaneRules.memberNames(input) ?? []
        for machine in controlPlane where machine.facts?.hasEtcdData == false && members.contains(machine.design.name) {
            membership = [
                builder.add(
                    Address(.etcd, machine.design.name), .etcd(.leaveEtcd), after: membership + prerequisites, tokens: [.etcdMembership],
                    guards: [.etcdQuorum], reason: Reason("etcd member", old: "its data is gone"))
            ]
        }
    }

    private mutating func planJoin(_ machine: MachineSituation) {
        let name = machine.design.name
        let address = Address(.etcd, name)
        let started = controlPlane.flatMap { $0.design.name == name ? [] : (prepared[$0.design.name] ?? []) }
        let joined = builder.add(
            address, .etcd(.joinEtcd), after: (prepared[name] ?? []) + membership + started, tokens: [.etcdMembership],
            guards: [.etcdQuorum],
            reason: Reason("etcd member", old: "none", new: "learner, then voter"))
        membership = [joined]
        prepared[name, default: []].append(joined)
    }

    mutating func planControlPlane() {
        for machine in controlPlane {
            start([.apiAddress, .apiserver], part: "api", on: machine, after: prepared[machine.design.name] ?? [])
        }
        // An unreachable node only blocks the nodes that are changed after it, because the others still serve the API.
        let isBlocked = controlPlane.contains(where: isSilent)
        // Workers need the API, not all of its servers. While a majority serves, they don't wait for the others to be repaired or replaced.
        let active = controlPlane.count(where: isActiveMember)
        let hasQuorum = EtcdQuorum(voters: controlPlane.count).isMet(by: active)
        let isDegraded = input.observation.cluster.api.status == .ready && active < controlPlane.count && hasQuorum
        let awaited = isDegraded ? [] : controlPlane.filter { !isBlocked || !isSilent($0) && !isActiveMember($0) }
        // If etcd has no quorum without the hosts that are down, the API can't come up unless they do.
        let down = controlPlane.filter(isHostDown)
        let isHopeless = !EtcdQuorum(voters: controlPlane.count).isMet(by: controlPlane.count - down.count)
        let needed = isHopeless && input.observation.cluster.api.status != .ready ? down : []
        let changes = (awaited + needed).flatMap { prepared[$0.design.name] ?? [] }
        if !changes.isEmpty || input.observation.cluster.api.status != .ready {
            apiReady = [
                builder.add(
                    Address(.cluster, name), .cluster(.waitForAPI), after: changes,
                    reason: Reason("API", new: "answers at the cluster's address"))
            ]
        }
        for machine in controlPlane {
            let after = (prepared[machine.design.name] ?? []) + apiReady
            // Nodes can register without these services, so no step waits for them.
            start([.controllerManager, .scheduler, .etcdBackup], part: "controllers", on: machine, after: after, blocksLaterSteps: false)
        }
    }

    /// Returns whether the machine is running but unreachable while a control plane node is reachable.
    func isSilent(_ machine: MachineSituation) -> Bool {
        machine.unreachable != nil && controlPlane.contains { $0.facts != nil }
    }

    mutating func planManifests() {
        guard input.observation.cluster.manifestsDigest != input.content.manifestsDigest else { return }
        manifests = builder.add(
            Address(.manifests, name), .cluster(.applyManifests(digest: input.content.manifestsDigest)), after: apiReady,
            reason: Reason(
                "roles and bindings", old: input.observation.cluster.manifestsDigest.map(short), new: short(input.content.manifestsDigest)))
    }
}
