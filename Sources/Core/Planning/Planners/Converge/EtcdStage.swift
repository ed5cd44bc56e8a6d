import ClusterModel

struct EtcdSteps {
    var prepared: StepsByMachine
    /// The latest membership change, which the next one waits for.
    var membership: [String] = []
    /// The step that records that etcd has formed, or nil if it already had.
    var formed: String?
}

/// Forms etcd, or removes its dead members and joins the new ones.
struct EtcdStage {
    let fleet: FleetSituation
    let builder: PlanBuilder
    let network: NetworkSteps

    func plan(after machines: MachineSteps) -> EtcdSteps {
        var steps = EtcdSteps(prepared: machines.prepared)
        for machine in fleet.controlPlane where fleet.routesOpenPorts {
            if let route = machines.routes[machine.definition.name] {
                steps.prepared.append(route, to: machine)
            }
        }
        removeDeadMembers(&steps)
        guard fleet.mark.isInitialised else {
            form(&steps)
            return steps
        }

        planInitialisedMark(after: network.prerequisites)
        startStoppedMembers(&steps)
        removeMembersWithoutData(&steps)
        for machine in fleet.controlPlane where fleet.isJoining(machine) {
            join(machine, &steps)
        }
        return steps
    }

    /// Records that etcd is initialised, if the state or the network's tag doesn't say so yet.
    /// - Returns: the step, or nil if both do.
    @discardableResult
    func planInitialisedMark(after: [String]) -> String? {
        let isStateBehind = fleet.input.state.etcd != fleet.mark
        guard isStateBehind || fleet.taggedMark != fleet.mark else { return nil }
        let behind = isStateBehind ? "the state" : "the network's tag"
        return builder.add(
            Address(.state, "etcd-initialised"), .record(.markEtcd(mark: fleet.mark)), after: after,
            reason: Reason("etcd", old: "not yet noted in \(behind)", new: "initialised"))
    }

    private func startStoppedMembers(_ steps: inout EtcdSteps) {
        for machine in fleet.controlPlane where !fleet.isJoining(machine) {
            guard !machine.isActive(.etcd) || machine.needsStart else { continue }
            let started = builder.start([.etcd], part: "etcd", on: machine, of: fleet, after: steps.prepared[machine])
            steps.prepared.append(started, to: machine)
        }
    }

    private func form(_ steps: inout EtcdSteps) {
        let members = fleet.controlPlane.map(\.definition.name)
        let token = "\(fleet.name)-\(fleet.input.state.uid)"
        // An earlier run may have formed etcd with more machines. Delete those first, so that they don't keep that etcd alive.
        let surplus = (fleet.control.dead + fleet.control.leaving).map { Step.id(Address(.machine, $0.entry.name), .deleteMachine) }
        var before = steps.prepared.steps(of: fleet.controlPlane) + network.prerequisites + surplus

        let forming = EtcdMark.initialising(token: token, members: members)
        // The mark is written in two places, and a crash in between leaves one stale.
        if fleet.input.state.etcd != forming || fleet.taggedMark != forming {
            let allowed = builder.add(
                Address(.state, "etcd-initialising"), .record(.markEtcd(mark: forming)), after: before,
                reason: Reason("etcd", old: "never started", new: "may form once"))
            before.append(allowed)
        }

        let forms = builder.add(
            Address(.etcd, fleet.name), .etcd(.formEtcd(token: token, members: members)), after: before, tokens: [.etcdMembership],
            guards: [.neverInitialised], reason: Reason("etcd members", new: members.joined(separator: ", ")))
        let marked = builder.add(
            Address(.state, "etcd-initialised"), .record(.markEtcd(mark: .initialised(token: token))), after: [forms],
            reason: Reason("etcd", old: "forming", new: "never formed again"))
        for machine in fleet.controlPlane {
            steps.prepared.append(marked, to: machine)
        }
        steps.formed = marked
    }

    /// Removes dead members before any new one joins, because they count against the quorum.
    private func removeDeadMembers(_ steps: inout EtcdSteps) {
        let removal = ControlPlaneRemoval(fleet: fleet, builder: builder)
        for machine in fleet.control.dead {
            if fleet.mark.isInitialised {
                steps.membership = [removal.removeDead(machine, after: steps.membership + network.prerequisites)]
            } else {
                // The machine was never in use.
                builder.removeMachine(machine.entry, of: fleet, after: network.prerequisites, reason: machine.reason)
            }
        }
    }

    /// Removes members that lost their data while the others kept theirs. They have to rejoin as new members, and etcd accepts no new
    /// member while one is dead.
    private func removeMembersWithoutData(_ steps: inout EtcdSteps) {
        let members = ControlPlaneRules.memberNames(fleet.input) ?? []
        let removal = ControlPlaneRemoval(fleet: fleet, builder: builder)
        for machine in fleet.controlPlane where machine.facts?.hasEtcdData == false && members.contains(machine.definition.name) {
            let reason = Reason("etcd member", old: "its data is gone")
            let left = removal.leaveEtcd(machine.definition.name, after: steps.membership + network.prerequisites, reason: reason)
            steps.membership = [left]
        }
    }

    private func join(_ machine: MachineSituation, _ steps: inout EtcdSteps) {
        let others = fleet.controlPlane.filter { $0.definition.name != machine.definition.name }
        let before = steps.prepared[machine] + steps.membership + steps.prepared.steps(of: others)
        let joined = builder.add(
            Address(.etcd, machine.definition.name), .etcd(.joinEtcd), after: before,
            tokens: [.etcdMembership], guards: [.etcdQuorum], reason: Reason("etcd member", old: "none", new: "learner, then voter"))
        steps.membership = [joined]
        steps.prepared.append(joined, to: machine)
    }
}
