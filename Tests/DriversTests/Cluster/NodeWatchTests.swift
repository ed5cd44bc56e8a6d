import ClusterModel
import Foundation
import TestSupport
import Testing

@testable import Drivers

@Suite struct NodeWatchTests {
    @Test func queuedCordonsShareOneRefreshWhileItIsFresh() async throws {
        let (watch, cluster) = (NodeWatch(), FakeClusterAccess { $0.nodes = { [] } })
        var lists: [Int] = []
        for (arrival, time) in [(0, 0.0), (0, 0.5), (1, 0.5), (1, 5)] {
            var clock = RunContext.live
            clock.now = { Date(timeIntervalSince1970: time) }
            try await watch.refresh(after: arrival, from: cluster, state: Fixtures.state, clock: clock)
            lists.append(cluster.log.all("api.nodes").count)
        }
        #expect(lists == [1, 1, 2, 3])
    }
}
