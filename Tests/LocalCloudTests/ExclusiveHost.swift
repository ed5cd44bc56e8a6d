import TestSupport
import Testing

/// Runs each test of a suite while no other test of any process uses the host.
struct ExclusiveHost: SuiteTrait, TestTrait, TestScoping {
    var isRecursive: Bool { true }

    func provideScope(
        for test: Test, testCase: Test.Case?, performing function: @Sendable () async throws -> Void
    ) async throws {
        try await HostLock.with {
            await LocalHarness.removeStaleLeftovers()
            try await function()
        }
    }
}

extension Trait where Self == ExclusiveHost {
    static var exclusiveHost: Self { Self() }
}
