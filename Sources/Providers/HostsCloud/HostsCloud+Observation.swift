public import ClusterModel
import Templates

extension HostsCloud {
    public func observe(_ cluster: ClusterIdentity) async throws -> CloudObservation {
        var asked: Set<IPv4Address> = []
        if let preflighted, ContinuousClock.now < preflighted.until { asked = preflighted.hosts }
        preflighted = nil
        try await survey(allHosts.values.filter { !asked.contains($0.address) })
        if inventory.requiresAllResponses { try requireAllResponses() }
        try reportRefusedLogins()
        for host in impostors.sorted() where (try? surveys[host]?.get().claimFile?.cluster) == cluster {
            warnOnce(
                "\(host) reports that it is a control plane host, but is listed as a worker; "
                    + "if it has a copy of a control plane host's disk, reinstall it and rotate the cluster's keys")
        }
        return try observation(of: cluster)
    }

    /// A host that responds with another key, or refuses the login, is up. It comes first, and is never suggested for removal.
    private func requireAllResponses() throws {
        let failures = unreachableHosts.sorted { $0.key < $1.key }
        let down = failures.filter { $0.value.code == .unreachable }.map(\.key)
        guard let (address, error) = failures.first(where: { $0.value.code != .unreachable }) ?? failures.first else { return }
        let removal: Advice? = down.contains(address) ? "\(inventory.removal.adviceIfGone(down))" : nil
        throw SlipwayError(
            .unreachable, at: Address(.host, "\(address)"), doing: "checking who owns it", cause: error.cause,
            hint: [error.hint, removal].compactMap(\.self).nilIfEmpty?.joined(separator: "; "))
    }

    /// Keeps a refused login from passing for an outage. Throws if every machine refuses, because then the problem is the operator's login.
    private func reportRefusedLogins() throws {
        let failures = unreachableHosts
        let claimed = members.values.filter { $0.address != nil }.map(\.host.address).sorted()
        let refusals = claimed.compactMap { failures[$0] }.filter(\.isLoginRefused)
        guard let first = refusals.first, !inventory.forgetsUnreachableHosts else { return }
        if refusals.count == claimed.count, claimed.contains(where: { inventory.listed[$0] != nil }) { throw first }
        guard !hasReportedRefusals else { return }
        hasReportedRefusals = true
        for refusal in refusals { say("\(refusal)") }
    }

    public func observe(_ cluster: ClusterIdentity, only machines: Set<String>) async throws -> CloudObservation {
        try await surveyOnce()
        try await survey(machines.compactMap { members[$0]?.host })
        return try observation(of: cluster)
    }

    public func tags(_ cluster: ClusterIdentity, machine: String?) async throws -> [String: String]? {
        guard let machine else {
            try await surveyOnce()
            return try observation(of: cluster).network?.tags
        }
        guard let host = try await host(of: machine, in: cluster) else { return nil }
        try await survey([host])
        return claimFile(on: host, of: machine, in: cluster)?.tags
    }

    public func clusters() async throws -> [ClusterFootprint] {
        try await surveyOnce()
        let claims = surveys.compactMap { address, answer in (try? answer.get().claimFile).map { (host: address, file: $0) } }
        let known = claims.filter { trust.isControlPlane($0.file, at: $0.host) }.map(\.file.cluster)
        for (host, file) in claims.sorted(by: { $0.host < $1.host }) where !known.contains(file.cluster) {
            guard let real = known.first(where: { $0.name == file.cluster.name }) else { continue }
            warnOnce(
                "\(host) reports that its cluster \(real.name) has the uid \(file.cluster.uid), but the control plane's is \(real.uid); "
                    + "to recover that one, turn this host off and leave it out of the spec")
        }
        return Dictionary(grouping: claims.sorted { $0.file.machine < $1.file.machine }, by: \.file.cluster).map { cluster, claims in
            // A worker's tags count only if nothing else is left of the cluster, so that it can still be deleted.
            let source = claims.first { trust.isControlPlane($0.file, at: $0.host) } ?? claims.first
            // A host that was unreachable when the state moved still names the old store.
            let tags = (source?.file.tags ?? [:]).merging(storedTags(of: cluster).tags) { _, network in network }
            return ClusterFootprint(
                identity: cluster, store: tags[Tag.store], storeID: tags[Tag.storeID], machines: claims.map(\.file.machine))
        }.sorted { $0.identity.uid < $1.identity.uid }
    }

    // MARK: Surveys

    /// The spec's hosts, plus those that were removed from the spec and not cleaned yet.
    var allHosts: [IPv4Address: HostSpec] {
        [members, removed].flatMap(\.values).reduce(into: inventory.listed) { all, member in
            all[member.host.address] = all[member.host.address] ?? member.host
        }
    }

    var unreachableHosts: [IPv4Address: SlipwayError] {
        surveys.compactMapValues { if case .failure(let error) = $0 { error } else { nil } }
    }

    /// Surveys the hosts concurrently. A failure is stored as the host's result.
    func survey(_ hosts: [HostSpec]) async throws {
        for (address, answer) in try await hosts.concurrentMap(atOnce: Self.atOnce, { ($0.address, try await self.answer(of: $0)) }) {
            impostors.remove(address)
            if let claimFile = try? answer.get().claimFile, trust.posesAsControlPlane(claimFile, at: address) { impostors.insert(address) }
            surveys[address] = answer.map { trust.admit($0, from: address) }
            if case .success = answer { responsiveHosts.insert(address) }
        }
    }

