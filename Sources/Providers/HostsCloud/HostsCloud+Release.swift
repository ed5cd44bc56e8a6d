public import ClusterModel
import Templates

/// Cleans hosts, and keeps track of those that couldn't be cleaned.
extension HostsCloud: ExistingHostService {
    public func read(_ script: HostScript, on host: HostSpec) async throws -> HostResult {
        try await attempt(script.text, on: host, timeout: .seconds(600))
    }

    /// Releases the host and reports how it differs from its state before the claim.
    public func deleteMachine(_ cluster: ClusterIdentity, name: String) async throws {
        if let former = removed[name] { return try await clean(former, in: cluster) }
        guard let host = try await host(of: name, in: cluster) else { return }
        if try await answers(host, as: name, in: cluster, doing: "giving the host back") {
            if let claimFile = claimFile(on: host, of: name, in: cluster) {
                try await release(host, HostRelease(claimFile, network: inventory.network))
            } else if let member = members[name], hasData(of: name, in: cluster, on: host) {
                try await release(host, HostRelease(member.definition, of: cluster, network: inventory.network))
            } else if members[name]?.address != nil {
                reportWiped(host, formerly: name, in: cluster)
            }
        } else if case .failure(let error)? = surveys[host.address] {
            removed[name] = members[name].flatMap { $0.address == nil ? nil : $0 }
            let later: Advice? =
                inventory.forgetsUnreachableHosts
                ? "\(slipway: "delete cluster \(cluster.name) -f FILE --uid \(cluster.uid) --yes")" : nil
            say(
                "\(host.address) does not answer (\(error.cause)), and keeps what \(name) has put on it"
                    + "\(later, after: ". If it comes back, clean it with: ")")
        }
        members[name] = nil
        unrouted.remove(name)
    }

    public func keepsData(of machine: String, in cluster: ClusterIdentity) -> Bool { removed[machine] != nil }

    public func markHosts(of cluster: ClusterIdentity) async throws {
        try await surveyOnce()
        let unmarked = members.values.compactMap { member -> (host: HostSpec, release: HostRelease)? in
            guard member.address != nil, claimFile(on: member.host, of: member.definition.name, in: cluster) != nil,
                let survey = try? surveys[member.host.address]?.get()
            else { return nil }
            let release = HostRelease(member.definition, of: cluster, network: inventory.network)
            let isCurrent = survey.mark == release.token && survey.cleanerChecksum == PeerTable.checksum(of: release.script)
            return isCurrent ? nil : (member.host, release)
        }
        if !unmarked.isEmpty { say("installing slipway-clean-host on \(TerminalText.counted(unmarked.count, "host"))") }
        _ = try await unmarked.concurrentMap(atOnce: Self.atOnce) { host, release in
            do {
                try await self.run("lock_ours\nput_mark \(release.script.shellQuoted)", on: host, token: release.token, doing: "marking it")
                await self.trackMark(of: release, on: host)
            } catch let error as SlipwayError {
                self.say("\(host.address) lacks slipway-clean-host until the next update: \(error.cause)")
            }
        }
    }

    func trackMark(of release: HostRelease, on host: HostSpec) {
        amendSurvey(of: host) {
            $0.mark = release.token
            $0.cleanerChecksum = PeerTable.checksum(of: release.script)
        }
    }

    /// Cleans a host that was removed while it didn't respond.
    private func clean(_ former: HostInventory.Member, in cluster: ClusterIdentity) async throws {
        let name = former.definition.name
        let host = currentHost(of: former, in: cluster)
        try await survey([host])
        let advice: Advice = "to go on without it: \(slipway: "clean host \(cluster.name) \(former.host.address) --forget --yes")"
        do {
            _ = try surveys[host.address]?.get()
            if hasData(of: name, in: cluster, on: host) {
                try await release(host, HostRelease(former.definition, of: cluster, network: inventory.network))
            } else if host.hostKey == former.host.hostKey {
                say("\(host.address) is clean already")
            } else {
                reportWiped(host, formerly: name, in: cluster)
            }
        } catch var error as SlipwayError {
            error.hint = (error.hint.map { "\($0); " } ?? "") + advice
            throw error
        }
        removed[name] = nil
    }

    /// Another server may have got the address, while the old disk still exists.
    private func reportWiped(_ host: HostSpec, formerly name: String, in cluster: ClusterIdentity) {
        say(
            "\(host.address) no longer has the data of \(name), so it counts as cleaned; if its old disk still exists, "
                + "rotate the cluster's keys: \(slipway: "rotate cluster \(cluster.name) --all")")
    }

    private func release(_ host: HostSpec, _ release: HostRelease) async throws {
        do {
            let output = try await run(
                HostTemplates.releaseScript, on: host, token: release.token, release.environment, doing: "giving the host back",
                timeout: .seconds(280))
            say("\(HostRelease.comparison(HostLines(output), of: host))")
        } catch let error as SlipwayError where inventory.forgetsUnreachableHosts && error.retry == .permanent {
            say("\(host.address) keeps some of what \(release.machine) has put on it: \(error.cause)")
        }
        amendSurvey(of: host) { survey in
            survey.claimFile = nil
            survey.mark = nil
            survey.tags = nil
            survey.peersDigest = nil
            survey.isStopped = false
        }
    }

    // MARK: Conditions

    func hasData(of machine: String, in cluster: ClusterIdentity, on host: HostSpec) -> Bool {
        (try? surveys[host.address]?.get())?.hasData(ofMachine: cluster.token(of: machine)) == true
    }

    /// Returns where a removed host is now. The spec may list it again, with a new address or a new host key.
    private func currentHost(of former: HostInventory.Member, in cluster: ClusterIdentity) -> HostSpec {
        let moved = inventory.listed.values.first { hasData(of: former.definition.name, in: cluster, on: $0) }
        return moved ?? inventory.listed[former.host.address] ?? former.host
    }

    /// Returns the condition of the removed hosts, and of the members that were given up or have lost their claim file.
    func hostConditions(in cluster: ClusterIdentity) -> [String: HostCondition] {
        var hosts = removed.mapValues { currentHost(of: $0, in: cluster) }
        for (name, member) in members where member.address != nil && claimFile(on: member.host, of: name, in: cluster) == nil {
            if isAbandoned(member.host) || (try? surveys[member.host.address]?.get()) != nil { hosts[name] = member.host }
        }
        var conditions: [String: HostCondition] = [:]
        for (name, host) in hosts {
            switch surveys[host.address] {
            case .success(let survey)?:
                conditions[name] = hasData(of: name, in: cluster, on: host) ? (survey.runsNode ? .running : .idle) : .wiped
            case .failure(let error)?: conditions[name] = error.isLoginRefused || Self.isBehindLogin(error) ? .locked : .silent
            case nil: conditions[name] = .silent
            }
        }
        return conditions
    }
}
