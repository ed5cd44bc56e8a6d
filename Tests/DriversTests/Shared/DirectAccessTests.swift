import ClusterModel
import Foundation
import Synchronization
import TestSupport
import Testing

@testable import Drivers

/// Requests to single API servers share one client certificate while it is valid.
@Suite struct DirectAccessTests {
    @Test func certificateIsReusedUntilItNearsExpiryOrTheClockIsSetBack() async throws {
        let now = Mutex(Sample.start)
        var run = TestClock(start: Sample.start).context
        run.now = { now.withLock { $0 } }
        let endpoints = Mutex<[APIEndpoint]>([])
        let connection = APIConnection(secretsCache: try Sample.secretsCache(), run: run) { endpoint in
            endpoints.withLock { $0.append(endpoint) }
            return FakeClusterAccess { $0.health = { APIHealth(status: .ready) } }
        }
        let machines = [1, 2].map { Fixtures.machine(.controlPlane, $0) }
        let state = Fixtures.state(machines)
        let hours: [Double] = [0, 2.9, 3.1, 1]
        for (index, hour) in hours.enumerated() {
            now.withLock { $0 = Sample.start.addingTimeInterval(hour * 3600) }
            #expect(await connection.health(of: machines[index % 2], state: state).status == .ready)
        }
        let used = endpoints.withLock { $0 }
        try #require(used.count == 4)
        #expect(used[0].url != used[1].url && used[0].certificate == used[1].certificate)
        #expect(Set(used.map(\.certificate)).count == 3)
    }
}
