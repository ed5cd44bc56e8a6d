public import ClusterModel
import Templates

extension HostsCloud {
    public func observe(_ cluster: ClusterIdentity) async throws -> CloudObservation {
        var asked: Set<IPv4Address> = []
        if let preflighted, ContinuousClock.now < preflighted.until { asked = preflighted.hosts }
        preflighted = nil
        try await survey(allHosts.values.filter { !asked.contains($0.address) })
        if inventory.needsEveryAnswer, let (address, error) = silentHosts.min(by: { $0.key < $1.key }) {
            throw SlipwayError(
                .unreachable, at: Address(.host, "\(address)"), doing: "asking whose it is", cause: error.cause,
                hint: (error.hint.map { "\($0); " } ?? "") + "if the host is gone for good, remove its line from the spec")
        }
        return observation(of: cluster)
    }

    public func observe(_ cluster: ClusterIdentity, only machines: Set<String>) async throws -> CloudObservation {
        try await surveyOnce()
        try await survey(machines.compactMap { members[$0]?.host })
        return observation(of: cluster)
    }

    public func tags(_ cluster: ClusterIdentity, machine: String?) async throws -> [String: String]? {
        guard let machine else {
            try await surveyOnce()
            return observation(of: cluster).network?.tags
        }
        guard let host = try await host(of: machine, in: cluster) else { return nil }
        try await survey([host])
        return receipt(on: host, of: machine, in: cluster)?.tags
    }

    public func clusters() async throws -> [ClusterFootprint] {
        try await surveyOnce()
        let receipts = surveys.values.compactMap { try? $0.get().receipt }.sorted { $0.machine < $1.machine }
        return Dictionary(grouping: receipts, by: \.cluster).map { cluster, receipts in
            // A host that was silent when the state moved still names the old store.
            let tags = (receipts.first?.tags ?? [:]).merging(storedTags(of: cluster).tags) { _, network in network }
            return ClusterFootprint(
                identity: cluster, store: tags[Tag.store], storeID: tags[Tag.storeID], machines: receipts.map(\.machine))
        }.sorted { $0.identity.uid < $1.identity.uid }
    }

    // MARK: Asking

    /// Those of the spec, and those of machines whose lines are gone.
    private var allHosts: [IPv4Address: HostSpec] {
        members.values.reduce(into: inventory.listed) { all, member in all[member.host.address] = all[member.host.address] ?? member.host }
    }

    var silentHosts: [IPv4Address: SlipwayError] {
        surveys.compactMapValues { if case .failure(let error) = $0 { error } else { nil } }
    }

    /// Asks all at once. What keeps one from answering is its answer.
    func survey(_ hosts: [HostSpec]) async throws {
        for (address, answer) in try await hosts.concurrentMap(atOnce: Self.atOnce, { ($0.address, try await self.answer(of: $0)) }) {
            surveys[address] = answer
            if case .success = answer { heard.insert(address) }
        }
    }

    /// Asks those that were not asked yet.
    func surveyOnce() async throws {
        try await surveying.run { try await self.surveyTheRest() }
    }

    private func surveyTheRest() async throws {
        guard !isSurveyed else { return }
        try await survey(allHosts.values.filter { surveys[$0.address] == nil })
        isSurveyed = true
    }

    private func answer(of host: HostSpec) async throws -> Result<HostSurvey, SlipwayError> {
        do {
            return .success(
                try HostSurvey(await run(HostTemplates.surveyScript, on: host, doing: "asking whose it is", timeout: Self.patience)))
        } catch let error as SlipwayError {
            await logins.noteSilence(of: host, claimedKey: claimedKey(of: host), hasAnswered: heard.contains(host.address), error)
            return .failure(error)
        }
    }

    /// The host of a machine that the state has, or that a host says it is.
    func host(of machine: String, in cluster: ClusterIdentity) async throws -> HostSpec? {
        if let member = members[machine] { return member.host }
        try await surveyOnce()
        return inventory.listed.values.first { receipt(on: $0, of: machine, in: cluster) != nil }
    }

    /// Nil unless the host has said that it is this machine.
    func receipt(on host: HostSpec, of machine: String, in cluster: ClusterIdentity) -> HostReceipt? {
        guard let receipt = try? surveys[host.address]?.get().receipt else { return nil }
        return receipt.token == cluster.token(of: machine) ? receipt : nil
    }

    // MARK: What follows from the answers

    private func observation(of cluster: ClusterIdentity) -> CloudObservation {
        var records: [String: MachineRecord] = [:]
        for (address, answer) in surveys.sorted(by: { $0.key < $1.key }) {
            // A machine's host may be listed a second time, under another address.
            guard let survey = try? answer.get(), let receipt = survey.receipt, receipt.cluster == cluster,
                (members[receipt.machine]?.host.address ?? address) == address
            else { continue }
            records[receipt.machine] = MachineRecord(receipt, at: address, isStopped: survey.isStopped)
        }
        let silent = silentHosts
        for member in members.values where silent[member.host.address] != nil {
            records[member.design.name] = record(ofSilent: member, in: cluster)
        }
        guard !records.isEmpty else { return CloudObservation() }
        let behind = hostsBehind(table(of: cluster), in: cluster).map { "\($0.host.address)" }.sorted()
        let peers =
            behind.isEmpty
            ? HostsCloudSpec.peersAreCurrent : "behind on \(behind.count > 3 ? "\(behind.count) hosts" : behind.joined(separator: ", "))"
        let machines = records.values.sorted { $0.name < $1.name }
        return CloudObservation(
            network: CloudObservation.Network(
                record: network(of: cluster), isUp: true, tags: mergedTags(of: cluster).tags, parts: [HostsCloudSpec.peersPart: peers]),
            machines: machines,
            routes: Dictionary(routed.map { ("\($0.design.podCIDR)", $0.design.name) }, uniquingKeysWith: max),
            endpointMachines: machines.filter { $0.role == .controlPlane }.map(\.name))
    }

    /// Whether the person has said that a silent host is gone. That does not count for one that has answered in this run, nor for one that
    /// lets them in and only lacks sudo or has a receipt of a later release: these would stay as they are, and go on running.
    func isGivenUp(_ host: HostSpec) -> Bool {
        guard case .failure(let error)? = surveys[host.address] else { return false }
        if inventory.forgetsSilentHosts { return true }
        return inventory.listed[host.address] == nil && !heard.contains(host.address)
            && ![HostLogins.becomingRoot, HostSurvey.readingReceipt].contains(error.doing)
    }

    /// Silence never makes a machine lost. Only a person does, by removing its line. A worker is drained even then: its pods may still run.
    private func record(ofSilent member: HostInventory.Member, in cluster: ClusterIdentity) -> MachineRecord? {
        let design = member.design
        guard let address = member.address, design.role == .worker || !isGivenUp(member.host) else { return nil }
        let receipt = HostReceipt(
            cluster: cluster, machine: design.name, token: "", role: design.role, zone: design.zone, address: address, since: "", tags: [:])
        var record = MachineRecord(receipt, at: member.host.address, isStopped: false)
        record.isSilent = true
        return record
    }
}

extension MachineRecord {
    init(_ receipt: HostReceipt, at login: IPv4Address, isStopped: Bool) {
        self.init(
            name: receipt.machine, providerID: "slipway://hosts/\(receipt.cluster.uid)/\(receipt.machine)", zone: receipt.zone,
            role: receipt.role, instanceType: InstanceType.host.name, address: receipt.address,
            accessAddress: login == receipt.address ? nil : login, status: isStopped ? .stopped : .running, tags: receipt.tags)
    }
}
