import ClusterModel
import Foundation
import PKI
import SimulatedCloud
import StateStore
import TestSupport
import Testing

@testable import Operations

@Suite struct HostPreviewTests {
    private static func host(_ number: Int) -> HostSpec { HostSpec(address: Fixtures.address("192.0.2.\(number)"), zone: "local-a") }

    private static func cluster(workers: [Int] = [11]) -> Cluster {
        var cluster = Fixtures.cluster(workers: workers.count)
        cluster.spec.cloud.provider = .simulatedHosts
        cluster.spec.controlPlane.hosts = [host(1)]
        cluster.spec.pools[0].hosts = workers.map(host)
        cluster.spec.addons = []
        return cluster
    }

    private static let hosts = CreatedCluster(cluster(), provider: .simulatedHosts)

    @Test func kubeconfigIgnoresAddressThatIsOnlyStored() async throws {
        try await Self.hosts.copy { harness in
            let before = try await AdminAccess(harness.context).kubeconfig("demo", ttl: .seconds(3600)).url
            let state = try await harness.state()
            var pending = state.desired
            pending.spec.cloud = CloudSpec(provider: .hosts, hosts: HostsCloudSpec())
            pending.spec.cloud.hosts?.floatingAddress = Fixtures.address("192.0.2.100")
            try await harness.context.locked("demo", "replace") { try await $0.note(.specPending, in: harness.store) }
            try await harness.context.locked("demo", "replace") { [pending] in try await $0.record(.desired(pending)) }
            let stored = try await harness.state().apiURL
            let after = try await AdminAccess(harness.context).kubeconfig("demo", ttl: .seconds(3600)).url
            #expect(stored == "https://192.0.2.100:6443" && after == before)
        }
    }

    @Test func previewRefusesHostThatTheRunWouldRefuse() async throws {
        try await Self.hosts.copy { harness in
            let unfit = Self.host(12).address
            harness.simulator.with { $0.unfitHosts = [unfit] }
            let error = try await expectError(.refused) { _ = try await harness.update(Self.cluster(workers: [11, 12]), yes: false) }
            #expect(error.cause == "192.0.2.12 is not fit")
            _ = try await harness.update(Self.cluster(workers: [11, 13]), yes: false)
        }
    }
}
