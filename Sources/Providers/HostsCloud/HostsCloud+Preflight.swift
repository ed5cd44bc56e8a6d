import Bootstrap
public import ClusterModel
import Foundation
import Templates

extension HostsCloud: HostChecking {
    /// A host's spec entry and the results of its checks.
    private struct Line: Sendable {
        var host: HostSpec
        var role: MachineRole
        var report: HostReport.Host
        var inspection: HostInspection?
        /// The address that other hosts use, or would use, to reach it.
        var address: IPv4Address?
    }

    /// Checks all the hosts that a new cluster will get, so that nothing is stored for a cluster that can't be created. For an existing
    /// cluster, checks only for problems that would invalidate every plan.
    public func checkSetup(for spec: Cluster) async throws {
        guard inventory.cluster != nil else {
            let counts = [(MachineRole.controlPlanePool, spec.spec.controlPlane.count)] + spec.spec.pools.map { ($0.name, $0.count) }
            return try await requireUsable(of: counts.flatMap { (spec.spec.hosts(of: $0) ?? []).prefix($1) }, in: spec)
        }
        let claimed = members.values.filter { $0.address != nil }.sorted { $0.definition.name < $1.definition.name }
        // A removed host that has come back may hold the floating address.
        try await survey(Array(allHosts.values))
        preflighted = (hosts: Set(allHosts.keys), until: ContinuousClock.now + Self.responseTimeout)
        let silent = unreachableHosts
        let errors = claimed.filter { inventory.listed[$0.host.address] != nil }.compactMap { silent[$0.host.address] }
        // A changed host key, a wrong password or a refused login is not an outage and won't clear by itself.
        if let refusal = errors.first(where: { $0.code == .refused || $0.isLoginRefused }) { throw refusal }
        // If no host responds, the problem is on this side.
        if let error = errors.first, claimed.allSatisfy({ silent[$0.host.address] != nil }) { throw error }
        for member in claimed {
            for finding in addressFindings(of: member, in: spec.spec) where finding.severity == .error {
                guard isOnlyControlPlane(member) else {
                    say("\(member.host.address): \(finding.cause): \(finding.remedy)")
                    continue
                }
                throw SlipwayError(
                    .refused, at: Address(.host, "\(member.host.address)"), doing: "checking its address", cause: finding.cause,
                    hint: finding.remedy)
            }
        }
        try await checkMoves(of: claimed, in: spec.spec)
        let controlPlane = claimed.filter { $0.definition.role == .controlPlane && silent[$0.host.address] == nil }.map(\.host)
        try await requireForwarding(on: controlPlane)
        if let host = controlPlane.first { try await requireAccessToAPI(on: host) }
        // A worker that is to join the control plane is wiped before it is checked as a new host.
        let promoted = claimed.filter { $0.definition.role == .worker && inventory.controlPlane.contains($0.host.address) }.map(\.host)
        try await requireFloatingAddress(on: controlPlane + promoted.filter { silent[$0.address] == nil })
    }

    /// Checks the hosts of the given machines. Spare hosts aren't checked.
    public func checkNewMachines(_ machines: [DesiredMachine], of spec: Cluster) async throws {
        try await requireUsable(of: machines.compactMap(\.host), in: spec)
    }

    /// Checks hosts that change pool, zone or address. They are wiped before being claimed again, so spec errors must be caught first.
    private func checkMoves(of claimed: [HostInventory.Member], in spec: ClusterSpec) async throws {
        let pools = Dictionary(spec.poolNames.map { ($0, PoolHosts($0, of: spec)) }, uniquingKeysWith: { first, _ in first })
        let controlPlane = Set((spec.controlPlane.hosts ?? []).map(\.address))
        for member in claimed where pools[member.definition.pool]??.lists(member.definition) != true {
            guard let host = inventory.listed[member.host.address], let survey = try? surveys[host.address]?.get() else { continue }
            let rules = HostRules(
                host: host, role: controlPlane.contains(host.address) ? .controlPlane : .worker, inventory: inventory,
                facts: try await inspect(host, survey, tools: ":"), architecture: nil)
            if let finding = rules.findingsBeforeMove.first { throw finding.refusal(of: host) }
        }
    }

    private func requireUsable(of hosts: [HostSpec], in spec: Cluster) async throws {
        guard !hosts.isEmpty else { return }
        let needed = Set(hosts.map(\.address))
        let report = try await check(spec.spec) { needed.contains($0.address) }
        let warnings = report.hosts.flatMap { host in host.findings.filter { $0.severity == .warning }.map { ($0.cause, host.address) } }
        for (cause, hosts) in Dictionary(grouping: warnings, by: \.0).sorted(by: { $0.key < $1.key }) {
            say("\(hosts.map { "\($0.1)" }.joined(separator: ", ")): \(cause)")
        }
        guard !report.isReady else { return }
        let errors = report.hosts.flatMap { host in host.errors.map { "\n  \(host.address): \($0.cause)\n    \($0.remedy.text)" } }
        throw SlipwayError(
            .refused, at: Address(.cluster, spec.name), doing: "checking its hosts",
            cause: "no host was claimed, because:" + errors.joined(),
            hint: "to check them again: \(slipway: "validate hosts -f FILE")")
    }

