import Bootstrap
import ClusterModel
import Engine
import Foundation
import Planning
import SimulatedCloud
import StateStore
import TestSupport
import Testing

@testable import Operations

/// Toggling `aws.pullFromECR` on a running cluster.
@Suite struct ECRTests {
    private static let program: String = ReleaseTable.ecrCredentialProvider.path
    private static let configuration = "/etc/kubernetes/credential-providers.yaml"

    private static func cluster(ecr: Bool?) -> Cluster {
        var cluster = Fixtures.cluster()
        cluster.spec.kubernetesVersion = SupportedVersions.example
        cluster.spec.cloud = CloudSpec(provider: .aws, aws: AWSCloudSpec(region: "eu-central-1"))
        cluster.spec.cloud.aws?.pullFromECR = ecr
        return cluster
    }

    private static let made = CreatedCluster(cluster(ecr: nil), provider: .aws, versions: [SupportedVersions.example])

    private func workerHas(_ path: String, _ harness: Harness) -> Bool {
        harness.simulator.with { $0.machines[Harness.worker]?.files[path] != nil }
    }

    @Test func kubeletIsConfiguredOnlyAfterProviderIsInstalled() async throws {
        try await Self.made.copy(updatesStoreTag: true) { (harness: Harness) async throws -> Void in
            #expect(!workerHas(Self.program, harness))
            let upload = "upload to \(Harness.worker): \(Self.program)"
            harness.simulator.fail { (what: String, _: Bool) -> (any Error)? in
                what == upload ? SlipwayError(.failed, doing: "uploading", cause: "the disk is full") : nil
            }
            _ = try? await harness.update(Self.cluster(ecr: true))
            #expect(!workerHas(Self.program, harness))
            #expect(!workerHas(Self.configuration, harness))

            harness.simulator.fail(nil)
            try await harness.update(Self.cluster(ecr: true))
            #expect(workerHas(Self.program, harness))
            #expect(workerHas(Self.configuration, harness))
            try await expectSettled(harness)

            try await harness.update(Self.cluster(ecr: nil))
            #expect(workerHas(Self.program, harness), "a kubelet with the old flags may still start")
            try await expectSettled(harness)
        }
    }

    /// A mirror that was created without `--ecr`.
    private struct WithoutECR: AssetSource {
        let name = "/mirror"
        let base: SimulatedAssets

        func newestVersion() async throws -> KubernetesVersion { try await base.newestVersion() }
        func has(_ image: ContainerImage) async throws -> Bool { try await base.has(image) }
        func image(_ image: ContainerImage) async throws -> AssetFile { try await base.image(image) }
        func pauseImage(named name: String, for version: KubernetesVersion) async throws -> AssetFile {
            try await base.pauseImage(named: name, for: version)
        }
        func binary(_ binary: NodeBinary) async throws -> AssetFile {
            guard binary.upstream != .ecrCredentialProvider else { throw SlipwayError(.failed, doing: "reading", cause: "no such file") }
            return try await base.binary(binary)
        }
    }

    @Test func mirrorWithoutProviderFailsBeforeAnyChange() async throws {
        try await Self.made.copy(updatesStoreTag: true) { (harness: Harness) async throws -> Void in
            let simulator = harness.simulator
            let source = WithoutECR(base: simulator.assets)
            var context = harness.context
            context.infrastructure = { _ in
                Infrastructure(cloud: simulator, hosts: simulator, assets: { _, _ in source }, connect: { simulator.connect($0) })
            }
            simulator.changes.clear()
            // A step that fails would throw a `RunFailure`.
            let error = try await expectError(.failed) { [context] in
                _ = try await UpdateCluster(context)("demo", spec: Self.cluster(ecr: true), yes: true) { _ in }
            }
            #expect(error.cause == "no such file")
            #expect(simulator.changes.all.isEmpty)
        }
    }

    private func expectSettled(_ harness: Harness) async throws {
        let problems: [String: [String]] = try await harness.validate()
        #expect(problems.isEmpty, "\(problems)")
        let again = try await harness.update()
        #expect(again.plan.isEmpty)
    }
}
