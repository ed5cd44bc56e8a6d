import Foundation

/// The machine counts to measure. `Benchmarks/scripts/bench --small` uses tiny counts, only to check that everything runs.
enum Size {
    private static let isSmall = ProcessInfo.processInfo.environment["SLIPWAY_BENCH_SMALL"] != nil

    static let few = isSmall ? 5 : 500
    static let many = few * 10
    static let rolled = few * 2
}
