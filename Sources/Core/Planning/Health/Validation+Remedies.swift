import Bootstrap
public import ClusterModel

extension ClusterState {
    /// Returns advice on replacing a machine, or nil for the only control plane machine, which holds the cluster's data.
    public func replacementAdvice(for machine: MachineEntry) -> Advice? {
        let spec = desired.spec
        let isControlPlane = machine.role == .controlPlane
        guard !isControlPlane || machines.controlPlane.count > 1 else { return nil }
        guard spec.cloud.provider.traits.createsMachines else { return "\(removalAdvice(forHostOf: machine))" }
        let roll: Advice = "\(slipway: "rolling-update cluster \(name) --machine \(machine.name) --yes")"
        let strategy = isControlPlane ? spec.controlPlane.strategy : spec.pools.first { $0.name == machine.pool }?.update.strategy
        guard strategy == .inPlace else { return "replace it: \(roll)" }
        let group = isControlPlane ? "controlPlane" : "pools.\(machine.pool)"
        return "allow replacements until it is gone: \(slipway: "set cluster \(name) \(group).update.strategy=replace"); then: \(roll)"
    }
}

/// The remedies that several conditions share. An update is suggested only for differences that the planner can see and repair.
extension Validation.View {
    var update: Advice { "run: \(slipway: "update cluster \(state.name) --yes")" }
    var checkAgain: Advice { "check again: \(slipway: "validate cluster \(state.name) --wait 5m")" }

    func ssh(_ machine: String, _ command: ShellCommand) -> Advice { state.ssh(machine, command) }

    /// Returns the remedy for a service that doesn't work.
    func repair(_ service: NodeService, on machine: String) -> Advice {
        guard let entry = state.machines[machine] else { return update }
        guard let facts = observation.hosts[machine]?.facts else { return revive(entry) }
        let log: Advice = "check the log: \(state.log(of: service, on: machine))"
        let isRepairable = entry.hasNeverServed || !facts.damagedFiles.isEmpty || CertificateRenewal.reason(for: facts, now: now) != nil
        let lastResort: Advice = "\(replacement(of: entry), after: "; if it stays broken, ")"
        switch facts.services[service] {
        // An update leaves a running service alone, and only waits for one that systemd keeps starting.
        case .active? where !isRepairable: return "\(log); then run: \(ssh(machine, "systemctl restart \(service.rawValue)"))\(lastResort)"
        case .activating? where !isRepairable: return "see why it doesn't start; \(log)\(lastResort)"
        default: return "\(log); then \(update)"
        }
    }

    /// Returns the remedy for a machine that couldn't be inspected. It never needs a login.
    func revive(_ entry: MachineEntry) -> Advice {
        if statuses[entry.name] == .unknown { return "nothing can be changed until the cloud reports its status; \(checkAgain)" }
        guard case .unreachable(let reason) = observation.hosts[entry.name] else { return update }
        if let bastion = state.bastion(to: entry), observation.hosts[bastion.name]?.facts == nil { return revive(bastion) }
        if acceptsNoLogin { return checkPath }
        let traits = state.desired.spec.cloud.provider.traits
        guard traits.createsMachines else {
            let first = reason.advice.flatMap { $0.logins.isEmpty ? $0 : nil } ?? "restart the host or its sshd from its console"
            let silent = Set(controlPlane.map(\.name).filter { observation.hosts[$0]?.facts == nil })
            if entry.role == .controlPlane, controlPlane.count == 2 || silent.count > 1,
                let advice = state.adviceForSilentHost(of: entry, among: silent)
            {
                return "\(first); \(advice)"
            }
            return "\(first)\(replacement(of: entry), after: "; if it is lost for good, ")"
        }
        guard state.etcd.isInitialised else { return "finish the create; \(update)" }
        guard let replacement = replacement(of: entry) else {
            let reboot: Advice = "reboot it with the cloud's own tools (\(entry.providerID ?? entry.name))"
            return "etcd needs its data, so \(traits.sharesHost ? restartCluster : reboot)"
        }
        return entry.role == .bastion ? "\(checkPath); if so, \(replacement)" : "if it doesn't recover, \(replacement)"
    }

    /// The remedy for logins that may fail before they reach a machine.
    var checkPath: Advice {
        let traits = state.desired.spec.cloud.provider.traits
        if traits.sharesHost { return restartCluster }
        return traits.createsMachines
            ? "check that spec.access.ssh includes your address" : "check that the hosts are on, and that this computer can reach them"
    }

    private var restartCluster: Advice {
        "restart the cluster: \(slipway: "stop cluster \(state.name) --yes"); then: \(slipway: "start cluster \(state.name) --yes")"
    }

    /// Returns how to replace a machine, or nil if etcd would have no quorum without it.
    private func replacement(of entry: MachineEntry) -> Advice? {
        if entry.role == .controlPlane {
            let members = state.machines.controlPlane
            let others = members.count { $0.name != entry.name && observation.hosts[$0.name]?.facts?.services[.etcd] == .active }
            guard EtcdQuorum(voters: members.count).isMet(by: others) else { return nil }
        }
        guard let advice = state.replacementAdvice(for: entry) else { return nil }
        return state.desired.spec.cloud.provider.traits.createsMachines
            ? advice : "\(advice): \(slipway: "edit cluster \(state.name)"); then \(update)"
    }
}
