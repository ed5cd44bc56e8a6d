import Bootstrap
public import ClusterModel

/// The rules that only `validate` applies. They judge minutes of history or the whole cluster, so a roll doesn't wait for them.
extension ProbeRules {
    /// Returns the report with the tested conditions, and with the symptoms that contradict its own conditions.
    public func adding(to report: ValidationReport) -> ValidationReport {
        var report = report.adding(conditions)
        let controllers = Set(report.conditions.filter { $0.name == .controllers }.flatMap(\.problems).map(\.address))
        let podStarts = (podStarts + failedPulls + unstoppedPods).map { $0.marked(.podStarts) }
        var symptoms: [Condition.Name: [Problem]] = [
            .services: restartLoops.filter { !controllers.contains($0.address) }, .api: apiAddress + damagedObjects, .nodes: podStarts,
            .traffic: sharedAddresses + closedHostPorts,
        ]
        if let (condition, problem) = schedulingOutage, !blamesScheduler(report) { symptoms[condition] = [problem] }
        for index in report.conditions.indices {
            guard var found = symptoms[report.conditions[index].name], !found.isEmpty else { continue }
            var problems = report.conditions[index].problems
            if report.conditions[index].name == .services {
                // A unit that was observed between two starts is already listed, with the remedy for the cluster's state.
                let causes = Dictionary(found.map { ($0.address, $0.cause) }, uniquingKeysWith: { $1 })
                for number in problems.indices { problems[number].cause = causes[problems[number].address] ?? problems[number].cause }
                let listed = Set(problems.map(\.address))
                found.removeAll { listed.contains($0.address) }
            }
            report.conditions[index].problems = problems + found
            report.conditions[index].passed = false
            report.isHealthy = false
        }
        return allowingForStarts(in: namingDropIns(in: report))
    }

    /// Returns the report with the advice to wait ahead of each remedy for a unit that has only just started.
    private func allowingForStarts(in report: ValidationReport) -> ValidationReport {
        report.replacingRemedies { _, problem in
            guard let unit = startingUnit(behind: problem) else { return problem.remedy }
            return "\(unit) has just started, so check again: \(slipway: "validate cluster \(state.name) --wait 1m"); "
                + "if this lasts, \(problem.remedy)"
        }
    }

    private func startingUnit(behind problem: Problem) -> String? {
        let restart = problem.remedy.logins.first { $0.command.starts(with: ["systemctl", "restart"]) }
        let machine = restart?.machine ?? problem.address.machine
        // Waiting doesn't bring back what an update has to repair.
        let needsUpdate = problem.remedy.commands.contains { $0.runs(slipway: "update cluster \(state.name) --yes") }
        guard let unit = restart?.command.last ?? problem.address.unit, let result = probes.machines[machine]?.result,
            result.restarting[unit] == nil, restart != nil || !needsUpdate, problem.kind != .ofStartingNode
        else { return nil }
        if result.started.contains(unit) { return unit }
        // These exit when a restart of the API server costs them their leases, and systemd starts them again.
        let server = NodeService.apiserver.rawValue
        return restart == nil && Self.components.map(\.rawValue).contains(unit) && result.started.contains(server) ? server : nil
    }

    /// The failures of the DNS Service and of its pods.
    public var dnsFailures: [ValidationReport.Problem] {
        let addresses = Set(([Address(.addon, AddonSpec.dns)] + pods.filter(\.isDNS).map { Address(.pod, $0.title) }))
        return traffic().filter { addresses.contains($0.address) }
    }

    private func blamesScheduler(_ report: ValidationReport) -> Bool {
        let units = state.machines.controlPlane.map { Address(.service, "\($0.name)/\(NodeService.scheduler.rawValue)") }
        return report.distinctProblems.contains { $0.kind == .controller(.scheduler) || units.contains($0.address) }
    }

    private var restartLoops: [Problem] {
        results.flatMap { machine, result in
            result.restarting.sorted { $0.key < $1.key }.map { restartLoop(of: $0.key, on: machine, count: $0.value) }
        }
    }

