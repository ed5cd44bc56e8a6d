public import struct Foundation.Date

/// Time, sleeping and randomness, so that a test waits for nothing and repeats exactly.
public struct RunContext: Sendable {
    public var now: @Sendable () -> Date
    /// Throws `CancellationError` when the task is cancelled.
    public var sleep: @Sendable (Duration) async throws -> Void
    /// `count` random lower-case hexadecimal digits.
    public var randomHex: @Sendable (Int) -> String

    public init(
        now: @escaping @Sendable () -> Date, sleep: @escaping @Sendable (Duration) async throws -> Void,
        randomHex: @escaping @Sendable (Int) -> String
    ) {
        self.now = now
        self.sleep = sleep
        self.randomHex = randomHex
    }

    /// The machine's own clock and randomness.
    public static let live = RunContext(
        now: { Date() },
        sleep: { try await Task.sleep(for: $0) },
        randomHex: { count in
            var generator = SystemRandomNumberGenerator()
            return String((0..<count).map { _ in "0123456789abcdef".randomElement(using: &generator) ?? "0" })
        })

    /// Runs what only waits or looks, or may be broken off anywhere, as a download: an interrupt ends it at once.
    /// - Throws: `CancellationError` after an interrupt, and what `work` throws.
    public static func waiting<Value: Sendable>(_ work: @Sendable () async throws -> Value) async throws -> Value {
        guard let interrupt = Interrupt.current else { return try await work() }
        return try await interrupt.cancelling(work)
    }

    /// The time between two tries or two looks. An interrupt ends it at once.
    public func pause(_ time: Duration) async throws { try await RunContext.waiting { try await sleep(time) } }

    /// Polls until `condition` gives a value. Nil when `timeout` is over; the condition is asked once more at the end. An
    /// interrupt ends it at once with `CancellationError`.
    /// - Parameters:
    ///   - acts: whether the condition changes something. Then an interrupt lets it come to its end, and it is not tried again.
    ///   - ridingOut: is told of each transient error, which then only means "not yet": whoever asks often meets
    ///     one sooner or later. What it throws ends the poll, as every error does without it.
    public func poll<Value: Sendable>(
        every interval: Duration, for timeout: Duration, acts: Bool = false,
        ridingOut: (@Sendable (SlipwayError) async throws -> Void)? = nil, _ condition: @Sendable () async throws -> Value?
    ) async throws -> Value? {
        guard !acts else { return try await poll(for: timeout, pause: { try await pause(interval) }, ridingOut, condition) }
        return try await RunContext.waiting { try await poll(for: timeout, pause: { try await sleep(interval) }, ridingOut, condition) }
    }

    private func poll<Value: Sendable>(
        for timeout: Duration, pause: @Sendable () async throws -> Void,
        _ ridingOut: (@Sendable (SlipwayError) async throws -> Void)?, _ condition: @Sendable () async throws -> Value?
    ) async throws -> Value? {
        let deadline = now().addingTimeInterval(timeout / .seconds(1))
        while true {
            do {
                if let value = try await condition() { return value }
            } catch let error as SlipwayError where error.retry == .transient {
                guard let ridingOut else { throw error }
                try await ridingOut(error)
            }
            // Before the time is looked at: what was interrupted has not failed.
            if Interrupt.current?.isRequested == true { throw CancellationError() }
            guard now() < deadline else { return nil }
            try await pause()
        }
    }
}
