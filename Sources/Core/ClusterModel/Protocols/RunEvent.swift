public import struct Foundation.Date

/// An event in a run. The terminal output, the JSON lines and the run's log all render the same stream of events.
public struct RunEvent: Codable, Sendable, Equatable {
    public enum Kind: String, Codable, Sendable {
        case runStarted = "run-started"
        case runFinished = "run-finished"
        case stepStarted = "step-started"
        case stepProgress = "step-progress"
        case stepRetry = "step-retry"
        case stepDone = "step-done"
        case stepFailed = "step-failed"
        case stepSkipped = "step-skipped"
        case interrupted
        case message
    }

    public var time: Date
    /// Seconds since the run began.
    public var elapsed: Double
    public var kind: Kind
    public var address: Address?
    public var action: Action.Name?
    /// Seconds that the step took. Set for `stepDone` and `stepFailed`.
    public var duration: Double?
    public var outcome: StepOutcome?
    public var message: String
    /// The number of finished steps and of all steps. Set for step events.
    public var done: Int?
    public var total: Int?
    /// The estimated seconds left in a rolling update. Nil unless two or more machines have finished at a steady pace, and in other runs.
    public var remaining: Double?
    /// The number of cloud API calls by operation. Set for `runFinished` if the cloud has an API.
    public var calls: [String: Int]?
    /// Whether the event reports a failure only because the cluster has changed since it was planned.
    @Transient public var isOfStalePlan: Bool?
    /// The message of a `message` event, with its commands.
    @Transient public var advice: Advice?

    public init(
        time: Date, elapsed: Double, kind: Kind, address: Address? = nil, action: Action.Name? = nil, duration: Double? = nil,
        outcome: StepOutcome? = nil, message: String = "", done: Int? = nil, total: Int? = nil, remaining: Double? = nil
    ) {
        self.time = time
        self.elapsed = elapsed
        self.kind = kind
        self.address = address
        self.action = action
        self.duration = duration
        self.outcome = outcome
        self.message = message
        self.done = done
        self.total = total
        self.remaining = remaining
    }

    public init(saying advice: Advice, about address: Address? = nil, at time: Date) {
        self.init(time: time, elapsed: 0, kind: .message, address: address, message: advice.text)
        self.advice = advice
    }
}