    /// Surveys the hosts that haven't been surveyed yet.
    func surveyOnce() async throws {
        try await surveying.run { try await self.surveyRemaining() }
    }

    private func surveyRemaining() async throws {
        guard !isSurveyed else { return }
        try await survey(allHosts.values.filter { surveys[$0.address] == nil })
        isSurveyed = true
    }

    private func answer(of host: HostSpec) async throws -> Result<HostSurvey, SlipwayError> {
        do {
            return .success(
                try HostSurvey(
                    await run(
                        HostTemplates.surveyScript, on: host, PeerTable.surveyEnvironment, doing: "checking who owns it",
                        timeout: Self.responseTimeout)))
        } catch let error as SlipwayError {
            await logins.recordFailure(
                of: host, claimedKey: claimedKey(of: host), hasResponded: responsiveHosts.contains(host.address), error)
            return .failure(error)
        }
    }

    /// Returns a machine's host according to the state, or else according to the hosts' claim files.
    func host(of machine: String, in cluster: ClusterIdentity) async throws -> HostSpec? {
        if let member = members[machine] { return member.host }
        try await surveyOnce()
        return inventory.listed.values.first { claimFile(on: $0, of: machine, in: cluster) != nil }
    }

    /// Returns the host's claim file, or nil unless its survey identified it as this machine.
    func claimFile(on host: HostSpec, of machine: String, in cluster: ClusterIdentity) -> HostClaimFile? {
        guard let claimFile = try? surveys[host.address]?.get().claimFile else { return nil }
        return claimFile.token == cluster.token(of: machine) && claimFile.machine == machine && claimFile.cluster == cluster
            ? claimFile : nil
    }

    // MARK: Building the observation

    private func observation(of cluster: ClusterIdentity) throws -> CloudObservation {
        var records = try trust.machines(of: cluster, in: surveys.compactMapValues { try? $0.get() })
        let silent = unreachableHosts
        for member in members.values where silent[member.host.address] != nil {
            records[member.definition.name] = record(ofSilent: member, in: cluster)
        }
        for name in removed.keys { records[name] = nil }
        var observation = CloudObservation()
        observation.hostConditions = hostConditions(in: cluster).nilIfEmpty
        guard !records.isEmpty else { return observation }
        let peers = peersStatus(of: cluster)
        let machines = records.values.sorted { $0.name < $1.name }
        // The network is the cluster's even while no control plane host is there to keep its tags.
        let tags = mergedTags(of: cluster).tags.merging([Tag.clusterUID: cluster.uid]) { stored, _ in stored }
        observation.network = CloudObservation.Network(
            record: network(of: cluster), isUp: true, tags: tags, parts: [HostsCloudSpec.peersPart: peers])
        observation.machines = machines
        observation.routes = Dictionary(routed.map { ("\($0.definition.podCIDR)", $0.definition.name) }, uniquingKeysWith: max)
        observation.endpointMachines = machines.filter { $0.role == .controlPlane }.map(\.name)
        return observation
    }

    /// Returns true if the user has declared an unreachable host gone. Removing it from the spec doesn't count if it responded in this run,
    /// only lacks sudo or has a claim file from a later release, because such a host would keep running unchanged.
    func isAbandoned(_ host: HostSpec) -> Bool {
        guard case .failure(let error)? = surveys[host.address] else { return false }
        if inventory.forgetsUnreachableHosts { return true }
        return inventory.listed[host.address] == nil && !responsiveHosts.contains(host.address) && !Self.isBehindLogin(error)
    }

    /// Returns whether a survey failed after the host had accepted the login.
    static func isBehindLogin(_ error: SlipwayError) -> Bool {
        [HostLogins.becomingRoot, HostSurvey.readingClaimFile].contains(error.doing)
    }

    /// Returns the record of an unreachable machine. It counts as lost only once the user removes its host from the spec. Even then a
    /// worker is drained, because its pods may still be running.
    private func record(ofSilent member: HostInventory.Member, in cluster: ClusterIdentity) -> MachineRecord? {
        let definition = member.definition
        guard let address = member.address, definition.role == .worker || !isAbandoned(member.host) else { return nil }
        let claimFile = HostClaimFile(
            cluster: cluster, machine: definition.name, token: "", role: definition.role, zone: definition.zone, address: address,
            since: "", tags: [:])
        var record = MachineRecord(claimFile, at: member.host.address, isStopped: false)
        record.isSilent = true
        return record
    }
}

extension MachineRecord {
    init(_ claimFile: HostClaimFile, at login: IPv4Address, isStopped: Bool) {
        self.init(
            name: claimFile.machine, providerID: "slipway://hosts/\(claimFile.cluster.uid)/\(claimFile.machine)", zone: claimFile.zone,
            role: claimFile.role, instanceType: InstanceType.host.name, address: claimFile.address,
            accessAddress: login == claimFile.address ? nil : login, status: isStopped ? .stopped : .running, tags: claimFile.tags)
    }
}
