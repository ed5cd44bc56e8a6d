import ClusterModel
import SimulatedCloud
import StateStore
import TestSupport
import Testing

@testable import Operations

@Suite struct PreviewedCreateTests {
    /// A later update builds what the preview stores.
    @Test func unreachableAssetSourceDropsNoAddOn() async throws {
        try await Harness.with(simulator: Simulator()) { harness in
            let context = OperationContext(
                run: harness.clock.context, store: harness.store,
                infrastructure: { [simulator = harness.simulator] _ in
                    Infrastructure(
                        cloud: simulator, hosts: simulator, assets: { _, _ in UnreachableSource() }, connect: { simulator.connect($0) })
                })
            _ = try await CreateCluster(context)(Fixtures.cluster(), yes: false) { _ in }
            #expect(try await harness.update().plan.targets(of: .applyAddon).contains(AddonSpec.dns))
        }
    }

    @Test func previewSaysThatItCouldNotAskTheMirror() async throws {
        try await Harness.with(simulator: Simulator()) { harness in
            var context = harness.context
            context.infrastructure = { [simulator = harness.simulator] _ in
                Infrastructure(
                    cloud: simulator, hosts: simulator, assets: { _, _ in UnreachableSource() }, connect: { simulator.connect($0) })
            }
            var cluster = Fixtures.cluster()
            cluster.spec.assets.source = "https://mirror.example.com"
            let notes = try await CreateCluster(context)(cluster, yes: false) { _ in }.plan.notes?.map(\.text) ?? []
            #expect(notes.contains { $0.contains("couldn't be looked up in the mirror") }, "\(notes)")
        }
    }
}

private struct UnreachableSource: AssetSource {
    let name = "unreachable"
    private let error = SlipwayError(.unreachable, doing: "asking the asset source", cause: "no answer")

    func newestVersion() async throws -> KubernetesVersion { throw error }
    func newestVersion(ofMinor minor: Int) async throws -> KubernetesVersion? { throw error }
    func versions(for release: KubernetesVersion) async throws -> MirrorVersions? { nil }
    func binary(_ binary: NodeBinary) async throws -> AssetFile { throw error }
    func pauseImage(named name: String, for version: KubernetesVersion) async throws -> AssetFile { throw error }
    func has(_ image: ContainerImage) async throws -> Bool { throw error }
    func image(_ image: ContainerImage) async throws -> AssetFile { throw error }
}
