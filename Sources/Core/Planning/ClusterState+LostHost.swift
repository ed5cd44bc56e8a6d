public import ClusterModel

/// Advice on hosts that may never come back.
extension ClusterState {
    /// Returns the edit that takes a machine's host out of the spec. Without a spare, the spec is valid only with a smaller size.
    func removalAdvice(forHostOf machine: MachineEntry) -> String {
        let spec = desired.spec
        let removal = "remove its line from the spec"
        guard let hosts = spec.hosts(of: machine.pool) else { return removal }
        let left = hosts.count { $0.address != machine.host?.address }
        guard let pool = spec.pools.first(where: { $0.name == machine.pool }) else {
            return spec.controlPlane.count > left ? "\(removal) and set controlPlane.count to \(left)" : removal
        }
        let sizes: [(field: String, value: Int?)] =
            pool.maximum == nil ? [("count", pool.count)] : [("min", pool.minimum), ("max", pool.maximum)]
        let fields = sizes.filter { ($0.value ?? 0) > left }.map { "pools.\(pool.name).\($0.field)" }
        return fields.isEmpty ? removal : "\(removal) and set \(fields.joined(separator: " and ")) to \(left)"
    }

    /// Returns how to continue without a host that doesn't respond, or nil for the only control plane host.
    public func adviceForSilentHost(of machine: MachineEntry) -> String? {
        let members = machine.role == .controlPlane ? machines.controlPlane.count : nil
        guard members != 1 else { return nil }
        let next =
            members == 2
            ? "etcd has no quorum without it, so then restore a backup: slipway restore cluster \(name)"
            : "then run: slipway update cluster \(name) --yes"
        return "if \(machine.host.map { "\($0.address)" } ?? "it") is gone for good, \(removalAdvice(forHostOf: machine)): "
            + "slipway edit cluster \(name); \(next)"
    }
}
