public import ClusterModel

/// The old values that a plan's text treats specially. Saved plans hold them, so their words must not change.
extension Reason {
    /// The old value of anything on a stopped or unreachable machine.
    public static let unknownValue = "not known"
    static let damage = "changed on the machine"

    /// Whether the old value lists damaged files, rather than a digest.
    public var listsDamage: Bool { old?.contains(Self.damage) == true }
}
