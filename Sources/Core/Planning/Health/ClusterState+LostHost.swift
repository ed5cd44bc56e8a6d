public import ClusterModel

/// Advice on hosts that may never come back.
extension ClusterState {
    /// Returns the edits that take a machine's host out of the spec.
    func removalAdvice(forHostOf machine: MachineEntry) -> String { desired.spec.removalAdvice(forHostOf: machine.design) }

    /// Returns how to continue without a host that doesn't respond, or nil for the only control plane host.
    public func adviceForSilentHost(of machine: MachineEntry) -> Advice? {
        let members = machine.role == .controlPlane ? machines.controlPlane.count : nil
        guard members != 1 else { return nil }
        let next: Advice =
            members == 2
            ? "etcd has no quorum without it, so then restore a backup: \(slipway: "restore cluster \(name)")"
            : "then run: \(slipway: "update cluster \(name) --yes")"
        return "if \(machine.host.map { "\($0.address)" } ?? "it") is gone for good, \(removalAdvice(forHostOf: machine)): "
            + "\(slipway: "edit cluster \(name)"); \(next)"
    }
}

extension ClusterSpec {
    func removalAdvice(forHostOf machine: DesiredMachine) -> String {
        let pool = poolNames.first { hosts(of: $0)?.contains { $0.address == machine.host?.address } == true }
        return pool.map(hostRemovalAdvice(in:)) ?? Self.plainHostRemoval
    }
}
