import Foundation

/// How many machines are measured. `Benchmarks/scripts/bench --small` only proves that everything runs.
enum Size {
    private static let isSmall = ProcessInfo.processInfo.environment["SLIPWAY_BENCH_SMALL"] != nil

    static let few = isSmall ? 5 : 500
    static let many = few * 10
    static let rolled = few * 2
}
