/// The majority of its voting members that etcd needs to elect a leader and accept writes.
///
/// A member that is stopped or lost counts until it is removed from etcd. A learner never counts.
public struct EtcdQuorum: Sendable {
    /// The fewest members that form a quorum.
    public let size: Int

    public init(voters: Int) { size = voters / 2 + 1 }

    public func isMet(by members: Int) -> Bool { members >= size }
}
