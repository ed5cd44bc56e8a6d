extension ClusterIdentity {
    /// What a machine of this cluster is made under, and found again by (`MachineEntry.token`).
    public func token(of machine: String) -> String { "\(uid)-\(machine)" }
}
