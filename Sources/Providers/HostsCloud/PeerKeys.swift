import ClusterModel

/// The WireGuard keys for the peer table. The control plane's tables are the record: a key enters them after its host is claimed, and stays
/// until the machine is removed.
///
/// WireGuard identifies a peer by its key, so a host with another's key would break that host's tunnel.
struct PeerKeys {
    /// A key's sources, from the most trusted to the least.
    private enum Source: Comparable { case controlPlane, record, worker }

    private let inventory: HostInventory
    private(set) var byMachine: [String: WireGuardKey] = [:]
    /// A message for each key that was refused.
    private(set) var refusals: [String] = []

    /// - Parameters:
    ///   - surveys: the admitted surveys of the members that responded, by machine name.
    ///   - new: the machines that this run has claimed. A table may still have the key of an earlier machine with their range and address.
    init(_ members: [HostInventory.Member], surveys: [String: HostSurvey], new: Set<String>, inventory: HostInventory) {
        self.inventory = inventory
        let members = members.sorted { $0.definition.name < $1.definition.name }
        let tables = members.compactMap { surveys[$0.definition.name]?.peerKeys }.filter { !$0.isEmpty }
        var holders: [String: [(member: HostInventory.Member, key: WireGuardKey, source: Source)]] = [:]
        for member in members {
            guard let address = member.address else { continue }
            let name = member.definition.name
            // The tables differ if a control plane host missed an update.
            let recorded = new.contains(name) ? [] : tables.compactMap { $0["\(member.definition.podCIDR) \(address)"] }
            var key = surveys[name]?.wireGuardKey ?? recorded.first
            if let reported = key, !recorded.isEmpty, !recorded.contains(reported) {
                let owner = members.first { $0.definition.name != name && surveys[$0.definition.name]?.wireGuardKey == reported }
                let whose = owner.map { "the WireGuard key of \($0.definition.name), which needs a new one if that is a copy" }
                refuse(member, "reports \(whose ?? "another WireGuard key than it was claimed with"); the other hosts keep its old key")
                key = recorded.first
            }
            guard let key else { continue }
            let source: Source = member.definition.role == .controlPlane ? .controlPlane : recorded.isEmpty ? .worker : .record
            holders[key.base64, default: []].append((member, key, source))
        }
        for sharing in holders.values {
            let best = sharing.map(\.source).min()
            let isDecided = sharing.count { $0.source == best } == 1
            for holder in sharing {
                if isDecided, holder.source == best {
                    byMachine[holder.member.definition.name] = holder.key
                } else {
                    refuse(holder.member, "reports the same WireGuard key as another host, and gets no tunnel")
                }
            }
        }
    }

    private mutating func refuse(_ member: HostInventory.Member, _ cause: String) {
        let removal = inventory.removal.advice(for: [member.host.address])
        refusals.append(
            "\(member.definition.name) \(cause); for a new key on \(member.host.address), \(removal), update, and list it again")
    }
}
