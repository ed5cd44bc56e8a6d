import ClusterModel
import Foundation
import SpecFormat
import Testing

@Suite struct SpotPoolTests {
    /// Older states have no `spot` field, and the default is not written either.
    @Test func spotIsOffByDefault() throws {
        let pool = PoolSpec(name: "nodes", zones: ["us-east-1a"], count: 1, instanceType: "t3.medium")
        let encoder = JSONEncoder()
        encoder.outputFormatting = .sortedKeys
        let text = String(decoding: try encoder.encode(pool), as: UTF8.self)
        #expect(!text.contains("spot"))
        #expect(try JSONDecoder().decode(PoolSpec.self, from: Data(text.utf8)) == pool)
        var spot = pool
        spot.spot = true
        #expect(try JSONDecoder().decode(PoolSpec.self, from: encoder.encode(spot)) == spot)
        #expect(spot.market == .spot && pool.market == nil)
    }

    @Test func enablingSpotIsOneDifference() throws {
        var spec = try Specs.cluster()
        let before = spec
        spec.spec.pools[0].spot = true
        #expect(SpecDiff.differences(old: before, new: spec).map(\.description) == ["spec.pools[nodes].spot: true"])
        #expect(SpecValidation.diagnostics(for: spec).map(\.message) == ["the cloud is local: there are no spot instances"])
    }

    @Test func otherInstanceTypesMustBeUniqueAndNeedACloud() throws {
        var cluster = try Specs.cluster()
        cluster.spec.pools[0].otherInstanceTypes = ["local.large", "local.huge", "local.large"]
        let pool = cluster.spec.pools[0]
        #expect(try JSONDecoder().decode(PoolSpec.self, from: JSONEncoder().encode(pool)) == pool)
        #expect(SpecValidation.diagnostics(for: cluster).map(\.message) == ["the cloud is local: no instance type sells out"])
        cluster.spec.pools[0].spot = true
        let messages: [String] = SpecValidation.diagnostics(for: cluster).map(\.message)
        #expect(messages.contains("unknown instance type 'local.huge'") && messages.contains("the pool has 'local.large' twice"))
    }

    @Test func onDemandFallbackNeedsSpot() throws {
        var cluster = try Specs.cluster()
        cluster.spec.pools[0].onDemandFallback = true
        let pool = cluster.spec.pools[0]
        #expect(try JSONDecoder().decode(PoolSpec.self, from: JSONEncoder().encode(pool)) == pool)
        #expect(SpecValidation.diagnostics(for: cluster).map(\.message) == ["only a spot pool can fall back to on-demand instances"])
    }
}