    public func check(_ cluster: Cluster) async throws -> HostReport {
        try await survey(Array(allHosts.values))
        return try await check(cluster.spec) { _ in true }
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
        let architecture =
            memberArchitecture ?? wanted.lazy.compactMap { [surveys] in try? surveys[$0.host.address]?.get().architecture }.first
        let version = spec.kubernetesVersion ?? SupportedVersions.example
        var lines = try await wanted.concurrentMap(atOnce: Self.atOnce) {
            try await self.checked($0, version: version, architecture: architecture)
        }
        for (index, line) in lines.enumerated() {
            if let warning = await logins.sudoWarning(on: line.host.address) { lines[index].report.findings.append(warning) }
            guard let member = line.report.machine.flatMap({ members[$0] }), member.host.address == line.host.address else { continue }
            lines[index].report.findings += addressFindings(of: member, in: spec)
        }
        findClones(among: &lines)
        try await probe(&lines)
        let controlPlane = lines.indices.filter { lines[$0].role == .controlPlane && lines[$0].report.errors.isEmpty }
        let routes = try await controlPlane.map { lines[$0] }.concurrentMap { line in
            try await self.checkAPIRoute(to: line.host, startsListener: line.inspection?.has("perl") == true)
        }
        for (index, finding) in zip(controlPlane, routes) { lines[index].report.findings += [finding].compactMap(\.self) }
        let floating = try await checkFloatingAddress(on: controlPlane.map { lines[$0].host })
        for index in controlPlane { lines[index].report.findings += [floating[lines[index].host.address]].compactMap(\.self) }
        let joining = lines.compactMap { line -> ReachProbe.Peer? in
            // A closed port doesn't exclude a host, so that the owner sees all firewall errors at once.
            guard line.role == .controlPlane, let address = line.address,
                line.report.errors.allSatisfy({ $0.check == "firewall" || $0.check == "reach" })
            else { return nil }
            return ReachProbe.Peer(host: line.host, address: address, role: line.role, isNew: true)
        }
        for (host, finding) in try await checkVRRP(joining: joining) { add([finding], of: host, to: &lines) }
        return HostReport(hosts: lines.map(\.report))
    }

    private func checked(_ line: Line, version: KubernetesVersion, architecture: Architecture?) async throws -> Line {
        var line = line
        do {
            guard let survey = try surveys[line.host.address]?.get() else { return line }
            if let claimFile = survey.claimFile {
                line.report.findings = findings(of: claimFile, on: line.host)
                if claimFile.cluster == inventory.cluster { line.report.machine = claimFile.machine }
                return line
            }
            if let cluster = inventory.cluster, survey.mark != nil,
                let name = [members, removed].flatMap(\.keys).first(where: { hasData(of: $0, in: cluster, on: line.host) })
            {
                line.report.findings = [
                    HostReport.Finding(
                        .warning, "owner", "it has the data of \(name), but no claim file", remedy: "the next update cleans it")
                ]
                return line
            }
            let tools = inventory.toolsCheck(RequiredTools.check(for: line.role, version: version, sharesAPIAddress: false), for: line.role)
            let facts = try await inspect(line.host, survey, tools: tools)
            let rules = HostRules(host: line.host, role: line.role, inventory: inventory, facts: facts, architecture: architecture)
            line.inspection = facts
            line.address = rules.clusterAddress
            line.report.system = facts.lines.first("system")
            line.report.findings = rules.findings
        } catch let error as SlipwayError {
            var finding = HostReport.Finding(error)
            // The run checks the host before it claims it.
            if await logins.hostsWithoutPassword.contains(line.host.address), Self.isBehindLogin(error) {
                finding = HostReport.Finding(.warning, finding.check, "it was not checked: \(finding.cause)", remedy: finding.remedy)
            }
            line.report.findings = [finding]
        }
        return line
    }

    private func findings(of claimFile: HostClaimFile, on host: HostSpec) -> [HostReport.Finding] {
        guard claimFile.cluster == inventory.cluster else { return [.owned(claimFile)] }
        guard let member = members[claimFile.machine] else {
            return [
                HostReport.Finding(
                    .warning, "owner", "it was \(claimFile.machine), which was removed while it did not answer",
                    remedy: "the next update cleans it")
            ]
        }
        guard member.host.address != host.address else { return [] }
        return [
            HostReport.Finding(
                .error, "clone", "it says that it is \(claimFile.machine), which the cluster has at \(member.host.address)",
                remedy: "list a host once; to give it another login address, change the address on its line; "
                    + "if it is a second host with a copy of that one's disk, reinstall it")
        ]
    }

    func inspect(_ host: HostSpec, _ survey: HostSurvey, tools: String) async throws -> HostInspection {
        let script = HostTemplates.inspectScript + "sh -c \"$MISSING\" | sed 's/^/missing /'"
        let asked = Date().timeIntervalSince1970
        let folders = NodeFolder.all(on: .controlPlane, network: inventory.network).map(\.path).joined(separator: " ")
        let values = [("MISSING", tools), ("POLICIES", inventory.enforcesNetworkPolicies ? "yes" : ""), ("FOLDERS", folders)]
        let output = try await run(script, on: host, values, doing: "inspecting it")
        return HostInspection(output, survey: survey, asked: asked...max(asked, Date().timeIntervalSince1970))
    }

