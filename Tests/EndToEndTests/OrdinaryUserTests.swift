import Foundation
import TestTiers
import Testing

/// Part of `make test-long`.
@Suite("OrdinaryUserTests", .tier(.long), .serialized, .harness("ordinary-user"), .needsMachines)
struct OrdinaryUserTests {
    @Test("a user without root creates, rolls and deletes a cluster on hosts")
    func clusterOnHostsNeedsNoRoot() async throws {
        try await withHarness { harness in
            try await HostsMock.with(harness, hosts: OrdinaryUser.hosts) { mock in
                try await OrdinaryUser.with(mock) { user in
                    // The build folder may be in root's home.
                    try await user.receive(harness.binary, as: "slipway")
                    try await user.run("chmod", "u+x", "slipway").expect(0)
                    try await user.createRollAndDeleteCluster(with: "./slipway")
                }
            }
        }
    }
}
