/// One attempt at the user's own check, which must pass before a machine is drained or deleted.
public struct UserCheck: Sendable {
    public enum Stage: String, Sendable { case drain, delete }

    public enum Result: Sendable, Equatable {
        case passed
        /// - Parameter isFinal: whether another attempt is pointless, because the command can't be run.
        case failed(String, output: [String] = [], isFinal: Bool = false)
    }

    /// Runs the check, and ends it after its timeout or when the task is cancelled.
    public typealias Runner = @Sendable (UserCheck) async throws -> Result

    public let cluster: String
    public let machine: String
    public let stage: Stage
    public let timeout: Duration

    public init(cluster: String, machine: String, stage: Stage, timeout: Duration) {
        self.cluster = cluster
        self.machine = machine
        self.stage = stage
        self.timeout = timeout
    }
}