    private var holders: [String] { results.filter { $0.result.holdsFloatingAddress == true }.map(\.machine) }

    private func restartAddressUnit(on machine: String) -> Advice {
        let unit = state.desired.spec.cloud.hosts == nil ? NodeService.apiAddress.rawValue : "slipway-floating-address"
        return ssh(machine, "systemctl restart \(unit)")
    }

    /// The problem if several machines hold the floating address. Either a keepalived hangs, or they don't hear each other.
    public var addressConflict: ValidationReport.Problem? {
        guard let address = state.floatingAddress, holders.count > 1 else { return nil }
        return Problem(
            Address(.cluster, state.name), "\(holders.joined(separator: ", ")) hold the API's address \(address) at once",
            "restart its unit on each: \(holders.map(restartAddressUnit).joined(separator: "; ")); if several still hold it, "
                + "allow VRRP (IP protocol 112, to 224.0.0.18) between them, in their firewalls and on the network")
    }

    private var foreignAPIServer: Problem? {
        let addresses = Set(results.flatMap(\.result.foreignAPIServers)).sorted().map(\.description)
        guard !addresses.isEmpty, let url = state.apiURL else { return nil }
        return Problem(
            Address(.cluster, state.name),
            "a removed host answers at \(url) (\(addresses.joined(separator: ", "))), so kubectl may read and write another etcd",
            "clean it: \(slipway: "update cluster \(state.name) --yes"); if Slipway has no record of the host, turn it off, "
                + "or list it as a spare first")
    }

    private var apiAddress: [Problem] {
        let controlPlane = state.machines.controlPlane.map(\.name).sorted()
        if let foreignAPIServer { return [foreignAPIServer] }
        if let addressConflict { return [addressConflict] }
        if let address = state.floatingAddress, let first = controlPlane.first {
            // The address is released when the API servers stop, and a machine that didn't answer may hold it.
            if probes.api != nil, holders.isEmpty, controlPlane.allSatisfy({ probes.machines[$0]?.result.holdsFloatingAddress == false }) {
                return [
                    Problem(
                        cluster, "no machine holds the API's address \(address), so kubectl can't connect",
                        "restart its unit: \(restartAddressUnit(on: first))")
                ]
            }
        }
        guard let failure = probes.apiURLFailure, let url = state.apiURL else { return [] }
        if let address = state.floatingAddress, url.contains("//\(address):"), let holder = holders.first {
            return [
                Problem(
                    cluster,
                    "the API runs, but doesn't answer on \(holder), which holds \(address), the address in kubeconfigs: \(failure)",
                    "look for a rule that blocks port \(NodePorts.api) of \(address): \(ssh(holder, "iptables-save")); "
                        + "to offer the address to another machine: \(restartAddressUnit(on: holder))")
            ]
        }
        let update: Advice = "\(slipway: "update cluster \(state.name) --yes")"
        let cloud = state.desired.spec.cloud
        var remedy: Advice =
            cloud.settings.usesFloatingAddressService
            ? "move it to a working control plane machine: \(update); if that changes nothing, check that its server lists it in ip address"
            : "make that address lead to port \(NodePorts.api) of the control plane; "
                + "if you have just changed it in the spec, run: \(update)"
        if cloud.provider.traits.hasReplaceableAddress, let name = cloud.settings.dnsName, let address = state.network?.accessAddress {
            remedy = "give \(name) an A record with the address \(address); if it has one: \(update)"
        }
        return [Problem(cluster, "the API runs, but doesn't answer at \(url), the address in kubeconfigs: \(failure)", remedy)]
    }
}

extension ClusterState {
    /// The address of the API that the control plane machines pass between them, if they do.
    public var floatingAddress: IPv4Address? {
        let cloud = desired.spec.cloud
        return cloud.provider.traits.sharesAPIAddress ? network.flatMap { IPv4Address($0.apiAddress) } : cloud.hosts?.floatingAddress
    }
}
