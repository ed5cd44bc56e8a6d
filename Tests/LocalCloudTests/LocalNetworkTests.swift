import ClusterModel
import Glibc
import Testing

@testable import LocalCloud

@Suite struct LocalNetworkTests {
    /// A lost machine's link may vanish between the check and the removal.
    @Test(.enabled(if: geteuid() == 0, "removing links needs root")) func linkThatHasVanishedCountsAsRemoved() async throws {
        try await LocalNetwork.removeLink("slw-absent")
        #expect(try await LocalNetwork.link("slw-absent") == nil)
    }
}
