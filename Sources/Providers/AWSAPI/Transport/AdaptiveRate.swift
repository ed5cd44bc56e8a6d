import ClusterModel
import Foundation
import Synchronization

/// The rate limiter of AWS's adaptive retry mode. Once a service throttles this client, requests wait for tokens. The refill rate follows
/// CUBIC: it drops sharply after throttling, recovers to the throttled rate, then probes beyond it. The constants match AWS's own clients.
final class AdaptiveRate: Sendable {
    private struct State {
        var isLimiting = false
        // The token bucket.
        var tokens = 0.0
        var capacity = 1.0
        var rate = 0.5
        var filled: Double?
        // The response rate, measured in half-second intervals.
        var measured = 0.0
        var answers = 0
        var slice: Double
        // CUBIC: the rate and time of the last throttling, and the time needed to return to that rate.
        var peak = 0.0
        var refused: Double
        var recovery = 0.0
    }

    private static let slowest = 0.5
    private static let slicesPerSecond = 2.0
    private static let smoothing = 0.8
    private static let scale = 0.4
    private static let backOff = 0.7
    /// The new rate is capped at this multiple of the measured rate.
    private static let lead = 2.0

    private let state: Mutex<State>

    init(at time: Date) {
        let now = time.timeIntervalSince1970
        state = Mutex(State(slice: now.rounded(.down), refused: now))
    }

    /// Takes a token, waiting until one is available.
    func acquire(_ context: RunContext) async throws {
        while let wait = take(at: context.now()) { try await context.sleep(wait) }
    }

    /// Takes a token and returns nil, or returns the time until one is available.
    func take(at time: Date) -> Duration? {
        state.withLock { state in
            guard state.isLimiting else { return nil }
            Self.fill(&state, time.timeIntervalSince1970)
            guard state.tokens < 1 else {
                state.tokens -= 1
                return nil
            }
            // Round up, or rounding errors would cause repeated tiny waits.
            return .seconds((1 - state.tokens) / state.rate) + .milliseconds(1)
        }
    }

    /// Updates the rate after a response.
    func record(throttled: Bool, at time: Date) {
        let now = time.timeIntervalSince1970
        state.withLock { state in
            Self.measure(&state, now)
            let rate: Double
            if throttled {
                let refused = state.isLimiting ? min(state.measured, state.rate) : state.measured
                state.peak = refused
                state.recovery = cbrt(refused * (1 - Self.backOff) / Self.scale)
                state.refused = now
                state.isLimiting = true
                rate = refused * Self.backOff
            } else {
                let since = now - state.refused - state.recovery
                rate = Self.scale * since * since * since + state.peak
            }
            Self.fill(&state, now)
            let wanted = min(rate, Self.lead * state.measured)
            state.rate = max(wanted, Self.slowest)
            state.capacity = max(wanted, 1)
            state.tokens = min(state.tokens, state.capacity)
        }
    }

    /// The current limit in requests per second, or nil if there is none.
    var limit: Double? { state.withLock { $0.isLimiting ? $0.rate : nil } }

    private static func fill(_ state: inout State, _ now: Double) {
        if let filled = state.filled { state.tokens = min(state.capacity, state.tokens + max(0, now - filled) * state.rate) }
        state.filled = now
    }

    private static func measure(_ state: inout State, _ now: Double) {
        let slice = (now * slicesPerSecond).rounded(.down) / slicesPerSecond
        state.answers += 1
        guard slice > state.slice else { return }
        let current = Double(state.answers) / (slice - state.slice)
        state.measured = current * smoothing + state.measured * (1 - smoothing)
        state.answers = 0
        state.slice = slice
    }
}
