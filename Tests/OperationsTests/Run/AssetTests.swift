import ClusterModel
import Engine
import Foundation
import SimulatedCloud
import StateStore
import TestSupport
import TestTiers
import Testing

@testable import Operations

/// Creation doesn't start if the cluster's binaries are unavailable.
@Suite struct AssetTests {
    /// An asset source that throws `error` for one binary and serves all other files.
    private struct MissingBinarySource: AssetSource {
        let name = "/mirror"
        let good: any AssetSource
        let bad: KubernetesBinary
        let error: SlipwayError

        func newestVersion() async throws -> KubernetesVersion { try await good.newestVersion() }
        func pauseImage(named name: String, for version: KubernetesVersion) async throws -> AssetFile {
            try await good.pauseImage(named: name, for: version)
        }
        func has(_ image: ContainerImage) async throws -> Bool { try await good.has(image) }
        func image(_ image: ContainerImage) async throws -> AssetFile { try await good.image(image) }
        func binary(_ binary: NodeBinary) async throws -> AssetFile {
            if binary.name == bad.rawValue { throw error }
            return try await good.binary(binary)
        }
    }

    private func context(_ harness: Harness, missing: KubernetesBinary, _ code: SlipwayError.Code) -> OperationContext {
        var context = harness.context
        let error = SlipwayError(code, doing: "getting \(missing.rawValue)", cause: "the file is missing or damaged")
        context.infrastructure = { [simulator = harness.simulator] _ in
            Infrastructure(
                cloud: simulator, hosts: simulator,
                assets: { _, _ in MissingBinarySource(good: simulator.assets, bad: missing, error: error) },
                connect: { simulator.connect($0) })
        }
        return context
    }

    /// `.unreachable` stands for a missing file, `.failed` for a checksum mismatch.
    @Test(.tier(.sampled), arguments: KubernetesBinary.allCases, [SlipwayError.Code.unreachable, .failed])
    func unavailableBinaryBlocksCreate(_ binary: KubernetesBinary, _ code: SlipwayError.Code) async throws {
        try await Harness.with { harness in
            let context = context(harness, missing: binary, code)
            let error = try await expectError(code) { _ = try await CreateCluster(context)(Fixtures.cluster(), yes: true) { _ in } }
            #expect(error.doing.contains(binary.rawValue))
            #expect(harness.simulator.isEmpty && harness.simulator.changes.all.isEmpty)
            #expect(try await harness.store.readSecrets("demo") == nil)
            try await harness.expectUnlocked()
            // Every case leaves the same state behind.
            guard TestDepth.isLong || binary == KubernetesBinary.allCases.last else { return }
            _ = try await harness.create()
            #expect(try await harness.validate() == [:], "the same create succeeds once the binaries are available")
        }
    }

    /// An asset source that has no images.
    private struct BareSource: AssetSource {
        let name = "/mirror"
        let good: any AssetSource

        func newestVersion() async throws -> KubernetesVersion { try await good.newestVersion() }
        func pauseImage(named name: String, for version: KubernetesVersion) async throws -> AssetFile {
            try await good.pauseImage(named: name, for: version)
        }
        func has(_ image: ContainerImage) async throws -> Bool { false }
        func image(_ image: ContainerImage) async throws -> AssetFile {
            throw SlipwayError(.unreachable, doing: "getting an image", cause: "the mirror lacks the image")
        }
        func binary(_ binary: NodeBinary) async throws -> AssetFile { try await good.binary(binary) }
    }

    @Test func previewOfANewAddonObjectsToItsMissingImage() async throws {
        try await Harness.with(simulator: Simulator(isIsolated: true)) { harness in
            _ = try await harness.create()
            var spec = try await harness.state().desired
            spec.spec.addons = [AddonSpec(name: "dns")]
            spec.spec.assets.source = "/mirror"
            var context = harness.context
            context.infrastructure = { [simulator = harness.simulator] _ in
                Infrastructure(
                    cloud: simulator, hosts: simulator, assets: { _, _ in BareSource(good: simulator.assets) },
                    connect: { simulator.connect($0) })
            }

            let preview = try await UpdateCluster(context)("demo", spec: spec, yes: false) { _ in }
            let error = try await expectError(.unreachable) { _ = try await UpdateCluster(context)("demo", spec: spec, yes: true) { _ in } }
            #expect(preview.plan.hasWork && preview.objection?.cause == error.cause)
            let withImages = try await UpdateCluster(harness.context)("demo", spec: spec, yes: false) { _ in }
            #expect(withImages.objection == nil)
        }
    }

    /// An asset source whose downloads never finish.
    private struct HangingSource: AssetSource {
        let name = "/mirror"
        let begun: @Sendable () -> Void

        private func wait<Value>() async throws -> Value {
            begun()
            while true { try await Task.sleep(for: .seconds(3600)) }
        }

