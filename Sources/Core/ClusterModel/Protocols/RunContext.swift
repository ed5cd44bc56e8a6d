public import struct Foundation.Date

/// What every part of a command shares. Tests replace the clock, sleep and randomness to run instantly and deterministically.
public struct RunContext: Sendable {
    public var now: @Sendable () -> Date
    /// Throws `CancellationError` when the task is cancelled.
    public var sleep: @Sendable (Duration) async throws -> Void
    /// Returns the given number of random lower-case hexadecimal digits.
    public var randomHex: @Sendable (Int) -> String
    /// The secrets that the command has seen.
    public var secretFilter = SecretFilter()

    public init(
        now: @escaping @Sendable () -> Date, sleep: @escaping @Sendable (Duration) async throws -> Void,
        randomHex: @escaping @Sendable (Int) -> String
    ) {
        self.now = now
        self.sleep = sleep
        self.randomHex = randomHex
    }

    /// The system's clock and random number generator.
    public static var live: RunContext {
        RunContext(
            now: { Date() },
            sleep: { try await Task.sleep(for: $0) },
            randomHex: { count in
                String((0..<count).map { _ in "0123456789abcdef".randomElement() ?? "0" })
            })
    }

    /// Runs work that only waits or reads, or is otherwise safe to cancel, such as a download. An interrupt cancels it immediately.
    /// - Throws: `CancellationError` after an interrupt, or the error from `work`.
    public static func waiting<Value: Sendable>(_ work: @Sendable () async throws -> Value) async throws -> Value {
        guard let interrupt = Interrupt.current else { return try await work() }
        return try await interrupt.cancelling(work)
    }

    /// Sleeps between two attempts or checks. An interrupt cancels the sleep.
    public func pause(_ time: Duration) async throws { try await RunContext.waiting { try await sleep(time) } }

    /// Polls until `condition` returns a value. Returns nil after `timeout`, following one last check. An interrupt throws
    /// `CancellationError` immediately.
    /// - Parameter acts: whether the condition changes something. If so, an interrupt lets the current attempt finish, but starts no other.
    /// - Parameter onTransientError: receives each transient error, which then only means "not yet"; frequent polling hits one eventually. If it
    ///   throws, polling stops. Without it, every error stops polling.
    public func poll<Value: Sendable>(
        every interval: Duration, for timeout: Duration, acts: Bool = false,
        onTransientError: (@Sendable (SlipwayError) async throws -> Void)? = nil, _ condition: @Sendable () async throws -> Value?
    ) async throws -> Value? {
        guard !acts else { return try await poll(for: timeout, pause: { try await pause(interval) }, onTransientError, condition) }
        return try await RunContext.waiting {
            try await poll(for: timeout, pause: { try await sleep(interval) }, onTransientError, condition)
        }
    }

    /// Polls like `poll`, for a wait whose timeout is no reason to stop.
    /// - Parameter onTimeout: tells the user what didn't happen.
    public func pollThenContinue(
        every interval: Duration, for timeout: Duration, onTimeout: () -> Void, _ condition: @Sendable () async throws -> Bool?
    ) async throws {
        if try await poll(every: interval, for: timeout, onTransientError: { _ in }, condition) == nil { onTimeout() }
    }

    private func poll<Value: Sendable>(
        for timeout: Duration, pause: @Sendable () async throws -> Void,
        _ onTransientError: (@Sendable (SlipwayError) async throws -> Void)?, _ condition: @Sendable () async throws -> Value?
    ) async throws -> Value? {
        let deadline = now().addingTimeInterval(timeout / .seconds(1))
        while true {
            do {
                if let value = try await condition() { return value }
            } catch let error as SlipwayError where error.retry == .transient {
                guard let onTransientError else { throw error }
                try await onTransientError(error)
            }
            // Check this before the deadline, so that an interrupt isn't reported as a timeout.
            if Interrupt.current?.isRequested == true { throw CancellationError() }
            guard now() < deadline else { return nil }
            try await pause()
        }
    }
}
