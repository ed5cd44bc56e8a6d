import Foundation

/// A constant or randomly distributed duration.
public indirect enum Latency: Codable, Sendable, Equatable {
    case constant(seconds: Double)
    /// A long-tailed distribution, like that of real calls: a few draws in a hundred take several times the median.
    case logNormal(median: Double, sigma: Double)
    /// A distribution in which a fraction of the draws, `share`, is multiplied by `factor`.
    case stragglers(of: Latency, share: Double, factor: Double)

    /// Returns a non-negative duration in seconds.
    func draw(using generator: inout some RandomNumberGenerator) -> Double {
        switch self {
        case .constant(let seconds): return max(0, seconds)
        case .logNormal(let median, let sigma):
            // The Box-Muller transform turns two uniform draws into a normal one.
            let first = Double.random(in: Double.leastNonzeroMagnitude..<1, using: &generator)
            let second = Double.random(in: 0..<1, using: &generator)
            return max(0, median) * exp(sigma * sqrt(-2 * log(first)) * cos(2 * .pi * second))
        case .stragglers(let usual, let share, let factor):
            let isStraggler = Double.random(in: 0..<1, using: &generator) < share
            return usual.draw(using: &generator) * (isStraggler ? factor : 1)
        }
    }
}
