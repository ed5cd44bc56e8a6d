public import ClusterModel

/// Safety checks for etcd and the control plane that apply to every plan.
enum ControlPlaneRules {
    /// Returns the more advanced of the marks in the state and in the network's tag, so that a lost or stale state never makes an
    /// initialised cluster look new.
    static func mark(_ input: PlanningInput) -> EtcdMark {
        let tag = taggedMark(input)
        return input.state.etcd.isBehind(tag) ? tag : input.state.etcd
    }

    static func taggedMark(_ input: PlanningInput) -> EtcdMark {
        input.observation.cloud.network?.tags[Tag.etcdMark].flatMap(EtcdMark.init(tag:)) ?? .none
    }

    static func isLost(_ entry: MachineEntry, _ input: PlanningInput) -> Bool { entry.isLost(seen: input.seen.machines[entry.name]) }

    /// - Throws: `.refused` if quorum is permanently lost, naming the lost machines or data.
    static func check(_ input: PlanningInput, mark: EtcdMark) throws {
        guard case .initialised = mark else { return }
        func facts(_ name: String) -> HostFacts? {
            input.observation.hosts[name]?.facts
        }

        let controlPlane = possibleVoters(input)
        let lost = controlPlane.filter { isLost($0, input) }.map(\.name)
        let isMembershipKnown = members(input) != nil
        var withData: [String] = []
        var waitingToJoin: [String] = []
        var withoutData: [String] = []
        for name in controlPlane.map(\.name) where !lost.contains(name) {
            if facts(name)?.hasEtcdData != false {
                // An unreachable machine may still have its data.
                withData.append(name)
            } else if !isMembershipKnown, facts(name)?.services[.etcd] == .inactive {
                // If etcd can't be asked, a machine without data whose etcd never started may be waiting to join.
                waitingToJoin.append(name)
            } else {
                withoutData.append(name)
            }
        }

        // Waiting machines can't vote. They only make it uncertain that those gone were members, while a stopped or unreachable member
        // may yet settle that.
        let isUncertain = !withData.allSatisfy { facts($0)?.services[.etcd] == .active }
        let survivors = withData.count + (isUncertain ? waitingToJoin.count : 0)
        let gone = lost.count + withoutData.count
        guard !EtcdQuorum(voters: survivors + gone).isMet(by: survivors) else { return }

        let losses = describeLosses(lost: lost, withoutData: withoutData, knowsMachines: !controlPlane.isEmpty)
        let total = gone + withData.count
        let effect = total > 1 ? ", \(gone) of \(total) members: quorum is lost" : ", and with it the cluster's only copy of its objects"
        throw SlipwayError(
            .refused, at: Address(.etcd, input.state.name), doing: "checking etcd's quorum", cause: losses + effect,
            hint: restoreHint(input.state) + "; Slipway never starts an empty etcd for a cluster that was initialised")
    }

    /// Returns the machines that may count towards the quorum. Those that haven't joined etcd, are still learners or have left it don't.
    private static func possibleVoters(_ input: PlanningInput) -> [MachineEntry] {
        let created = input.state.machines.controlPlane.filter { $0.providerID != nil }
        guard let members = members(input) else { return created }

        let voters = Set(members.filter { !$0.isLearner }.map(\.name))
        return created.filter { voters.contains($0.name) }
    }

    private static func describeLosses(lost: [String], withoutData: [String], knowsMachines: Bool) -> String {
        var parts: [String] = []
        if lost.count == 1 {
            parts.append("the machine \(lost[0]) is gone")
        } else if lost.count > 1 {
            parts.append("the machines \(lost.joined(separator: ", ")) are gone")
        }
        if !withoutData.isEmpty {
            parts.append("etcd's data on \(withoutData.joined(separator: ", ")) is gone (/var/lib/etcd/member)")
        }

        guard !parts.isEmpty else {
            return knowsMachines ? "etcd's data is gone (/var/lib/etcd/member)" : "no machine of the control plane is known"
        }
        return parts.joined(separator: " and ")
    }

    /// Returns the hint for a permanently lost quorum.
    static func restoreHint(_ state: ClusterState) -> Advice {
        let restore: Advice = "\(slipway: "restore cluster \(state.name)")"
        if state.restoring?.isInPlace == false {
            return "a restore is unfinished: \(restore) --yes completes it"
        }
        return "put the data back where it was, and run the same command again; or restore a backup: \(restore)"
    }

    /// Returns the machines whose etcd is stopped but may have data, when the membership is unknown. Returns none for a single machine,
    /// which must be the member.
    static func stoppedEtcdMachines(_ input: PlanningInput) -> [String] {
        let created = input.state.machines.controlPlane.filter { $0.providerID != nil }
        guard mark(input).isInitialised, created.count > 1, members(input) == nil else { return [] }

        let stopped = created.filter { entry in
            if input.seen.machines[entry.name]?.status == .stopped {
                return true
            }
            guard let facts = input.observation.hosts[entry.name]?.facts else { return false }
            return facts.hasEtcdData && facts.services[.etcd] != .active
        }
        return stopped.map(\.name).sorted()
    }

    /// Returns the members as reported by one that has a leader, or nil if none could be queried. A member that was added but never started
    /// has no name.
    static func members(_ input: PlanningInput) -> [EtcdFacts.Member]? { input.seen.etcdMembers }

    static func memberNames(_ input: PlanningInput) -> Set<String>? { members(input).map { Set($0.map(\.name)) } }
}

/// The membership that etcd itself reports.
public enum ControlPlaneMembers {
    /// Returns the members as reported by one that has a leader, or nil if none could be queried.
    public static func known(_ observation: Observation) -> [EtcdFacts.Member]? {
        guard let machine = reporter(among: observation.hosts) else { return nil }
        return observation.hosts[machine]?.facts?.etcd?.members
    }

    /// Returns the first machine, by name, whose etcd has a leader.
    static func reporter(among hosts: [String: HostObservation]) -> String? {
        let informed = hosts.compactMap { name, host in
            host.facts?.etcd?.knowsMembers == true ? name : nil
        }
        return informed.min()
    }
}
