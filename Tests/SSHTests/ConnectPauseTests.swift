import TestTiers
import Testing

@testable import SSH

@Suite(.tier(.realTime)) struct ConnectPauseTests {
    @Test func retryPauseIsShorterWhileMachineMayBeBooting() {
        #expect(ConnectAttempts.longestPause(after: 6, waited: .seconds(2), mayBoot: true) == 0.5)
        #expect(ConnectAttempts.longestPause(after: 6, waited: .seconds(2), mayBoot: false) == 2.0)
        #expect(ConnectAttempts.longestPause(after: 1, waited: .zero, mayBoot: true) == 0.1)
        #expect(ConnectAttempts.longestPause(after: 30, waited: .seconds(60), mayBoot: true) == 2.0)
    }
}
