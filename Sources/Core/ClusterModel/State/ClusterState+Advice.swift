extension ClusterState {
    /// The advice for a problem whose cause already names the setting at fault.
    public var adviceToCorrectSpec: Advice { "\(slipway: "edit cluster \(name)", after: "correct the spec with ")" }
}
