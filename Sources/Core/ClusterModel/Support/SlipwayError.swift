/// An error that reports which resource failed, during which operation, why, and what to try next.
public struct SlipwayError: Error, Sendable {
    /// The kind of failure, which determines the exit code (see `ExitCode`).
    public enum Code: String, Codable, Sendable, CaseIterable {
        /// The operation failed.
        case failed
        /// A check had a negative result: the cluster is unhealthy, or changes are pending.
        case no
        /// The command line is wrong.
        case usage
        /// The spec is invalid.
        case invalidSpec
        /// No such cluster or file.
        case notFound
        /// A cloud, host, asset source or API cannot be reached.
        case unreachable
        /// A bug in Slipway.
        case bug
        /// The resource already exists.
        case exists
        /// The cluster is locked, or the command was interrupted. Run it again.
        case tryAgain
        /// Refused for safety, because of quorum, a disruption budget, a foreign resource or deletion protection.
        case refused
    }

    /// Whether retrying can help.
    public enum Retry: String, Codable, Sendable {
        case transient, permanent
    }

    public var code: Code
    /// The affected resource, or nil if the error isn't about a single one.
    public var address: Address?
    /// The operation that failed, as an -ing phrase such as "starting etcd".
    public var doing: String
    /// The reason for the failure. It never contains a secret.
    public var cause: String
    /// A suggestion for what to try next.
    public var hint: Advice?
    /// The part of `hint` that leaves the store as it is, if the rest would change it. A restore drill suggests only this part.
    public var harmlessHint: Advice?
    /// Last lines of a log that explain the cause.
    public var log: [String]
    /// The last Kubernetes events of the object that failed.
    public var events: [String] = []
    public var retry: Retry
    /// True if the cloud explicitly reported that it has no capacity for this type in this zone. Another type or zone may work.
    public var lacksCapacity = false
    /// True if a new binary doesn't run with its flags. A machine that was created for that release can never serve.
    public var isIncompatibleRelease = false
    /// True if a step found that the cluster has changed since it was planned. A new plan may succeed.
    public var isStalePlan = false
    /// True if a host responded, but didn't let the user in. This is not an outage, and won't clear by itself.
    public var isLoginRefused = false
    /// True if a backup was read, but isn't what its record says.
    public var isDamagedBackup = false
    /// The key that a host presented, if the error is that the key is unknown.
    public var unknownHostKey: UnknownHostKey?

    public init(
        _ code: Code, at address: Address? = nil, doing: String, cause: String, hint: Advice? = nil, log: [String] = [],
        retry: Retry = .permanent
    ) {
        self.code = code
        self.address = address
        self.doing = doing
        self.cause = cause
        self.hint = hint
        self.log = log
        self.retry = retry
    }

    /// Returns the error with this address, unless it already has one.
    public func at(_ address: Address) -> SlipwayError {
        var copy = self
        copy.address = copy.address ?? address
        return copy
    }
}

extension SlipwayError: CustomStringConvertible {
    public var description: String {
        let place = address.map { "\($0): " } ?? ""
        return "\(place)\(doing): \(cause)"
    }
}
