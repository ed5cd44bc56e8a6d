import ClusterModel
import Engine
import Foundation
import SimulatedCloud
import StateStore
import TestSupport
import Testing

@testable import Operations

/// Unsupported changes are refused before anything is modified or stored.
@Suite struct RefusalTests {
    private struct Change: Sendable, CustomTestStringConvertible {
        var testDescription: String
        /// Text that the error's cause must contain.
        var cause: String
        var make: @Sendable (inout ClusterSpec) -> Void
    }

    private static let changes: [Change] = [
        Change(testDescription: "pod range", cause: "spec.network.podCIDR") {
            $0.network.podCIDR = Fixtures.cidr("10.8.0.0/16")
        },
        Change(testDescription: "service range", cause: "spec.network.serviceCIDR") {
            $0.network.serviceCIDR = Fixtures.cidr("10.9.0.0/16")
        },
        Change(testDescription: "machines' range", cause: "spec.cloud.local.cidr") {
            $0.cloud.local = LocalCloudSpec(cidr: Fixtures.cidr("100.96.99.0/24"))
        },
        Change(testDescription: "version", cause: "spec.kubernetesVersion") {
            $0.kubernetesVersion = KubernetesVersion(major: 1, minor: 36, patch: 3)
        },
    ]

    @Test(arguments: changes) private func unsupportedChangeIsRefused(_ change: Change) async throws {
        try await Harness.withCluster { harness in
            var spec = Fixtures.cluster()
            change.make(&spec.spec)
            harness.simulator.changes.clear()
            for yes in [false, true] {
                let error = try await expectError(.refused) { _ = try await harness.update(spec, yes: yes) }
                #expect(error.cause.contains(change.cause) && error.hint != nil, "\(error)")
            }
            let error = try await expectError(.refused) { _ = try await ReplaceSpec(harness.context)(spec) }
            #expect(error.cause.contains(change.cause))
            #expect(try await harness.state().desired == Fixtures.cluster())
            #expect(harness.simulator.changes.all.isEmpty)
            try await harness.expectUnlocked()
        }
    }

    @Test func anyChangeIsAllowedBeforeCreation() async throws {
        for change in RefusalTests.changes {
            try await Harness.with { harness in
                _ = try await harness.create(yes: false)
                var spec = Fixtures.cluster()
                change.make(&spec.spec)
                #expect(try await !ReplaceSpec(harness.context)(spec).isEmpty, "\(change.testDescription)")
                #expect(try await harness.state().desired == spec)
            }
        }
    }

    /// New secrets would lock Slipway out of every machine and make the existing etcd data unreadable.
    @Test func lostSecretsAreNotRegenerated() async throws {
        try await Harness.withCluster { harness in
            try FileManager.default.removeItem(atPath: "\(harness.store.root)/demo/secrets.enc")
            harness.simulator.changes.clear()
            let error = try await expectError(.refused) { _ = try await harness.update() }
            #expect(error.cause.contains("secrets are missing"))
            #expect(harness.simulator.changes.all.isEmpty)
            _ = try await harness.delete()
            #expect(harness.simulator.isEmpty, "it can still be deleted")
        }
    }

    @Test func lostKeyIsNotRegenerated() async throws {
        try await Harness.withCluster { harness in
            try FileManager.default.removeItem(atPath: "\(harness.folder)/key")
            let error = try await expectError(.notFound) { _ = try await harness.update() }
            #expect(error.cause.contains("\(harness.folder)/key"))
            #expect(!FileManager.default.fileExists(atPath: "\(harness.folder)/key"))
            _ = try await harness.delete()
            #expect(harness.simulator.isEmpty, "it can still be deleted")
        }
    }
}
