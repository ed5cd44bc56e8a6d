import Foundation
import TestSupport
public import Testing

/// Says when a test runs. Without a tier, it runs in `swift test` and in `make test`.
///
/// Swift Testing can't filter by trait, so `scripts/testing/tiers` finds these in the sources. Write them literally.
public enum TestTier: Sendable {
    /// Only in `make test-long`.
    case long
    /// Daily, and in `make test-long` with more cases. See `TestDepth`.
    case sampled
    /// Apart from the unit tests, because it has limits in real seconds that a busy processor would break.
    case realTime
    /// Beside the tests with machines, at the lowest priority, because it takes minutes.
    case matrix
}

private let environment = ProcessInfo.processInfo.environment
private let isRunByScript = environment["SLIPWAY_TEST_BINARY"] != nil

extension Trait where Self == ConditionTrait {
    public static func tier(_ tier: TestTier) -> Self {
        switch tier {
        case .long:
            return .enabled(if: TestDepth.isLong || environment["SLIPWAY_TEST_ANY_TIER"] == "1", "it is slow: run it with make test-long")
        case .sampled: return .enabled(if: true)
        case .realTime: return .enabled(if: isRunByScript, "it can't run beside all other tests: run it with make test")
        case .matrix: return .enabled(if: isRunByScript, "it takes minutes: run it with make test")
        }
    }

    /// For tests that start machines or change this host. Under `make test` with CI=true, a skipped test fails the run.
    public static var needsMachines: Self {
        .enabled(if: isRunByScript && geteuid() == 0, "it starts machines: run it with make test, as root")
    }
}
