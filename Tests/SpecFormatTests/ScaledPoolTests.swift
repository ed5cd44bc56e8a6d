import ClusterModel
import Foundation
import SpecFormat
import Testing

@Suite struct ScaledPoolTests {
    private func set(_ assignments: [String], in cluster: Cluster) throws -> Cluster {
        try SpecDecoder.decode(try SpecEdit.apply(assignments, to: cluster), file: "demo.yaml").get().cluster
    }

    @Test func minReplacesCount() throws {
        let first = try set(["pools.nodes.count=2", "pools.nodes.max=5"], in: try Specs.cluster())
        #expect(first.spec.pools[0].minimum == 2)
        let pool = try set(["pools.nodes.min=3"], in: first).spec.pools[0]
        #expect(pool.count == 3 && pool.maximum == 5)
        #expect(try JSONDecoder().decode(PoolSpec.self, from: JSONEncoder().encode(pool)) == pool)
    }

    @Test func invalidLimitsAreRejected() throws {
        let cases: [(count: Int, min: Int?, max: Int?, words: String)] = [
            (1, 1, nil, "does not scale"), (2, 1, 5, "min instead of count"), (3, 3, 2, "max is 2"), (0, 0, 2, "add-ons need a worker"),
            (1, 1, 300, "while rolling"), (1, 1, Int.max, "more machines than"),
        ]
        for limits in cases {
            var cluster = try Specs.cluster()
            cluster.spec.pools[0].count = limits.count
            cluster.spec.pools[0].minimum = limits.min
            cluster.spec.pools[0].maximum = limits.max
            let messages: [String] = SpecValidation.diagnostics(for: cluster).map(\.message)
            #expect(messages.contains { $0.contains(limits.words) }, "\(limits): \(messages)")
        }
    }
}
