/// The changes that a command may make to a cluster's machines.
public struct Permissions: OptionSet, Sendable {
    public let rawValue: Int

    public init(rawValue: Int) { self.rawValue = rawValue }

    /// Delete machines that are lost, surplus or already replaced.
    public static let removeMachines = Permissions(rawValue: 1 << 0)
    /// Replace a running machine, or take it out of service to change it in place.
    public static let rollMachines = Permissions(rawValue: 1 << 1)
    /// Install a Kubernetes release that no machine has yet.
    public static let introduceRelease = Permissions(rawValue: 1 << 2)
    /// Remove machines that cluster-autoscaler chose, whatever their size.
    public static let scaleDown = Permissions(rawValue: 1 << 3)
}
