import Foundation

/// The simulator's latencies and fault rates. By default, calls are instant and never fail.
public struct Conditions: Codable, Sendable, Equatable {
    /// The random seed. The same seed gives the same draws regardless of call order.
    public var seed: UInt64
    /// The latency of each kind of work. Work without an entry takes no time.
    public var latencies: [SimulatedWork: Latency]
    /// The number of seconds by which the cloud's reads lag behind its writes.
    public var lag: Double
    public var faults: FaultRates

    public init(seed: UInt64 = 1, latencies: [SimulatedWork: Latency] = [:], lag: Double = 0, faults: FaultRates = FaultRates()) {
        self.seed = seed
        self.latencies = latencies
        self.lag = lag
        self.faults = faults
    }

    public static let instant = Conditions()

    /// Returns the seconds that the work takes the first time it happens for the subject.
    public func firstDraw(of work: SimulatedWork, for subject: String) -> Double {
        let now = Date(timeIntervalSince1970: 0)
        let moment = Moment(now: now, conditions: self, random: SeededRandom(seed: seed))
        return moment.end(of: work, subject)?.timeIntervalSince(now) ?? 0
    }
}

/// The per-call probability of each kind of fault.
public struct FaultRates: Codable, Sendable, Equatable {
    /// The call is rate limited and has no effect.
    public var throttled: Double
    /// The server fails with a 5xx before doing anything.
    public var serverError: Double
    /// The call times out and has no effect.
    public var lostRequest: Double
    /// The call takes effect, but its response is lost.
    public var lostAnswer: Double

    public init(throttled: Double = 0, serverError: Double = 0, lostRequest: Double = 0, lostAnswer: Double = 0) {
        self.throttled = throttled
        self.serverError = serverError
        self.lostRequest = lostRequest
        self.lostAnswer = lostAnswer
    }

    /// Returns equal rates for all four faults that add up to `probability`.
    public static func evenly(_ probability: Double) -> FaultRates {
        let each = probability / 4
        return FaultRates(throttled: each, serverError: each, lostRequest: each, lostAnswer: each)
    }
}

enum Fault: Sendable {
    case throttled, serverError, lostRequest, lostAnswer
}

extension FaultRates {
    /// - Parameter number: A uniform random number in 0..<1.
    func fault(at number: Double) -> Fault? {
        var left = number
        for (fault, rate) in [
            (Fault.throttled, throttled), (.serverError, serverError), (.lostRequest, lostRequest), (.lostAnswer, lostAnswer),
        ] {
            if left < rate { return fault }
            left -= rate
        }
        return nil
    }
}
