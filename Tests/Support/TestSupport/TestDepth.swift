import Foundation

/// Selects how thorough tests are: a sample by default, or every case with `make test-long`.
public enum TestDepth {
    public static let isLong = ProcessInfo.processInfo.environment["SLIPWAY_TEST_LONG"] == "1"
}
