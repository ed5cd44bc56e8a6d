public import ClusterModel

/// The network of hosts is a table of peers on each of them, and tags on those of the control plane.
extension HostsCloud {
    public func ensureNetwork(_ request: NetworkRequest) async throws -> NetworkRecord {
        try await tagNetwork(request.cluster, tags: request.tags)
        try await publish(request.cluster)
        return network(of: request.cluster)
    }

    /// It has gone with the last host.
    public func deleteNetwork(_ cluster: ClusterIdentity) {}

    /// A claim has put the machine into the table. So the first of many routes brings all of them to every host, in one call each.
    public func setRoute(_ cluster: ClusterIdentity, podCIDR: IPv4CIDR, machine: String) async throws {
        if unrouted.remove(machine) != nil { isPublished = false }
        try await publish(cluster)
        guard let member = members[machine] else { return }
        try await publishing.run { try await self.insist(on: member, in: cluster) }
    }

    /// Others may be passed over. The machine of a route has to say why it has no table.
    private func insist(on member: HostInventory.Member, in cluster: ClusterIdentity) async throws {
        guard (try? surveys[member.host.address]?.get().peersDigest) == nil else { return }
        try await send(table(of: cluster), to: member, in: cluster)
    }

    public func deleteRoute(_ cluster: ClusterIdentity, podCIDR: IPv4CIDR) async throws {
        unrouted.formUnion(members.values.filter { $0.design.podCIDR == podCIDR }.map(\.design.name))
        isPublished = false
        try await publish(cluster)
    }

    /// Each node reaches the API on its own loopback address. The range is the one that Slipway adds to the hosts' networks.
    func network(of cluster: ClusterIdentity) -> NetworkRecord {
        let pods = inventory.network.podCIDR
        return NetworkRecord(id: "hosts-\(cluster.uid)", cidr: pods, gateway: pods.base, apiAddress: "127.0.0.1")
    }

    // MARK: The table

    var routed: [HostInventory.Member] { members.values.filter { $0.address != nil && !unrouted.contains($0.design.name) } }

    func table(of cluster: ClusterIdentity) -> PeerTable { PeerTable(routed, of: cluster, inventory: inventory) }

    /// Those that answer, and have another table. One that is silent gets it from the first run after its return.
    func hostsBehind(_ table: PeerTable, in cluster: ClusterIdentity) -> [HostInventory.Member] {
        routed.filter { member in
            receipt(on: member.host, of: member.design.name, in: cluster) != nil
                && (try? surveys[member.host.address]?.get().peersDigest) != table.digest(for: member)
        }
    }

    private func publish(_ cluster: ClusterIdentity) async throws {
        try await surveyOnce()
        try await publishing.run { try await self.publishInTurn(cluster) }
    }

    private func publishInTurn(_ cluster: ClusterIdentity) async throws {
        guard !isPublished else { return }
        // Before the wait: what changes meanwhile is for the next turn.
        isPublished = true
        let table = table(of: cluster)
        do {
            _ = try await hostsBehind(table, in: cluster).concurrentMap(atOnce: Self.atOnce) { member in
                do {
                    try await self.send(table, to: member, in: cluster)
                } catch let error as SlipwayError {
                    // One full disk must not hold up every plan. Validation goes on naming the host.
                    self.say("\(member.design.name) keeps an old table of peers until the next update: \(error.cause)")
                }
            }
        } catch {
            isPublished = false
            throw error
        }
    }

    private func send(_ table: PeerTable, to member: HostInventory.Member, in cluster: ClusterIdentity) async throws {
        let token = cluster.token(of: member.design.name)
        amendSurvey(of: member.host) { $0.peersDigest = nil }
        try await run(table.script(for: member), on: member.host, token: token, doing: "installing the table of peers")
        amendSurvey(of: member.host) { $0.peersDigest = table.digest(for: member) }
    }

    func amendSurvey(of host: HostSpec, _ change: (inout HostSurvey) -> Void) {
        guard var survey = try? surveys[host.address]?.get() else { return }
        change(&survey)
        surveys[host.address] = .success(survey)
    }

    // MARK: Tags

    /// Before the first claim they are only remembered: each claim brings them along.
    public func tagNetwork(_ cluster: ClusterIdentity, tags: [String: String]) async throws {
        try await surveyOnce()
        try await tagging.run { try await self.tagInTurn(cluster, tags: tags) }
    }

    func mergedTags(of cluster: ClusterIdentity) -> NetworkTags { networkTags.merged(with: storedTags(of: cluster)) }

    func storedTags(of cluster: ClusterIdentity) -> NetworkTags {
        surveys.sorted { $0.key < $1.key }.compactMap { try? $0.value.get() }.filter { $0.receipt?.cluster == cluster }.compactMap(\.tags)
            .reduce(NetworkTags()) { $0.merged(with: $1) }
    }

    /// One copy is enough, so that a full disk on one host holds up nothing.
    private func tagInTurn(_ cluster: ClusterIdentity, tags: [String: String]) async throws {
        var next = mergedTags(of: cluster)
        if tags.contains(where: { next.tags[$0.key] != $0.value }) {
            next.tags.merge(tags) { _, new in new }
            next.serial += 1
        }
        networkTags = next
        let keepers = surveys.compactMap { address, answer -> (host: HostSpec, token: String, tags: NetworkTags?)? in
            guard let survey = try? answer.get(), let receipt = survey.receipt, receipt.cluster == cluster, receipt.role == .controlPlane,
                // One whose claim is not finished has no folder for them.
                inventory.cluster == nil || members[receipt.machine]?.address != nil,
                let host = members[receipt.machine]?.host ?? inventory.listed[address]
            else { return nil }
            return (host, receipt.token, survey.tags)
        }
        let script = "lock_ours\nput \"$kept/tags.json\" 600 \(try next.line.shellQuoted)"
        let failures = try await keepers.filter { $0.tags != next }.concurrentMap { [next] keeper -> SlipwayError? in
            do {
                try await self.run(script, on: keeper.host, token: keeper.token, doing: "noting the cluster's tags")
                await self.note(next, on: keeper.host)
                return nil
            } catch let error as SlipwayError {
                return error
            }
        }.compactMap(\.self)
        if let failure = failures.first, failures.count == keepers.count { throw failure }
    }

    private func note(_ tags: NetworkTags, on host: HostSpec) { amendSurvey(of: host) { $0.tags = tags } }
}
