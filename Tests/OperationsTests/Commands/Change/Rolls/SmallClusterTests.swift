import Addons
import Bootstrap
import ClusterModel
import Planning
import SimulatedCloud
import TestSupport
import Testing

@testable import Operations

/// Clusters whose control plane runs the workloads.
@Suite struct SmallClusterTests {
    private static func cluster(taints: [Taint]?) -> Cluster {
        var cluster = Fixtures.cluster()
        cluster.spec.pools = []
        cluster.spec.controlPlane.count = 3
        cluster.spec.controlPlane.taints = taints
        return cluster
    }

    private static let made = CreatedCluster(cluster(taints: []))

    private func taints(_ harness: Harness) -> Set<[Taint]> {
        Set(harness.simulator.with { $0.networks.values.flatMap(\.nodes) }.map(\.taints))
    }

    @Test func taintsFollowTheSpecInBothDirections() async throws {
        try await Self.made.copy(updatesStoreTag: true) { harness in
            #expect(taints(harness) == [[]])
            try await harness.update(Self.cluster(taints: nil))
            #expect(taints(harness).allSatisfy { $0.count == 1 && $0[0].isStandardForControlPlane })
            try await harness.update(Self.cluster(taints: []))
            #expect(taints(harness) == [[]])
            #expect(try await harness.validate() == [:])
        }
    }

    @Test(arguments: UpdateStrategy.allCases) func rollWaitsForEvictedPods(strategy: UpdateStrategy) async throws {
        try await Self.made.copy(updatesStoreTag: true) { harness in
            var cluster = Self.cluster(taints: [])
            cluster.spec.controlPlane.update = ControlPlaneUpdateSpec(strategy: strategy)
            let plan = try await RollCluster(harness.context)("demo", spec: cluster, options: .init(selection: .all), yes: true) { _ in }
                .plan
            let drains = plan.steps.compactMap { step -> DrainOptions? in
                if case .cluster(.drainNode(let options)) = step.action { options } else { nil }
            }
            #expect(drains.count == 3 && drains.allSatisfy { $0.awaitsPods == true || $0.awaitsPodsOnReturn == true })
            #expect(try await harness.validate() == [:])
        }
    }

    @Test func awsOpensTheControlPlaneToPodsOnlyIfItRunsWorkloads() throws {
        for (taints, isOpen) in [
            (nil, false), ([], true), ([Taint(key: "node-role.kubernetes.io/control-plane", effect: .noSchedule)], false),
        ]
            as [([Taint]?, Bool)]
        {
            var spec = Self.cluster(taints: taints).spec
            spec.cloud = CloudSpec(provider: .aws, aws: AWSCloudSpec(region: "us-east-1"))
            spec.controlPlane.zones = ["us-east-1a"]
            #expect(try DesiredAWSNetwork(spec).parts.keys.contains("rule control-plane: all from nodes") == isOpen)
        }
    }

    @Test func addonsRunOnTheControlPlane() throws {
        var cluster = Self.cluster(taints: [Taint(key: "example.com/own", value: "yes", effect: .noSchedule)])
        cluster.spec.addons = [AddonSpec(name: AddonSpec.dns)]
        let dns = try #require(Addon.named(AddonSpec.dns, on: .local))
        let objects = try dns.objects(AddonInput(cluster, for: nil))
        let tolerations = objects.flatMap { $0["spec"]?["template"]?["spec"]?["tolerations"]?.elements ?? [] }
        #expect(tolerations.contains { $0["key"]?.text == "example.com/own" })
        #expect(objects.contains { $0["kind"]?.text == "PodDisruptionBudget" })
        cluster.spec.pools = Fixtures.cluster().spec.pools
        #expect(!cluster.spec.addonImages(on: .controlPlane).isEmpty)
    }
}
