import Foundation

/// How much a test tries: a sample each day, everything with `make test-long`.
public enum Length {
    public static let isLong = ProcessInfo.processInfo.environment["SLIPWAY_TEST_LONG"] == "1"
}
