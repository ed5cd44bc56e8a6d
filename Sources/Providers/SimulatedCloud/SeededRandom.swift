import Synchronization

/// A random source whose draws depend only on the seed, the subject and the number of earlier draws for that subject. Concurrent steps
/// therefore get the same numbers in any order.
final class SeededRandom: Sendable {
    private let seed: UInt64
    private let counts = Mutex<[String: UInt64]>([:])

    init(seed: UInt64) { self.seed = seed }

    func generator(for subject: String) -> SplitMix {
        let count = counts.withLock { counts in
            counts[subject, default: 0] += 1
            return counts[subject] ?? 0
        }
        // FNV-1a is simple and, unlike `Hasher`, stable across processes.
        var hash: UInt64 = 0xCBF2_9CE4_8422_2325 ^ seed
        for byte in subject.utf8 { hash = (hash ^ UInt64(byte)) &* 0x100_0000_01B3 }
        return SplitMix(state: hash &+ count &* 0xD1B5_4A32_D192_ED03)
    }

    /// Returns a uniform random number in 0..<1.
    func number(for subject: String) -> Double {
        var generator = generator(for: subject)
        return Double.random(in: 0..<1, using: &generator)
    }
}

/// The SplitMix64 generator.
struct SplitMix: RandomNumberGenerator {
    var state: UInt64

    mutating func next() -> UInt64 {
        state &+= 0x9E37_79B9_7F4A_7C15
        var mixed = state
        mixed = (mixed ^ (mixed >> 30)) &* 0xBF58_476D_1CE4_E5B9
        mixed = (mixed ^ (mixed >> 27)) &* 0x94D0_49BB_1331_11EB
        return mixed ^ (mixed >> 31)
    }
}
