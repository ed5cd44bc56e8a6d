/// A purchasing option other than on-demand.
public enum MachineMarket: String, Codable, Sendable, CaseIterable {
    /// Spare capacity. It is cheaper, but the cloud can reclaim it at any time, and the machine can't be stopped.
    case spot
}
