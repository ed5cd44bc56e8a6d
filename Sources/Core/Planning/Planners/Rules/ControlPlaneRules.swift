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
        let voters = members(input).map { Set($0.filter { !$0.isLearner }.map(\.name)) }
        // Machines that haven't joined etcd, are still learners or have left it don't affect the quorum.
        let controlPlane = input.state.machines.controlPlane.filter { $0.providerID != nil && voters?.contains($0.name) ?? true }
        func facts(_ name: String) -> HostFacts? { input.observation.hosts[name]?.facts }
        let lost = controlPlane.filter { isLost($0, input) }.map(\.name)
        let remaining = controlPlane.map(\.name).filter { !lost.contains($0) }
        // An unreachable machine may still have its data.
        let holders = remaining.filter { facts($0)?.hasEtcdData != false }
        // If etcd can't be asked, a machine without data whose etcd never started may be waiting to join.
        let waiting = remaining.filter { voters == nil && !holders.contains($0) && facts($0)?.services[.etcd] == "inactive" }
        let empty = remaining.filter { !holders.contains($0) && !waiting.contains($0) }
        let gone = lost.count + empty.count
        // Waiting machines can't vote. They only make it uncertain that those gone were members, while a stopped or unreachable member
        // may yet settle that.
        let isUncertain = !holders.allSatisfy { facts($0)?.services[.etcd] == "active" }
        let survivors = holders.count + (isUncertain ? waiting.count : 0)
        guard !EtcdQuorum(voters: survivors + gone).isMet(by: survivors) else { return }
        var parts: [String] = []
        if !lost.isEmpty {
            parts.append(lost.count == 1 ? "the machine \(lost[0]) is gone" : "the machines \(lost.joined(separator: ", ")) are gone")
        }
        if !empty.isEmpty { parts.append("etcd's data on \(empty.joined(separator: ", ")) is gone (/var/lib/etcd/member)") }
        if parts.isEmpty {
            parts.append(controlPlane.isEmpty ? "no machine of the control plane is known" : "etcd's data is gone (/var/lib/etcd/member)")
        }
        let count = gone + holders.count
        throw SlipwayError(
            .refused, at: Address(.etcd, input.state.name), doing: "checking etcd's quorum",
            cause: parts.joined(separator: " and ")
                + (count > 1 ? ", \(gone) of \(count) members: quorum is lost" : ", and with it the cluster's only copy of its objects"),
            hint: restoreHint(input.state) + "; Slipway never starts an empty etcd for a cluster that was initialised")
    }

    /// Returns the hint for a permanently lost quorum.
    static func restoreHint(_ state: ClusterState) -> Advice {
        let restore: Advice = "\(slipway: "restore cluster \(state.name)")"
        return state.restoring?.isInPlace == false
            ? "a restore is unfinished: \(restore) --yes completes it"
            : "put the data back where it was, and run the same command again; or restore a backup: \(restore)"
    }

    /// Returns the machines whose etcd is stopped but may have data, when the membership is unknown. Returns none for a single machine,
    /// which must be the member.
    static func stoppedEtcdMachines(_ input: PlanningInput) -> [String] {
        let created = input.state.machines.controlPlane.filter { $0.providerID != nil }
        guard mark(input).isInitialised, created.count > 1, members(input) == nil else { return [] }
        return created.filter { entry in
            if input.seen.machines[entry.name]?.status == .stopped { return true }
            guard let facts = input.observation.hosts[entry.name]?.facts else { return false }
            return facts.hasEtcdData && facts.services[.etcd] != "active"
        }.map(\.name).sorted()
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
        reporter(among: observation.hosts).flatMap { observation.hosts[$0]?.facts?.etcd?.members }
    }

    /// Returns the first machine, by name, whose etcd has a leader.
    static func reporter(among hosts: [String: HostObservation]) -> String? {
        hosts.compactMap { $0.value.facts?.etcd?.knowsMembers == true ? $0.key : nil }.min()
    }
}
