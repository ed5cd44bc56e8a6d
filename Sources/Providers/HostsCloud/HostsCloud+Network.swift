public import ClusterModel

/// On existing hosts, the network consists of a peer table on every host and tags on the control plane hosts.
extension HostsCloud {
    public func ensureNetwork(_ request: NetworkRequest) async throws -> NetworkRecord {
        try await tagNetwork(request.cluster, tags: request.tags)
        try await publish(request.cluster)
        return network(of: request.cluster)
    }

    /// Does nothing, because the network disappears with the last host.
    public func deleteNetwork(_ cluster: ClusterIdentity) {}

    /// Publishes the peer table. Claims have already added the machines, so the first route delivers all routes with one call per host.
    public func setRoute(_ cluster: ClusterIdentity, podCIDR: IPv4CIDR, machine: String) async throws {
        // Each claim that ends later sends a new table to every host, so wait up to a second for those in progress.
        if runningClaims > 0 {
            let wait = Task { try await Task.sleep(for: .seconds(1)) }
            routeWaits.append(wait)
            _ = await wait.result
        }
        if unrouted.remove(machine) != nil { isPublished = false }
        try await publish(cluster)
        guard let member = members[machine] else { return }
        try await publishing.run { try await self.requireTable(on: member, in: cluster) }
    }

    /// Sends the table if the route's own machine has none, and throws on failure. Failures on other hosts are tolerated.
    private func requireTable(on member: HostInventory.Member, in cluster: ClusterIdentity) async throws {
        guard (try? surveys[member.host.address]?.get().peersDigest) == nil else { return }
        try await send(table(of: cluster), to: member, in: cluster)
    }

    public func deleteRoute(_ cluster: ClusterIdentity, podCIDR: IPv4CIDR) async throws {
        unrouted.formUnion(members.values.filter { $0.definition.podCIDR == podCIDR }.map(\.definition.name))
        isPublished = false
        try await publish(cluster)
    }

    /// Returns the network's record. Nodes reach the API over loopback, and the pod range is the only range that Slipway adds.
    func network(of cluster: ClusterIdentity) -> NetworkRecord {
        let pods = inventory.network.podCIDR
        return NetworkRecord(id: "hosts-\(cluster.uid)", cidr: pods, gateway: pods.base, apiAddress: "127.0.0.1")
    }

    // MARK: The table

    var routed: [HostInventory.Member] { members.values.filter { $0.address != nil && !unrouted.contains($0.definition.name) } }

    func table(of cluster: ClusterIdentity) -> PeerTable {
        PeerTable(routed, keys: inventory.usesWireGuard ? wireGuardKeys(in: cluster) : [:], of: cluster, inventory: inventory)
    }

    /// Returns the members' public keys by machine name, and reports those that are refused.
    private func wireGuardKeys(in cluster: ClusterIdentity) -> [String: WireGuardKey] {
        let responses = members.compactMapValues { member -> HostSurvey? in
            claimFile(on: member.host, of: member.definition.name, in: cluster).flatMap { _ in try? surveys[member.host.address]?.get() }
        }
        let keys = PeerKeys(routed, surveys: responses, new: newMembers, inventory: inventory)
        for refusal in keys.refusals.sorted() { warnOnce(refusal) }
        return keys.byMachine
    }

    /// Returns the reachable hosts whose table is outdated or damaged. An unreachable host is updated by the first run after it returns.
    /// - Returns: each host with its damage, which is empty if the table is outdated.
    private func outdatedHosts(_ table: PeerTable, in cluster: ClusterIdentity) -> [(member: HostInventory.Member, damage: [String])] {
        // Only the control plane records the keys of silent hosts. A table without them would cut off hosts that may just be slow.
        let recordKeepers = inventory.usesWireGuard ? routed.filter { $0.definition.role == .controlPlane } : []
        guard recordKeepers.isEmpty || recordKeepers.contains(where: { (try? surveys[$0.host.address]?.get()) != nil }) else { return [] }
        return routed.compactMap { member in
            guard claimFile(on: member.host, of: member.definition.name, in: cluster) != nil,
                let survey = try? surveys[member.host.address]?.get()
            else { return nil }
            guard survey.peersDigest == table.digest(for: member) else { return (member, []) }
            let damage = survey.installation.map { table.damage(on: member, $0) } ?? []
            return damage.isEmpty ? nil : (member, damage)
        }
    }

    /// Returns the observed value of the network's only part.
    func peersStatus(of cluster: ClusterIdentity) -> String {
        func list(_ hosts: [String]) -> String { hosts.count > 3 ? "\(hosts.count) hosts" : hosts.sorted().joined(separator: ", ") }
        let table = table(of: cluster)
        let outdated = outdatedHosts(table, in: cluster)
        let changesFirewall = outdated.contains { member, _ in
            (try? surveys[member.host.address]?.get().installation).map { table.changesFirewall(on: member, $0) } ?? false
        }
        let behind = outdated.filter(\.damage.isEmpty).map { "\($0.member.host.address)" }
        let damaged = outdated.filter { !$0.damage.isEmpty }
        var parts = behind.isEmpty ? [] : ["behind on \(list(behind))" + (changesFirewall ? " (the closed ports or access.api)" : "")]
        if !damaged.isEmpty {
            let items = Set(damaged.flatMap(\.damage)).sorted().joined(separator: ", ")
            parts.append("broken on \(list(damaged.map { "\($0.member.host.address)" })) (\(items))")
        }
        return parts.isEmpty ? HostsCloudSpec.peersAreCurrent : parts.joined(separator: " and ")
    }

