import ClusterModel
import Crypto
import Foundation
import SimulatedCloud
import StateStore
import Synchronization
import TestSupport
import Testing

@testable import Operations

/// Loading a new build every day must not fill the machines' disks.
@Suite struct ReplacedImagesTests {
    /// Loads an image and returns the plan's warnings.
    private func load(_ name: String, replacing: Bool = false, _ harness: Harness) async throws -> [String] {
        let bytes = Data(name.utf8)
        let path = "\(harness.folder)/\(UUID().uuidString).tar"
        try bytes.write(to: URL(filePath: path))
        let file = AssetFile(path: path, sha256: SHA256.hash(data: bytes).hexadecimal, size: bytes.count)
        let warnings = Mutex<[String]>([])
        _ = try await LoadImages(harness.context)("demo", [(file, [#require(ContainerImage(name))])], replacing: replacing, yes: true) {
            plan in
            warnings.withLock { $0 = plan.warnings.map(\.text) }
        }
        return warnings.withLock { $0 }
    }

    @Test func replaceRemovesOtherTags() async throws {
        try await Harness.withCluster { harness in
            #expect(try await load("web:1", harness) == [])
            #expect(try await load("website:1", harness) == [])
            let warnings = try await load("web:2", harness)
            #expect(warnings == ["machines keep docker.io/library/web:1, too; --replace drops other tags"])
            harness.simulator.network(try await harness.uid) { network in
                for (name, image) in [("blog", "website:1"), ("shop", "web:2")] {
                    network.objects["Deployment/default/\(name)"] = [
                        "kind": "Deployment", "metadata": ["name": .string(name), "namespace": "default"],
                        "spec": ["template": ["spec": ["containers": [["image": .string(image)]]]]],
                    ]
                }
            }
            let dropped = try await load("web:3", replacing: true, harness)
            let tags = "dropping docker.io/library/web:1, docker.io/library/web:2 from current and new machines"
            #expect(dropped == ["\(tags); pods and rollbacks that use a dropped tag may fail; still used by Deployment default/shop"])
            #expect(try await load("website:1", replacing: true, harness) == [])
            let images = try await harness.state().desired.spec.images?.map(\.name)
            #expect(images == ["docker.io/library/web:3", "docker.io/library/website:1"])
            #expect(try await harness.store.images.list("demo").count == 4, "two archives, each with its end marker")
            #expect(try await harness.validate() == [:])
        }
    }
}
