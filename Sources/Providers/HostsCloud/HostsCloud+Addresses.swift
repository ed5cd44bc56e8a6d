public import ClusterModel

/// A host's login address may change. Its address in the cluster may not.
extension HostsCloud {
    public func identify(_ lines: [HostSpec], among members: [HostInventory.Member]) async throws -> [IPv4Address: String] {
        let keys = members.compactMap(\.hostKey).sorted()
        guard let cluster = inventory.cluster, !keys.isEmpty else { return [:] }
        let found = try await lines.concurrentMap(atOnce: Self.atOnce) { [logins] line -> (IPv4Address, String)? in
            do {
                // The claim file is world-readable, so no sudo password has to be sent to an unidentified host.
                let answer = try await logins.run("cat \(HostClaimFile.path)", on: line, withOneOf: keys, timeout: Self.responseTimeout)
                guard answer.exitStatus == 0, let claimFile = try HostSurvey("receipt \(answer.text)").claimFile else { return nil }
                return members.first { cluster.token(of: $0.definition.name) == claimFile.token }?.hostKey.map { (line.address, $0) }
            } catch is SlipwayError {
                // Treat it as a new host, whose checks will report the problem.
                return nil
            }
        }
        try Task.checkCancellation()
        // If a host matches two spec entries, the first one wins. The checks report the second.
        var taken: Set<String> = []
        return Dictionary(uniqueKeysWithValues: found.compactMap(\.self).sorted { $0.0 < $1.0 }.filter { taken.insert($0.1).inserted })
    }

    /// Returns the problems with a machine's cluster address.
    func addressFindings(of member: HostInventory.Member, in spec: ClusterSpec) -> [HostReport.Finding] {
        guard let survey = try? surveys[member.host.address]?.get(), let claimFile = survey.claimFile,
            claimFile.machine == member.definition.name,
            claimFile.cluster == inventory.cluster, let line = inventory.listed[member.host.address]
        else { return [] }
        let address = claimFile.address
        let isChanged = member.definition.host.map { $0.clusterAddress != line.clusterAddress } ?? false
        let isMissing = !survey.addresses.isEmpty && !survey.addresses.contains(address)
        guard isChanged || isMissing else { return survey.dynamicAddresses.contains(address) ? [.dynamic(address)] : [] }
        let cause =
            isMissing
            ? "\(claimFile.machine) joined the cluster at \(address), and the host no longer has that address; it has "
                + survey.addresses.map { "\($0)" }.joined(separator: ", ")
            : "\(claimFile.machine) joined the cluster at \(address), and its line gives it another address there"
        let hasSpare = (spec.controlPlane.hosts?.count ?? 0) > 1
        let giveBack: Advice =
            (isMissing
                ? "give the host \(address) again, if need be as a second address (ip address add \(address)/32 dev LINK); "
                    + "a reboot undoes that command, so put the address into its network configuration too; then " : "")
            + "list it with {address: \(line.address), clusterAddress: \(address)}"
        if isOnlyControlPlane(member), isMissing || !hasSpare {
            return [
                HostReport.Finding(
                    .error, "address", cause + ". The only control plane node can't change its address; its data is untouched",
                    remedy: giveBack + ". To renumber after that, list a free host in its place, update, then move the control plane back")
            ]
        }
        guard !isChanged else {
            return [HostReport.Finding(.warning, "address", cause, remedy: "the next update gives the host back and claims it again")]
        }
        return [
            HostReport.Finding(
                .error, "address", cause, remedy: giveBack + "; or set its clusterAddress to the new address, and update claims it again")
        ]
    }

    func isOnlyControlPlane(_ member: HostInventory.Member) -> Bool {
        member.definition.role == .controlPlane && members.values.count { $0.definition.role == .controlPlane && $0.address != nil } == 1
    }
}

extension HostReport.Finding {
    static func dynamic(_ address: IPv4Address) -> Self {
        Self(
            .warning, "address", "its address \(address) is a DHCP lease, and a node can't change its address",
            remedy: "reserve the address on the DHCP server, or make it static")
    }
}
