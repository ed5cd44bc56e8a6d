import ClusterModel
import Foundation
import TestSupport
import Testing

@testable import Assets

extension OfficialTests {
    @Test func layerAboveTheLimitForDocumentsIsFetched() async throws {
        let layer = [UInt8](repeating: 7, count: (65 << 20) + 1)
        let config = Array("{}".utf8)
        let (layerDigest, configDigest) = (ReleaseServer.digest(layer), ReleaseServer.digest(config))
        let manifest = #"{"config": {"digest": "sha256:\#(configDigest)"}, "layers": [{"digest": "sha256:\#(layerDigest)"}]}"#
        let registry: @Sendable (LoopbackServer.Request) -> LoopbackServer.Response? = { request in
            if request.path.hasSuffix(layerDigest) { return .ok(layer) }
            if request.path.hasSuffix(configDigest) { return .ok(config) }
            return request.path.contains("/manifests/") ? .ok(manifest) : nil
        }
        try await withMirror(registry) { (source, _) async throws -> Void in
            let image = try await source.pauseImage(named: "slipway.dev/pause:1", for: Self.version)
            let folder = try TemporaryFolder()
            let tar = try Process.run(URL(fileURLWithPath: "/usr/bin/env"), arguments: ["tar", "-xf", image.path, "-C", folder.path])
            tar.waitUntilExit()
            #expect(tar.terminationStatus == 0)
            #expect(try SHA256Text.ofFile("\(folder.path)/\(layerDigest)/layer.tar").digest == layerDigest)
        }
    }
}