    /// Detects a cloned disk, or one host listed under two addresses, by a duplicate machine-id or host key.
    private func findClones(among lines: inout [Line]) {
        var owners: [String: IPv4Address] = [:]
        for member in members.values where member.address != nil {
            let id = try? surveys[member.host.address]?.get().machineID
            // A reinstalled host is about to be replaced.
            guard (try? surveys[member.host.address]?.get()).map({ $0.claimFile != nil }) ?? true else { continue }
            for sign in [id, member.hostKey, member.address.map { "\($0)" }].compactMap(\.self) { owners[sign] = member.host.address }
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
                        remedy: "list a host once; on a copy: rm -f /etc/machine-id /var/lib/dbus/machine-id /etc/ssh/ssh_host_* "
                            + "&& systemd-machine-id-setup && ssh-keygen -A && reboot"))
            }
            for (sign, _) in signs where owners[sign] == nil { owners[sign] = own }
        }
    }

    /// Tests connectivity between hosts. Hosts with other errors are skipped, because their ports may belong to other software that must
    /// not get traffic. Firewall errors don't count, so that the owner sees all of those at once.
    private func probe(_ lines: inout [Line]) async throws {
        var peers: [ReachProbe.Peer] = []
        for index in lines.indices where lines[index].report.errors.allSatisfy({ $0.check == "firewall" }) {
            let line = lines[index]
            guard let address = line.address else { continue }
            guard line.inspection?.has("perl") == true else {
                lines[index].report.findings.append(
                    HostReport.Finding(.warning, "reach", "its ports were not tested", remedy: "install perl for that"))
                continue
            }
            peers.append(ReachProbe.Peer(host: line.host, address: address, role: line.role, isNew: true))
        }
        guard !peers.isEmpty else { return }
        peers += memberPeers
        let probe = ReachProbe(
            peers: peers, tunnel: inventory.network.connectsPods ? inventory.settings.tunnel : nil,
            isTunnelFixed: peers.contains { !$0.isNew })
        let listening = try await peers.filter { !$0.isNew }.concurrentMap(atOnce: Self.atOnce) { peer in
            let script = "ss -Hltn | awk '{ sub(/.*:/, \"\", $4); print \"open\", $4 }'\n\(HostFirewall.closedPortsScript)"
            let lines = HostLines((try? await self.attempt(script, on: peer.host, timeout: Self.responseTimeout))?.text ?? "")
            let closed = (lines.first("closed") ?? "").split(separator: ",").compactMap { Int($0) }
            return (peer.address, Set(lines.all("open").compactMap { Int($0) }).subtracting(closed))
        }
        let ports = Dictionary(listening, uniquingKeysWith: { first, _ in first })
        // Run all probes at once, because each host listens only while its own probe runs.
        let outputs = try await peers.concurrentMap(atOnce: peers.count) { peer in
            let script = probe.script(for: peer, listening: ports) + "\n" + Firewalld.zoneScript(of: peer.address)
            return (peer.address, try await self.attempt(script, on: peer.host, timeout: .seconds(60)).text)
        }
        var found = probe.findings(Dictionary(outputs, uniquingKeysWith: +))
        for index in lines.indices {
            lines[index].report.findings += lines[index].address.flatMap { found.removeValue(forKey: $0) } ?? []
        }
        // The remaining findings are about the cluster's existing hosts.
        for (address, findings) in found.sorted(by: { $0.key < $1.key }) {
            guard let host = peers.first(where: { $0.address == address })?.host else { continue }
            add(findings, of: host, to: &lines)
        }
    }

    /// The members that responded. One that has lost its address in the cluster is probed when it joins again with its new one.
    var memberPeers: [ReachProbe.Peer] {
        guard let cluster = inventory.cluster else { return [] }
        return members.values.compactMap { member -> ReachProbe.Peer? in
            guard let claimFile = self.claimFile(on: member.host, of: member.definition.name, in: cluster) else { return nil }
            let addresses = (try? surveys[member.host.address]?.get().addresses) ?? []
            guard addresses.isEmpty || addresses.contains(claimFile.address) else { return nil }
            return ReachProbe.Peer(host: member.host, address: claimFile.address, role: claimFile.role, isNew: false)
        }
    }

    /// Adds findings to a host's line. A member that wasn't to be checked gets a line for them.
    private func add(_ findings: [HostReport.Finding], of host: HostSpec, to lines: inout [Line]) {
        if let index = lines.firstIndex(where: { $0.host.address == host.address }) {
            lines[index].report.findings += findings
        } else {
            let definition = members.values.first { $0.host.address == host.address }?.definition
            let report = HostReport.Host(address: host.address, pool: definition?.pool ?? "", findings: findings)
            lines.append(Line(host: host, role: definition?.role ?? .worker, report: report))
        }
    }
}