    private func publish(_ cluster: ClusterIdentity) async throws {
        try await surveyOnce()
        try await publishing.run { try await self.publishSerially(cluster) }
    }

    private func publishSerially(_ cluster: ClusterIdentity) async throws {
        guard !isPublished else { return }
        // Set this before suspending, so that changes made in the meantime trigger another round.
        isPublished = true
        let table = table(of: cluster)
        do {
            _ = try await outdatedHosts(table, in: cluster).map(\.member).concurrentMap(atOnce: Self.atOnce) { member in
                do {
                    try await self.send(table, to: member, in: cluster)
                } catch let error as SlipwayError {
                    // One full disk must not block every plan. Validation keeps reporting the host.
                    self.say("\(member.definition.name) keeps an old table of peers until the next update: \(error.cause)")
                }
            }
        } catch {
            isPublished = false
            throw error
        }
    }

    private func send(_ table: PeerTable, to member: HostInventory.Member, in cluster: ClusterIdentity) async throws {
        let token = cluster.token(of: member.definition.name)
        amendSurvey(of: member.host) { survey in
            survey.peersDigest = nil
            survey.installation = nil
        }
        let timeout: Duration = inventory.networkTools(for: member.definition.role).isEmpty ? .seconds(60) : Self.claimTimeout
        try await run(table.script(for: member), on: member.host, token: token, doing: "installing the table of peers", timeout: timeout)
        amendSurvey(of: member.host) { $0.peersDigest = table.digest(for: member) }
    }

    func amendSurvey(of host: HostSpec, _ change: (inout HostSurvey) -> Void) {
        guard var survey = try? surveys[host.address]?.get() else { return }
        change(&survey)
        surveys[host.address] = .success(survey)
    }

    // MARK: Tags

    /// Stores the network's tags. Before the first claim they are only kept in memory; each claim writes them to its host.
    public func tagNetwork(_ cluster: ClusterIdentity, tags: [String: String]) async throws {
        try await surveyOnce()
        try await tagging.run { try await self.tagSerially(cluster, tags: tags) }
    }

    func mergedTags(of cluster: ClusterIdentity) -> NetworkTags { networkTags.merged(with: storedTags(of: cluster)) }

    /// Returns the tags for a host that is being claimed. If the whole control plane was lost, the state supplies the owner and the
    /// ordinals, because the workers' copies don't count.
    func initialTags(for request: MachineRequest) -> NetworkTags {
        var known = request.tags.filter { [Tag.cluster, Tag.clusterUID, Tag.store, Tag.storeID].contains($0.key) }
        for (pool, ordinal) in inventory.highWater { known[Tag.highWaterPrefix + pool] = "\(ordinal)" }
        var current = mergedTags(of: request.cluster)
        // The records have the logins of other hosts, which a worker has no use for.
        if request.role != .controlPlane { current.tags[Tag.hosts] = nil }
        return request.role == .controlPlane ? current.merged(with: NetworkTags(serial: -1, tags: known)) : current
    }

    func storedTags(of cluster: ClusterIdentity) -> NetworkTags {
        surveys.sorted { $0.key < $1.key }.compactMap { try? $0.value.get() }.filter { $0.claimFile?.cluster == cluster }.compactMap(\.tags)
            .reduce(NetworkTags()) { $0.merged(with: $1) }
    }

    /// Writes the tags to the control plane hosts. One copy is enough, so a full disk on one host blocks nothing.
    private func tagSerially(_ cluster: ClusterIdentity, tags: [String: String]) async throws {
        var next = mergedTags(of: cluster)
        if tags.contains(where: { next.tags[$0.key] != $0.value }) {
            next.tags.merge(tags) { _, new in new }
            next.serial += 1
        }
        networkTags = next
        let keepers = surveys.compactMap { address, answer -> (host: HostSpec, token: String, tags: NetworkTags?)? in
            guard let survey = try? answer.get(), let claimFile = survey.claimFile, claimFile.cluster == cluster,
                trust.isControlPlane(claimFile, at: address),
                // A host with an unfinished claim has no folder for the tags.
                inventory.cluster == nil || members[claimFile.machine]?.address != nil,
                let host = members[claimFile.machine]?.host ?? inventory.listed[address]
            else { return nil }
            return (host, claimFile.token, survey.tags)
        }
        let script = "lock_ours\nput \"$kept/tags.json\" 600 \(try next.line.shellQuoted)"
        let failures = try await keepers.filter { $0.tags != next }.concurrentMap { [next] keeper -> SlipwayError? in
            do {
                try await self.run(script, on: keeper.host, token: keeper.token, doing: "recording the cluster's tags")
                await self.track(next, on: keeper.host)
                return nil
            } catch let error as SlipwayError {
                return error
            }
        }.compactMap(\.self)
        if let failure = failures.first, failures.count == keepers.count { throw failure }
    }

    private func track(_ tags: NetworkTags, on host: HostSpec) { amendSurvey(of: host) { $0.tags = tags } }
}
