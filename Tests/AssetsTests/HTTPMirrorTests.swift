import ClusterModel
import Foundation
import TestSupport
import Testing

@testable import Assets

@Suite(.timeLimit(.minutes(30))) struct HTTPMirrorTests {
    let cache: TemporaryFolder

    init() throws { cache = try TemporaryFolder() }

    static let digest = Sample.digest(Sample.binary)
    static let kubelet = "/release/\(Sample.kubelet)"

    /// Runs `work` against a valid mirror under /release. `special` can override its responses.
    func withMirror(
        _ special: @escaping @Sendable (_ path: String, _ count: Int) -> LoopbackServer.Response? = { _, _ in nil },
        _ work: (HTTPMirror, LoopbackServer) async throws -> Void
    ) async throws {
        let server = try LoopbackServer { path, count in
            if let answer = special(path, count) { return answer }
            switch path {
            case Self.kubelet: return .ok(Sample.binary)
            case "\(Self.kubelet).sha256": return .ok("\(Self.digest)\n")
            case "/release/slipway/linux/amd64/pause": return .ok(Sample.pause)
            case "/release/slipway/linux/amd64/pause.sha256": return .ok(Sample.digest(Sample.pause))
            case "/release/stable.txt": return .ok("v1.20.2")
            case "/release/\(Sample.imageFile)": return .ok(Sample.pause)
            case "/release/\(Sample.imageFile).sha256": return .ok(Sample.digest(Sample.pause))
            default: return .missing
            }
        }
        defer { server.stop() }
        let mirror = HTTPMirror(url: "\(server.url)/release", cache: AssetCache(root: cache.path), context: .withoutDelays)
        do {
            try await work(mirror, server)
        } catch {
            Issue.record(error)
        }
        await mirror.close()
    }

    @Test func findsImagesOnServer() async throws {
        try await withMirror { (mirror, _) async throws -> Void in
            #expect(try await mirror.has(Sample.image))
            #expect(try await mirror.image(Sample.image).sha256 == Sample.digest(Sample.pause))
            let other = ContainerImage(registry: Sample.image.registry, Sample.image.repository, tag: "v2")
            #expect(try await !mirror.has(other))
            #expect(await failure { try await mirror.image(other) }?.code == .unreachable)
        }
    }

    @Test func downloadIsCached() async throws {
        try await withMirror { (mirror, server) async throws -> Void in
            #expect(try await mirror.newestVersion() == Sample.version)
            let file = try await mirror.binary(.kubelet, version: Sample.version)
            let path = "\(cache.path)/downloads/\(Self.digest)"
            #expect(file == AssetFile(path: path, sha256: Self.digest, size: Sample.binary.count))
            #expect(try [UInt8](Data(contentsOf: URL(fileURLWithPath: path))) == Sample.binary)
            // No temporary files remain.
            #expect(cache.names(in: "downloads") == [Self.digest])

            // Another process requests only the digest.
            let next = HTTPMirror(url: mirror.url, cache: AssetCache(root: cache.path))
            #expect(try await next.binary(.kubelet, version: Sample.version) == file)
            await next.close()
            #expect(server.count(Self.kubelet) == 1)
            #expect(server.count("\(Self.kubelet).sha256") == 2)
        }
    }

    @Test func concurrentRequestsShareOneDownload() async throws {
        try await withMirror { (mirror, server) async throws -> Void in
            // A second mirror with the same cache simulates another process.
            let other = HTTPMirror(url: mirror.url, cache: AssetCache(root: cache.path))
            let files = try await withThrowingTaskGroup(of: AssetFile.self) { group in
                for index in 0..<20 {
                    group.addTask { try await (index % 2 == 0 ? mirror : other).binary(.kubelet, version: Sample.version) }
                }
                return try await group.reduce(into: []) { $0.append($1) }
            }
            await other.close()
            #expect(files.count == 20)
            #expect(Set(files.map(\.path)).count == 1)
            #expect(server.count(Self.kubelet) == 1)
        }
    }

    @Test func corruptCachedFileIsReplaced() async throws {
        try cache.write("damaged", to: "downloads/\(Self.digest)")
        // A killed process leaves a partial file behind.
        try cache.write("half a fi", to: "downloads/\(Self.digest).part")
        try await withMirror { (mirror, _) async throws -> Void in
            let file = try await mirror.binary(.kubelet, version: Sample.version)
            #expect(try [UInt8](Data(contentsOf: URL(fileURLWithPath: file.path))) == Sample.binary)
            #expect(cache.names(in: "downloads") == [Self.digest])
        }
    }

    @Test func downloadRestartsWithoutRangeSupport() async throws {
        let special: @Sendable (String, Int) -> LoopbackServer.Response? = { path, count in
            path == Self.kubelet && count < 3 ? .ok(Array(Sample.binary.prefix(1_500_000 * count)), length: Sample.binary.count) : nil
        }
        try await withMirror(special) { (mirror, server) async throws -> Void in
            #expect(try await mirror.binary(.kubelet, version: Sample.version).size == Sample.binary.count)
            #expect(server.count(Self.kubelet) == 3)
        }
    }

    @Test func alwaysTruncatedDownloadFails() async throws {
        let special: @Sendable (String, Int) -> LoopbackServer.Response? = { path, _ in
            path == Self.kubelet ? .ok(Array(Sample.binary.dropLast()), length: Sample.binary.count) : nil
        }
        try await withMirror(special) { (mirror, server) async throws -> Void in
            let error = await failure { try await mirror.binary(.kubelet, version: Sample.version) }
            #expect(error?.code == .unreachable)
            #expect((4...12).contains(server.count(Self.kubelet)), "attempts that made progress don't count")
            #expect(cache.names(in: "downloads") == ["\(Self.digest).part"], "kept for the next run")
        }
    }

    @Test func digestMismatchIsNotCachedOrRetried() async throws {
        let wrong: @Sendable (String, Int) -> LoopbackServer.Response? = { path, _ in
            path == Self.kubelet ? .ok("something else") : nil
        }
        try await withMirror(wrong) { (mirror, server) async throws -> Void in
            let error = await failure { try await mirror.binary(.kubelet, version: Sample.version) }
            #expect(error?.code == .failed)
            #expect(error?.cause.contains("\(server.url)\(Self.kubelet)") == true)
            #expect(error?.cause.contains(Self.digest) == true)
            #expect(error?.cause.contains(Sample.digest(Array("something else".utf8))) == true)
            #expect(server.count(Self.kubelet) == 1)
            #expect(cache.names(in: "downloads") == [])
        }
    }

    @Test func missingFileFailsWithoutRetry() async throws {
        try await withMirror { (mirror, server) async throws -> Void in
            let error = await failure { try await mirror.binary(.proxy, version: Sample.version) }
            #expect(error?.code == .unreachable)
            #expect(error?.retry == .permanent)
            #expect(error?.cause.contains("404 Not Found") == true)
            #expect(error?.cause.contains("kube-proxy.sha256") == true)
            #expect(server.count("/release/v1.20.2/bin/linux/amd64/kube-proxy.sha256") == 1)
        }
    }

    @Test(arguments: ["503 Service Unavailable", "429 Too Many Requests", "500 Internal Server Error"])
    func busyMirrorIsRetried(_ status: String) async throws {
        try await withMirror({ _, count in count < 3 ? .status(status) : nil }) { (mirror, server) async throws -> Void in
            #expect(try await mirror.binary(.kubelet, version: Sample.version).size == Sample.binary.count)
            #expect(server.count(Self.kubelet) == 3)
        }
        // The number of retries is limited.
        try await withMirror({ _, _ in .status(status) }) { (mirror, server) async throws -> Void in
            let error = await failure { try await mirror.newestVersion() }
            #expect(error?.code == .unreachable)
            #expect(error?.cause.contains(status) == true)
            #expect(server.count("/release/stable.txt") == 4)
        }
    }

    @Test func unreachableMirrorIsReported() async throws {
        let port = try ReservedPort()
        defer { withExtendedLifetime(port) {} }
        let url = "http://127.0.0.1:\(port.number)"
        let mirror = HTTPMirror(url: url, name: "the user's word", cache: AssetCache(root: cache.path), context: .withoutDelays)
        let error = await failure { try await mirror.newestVersion() }
        await mirror.close()
        #expect(error?.code == .unreachable)
        #expect(error?.doing.contains("the user's word") == true)
        #expect(error?.cause.contains(url) == true)
    }

    @Test func redirectsAreFollowedUpToALimit() async throws {
        let elsewhere: @Sendable (String, Int) -> LoopbackServer.Response? = { path, _ in
            switch path {
            case "/release/stable.txt": .redirect("/elsewhere")
            case "/elsewhere": .ok("v1.20.2")
            case Self.kubelet: .redirect(Self.kubelet)
            default: nil
            }
        }
        try await withMirror(elsewhere) { (mirror, _) async throws -> Void in
            #expect(try await mirror.newestVersion() == Sample.version)
            let error = await failure { try await mirror.binary(.kubelet, version: Sample.version) }
            #expect(error?.cause.contains("too many redirects") == true)
        }
    }

    @Test func pauseImageIsIdenticalAcrossMirrors() async throws {
        let folder = try TemporaryFolder()
        try Sample.mirror(in: folder)
        let local = DirectoryMirror(path: folder.path, architecture: .amd64, cache: AssetCache(root: cache.path))
        try await withMirror { (mirror, _) async throws -> Void in
            #expect(
                try await mirror.pauseImage(named: "pause:1", for: Sample.version)
                    == local.pauseImage(named: "pause:1", for: Sample.version))
        }
    }

    /// Forgetting to close a mirror must not crash the process.
    @Test func unclosedMirrorDoesNotCrash() async throws {
        try await withMirror { (mirror, _) async throws -> Void in
            let forgotten = HTTPMirror(url: mirror.url, cache: AssetCache(root: cache.path))
            #expect(try await forgotten.newestVersion() == Sample.version)
        }
    }

    @Test func cancelledDownloadKeepsPartialFile() async throws {
        // The server announces the full length but sends only 10 bytes.
        let stalled: @Sendable (String, Int) -> LoopbackServer.Response? = { path, _ in
            path == Self.kubelet ? .ok(Array(Sample.binary.prefix(10)), length: Sample.binary.count) : nil
        }
        let neverRetried = RunContext(
            now: RunContext.live.now, sleep: { _ in try await Task.sleep(for: .seconds(3600)) }, randomHex: RunContext.live.randomHex)
        try await withMirror(stalled) { (mirror, server) async throws -> Void in
            let mine = HTTPMirror(url: mirror.url, cache: AssetCache(root: cache.path), context: neverRetried)
            let task = Task { try await mine.binary(.kubelet, version: Sample.version) }
            let began = try await RunContext.live.poll(every: .milliseconds(10), for: .seconds(600)) {
                cache.size("downloads/\(Self.digest).part") == 10 ? true : nil
            }
            #expect(began == true)
            task.cancel()
            let result = await task.result
            await mine.close()
            #expect(throws: (any Error).self) { try result.get() }
            #expect(cache.names(in: "downloads") == ["\(Self.digest).part"])
            #expect(cache.size("downloads/\(Self.digest).part") == 10)
        }
    }
}
