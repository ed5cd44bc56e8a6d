import Bootstrap
public import ClusterModel
import Foundation
import Templates

extension HostsCloud: HostChecking {
    /// A line of the spec, and what was found of its host.
    private struct Line: Sendable {
        var host: HostSpec
        var role: MachineRole
        var report: HostReport.Host
        var inspection: HostInspection?
        /// Where the other hosts reach it, or would.
        var address: IPv4Address?
    }

    /// Checks the hosts that are about to be claimed. Spares are not looked at, and a member that is silent holds up nothing.
    public func preflight(_ spec: Cluster) async throws {
        let claimed = members.values.filter { $0.address != nil }
        try await survey(claimed.map(\.host))
        let silent = silentHosts
        // Then the reason is on this side, and all plans would be wrong.
        let listed = claimed.filter { inventory.listed[$0.host.address] != nil }.sorted { $0.design.name < $1.design.name }
        if claimed.allSatisfy({ silent[$0.host.address] != nil }), let error = listed.first.flatMap({ silent[$0.host.address] }) {
            throw error
        }
        let needed = neededHosts(of: spec.spec)
        guard !needed.isEmpty else { return }
        let report = try await check(spec.spec) { needed.contains($0.address) }
        let warnings = report.hosts.flatMap { host in host.findings.filter { $0.severity == .warning }.map { ($0.cause, host.address) } }
        for (cause, hosts) in Dictionary(grouping: warnings, by: \.0).sorted(by: { $0.key < $1.key }) {
            say("\(hosts.map { "\($0.1)" }.joined(separator: ", ")): \(cause)")
        }
        guard !report.isReady else { return }
        let errors = report.hosts.flatMap { host in host.errors.map { "\n  \(host.address): \($0.cause)\n    \($0.remedy)" } }
        throw SlipwayError(
            .refused, at: Address(.cluster, spec.name), doing: "checking its hosts", cause: "nothing was changed, because:" + errors.joined(),
            hint: "to check them again: slipway validate hosts -f FILE")
    }

    public func check(_ cluster: Cluster) async throws -> HostReport {
        try await survey(members.values.map(\.host))
        return try await check(cluster.spec) { _ in true }
    }

    /// Those that the planner is going to choose.
    private func neededHosts(of spec: ClusterSpec) -> Set<IPv4Address> {
        let present = members.values.filter { member in
            guard member.address != nil, let cluster = inventory.cluster, case .success? = surveys[member.host.address] else { return true }
            return receipt(on: member.host, of: member.design.name, in: cluster) != nil
        }
        let taken = Set(present.map(\.host.address))
        let counts = [(MachineRole.controlPlanePool, spec.controlPlane.count)] + spec.pools.map { ($0.name, $0.count) }
        return Set(
            counts.flatMap { pool, count in
                let lines = PoolHosts(pool, of: spec)
                let staying = present.filter { $0.design.pool == pool && lines?.lists($0.design) == true }
                let new = (lines?.free(besides: taken) ?? []).prefix(max(0, count - staying.count))
                return new.map(\.address) + staying.filter { $0.address == nil }.map(\.host.address)
            })
    }

    private func check(_ spec: ClusterSpec, where isWanted: (HostSpec) -> Bool) async throws -> HostReport {
        let wanted = spec.poolNames.flatMap { pool in
            (spec.hosts(of: pool) ?? []).filter(isWanted).map { host in
                Line(
                    host: host, role: pool == MachineRole.controlPlanePool ? .controlPlane : .worker,
                    report: HostReport.Host(address: host.address, pool: pool))
            }
        }
        try await survey(wanted.map(\.host).filter { surveys[$0.address] == nil })
        let architecture = memberArchitecture ?? wanted.lazy.compactMap { [surveys] in try? surveys[$0.host.address]?.get().architecture }.first
        let version = spec.kubernetesVersion ?? SupportedVersions.example
        var lines = try await wanted.concurrentMap(atOnce: Self.atOnce) {
            try await self.checked($0, version: version, architecture: architecture)
        }
        findClones(among: &lines)
        try await probe(&lines)
        return HostReport(hosts: lines.map(\.report))
    }

    private func checked(_ line: Line, version: KubernetesVersion, architecture: Architecture?) async throws -> Line {
        var line = line
        do {
            guard let survey = try surveys[line.host.address]?.get() else { return line }
            if let receipt = survey.receipt {
                line.report.findings = findings(of: receipt, on: line.host)
                if receipt.cluster == inventory.cluster { line.report.machine = receipt.machine }
                return line
            }
            let tools = RequiredTools.check(for: line.role, version: version, sharesAPIAddress: false)
            let facts = try await inspect(line.host, survey, tools: tools)
            let rules = HostRules(host: line.host, role: line.role, inventory: inventory, facts: facts, architecture: architecture)
            (line.inspection, line.address) = (facts, rules.clusterAddress)
            (line.report.system, line.report.findings) = (facts.lines.first("system"), rules.findings)
        } catch let error as SlipwayError {
            line.report.findings = [HostReport.Finding(error)]
        }
        return line
    }

