import ClusterModel
import Crypto
import Foundation
import HostFiles
import Planning
import SimulatedCloud
import StateStore
import TestSupport
import Testing

@testable import Operations

/// Loading images into a cluster without a registry.
@Suite struct LoadImagesTests {
    private func archive(_ text: String, _ names: String..., in harness: Harness) throws -> (file: AssetFile, images: [ContainerImage]) {
        let bytes = Data(text.utf8)
        let path = "\(harness.folder)/\(UUID().uuidString).tar"
        try bytes.write(to: URL(filePath: path))
        let digest = SHA256.hash(data: bytes).hexadecimal
        return (AssetFile(path: path, sha256: digest, size: bytes.count), names.compactMap { ContainerImage($0) })
    }

    private func load(
        _ archives: [(file: AssetFile, images: [ContainerImage])], _ harness: Harness, yes: Bool = true
    ) async throws -> OperationResult {
        try await LoadImages(harness.context)("demo", archives, yes: yes) { _ in }
    }

    @Test func loadedImagesAreStoredAndListedInSpec() async throws {
        try await Harness.withCluster { harness in
            let web = try archive(String(repeating: "web", count: 4_000_000), "web:1", "web:latest", in: harness)
            let preview = try await load([web], harness, yes: false)
            #expect(preview.plan.steps.contains { $0.address == Address(.addon, "images") })
            #expect(try await harness.store.images.list("demo").isEmpty)
            #expect(try await harness.state().desired.spec.images == nil)

            _ = try await load([web], harness)
            #expect(
                try await harness.state().desired.spec.images?.map(\.name) == ["docker.io/library/web:1", "docker.io/library/web:latest"])
            #expect(try await harness.store.images.list("demo").count == 3, "two parts and the end marker")
            let (file, size) = try #require(try await ImageStore("demo", in: harness.store).open(web.file.sha256))
            #expect(size == 12_000_000 && FileManager.default.contents(atPath: file.path)?.count == size)
            #expect(try await load([web], harness).plan.isEmpty, "it is already loaded")
            #expect(try await harness.update().plan.isEmpty)
            #expect(try await harness.validate() == [:])
            // A user's spec file that omits images keeps them.
            #expect(try await harness.update(Fixtures.cluster()).plan.isEmpty)

            // A new build under the same name.
            let newer = try archive("newer", "web:1", "web:latest", in: harness)
            #expect(try await !load([newer], harness).plan.isEmpty)
            #expect(try await harness.store.images.list("demo").allSatisfy { $0.contains(newer.file.sha256) }, "the old archive is deleted")
            try await harness.delete()
            #expect(try await harness.store.images.list("demo").isEmpty)
            #expect(!FileManager.default.fileExists(atPath: "\(harness.folder)/state/.images/demo"), "the folder is deleted too")
        }
    }

    @Test func newImageIsNotLookedForInTheAssetSource() async throws {
        try await Harness.withCluster { harness in
            let assets = FakeAssets(versions: [Fixtures.version])
            var context = harness.context
            context.infrastructure = { [base = context.infrastructure] place in
                var infrastructure = try base(place)
                infrastructure.assets = { _, _ in assets }
                return infrastructure
            }
            _ = try await LoadImages(context)("demo", [try archive("web", "web:1", in: harness)], yes: true) { _ in }
            #expect(machinesWithImage(harness) > 0)
            #expect(!assets.log.all.contains("assets.image docker.io/library/web:1"))
        }
    }

    private func machinesWithImage(_ harness: Harness) -> Int {
        harness.simulator.with { $0.machines.values.count { $0.images?.contains("docker.io/library/web:1") == true } }
    }

    @Test func controlPlaneGetsImagesOnceItsTaintIsRemoved() async throws {
        try await Harness.withCluster { harness in
            _ = try await load([try archive("web", "web:1", in: harness)], harness)
            let all = harness.simulator.with { $0.machines.count }
            #expect(machinesWithImage(harness) == all - 1)
            var cluster = try await harness.state().desired
            cluster.spec.controlPlane.taints = []
            try await harness.update(cluster)
            #expect(machinesWithImage(harness) == all)
        }
    }

    @Test func restoredClusterKeepsImagesThatStoreStillHas() async throws {
        try await Harness.withCluster { harness in
            // This harness's random sequence starts over, so skip past the first cluster's uid.
            while harness.clock.context.randomHex(8) != (try await harness.uid) {}
            _ = try await load([try archive("web", "web:1", in: harness)], harness)
            _ = try await BackupCluster(harness.context)("demo")
            _ = try await RestoreCluster(harness.context)("copy", from: "demo", yes: true) { _ in }
            #expect(try await harness.validate("copy") == [:])
            #expect(try await harness.store.readState("copy")?.desired.spec.images?.count == 1)
            // The images outlive the cluster along with its backup, unless they are removed explicitly.
            for count in [1, 0] {
                try await harness.delete()
                if count == 0 { try await ImageStore("demo", in: harness.store).removeAll() }
                _ = try await RestoreCluster(harness.context)("demo", yes: true) { _ in }
                #expect(try await harness.state().desired.spec.images?.count == count)
            }
            #expect(harness.events.all.contains { $0.message.contains("no longer has the image docker.io/library/web:1") })
            #expect(try await harness.validate() == [:])
        }
    }

    @Test func imagesMoveWithState() async throws {
        try await Harness.withCluster { harness in
            let web = try archive("web", "web:1", in: harness)
            _ = try await load([web], harness)
            let other = harness.other(store: "other")
            _ = try await MoveState(harness.context, to: other.store)("demo")
            #expect(try await harness.store.images.list("demo").isEmpty)
            #expect(try await ImageStore("demo", in: other.store).open(web.file.sha256) != nil)
        }
    }

    @Test func lostArchiveDoesNotBlockExistingMachines() async throws {
        try await Harness.withCluster { harness in
            _ = try await load([try archive("web", "web:1", in: harness)], harness)
            try await ImageStore("demo", in: harness.store).removeAll()
            _ = try await load([try archive("db", "db:1", in: harness)], harness)
            let warnings = try await ValidateCluster(harness.context)("demo").warnings.filter { $0.name == .lostImage }
            #expect(warnings.map { $0.cause.contains("web:1") && !$0.cause.contains("db:1") } == [true])
        }
    }

    @Test func loadingALostArchiveAgainIsReported() async throws {
        try await Harness.withCluster { harness in
            let web = try archive("web", "web:1", in: harness)
            let images = ImageStore("demo", in: harness.store)
            _ = try await load([web], harness)
            try await images.removeAll()
            _ = try await load([web], harness, yes: false)
            #expect(try await !images.isIntact(web.file.sha256))
            _ = try await load([web], harness)
            #expect(try await images.isIntact(web.file.sha256))
            _ = try await load([web], harness)

            let loss = "the archive of docker.io/library/web:1 was missing or damaged; "
            let reports = harness.events.all.map(\.message).filter { $0.hasPrefix(loss) }
            #expect(reports == [loss + "--yes stores it again", loss + "it is stored again"])
        }
    }

    /// A lost or altered part is detected before any machine is created.
    @Test func damagedArchiveIsReported() async throws {
        try await Harness.withCluster { harness in
            _ = try await load([try archive("web", "web:1", in: harness)], harness)
            let part = try #require(try await harness.store.images.list("demo").first)
            try await harness.store.images.write(part, Array("other".utf8))
            var more = try await harness.state().desired
            more.spec.pools[0].count += 1
            let error = try await expectError(.notFound) { _ = try await harness.update(more) }
            #expect(error.cause.contains("does not have its archive") && error.hint?.contains("slipway load image demo") == true)
            #expect(try await harness.state().machines.count == 2)
            // Following the hint fixes the error.
            _ = try await load([try archive("web", "web:1", in: harness)], harness)
            _ = try await harness.update(more)
            #expect(try await harness.validate() == [:])
        }
    }

    /// An older spec file names an archive that has since been replaced.
    @Test func specWithMissingArchiveIsNotStored() async throws {
        try await Harness.withCluster { harness in
            _ = try await load([try archive("web", "web:1", in: harness)], harness)
            let old = try await harness.state().desired
            _ = try await load([try archive("newer", "web:1", in: harness)], harness)
            let stored = try await harness.state().desired
            for yes in [false, true] {
                let error = try await expectError(.notFound) { _ = try await harness.update(old, yes: yes) }
                #expect(error.cause.contains("has no archive of docker.io/library/web:1") && error.hint?.contains("keeps those") == true)
            }
            try await expectError(.notFound) { _ = try await ReplaceSpec(harness.context)(old) }
            #expect(try await harness.state().desired == stored)
            // Following the hint fixes the error.
            var without = old
            without.spec.images = nil
            #expect(try await harness.update(without).plan.isEmpty)
            #expect(try await harness.state().desired == stored)
        }
    }

    /// A kill leaves parts without an end marker, and temporary files.
    @Test func loadAfterKillStoresCompleteArchive() async throws {
        try await Harness.withCluster { harness in
            let web = try archive("web", "web:1", in: harness)
            let folder = "\(harness.store.images.location)/demo"
            for name in [web.file.sha256, "another"] {
                try FileManager.default.createDirectory(atPath: "\(folder)/\(name)", withIntermediateDirectories: true)
                for part in ["0000.part.27722db7.tmp", "0001.part.1.tmp"] {
                    try Data("w".utf8).write(to: URL(filePath: "\(folder)/\(name)/\(part)"))
                }
            }
            #expect(try await harness.store.images.list("demo").isEmpty)
            _ = try await load([web], harness)
            #expect(try await ImageStore("demo", in: harness.store).open(web.file.sha256) != nil)
            #expect(try FileManager.default.subpathsOfDirectory(atPath: folder).count == 3, "a folder, the part and the end marker")
            _ = try await harness.update(Fixtures.cluster(workers: 2))
            #expect(try await harness.validate() == [:])
        }
    }

    @Test func archiveChangedWhileReadingIsRejected() async throws {
        try await Harness.withCluster { harness in
            var web = try archive("web", "web:1", in: harness)
            _ = try await load([web], harness)
            let stored = try await harness.state().desired
            web.file.sha256 = SHA256.hash(data: Data("as it was when its digest was made".utf8)).hexadecimal
            let error = try await expectError(.failed) { _ = try await load([web], harness) }
            #expect(error.cause.contains("changed while it was read"))
            #expect(try await harness.state().desired == stored)
            #expect(try await harness.update().plan.isEmpty)
        }
    }
}