        func newestVersion() async throws -> KubernetesVersion { try await wait() }
        func pauseImage(named name: String, for version: KubernetesVersion) async throws -> AssetFile { try await wait() }
        func has(_ image: ContainerImage) async throws -> Bool { false }
        func image(_ image: ContainerImage) async throws -> AssetFile { try await wait() }
        func binary(_ binary: NodeBinary) async throws -> AssetFile { try await wait() }
    }

    @Test(.timeLimit(.minutes(30))) func interruptCancelsDownload() async throws {
        try await Harness.with { harness in
            var context = harness.context
            context.infrastructure = { [simulator = harness.simulator, interrupt = harness.interrupt] _ in
                Infrastructure(
                    cloud: simulator, hosts: simulator, assets: { _, _ in HangingSource { interrupt.request() } },
                    connect: { simulator.connect($0) })
            }
            await #expect(throws: CancellationError.self) { _ = try await CreateCluster(context)(Fixtures.cluster(), yes: true) { _ in } }
            #expect(harness.simulator.isEmpty && harness.simulator.changes.all.isEmpty)
            try await harness.expectUnlocked()
        }
    }

    @Test func updateWithoutNewMachinesNeedsNoBinaries() async throws {
        try await Harness.withCluster { harness in
            let context = context(harness, missing: .kubelet, .unreachable)
            harness.simulator.machine(Harness.worker) { $0.services[.proxy] = .inactive }
            _ = try await UpdateCluster(context)("demo", yes: true) { _ in }
            #expect(try await harness.validate() == [:])
        }
    }

    @Test func previewWarnsAboutUploadsFromThisHost() async throws {
        func uploads(_ provider: CloudProvider, _ source: String) async throws -> [String] {
            try await Harness.with(simulator: Simulator(provider: provider, isIsolated: true)) { harness in
                var cluster = Fixtures.cluster()
                if provider == .aws { cluster.spec.cloud = CloudSpec(provider: .aws, aws: AWSCloudSpec(region: "eu-central-1")) }
                cluster.spec.assets.source = source
                return try await harness.create(cluster, yes: false).plan.warnings.map(\.text).filter {
                    $0.contains("MB will be uploaded from this host")
                }
            }
        }
        #expect(try await uploads(.aws, "/mirror").count == 1)
        #expect(try await uploads(.aws, "https://mirror.example.com").isEmpty, "machines fetch it themselves")
        #expect(try await uploads(.local, "/mirror").isEmpty, "machines are on this host")
    }

    // MARK: Unreachable upstreams

    /// Returns the release and source chosen for a spec that names neither, when the upstreams are unreachable and these mirrors exist.
    private func chosen(_ mirrors: [String]) async throws -> (release: KubernetesVersion?, source: String) {
        let known = Dictionary(
            uniqueKeysWithValues: mirrors.compactMap { text in KubernetesVersion(text).map { ($0, "/mirrors/\(text)") } })
        return try await Harness.with(simulator: Simulator(isIsolated: true, versions: Array(known.keys))) { harness in
            var context = harness.context
            context.infrastructure = { [simulator = harness.simulator] _ in
                Infrastructure(
                    cloud: simulator, hosts: simulator,
                    assets: { name, _ in name == AssetsSpec.official ? SimulatedAssets(versions: []) : simulator.assets },
                    connect: { simulator.connect($0) }, mirrors: { known })
            }
            var cluster = Fixtures.cluster()
            cluster.spec.kubernetesVersion = nil
            cluster.spec.assets = AssetsSpec()
            _ = try await CreateCluster(context)(cluster, yes: true) { _ in }
            let spec = try await harness.state().desired.spec
            #expect(harness.events.all.contains { $0.message.contains(spec.assets.source) }, "the mirror is named")
            _ = try await CreateCluster(context)(cluster, yes: false) { _ in }
            #expect(try await harness.state().desired.spec == spec, "repeating the create keeps the spec")
            return (spec.kubernetesVersion, spec.assets.source)
        }
    }

    @Test func mirrorOfNewestReleaseReplacesUpstreams() async throws {
        let newest = "\(SupportedVersions.example)"
        let chosen = try await chosen(["1.20.2", newest])
        #expect(chosen.release == SupportedVersions.example && chosen.source == "/mirrors/\(newest)")
    }

    @Test func mirrorOfOlderReleaseMustBeRequested() async throws {
        let error = try await expectError(.unreachable) { _ = try await chosen(["1.20.2"]) }
        // A whole command would lack the user's other flags, and so describe another cluster.
        #expect(error.hint?.hasSuffix("run the same command with --assets /mirrors/1.20.2") == true)
        #expect(try await expectError(.unreachable) { _ = try await chosen([]) }.hint?.contains("--assets") != true)
    }
}
