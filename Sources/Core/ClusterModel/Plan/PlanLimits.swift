/// The most that a command may do. Its later stages are planned again, so they are held to these limits and not to steps.
///
/// The machines that the command itself creates aren't listed. It may also drain and delete those.
public struct PlanLimits: Codable, Sendable, Equatable {
    /// Surplus machines that can't be named yet, because their pods decide which of them go.
    public struct Choice: Codable, Sendable, Equatable {
        /// The number of machines that may be deleted.
        public var count: Int
        /// The machines of one pool. Sorted.
        public var among: [String]

        public init(count: Int, among: [String]) {
            self.count = count
            self.among = among.sorted()
        }
    }

    /// The machines that may be drained, stopped and resized, but not deleted. Sorted.
    public var drains: [String]
    /// The machines that may be drained, stopped and deleted. Sorted.
    public var deletes: [String]
    /// The titles of the Kubernetes objects whose data may be deleted or overwritten. Sorted.
    public var deletesObjects: [String]
    /// Nil if every machine that may be deleted is named.
    public var choices: [Choice]?
    /// The number of machines that each pool may gain. Nil means no limit, as in plan files of version 2.
    public var creates: [String: Int]?
    /// The other machines whose services may be restarted for new files. Sorted. Nil means no limit.
    public var restarts: [String]?
    /// The Helm releases that may be changed, each with its newest revision during planning, or 0. Nil means no limit.
    public var releases: [String: Int]?

    public init(drains: [String] = [], deletes: [String] = [], deletesObjects: [String] = []) {
        self.drains = Set(drains).subtracting(deletes).sorted()
        self.deletes = Set(deletes).sorted()
        self.deletesObjects = Set(deletesObjects).sorted()
    }
}
