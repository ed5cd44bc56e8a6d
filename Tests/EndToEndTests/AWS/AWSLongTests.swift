import TestSupport
import TestTiers
import Testing

/// AWS scenarios that are too slow for `make test`.
@Suite(
    "AWSLongTests", .tier(.long), .serialized, .harness("aws-long"),
    .needsMachines)
struct AWSLongTests {
    @Test("validate reports each deleted rule and route")
    func validateReportsEachDeletedRuleAndRoute() async throws {
        try await withHarness { harness in
            try await AWSMock.with(harness) { mock in
                let cluster = AWSCluster(store: Store(harness: harness, name: "state-aws", mock: mock), mock: mock)
                try await cluster.create()
                try await cluster.expectLossesReported(every: 1)
                try await cluster.delete()
            }
        }
    }

    @Test("no request to the API fails while the control plane is replaced, or restarts, behind its load balancer")
    func apiStaysAvailableDuringRollAndRestart() async throws {
        try await withHarness { harness in
            try await AWSMock.with(harness) { mock in
                let cluster = AWSCluster(store: Store(harness: harness, name: "state-api", mock: mock), mock: mock)
                try await cluster.create()
                try await cluster.expectAPIRolledWithoutFailure()
                try await cluster.delete()
            }
        }
    }

    @Test("a spot pool falls back to an available type and zone, an interruption notice moves its pods, and STS accepts their tokens")
    func spotPoolHandlesFallbackAndInterruption() async throws {
        try await withHarness { harness in
            try await AWSMock.with(harness) { mock in
                let cluster = AWSCluster(store: Store(harness: harness, name: "state-spot", mock: mock), mock: mock)
                try await cluster.makeIssuerBucket()
                try await cluster.createShortOfCapacity()
                try await cluster.expectRoleForPods()
                try await cluster.expectFallbackAndReturnToSpot()
                try await cluster.expectNoticeMovesPods()
                try await cluster.delete()
            }
        }
    }

    @Test("machines download their own binaries, so a 10 Mbit/s link is enough")
    func createWorksOverSlowLink() async throws {
        try await withHarness { harness in
            try await AWSMock.with(harness) { mock in
                let assets = try await mock.publish(harness.mirror)
                var took: [Duration] = []
                for rate in ["1gbit", "10mbit"] {
                    try await mock.limit(to: rate)
                    let cluster = AWSCluster(store: Store(harness: harness, name: "state-\(rate)", mock: mock), mock: mock)
                    let sent = try mock.sent
                    took.append(try await ContinuousClock().measure { try await cluster.create(assets: assets) })
                    let megabytes = (try mock.sent - sent) / 1_000_000
                    harness.say("3 + 3 over \(rate): \(took[took.count - 1]), \(megabytes) MB sent")
                    // The binaries alone are more than a gigabyte.
                    try check(megabytes < 50, "\(megabytes) MB went through the operator's link")
                    try await cluster.delete()
                }
                harness.say("over the slow link it took \(took[1] / took[0]) times as long")
            }
        }
    }
}
