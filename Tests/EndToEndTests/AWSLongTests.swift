import TestSupport
import Testing

/// What takes too long for every day.
@Suite(
    "AWSLongTests", .serialized, .bench("aws-long"),
    .enabled(if: AWSWorld.mayRun, Comment(rawValue: AWSWorld.missing ?? "")))
struct AWSLongTests {
    @Test("each rule and each route is missed when it is gone")
    func eachLossIsNamed() async throws {
        try await onBench { bench in
            try await AWSWorld.with(bench) { world in
                let cluster = AWSCluster(store: Store(bench: bench, name: "state-aws", world: world), world: world)
                try await cluster.create()
                try await cluster.expectLossesNamed(every: 1)
                try await cluster.delete()
            }
        }
    }

    @Test("no request to the API fails while the control plane is replaced, or restarts, behind its load balancer")
    func theAPIAnswersThroughARoll() async throws {
        try await onBench { bench in
            try await AWSWorld.with(bench) { world in
                let cluster = AWSCluster(store: Store(bench: bench, name: "state-api", world: world), world: world)
                try await cluster.create()
                try await cluster.expectAPIRolledWithoutFailure()
                try await cluster.delete()
            }
        }
    }

    @Test("a spot pool takes the type and zone that AWS has, a notice moves its pods, and STS takes their tokens")
    func aSpotPoolLives() async throws {
        try await onBench { bench in
            try await AWSWorld.with(bench) { world in
                let cluster = AWSCluster(store: Store(bench: bench, name: "state-spot", world: world), world: world)
                try await cluster.makeIssuerBucket()
                try await cluster.createShortOfCapacity()
                try await cluster.expectRoleForPods()
                try await cluster.expectNoticeMovesPods()
                try await cluster.delete()
            }
        }
    }

    @Test("machines fetch their programs themselves: a line of 10 Mbit/s is enough")
    func aSlowLineIsEnough() async throws {
        try await onBench { bench in
            try await AWSWorld.with(bench) { world in
                let assets = try await world.publish(bench.mirror)
                var took: [Duration] = []
                for rate in ["1gbit", "10mbit"] {
                    try await world.limit(to: rate)
                    let cluster = AWSCluster(store: Store(bench: bench, name: "state-\(rate)", world: world), world: world)
                    let sent = try world.sent
                    took.append(try await ContinuousClock().measure { try await cluster.create(assets: assets) })
                    let megabytes = (try world.sent - sent) / 1_000_000
                    bench.say("3 + 3 over \(rate): \(took[took.count - 1]), \(megabytes) MB sent")
                    // Programs alone are more than a gigabyte.
                    try check(megabytes < 50, "\(megabytes) MB went through the operator's line")
                    try await cluster.delete()
                }
                bench.say("over the slow line it took \(took[1] / took[0]) of the time")
            }
        }
    }
}
