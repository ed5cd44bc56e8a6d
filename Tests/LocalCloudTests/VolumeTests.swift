import ClusterModel
import Foundation
import Testing

@testable import LocalCloud

/// Volumes are folders that outlive their cluster.
@Suite struct VolumeTests {
    @Test func volumesPersistUntilDeleted() async throws {
        let root = FileManager.default.temporaryDirectory.appendingPathComponent("slipway-volumes-\(UUID().uuidString)").path
        defer { try? FileManager.default.removeItem(atPath: root) }
        let cloud = LocalCloud(root: root, cacheRoot: "\(root)/cache")
        let cluster = ClusterIdentity(name: "demo", uid: "0011aabb")
        #expect(try await cloud.volumes(cluster) == [])
        let volume = "pvc-1234_default_data-0_x"
        let folder = "\(root)/volumes/0011aabb"
        try FileManager.default.createDirectory(atPath: "\(folder)/\(volume)", withIntermediateDirectories: true)
        try Data("precious".utf8).write(to: URL(fileURLWithPath: "\(folder)/\(volume)/file"))
        #expect(
            try await cloud.volumes(cluster) == [
                VolumeRecord(id: volume, gibibytes: 1, claim: "default/data-0_x", isOwned: true, folder: folder)
            ])
        for id in ["..", "../0011aabb", "other", ""] { try await cloud.deleteVolume(cluster, id: id) }
        #expect(FileManager.default.fileExists(atPath: "\(folder)/\(volume)/file"))
        try await cloud.deleteVolume(cluster, id: volume)
        #expect(!FileManager.default.fileExists(atPath: "\(root)/volumes"), "nothing is left")
    }
}
