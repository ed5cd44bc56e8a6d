extension ClusterIdentity {
    /// Returns the idempotency token that a machine is created with and can be found by (`MachineEntry.token`).
    public func token(of machine: String) -> String { "\(uid)-\(machine)" }
}
