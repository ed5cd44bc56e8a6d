import TestTiers
import Testing

/// What happens to three rented servers. Too slow for `make test`.
@Suite("RentedServerTests", .tier(.long), .serialized, .harness("rented"), .needsMachines)
struct RentedServerTests {
    @Test("an outsider reaches the web site and SSH, and nothing else")
    func onlyTheSiteIsPublic() async throws {
        try await withHarness { harness in
            try await HostsMock.with(harness, hosts: HostsMock.Host.controlPlane + [.w1]) { mock in
                var story = RentedSiteStory(mock)
                try await story.run()
            }
        }
    }

    @Test("no pod starts on an empty volume after a reinstall, until the owner accepts it")
    func volumesWaitForTheirData() async throws {
        try await withHarness { harness in
            try await HostsMock.with(harness, hosts: HostsMock.Host.controlPlane) { mock in
                try await ReinstallStory(servers: RentedServers(mock, name: "data")).run()
            }
        }
    }

    @Test("the hints lead from two dead servers and a lost computer to a healthy cluster")
    func hintsLeadThroughTheBadDay() async throws {
        try await withHarness { harness in
            try await HostsMock.with(harness, hosts: HostsMock.Host.controlPlane) { mock in
                var story = BadDayStory(mock)
                try await story.run()
            }
        }
    }
}
