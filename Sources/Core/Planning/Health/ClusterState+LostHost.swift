public import ClusterModel

/// Advice on hosts that may never come back.
extension ClusterState {
    /// Returns the edits that take a machine's host out of the spec.
    func removalAdvice(forHostOf machine: MachineEntry) -> String { desired.spec.removalAdvice(forHostOf: machine.definition) }

    /// Returns how to continue without a host that doesn't respond, or nil if no control plane host would be left.
    /// - Parameter silent: all machines that don't respond. The advice for a control plane host covers the others, too.
    public func adviceForSilentHost(of machine: MachineEntry, among silent: Set<String>) -> Advice? {
        let members = machine.role == .controlPlane ? machines.controlPlane : []
        let lost = [machine] + members.filter { $0.name != machine.name && silent.contains($0.name) }
        guard lost.count != members.count else { return nil }
        let next: Advice =
            members.isEmpty || EtcdQuorum(voters: members.count).isMet(by: members.count - lost.count)
            ? "then run: \(slipway: "update cluster \(name) --yes")"
            : "etcd has no quorum without \(lost.count == 1 ? "it" : "them"), so then restore it from the remaining data: \(slipway: "restore cluster \(name)")"
        let edits = HostRemoval(desired.spec).adviceIfGone(lost.compactMap { $0.host?.address })
        return "\(edits): \(slipway: "edit cluster \(name)"); \(next)"
    }
}

extension ClusterSpec {
    func removalAdvice(forHostOf machine: DesiredMachine) -> String {
        HostRemoval(self).advice(for: [machine.host?.address].compactMap(\.self))
    }
}

extension CloudObservation {
    /// The machines whose hosts don't respond.
    public var silentMachines: Set<String> { Set(machines.filter { $0.isSilent == true }.map(\.name)) }
}