    private func findings(of receipt: HostReceipt, on host: HostSpec) -> [HostReport.Finding] {
        guard receipt.cluster == inventory.cluster else { return [.owned(receipt)] }
        guard let member = members[receipt.machine] else {
            return [
                HostReport.Finding(
                    .warning, "owner", "it was \(receipt.machine), which was removed while it did not answer", remedy: "the next update cleans it")
            ]
        }
        guard member.host.address != host.address else { return [] }
        return [
            HostReport.Finding(
                .error, "clone", "it says that it is \(receipt.machine), which the cluster has at \(member.host.address)",
                remedy: "list a host once; to give it another address, remove its line, update the cluster, and then list it again")
        ]
    }

    func inspect(_ host: HostSpec, _ survey: HostSurvey, tools: String) async throws -> HostInspection {
        let script = HostTemplates.inspectScript + "sh -c \"$MISSING\" | sed 's/^/missing /'"
        let asked = Date().timeIntervalSince1970
        let output = try await run(script, on: host, [("MISSING", tools)], doing: "looking at it")
        return HostInspection(output, survey: survey, asked: asked...max(asked, Date().timeIntervalSince1970))
    }

    /// A copied disk, or one host under two addresses, has the machine-id or the host key of another.
    private func findClones(among lines: inout [Line]) {
        var owners: [String: IPv4Address] = [:]
        for member in members.values where member.address != nil {
            let id = try? surveys[member.host.address]?.get().machineID
            for sign in [id, member.hostKey].compactMap(\.self) { owners[sign] = member.host.address }
        }
        for index in lines.indices {
            guard let facts = lines[index].inspection else { continue }
            let own = lines[index].host.address
            let signs =
                [facts.survey.machineID].compactMap { $0.map { ($0, "machine-id") } } + facts.hostKeys.map { ($0, "host key") }
                + [lines[index].address].compactMap { $0.map { ("\($0)", "address \($0)") } }
            if let (sign, what) = signs.first(where: { owners[$0.0] ?? own != own }), let other = owners[sign] {
                lines[index].report.findings.append(
                    HostReport.Finding(
                        .error, "clone", "it has the \(what) of \(other): it is the same host, or a copy of it",
                        remedy: "list a host once; on a copy: rm /etc/machine-id /etc/ssh/ssh_host_* && systemd-machine-id-setup "
                            + "&& ssh-keygen -A && reboot"))
            }
            for (sign, _) in signs where owners[sign] == nil { owners[sign] = own }
        }
    }

    /// Hosts with other errors are left out: their ports may be somebody else's, and nothing is sent to those.
    private func probe(_ lines: inout [Line]) async throws {
        var peers: [ReachProbe.Peer] = []
        for index in lines.indices where lines[index].report.errors.isEmpty {
            let line = lines[index]
            guard let address = line.address else { continue }
            guard line.inspection?.has("perl") == true else {
                lines[index].report.findings.append(
                    HostReport.Finding(.warning, "reach", "its ports were not tried", remedy: "install perl for that"))
                continue
            }
            peers.append(ReachProbe.Peer(host: line.host, address: address, role: line.role, isNew: true))
        }
        guard !peers.isEmpty else { return }
        for member in members.values {
            guard let cluster = inventory.cluster, let receipt = receipt(on: member.host, of: member.design.name, in: cluster) else { continue }
            peers.append(ReachProbe.Peer(host: member.host, address: receipt.address, role: receipt.role, isNew: false))
        }
        let probe = ReachProbe(peers: peers, tunnel: inventory.network.connectsPods ? inventory.settings.tunnel : nil)
        let servers = try await peers.filter { !$0.isNew && $0.role == .controlPlane }.concurrentMap { peer in
            let listens = "ss -Hltn 'sport = :\(NodePorts.api)'"
            return try await self.attempt(listens, on: peer.host, timeout: Self.patience).text.isEmpty ? nil : peer.address
        }.compactMap(\.self)
        // All at the same time: each one answers only while it tries.
        let outputs = try await peers.concurrentMap(atOnce: peers.count) { peer in
            let script = probe.script(for: peer, servers: Set(servers))
            return (peer.address, try await self.attempt(script, on: peer.host, timeout: .seconds(60)).text)
        }
        var found = probe.findings(Dictionary(outputs, uniquingKeysWith: +))
        for index in lines.indices {
            lines[index].report.findings += lines[index].address.flatMap { found.removeValue(forKey: $0) } ?? []
        }
        // What is left is about API servers of the cluster.
        for (address, findings) in found.sorted(by: { $0.key < $1.key }) {
            guard let host = peers.first(where: { $0.address == address })?.host else { continue }
            if let index = lines.firstIndex(where: { $0.host.address == host.address }) {
                lines[index].report.findings += findings
            } else {
                let report = HostReport.Host(address: host.address, pool: MachineRole.controlPlanePool, findings: findings)
                lines.append(Line(host: host, role: .controlPlane, report: report))
            }
        }
    }
}
