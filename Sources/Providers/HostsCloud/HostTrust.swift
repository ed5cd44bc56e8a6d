import ClusterModel

/// Filters what hosts report, because a compromised worker can put anything into its claim file and its other files.
///
/// A machine's name and role come from the state, or from the spec if the state doesn't have the machine. The network's tags and the
/// other hosts' WireGuard keys are accepted only from control plane hosts.
struct HostTrust {
    /// Ordinals count the machines that a pool has ever had, so a larger one is invented.
    private static let maximumOrdinal = 999_999

    let inventory: HostInventory
    let members: [String: HostInventory.Member]

    /// Returns the part of a host's survey that Slipway believes.
    func admit(_ survey: HostSurvey, from host: IPv4Address) -> HostSurvey {
        var survey = survey
        if var claimFile = survey.claimFile, let member = member(claimFile, at: host) {
            let definition = member.definition
            claimFile.role = definition.role
            claimFile.zone = definition.zone
            claimFile.address = member.address ?? claimFile.address
            claimFile.tags[Tag.pool] = definition.pool
            claimFile.tags[Tag.role] = definition.role.rawValue
            claimFile.tags[Tag.podCIDR] = "\(definition.podCIDR)"
            survey.claimFile = claimFile
        }
        if survey.claimFile.map({ isControlPlane($0, at: host) }) != true {
            survey.tags = nil
            survey.peerKeys = [:]
        }
        return survey
    }

    /// Without the state's word, both the spec and the claim file must agree, because the spec may be ahead of the host.
    func isControlPlane(_ claimFile: HostClaimFile, at host: IPv4Address) -> Bool {
        if let member = member(claimFile, at: host) { return member.definition.role == .controlPlane }
        return claimFile.role == .controlPlane && inventory.controlPlane.contains(host)
    }

    /// Whether a worker's host reports that it is a control plane host. The state knows a host's role better than the spec does.
    func posesAsControlPlane(_ claimFile: HostClaimFile, at host: IPv4Address) -> Bool {
        guard claimFile.role == .controlPlane, !isControlPlane(claimFile, at: host) else { return false }
        return inventory.cluster == nil || members.values.contains { $0.host.address == host && $0.definition.role == .worker }
    }

    private func member(_ claimFile: HostClaimFile, at host: IPv4Address) -> HostInventory.Member? {
        guard claimFile.cluster == inventory.cluster, let member = members[claimFile.machine] else { return nil }
        return member.host.address == host ? member : nil
    }

    // MARK: Machines

    /// Returns the cluster's machines by name, without those that a host can't be.
    /// - Throws: `.refused` if two workers have one name, and there is no state to choose between them.
    func machines(of cluster: ClusterIdentity, in surveys: [IPv4Address: HostSurvey]) throws -> [String: MachineRecord] {
        let listed = Set(inventory.listed.values.map { $0.clusterAddress ?? $0.address })
        var records: [String: MachineRecord] = [:]
        var workers: [MachineRecord] = []
        for (host, survey) in surveys.sorted(by: { $0.key < $1.key }) {
            guard let claimFile = survey.claimFile, claimFile.cluster == cluster else { continue }
            var record = MachineRecord(claimFile, at: host, isStopped: survey.isStopped)
            if let member = members[claimFile.machine] {
                // A machine's host may be listed a second time, under another address.
                if member.host.address == host { records[record.name] = record }
            } else if isControlPlane(claimFile, at: host) {
                records[record.name] = record
            } else if Self.isMachineName(record.name, in: cluster), isOwn(record.address, of: host) || !listed.contains(record.address) {
                record.role = .worker
                workers.append(record)
            }
        }
        for worker in workers {
            guard let other = records[worker.name] else {
                records[worker.name] = worker
                continue
            }
            // With a state, both are leftovers that an update cleans.
            guard other.role == .worker, inventory.cluster == nil else { continue }
            let edits = [other, worker].map { "for \($0.loginAddress), \(inventory.removal.advice(for: [$0.loginAddress]))" }
            throw SlipwayError(
                .refused, at: Address(.machine, worker.name), doing: "checking who owns the hosts",
                cause: "\(other.loginAddress) and \(worker.loginAddress) both report that they are this machine",
                hint: "keep only one of them, and turn off the other if it is another host: \(edits.joined(separator: "; or "))")
        }
        return records
    }

    private func isOwn(_ address: IPv4Address, of host: IPv4Address) -> Bool {
        inventory.listed[host]?.keeps(clusterAddress: address, network: inventory.settings.network) ?? false
    }

    private static func isMachineName(_ name: String, in cluster: ClusterIdentity) -> Bool {
        guard name.hasPrefix("\(cluster.name)-"), let ordinal = name.split(separator: "-").last.flatMap({ Int($0) }) else { return false }
        return ordinal <= maximumOrdinal && name.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || $0 == "-" || $0 == ".") }
    }
}
