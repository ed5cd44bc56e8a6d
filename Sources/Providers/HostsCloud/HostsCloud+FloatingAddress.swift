import ClusterModel

extension HostsCloud {
    /// Checks that the control plane hosts can hold the floating address, and that nothing else uses it.
    /// - Parameter hosts: responsive control plane hosts.
    /// - Returns: the findings, by the address of the host.
    func checkFloatingAddress(on hosts: [HostSpec]) async throws -> [IPv4Address: HostReport.Finding] {
        guard let floating = inventory.settings.floatingAddress else { return [:] }
        let holders = members.values.map(\.host.address).filter { (try? surveys[$0]?.get())?.addresses.contains(floating) == true }.sorted()
        // A member that didn't respond may be the one that answers the ping.
        let mayBeHeld =
            isHeldByRemovedHost(floating) || !holders.isEmpty || members.values.contains { (try? surveys[$0.host.address]?.get()) == nil }
        // A device that ignores pings still answers ARP.
        let script = """
            ip -4 route show match \(floating) | grep -v ' via ' | grep -qv '^default' || { echo distant; exit 0; }
            if ip -4 route get \(floating) | grep -q '^broadcast'; then echo broadcast; exit 0; fi
            \(mayBeHeld ? "exit 0" : "")
            if ping -c 1 -W 1 \(floating) >/dev/null 2>&1 || ip neigh show \(floating) | grep -q REACHABLE; then echo used; fi
            """
        let answers = try await hosts.concurrentMap { host in
            (host.address, HostLines(try await self.attempt(script, on: host, timeout: Self.responseTimeout).text))
        }
        let field = "spec.cloud.hosts.floatingAddress"
        var findings: [IPv4Address: HostReport.Finding] = [:]
        for (host, lines) in answers {
            if lines.first("distant") != nil {
                findings[host] = HostReport.Finding(
                    .error, "address", "the floating address \(floating) is not on its LAN",
                    remedy: "set \(field) to a free address of a LAN that all control plane hosts share, or use apiAddress instead")
            } else if lines.first("broadcast") != nil {
                findings[host] = HostReport.Finding(
                    .error, "address", "\(floating) is the broadcast address of its LAN", remedy: "set \(field) to a free address")
            } else if lines.first("used") != nil {
                findings[host] = HostReport.Finding(
                    .error, "address", "another device on its LAN uses the floating address \(floating)",
                    remedy: "set \(field) to a free address"
                        + (inventory.cluster == nil
                            ? "" : "; if that is a removed host, turn it off, or run slipway-clean-host --yes on it"))
            } else if holders.count > 1, holders.dropFirst().contains(host) {
                findings[host] = HostReport.Finding(
                    .warning, "firewall", "it holds the floating address \(floating), and so does \(holders[0])",
                    remedy: "let VRRP (IP protocol 112, to 224.0.0.18) through the firewalls of the control plane hosts")
            }
        }
        return findings
    }

    /// The plan cleans such a host before it does anything else.
    private func isHeldByRemovedHost(_ floating: IPv4Address) -> Bool {
        guard let cluster = inventory.cluster else { return false }
        let tokens = Set(removed.keys.map(cluster.token(of:)))
        return surveys.values.compactMap { try? $0.get() }.contains { survey in
            survey.addresses.contains(floating) && (survey.claimFile?.cluster == cluster || survey.mark.map(tokens.contains) == true)
        }
    }

    /// Tests VRRP between the control plane's hosts, if one of them doesn't compete for the floating address yet.
    /// - Parameter joining: control plane hosts that aren't members yet.
    func checkVRRP(joining: [ReachProbe.Peer]) async throws -> [(host: HostSpec, finding: HostReport.Finding)] {
        guard inventory.settings.floatingAddress != nil else { return [] }
        var peers = joining
        for var peer in memberPeers where peer.role == .controlPlane && inventory.controlPlane.contains(peer.host.address) {
            let survey = try? surveys[peer.host.address]?.get()
            peer.isNew = survey?.installation?.checksums[FloatingAddress.settingsPath] == nil
            peers.append(peer)
        }
        guard peers.count > 1, peers.contains(where: \.isNew) else { return [] }
        let probe = VRRPProbe(peers: peers.sorted { $0.address < $1.address })
        // Run all probes at once, because each host sends only while its own probe runs.
        let outputs = try await probe.peers.concurrentMap(atOnce: peers.count) { peer in
            try await self.attempt(probe.script(for: peer), on: peer.host, timeout: .seconds(60)).text
        }
        return probe.findings(outputs)
    }

    /// Throws the first error of `checkFloatingAddress(on:)` or `checkVRRP(joining:)`, and reports the warnings.
    func requireFloatingAddress(on hosts: [HostSpec]) async throws {
        var findings = try await checkFloatingAddress(on: hosts)
        if !findings.values.contains(where: { $0.severity == .error }) {
            for (host, finding) in try await checkVRRP(joining: []) { findings[host.address] = finding }
        }
        for host in hosts {
            guard let finding = findings[host.address] else { continue }
            guard finding.severity != .error else {
                throw SlipwayError(
                    .refused, at: Address(.host, "\(host.address)"), doing: "checking the floating address", cause: finding.cause,
                    hint: finding.remedy)
            }
            say("\(host.address): \(finding.cause): \(finding.remedy)")
        }
    }
}
