import ClusterModel
import Foundation
import PKI
import SimulatedCloud
import TestSupport
import Testing

/// Clusters that live through anything in any order. Whatever has happened, an update brings them back, with the remedies that its own
/// messages name, and what people wrote to them is there.
@Suite(.serialized) struct LifeTests {
    private static let acts = 8

    /// `$SLIPWAY_TEST_LIFE=SEED` lives that one again and tells of it, `FIRST-LAST` all of these.
    @Test func whateverHappensAnUpdateBringsTheClusterBack() async throws {
        let wanted = ProcessInfo.processInfo.environment["SLIPWAY_TEST_LIFE"]?.split(separator: "-").compactMap { Int($0) }
        let beginnings = try await [CloudProvider.simulated, .simulatedHosts].concurrentMap { provider in
            [try await Stage.lifelong(1, on: provider), try await Stage.lifelong(3, on: provider)]
        }
        let end = ContinuousClock.now + .seconds(30 * 60)
        // The same ones each day, so that whoever changes something hears of that; at length others each time.
        var seeds = 1...40
        if let first = wanted?.first, let last = wanted?.last, first <= last { seeds = first...last }
        if Length.isLong, wanted == nil {
            let first = Int.random(in: 1000..<1_000_000_000)
            seeds = first...first + 99
        }
        var lived = 0
        repeat {
            let failed = try await concurrently(seeds) { seed in
                try await beginnings[seed % 3 / 2][seed % 2].stage { stage in
                    var life = Life(seed: seed, on: stage)
                    let wrongs = try await life.live(acts: Self.acts)
                    guard !wrongs.isEmpty || wanted?.count == 1 else { return "" }
                    return "life \(seed):\n  \((life.diary + wrongs.map { "WRONG: \($0)" }).joined(separator: "\n  "))"
                }
            }.filter { !$0.isEmpty }
            lived += seeds.count
            let back = seeds.count - failed.count { $0.contains("WRONG: ") }
            print("crash matrix: lives: seeds \(seeds.lowerBound) to \(seeds.upperBound), \(back) came back")
            for text in failed {
                if text.contains("WRONG: ") { Issue.record("\(text)") } else { print(text) }
            }
            seeds = seeds.upperBound + 1...seeds.upperBound + 100
        } while Length.isLong && wanted == nil && ContinuousClock.now < end
        #expect(lived > 0)
    }
}

extension Stage {
    /// What lives begin with.
    static func lifelong(controlPlane: Int, on provider: CloudProvider) -> Cluster {
        var cluster = Scenario.all(controlPlane: controlPlane)[0].wanted
        cluster.spec.cloud.provider = provider
        cluster.spec.kubernetesVersion = KubernetesVersion(major: 1, minor: 35, patch: 6)
        cluster.spec.access.sshPublicKeys = [Command.key.authorizedKey(comment: "ann@example.com")]
        return cluster
    }

    fileprivate static func lifelong(_ controlPlane: Int, on provider: CloudProvider) async throws -> Beginning {
        let cluster = lifelong(controlPlane: controlPlane, on: provider)
        return try await beginning(of: Scenario(description: "a life", before: cluster, wanted: cluster, wish: .delete))
    }
}
