import Foundation
import Glibc
import TestSupport
import TestTiers
import Testing

@testable import LocalCloud

/// Tests a host that has never run Slipway. This is a long test, because building the image takes minutes.
@Suite(.tier(.long), .serialized, .needsMachines, .exclusiveHost, .timeLimit(.minutes(20))) struct FreshHostTests {
    @Test func firstImageBuildLeavesHostUnchanged() async throws {
        // mount(8) creates this folder on first use. If it isn't empty, something else is using it and rmdir leaves it.
        rmdir("/run/mount")
        let before = try await HostSnapshot.take()
        let cache = FileManager.default.temporaryDirectory.appendingPathComponent("slipway-fresh-\(getpid())").path
        let image = try await LocalImage.ensure(cacheRoot: cache, progress: { print($0) })
        #expect(LocalImage.find(in: cache) == image)
        try await Tool.remove(cache)
        try await expectHostUnchanged(since: before)
    }
}
