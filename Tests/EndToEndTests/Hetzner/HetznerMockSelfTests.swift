import Foundation
import TestSupport
import TestTiers
import Testing

/// Tests the machines of Hetzner's mock. If it passed traffic that it should block, other tests would prove nothing. Part of
/// `make test-long`.
@Suite("HetznerMockSelfTests", .tier(.long), .harness("hetzner-mock"), .needsMachines)
struct HetznerMockSelfTests {
    @Test("user data, the private interface, firewalls, routes and floating IPs follow the API")
    func machinesFollowTheAPI() async throws {
        try await withHarness { harness in
            let result = try await harness.run("python3", ["-B", "\(HetznerMock.sources)/machine_test.py"], limit: .seconds(1200))
            for line in result.output.split(separator: "\n") { harness.say(String(line)) }
            try result.expect(0)
        }
    }
}
