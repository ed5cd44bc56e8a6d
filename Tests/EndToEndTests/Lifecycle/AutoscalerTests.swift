import Foundation
import Glibc
import TestSupport
import TestTiers
import Testing

/// Runs the real cluster-autoscaler through the add-on. Part of `make test-long`, if it is given an archive with the add-on's image.
@Suite(
    "AutoscalerTests", .tier(.long), .serialized, .harness("autoscaler"),
    .needsMachines, .enabled(if: Setup.environment["SLIPWAY_TEST_AUTOSCALER"] != nil, "$SLIPWAY_TEST_AUTOSCALER names no image archive"))
struct AutoscalerTests {
    private static let image = Setup.environment["SLIPWAY_TEST_AUTOSCALER"] ?? ""
    private static let addon = "addons=[{name: autoscaler}]"

    @Test("on hosts, a pending pod gets a spare through a keeper behind a jump host")
    func hostsScale() async throws {
        try await withHarness { harness in
            try await HostsMock.with(harness, hosts: [.cp1, .w1, .w3]) { mock in
                let cluster = HostsCluster(mock: mock)
                let found = try await HostsBaseline(mock)
                try cluster.writeSpec(controlPlane: [.cp1], workers: [.w1, .w3], count: 1, maximum: 2, controlPlaneCount: 1)
                try await cluster.slipway("create", "cluster", cluster.name, "-f", cluster.specFile, "--yes").expect(0)
                try await cluster.slipway("set", "cluster", cluster.name, Self.addon).expect(0)
                try await cluster.slipway("load", "image", cluster.name, Self.image, "--yes").expect(0)
                try await cluster.slipway("update", "cluster", cluster.name, "--yes").expect(0)
                try await harness.withKeeper(store: cluster.store, in: mock) { keeper in
                    try await cluster.kubectl("apply", "-f", "-", input: KeeperTests.twoPodsApart)
                    try await expectLogged("done: grow pool nodes to 2", by: keeper)
                    try await cluster.kubectl("wait", "--for=condition=Ready", "pod/a", "pod/b", "--timeout=200s")
                }
                try await cluster.slipway("delete", "cluster", cluster.name, "--yes").expect(0)
                try await found.expectUnchanged(mock.hosts)
            }
        }
    }

    @Test("on AWS, a pending pod gets a new instance, and validate sees the autoscaler")
    func awsScales() async throws {
        try await withHarness { harness in
            try await AWSMock.with(harness) { mock in
                let (store, name) = (Store(harness: harness, name: "state-autoscaler", mock: mock), AWSCluster.name)
                try await store.slipway(
                    "create", "cluster", name, "--cloud", "aws", "--zones", "us-east-1a", "--access", "10.0.0.0/8", "--node-count", "1",
                    "--assets", harness.mirror, "--yes"
                ).expect(0)
                try await store.slipway("set", "cluster", name, "pools.nodes.max=2", Self.addon).expect(0)
                try await store.slipway("load", "image", name, Self.image, "--yes").expect(0)
                try await store.slipway("update", "cluster", name, "--yes").expect(0)
                try await store.slipway("serve", name, "--yes") { keeper in
                    try await store.kubectl(name, "apply", "-f", "-", input: KeeperTests.twoPodsApart)
                    try await expectLogged("done: grow pool nodes to 2", by: keeper)
                    try await store.kubectl(name, "wait", "--for=condition=Ready", "pod/a", "pod/b", "--timeout=200s")
                    try await store.expectHealthy(name, wait: "3m")
                    keeper.send(SIGTERM)
                }.expect(0)
                try await AWSCluster(store: store, mock: mock).delete()
            }
        }
    }
}
