import ClusterModel
import Foundation
import PKI
import SimulatedCloud
import StateStore
import TestSupport
import Testing

@testable import Operations

@Suite struct AccessTests {
    @Test func kubeconfigIsShortLivedAndBelongsToCluster() async throws {
        try await Harness.withCluster { harness in
            let entry = try await AdminAccess(harness.context).kubeconfig("demo", ttl: .seconds(3600))
            #expect(entry.identity == (try await harness.state().identity))
            #expect(entry.url == "https://100.96.8.2:6443")
            guard case .certificate(let certificate, _) = entry.login else {
                Issue.record("there is no certificate")
                return
            }
            let end = try CertificateDates.notAfter(pem: certificate)
            #expect(abs(end.timeIntervalSince(harness.clock.now) - 3600) < 2)
        }
    }

    @Test func kubeconfigFailsBeforeClusterIsCreated() async throws {
        try await Harness.with { harness in
            try await expectError(.notFound) { _ = try await AdminAccess(harness.context).kubeconfig("demo", ttl: .seconds(3600)) }
            _ = try await harness.create(yes: false)
            let error = try await expectError(.failed) {
                _ = try await AdminAccess(harness.context).kubeconfig("demo", ttl: .seconds(3600))
            }
            #expect(error.hint?.contains("slipway update cluster demo --yes") == true)
        }
    }

    @Test func loginUsesPinnedHostKey() async throws {
        try await Harness.withCluster { harness in
            let way = try await AdminAccess(harness.context).login("demo", machine: Harness.worker)
            let login = try #require(way.last)
            #expect(way.count == 1)
            let record = harness.simulator.with { $0.machines[Harness.worker]?.record }
            #expect(login.endpoint.address == record?.address && login.endpoint.hostKeyFingerprint == record?.tags[Tag.hostKey])
            #expect(login.line?.hasPrefix("\(login.endpoint.address) ssh-ed25519 ") == true)
            try await expectError(.notFound) { _ = try await AdminAccess(harness.context).login("demo", machine: "stranger") }
        }
    }

    @Test func secretsOfAnotherClusterAreRefused() async throws {
        try await Harness.withCluster { harness in
            let session = try await harness.store.lock(
                "demo", as: .current(operation: "test", version: "0"), timeout: .zero, waiting: { _ in })
            try await session.saveSecrets(try ClusterSecrets.generate(clusterName: "demo", now: harness.clock.now).encoded())
            await session.release()
            let error = try await expectError(.refused) {
                _ = try await AdminAccess(harness.context).login("demo", machine: Harness.worker)
            }
            #expect(error.cause.contains("host key"))
        }
    }

    @Test func inspectShowsStateAndCloud() async throws {
        try await Harness.withCluster { harness in
            let inspect = Inspect(harness.context)
            let cluster = try await inspect.cluster("demo")
            #expect(cluster.phase == "created" && cluster.controlPlane == 1 && cluster.workers == 1)
            #expect(try await inspect.clusters() == [cluster])
            #expect(try await inspect.spec("demo") == Fixtures.cluster())
            #expect(try await inspect.pools("demo").map(\.name) == ["control-plane", "nodes"])
            #expect(try await inspect.machines("demo").map(\.status) == ["running", "running"])
            #expect(try await inspect.runs("demo").count == 1)
        }
    }

    @Test func phaseReflectsRecordedProgress() async throws {
        try await Harness.with { harness in
            _ = try await harness.create(yes: false)
            #expect(try await Inspect(harness.context).cluster("demo").phase == "planned")
            harness.simulator.fail { what, _ in what.contains("deliver and") ? SlipwayError(.failed, doing: "forming", cause: "no") : nil }
            _ = try? await harness.create()
            #expect(try await Inspect(harness.context).cluster("demo").phase == "forming")
            let machines = try await Inspect(harness.context).machines("demo")
            #expect(machines.map(\.status) == ["running", "running"])
            harness.simulator.fail { what, _ in
                what.hasPrefix("deleteNetwork") ? SlipwayError(.failed, doing: "deleting", cause: "no") : nil
            }
            _ = try? await harness.delete()
            #expect(try await Inspect(harness.context).cluster("demo").phase == "deleting")
        }
    }
}
