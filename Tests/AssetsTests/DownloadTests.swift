import ClusterModel
import Foundation
import Synchronization
import TestSupport
import TestTiers
import Testing

@testable import Assets

/// Tests downloads from misbehaving servers and over unreliable networks.
@Suite(.timeLimit(.minutes(30))) struct DownloadTests {
    let cache: TemporaryFolder
    static let body = Sample.binary
    static let digest = Sample.digest(Sample.binary)
    static let path = "/\(Sample.kubelet)"
    static let tag = "\"one\""

    init() throws { cache = try TemporaryFolder() }

    typealias Misbehaviour = @Sendable (LoopbackServer.Request) -> LoopbackServer.Response

    /// Runs `work` against a server on which `misbehave` handles requests for the file. Other requests get normal responses.
    func withMirror(
        _ misbehave: @escaping Misbehaviour, context: RunContext = .withoutDelays, idle: Duration = .seconds(30),
        slowTimeout: Duration = .seconds(60),
        largest: Int = Download.largest,
        _ work: (HTTPMirror, LoopbackServer, _ seen: @Sendable () -> [AssetProgress]) async throws -> Void
    ) async throws {
        let server = try LoopbackServer { request in
            switch request.path {
            case Self.path: misbehave(request)
            case "\(Self.path).sha256": .ok(Self.digest)
            default: .missing
            }
        }
        defer { server.stop() }
        let seen = Mutex<[AssetProgress]>([])
        let mirror = HTTPMirror(
            url: server.url, cache: AssetCache(root: cache.path), context: context, idle: idle, slowTimeout: slowTimeout,
            largest: largest, progress: { event in seen.withLock { $0.append(event) } })
        do {
            try await work(mirror, server, { seen.withLock { $0 } })
        } catch {
            Issue.record(error)
        }
        await mirror.close()
    }

    func expectCompleteDownload(_ mirror: HTTPMirror, sourceLocation: SourceLocation = #_sourceLocation) async throws {
        let file = try await mirror.binary(.kubelet, version: Sample.version)
        #expect(try [UInt8](Data(contentsOf: URL(fileURLWithPath: file.path))) == Self.body, sourceLocation: sourceLocation)
        #expect(cache.names(in: "downloads") == [Self.digest], sourceLocation: sourceLocation)
    }

    func ranges(_ server: LoopbackServer) -> [String] {
        server.requests.filter { $0.path == Self.path }.map { $0.headers["range"] ?? "all" }
    }

    /// Returns each request's start offset. Bytes sent just before a disconnect may be lost, so tests can't expect exact offsets.
    func starts(_ server: LoopbackServer) -> [Int] { server.requests.filter { $0.path == Self.path }.map { $0.first ?? 0 } }

    static func good(_ request: LoopbackServer.Request) -> LoopbackServer.Response { .file(body, tag: tag, to: request) }

    /// The real limit is 2 GiB, which is larger than any upstream file.
    @Test func oversizedDownloadIsAborted() async throws {
        try await withMirror(Self.good, largest: Self.body.count - 1) { (mirror, server, _) async throws -> Void in
            let error = await failure { try await mirror.binary(.kubelet, version: Sample.version) }
            #expect(error?.cause.contains("the download exceeds") == true && ranges(server).count == 1, "\(error.map { "\($0)" } ?? "")")
        }
        #expect(Download.largest == 2 << 30)
    }

    @Test(arguments: [false, true]) func interruptedDownloadResumes(_ byReset: Bool) async throws {
        let cut: Misbehaviour = { request in
            let answer = Self.good(request)
            return request.count < 4 ? answer.cut(after: 700_000, byReset ? .reset : .close) : answer
        }
        try await withMirror(cut) { (mirror, server, seen) async throws -> Void in
            try await expectCompleteDownload(mirror)
            let starts = starts(server)
            #expect(starts.count == 4 && zip(starts, starts.dropFirst()).allSatisfy { $0 < $1 && $1 <= $0 + 700_000 }, "\(starts)")
            #expect(server.requests.compactMap { $0.headers["if-range"] } == [Self.tag, Self.tag, Self.tag])
            #expect(seen().allSatisfy { $0.file == "kubelet" && $0.total == Self.body.count })
            #expect(seen().last == AssetProgress(file: "kubelet", kind: .finished, received: Self.body.count, total: Self.body.count))
            #expect(seen().count { if case .retrying = $0.kind { true } else { false } } == 3)
            let received = seen().map(\.received)
            #expect(received == received.sorted(), "progress never decreases")
        }
    }

    /// There are more disconnects than allowed attempts, but attempts that make progress don't count.
    @Test func attemptsWithProgressDoNotCount() async throws {
        try await withMirror({ Self.good($0).cut(after: 300_000) }) { (mirror, server, _) async throws -> Void in
            try await expectCompleteDownload(mirror)
            let starts = starts(server)
            #expect(starts.count >= 11 && starts == starts.sorted(), "\(starts)")
        }
    }

    @Test func partialFileOfAnotherProcessIsResumed() async throws {
        try cache.write(Array(Self.body.prefix(1_000_000)), to: "downloads/\(Self.digest).part")
        try await withMirror(Self.good) { (mirror, server, _) async throws -> Void in
            try await expectCompleteDownload(mirror)
            #expect(ranges(server) == ["bytes=1000000-"])
        }
    }

    @Test func completePartialFileIsUsedWithoutDownload() async throws {
        try cache.write(Self.body, to: "downloads/\(Self.digest).part")
        try await withMirror(Self.good) { (mirror, server, _) async throws -> Void in
            try await expectCompleteDownload(mirror)
            #expect(ranges(server) == [])
        }
    }

    @Test(arguments: [1_000_000, 3_000_001, 4_000_000]) func corruptPartialFileIsReplaced(_ size: Int) async throws {
        try cache.write([UInt8](repeating: 7, count: size), to: "downloads/\(Self.digest).part")
        try await withMirror(Self.good) { (mirror, server, _) async throws -> Void in
            try await expectCompleteDownload(mirror)
            #expect(ranges(server) == ["bytes=\(size)-", "all"])
        }
    }

    @Test func downloadRestartsIfServerIgnoresRanges() async throws {
        let ignoring: Misbehaviour = { request in
            request.count < 3 ? LoopbackServer.Response.ok(Self.body).cut(after: 2_000_000) : .ok(Self.body)
        }
        try await withMirror(ignoring) { (mirror, server, _) async throws -> Void in
            try await expectCompleteDownload(mirror)
            #expect(starts(server).count == 3 && starts(server).dropFirst().allSatisfy { $0 > 0 })
        }
    }

    /// Simulates a proxy that serves the wrong range.
    @Test func unrequestedRangeIsNotAppended() async throws {
        let shifted: Misbehaviour = { request in
            if request.count == 1 { return Self.good(request).cut(after: 1_000_000) }
            guard request.count == 2 else { return Self.good(request) }
            let rest = Array(Self.body[500_000...])
            return LoopbackServer.Response(
                head:
                    "206 Partial Content\r\nETag: \(Self.tag)\r\nContent-Length: \(rest.count)\r\nContent-Range: bytes 500000-3000000/3000001",
                body: rest)
        }
        try await withMirror(shifted) { (mirror, server, _) async throws -> Void in
            try await expectCompleteDownload(mirror)
            let starts = starts(server)
            #expect(starts.count == 3 && starts[1] > 0 && starts[2] == 0, "\(starts)")
        }
    }

    /// The server replaces the file with the correct one during the download.
    @Test(arguments: [true, false]) func downloadRestartsIfFileChanges(_ heedsIfRange: Bool) async throws {
        let old = Self.body.map { $0 ^ 1 }
        let changing: Misbehaviour = { request in
            if request.count == 1 { return LoopbackServer.Response.file(old, tag: "\"old\"", to: request).cut(after: 1_000_000) }
            var request = request
            if !heedsIfRange { request.headers["if-range"] = nil }
            return Self.good(request)
        }
        try await withMirror(changing) { (mirror, server, _) async throws -> Void in
            try await expectCompleteDownload(mirror)
            let starts = starts(server)
            #expect(starts.count == (heedsIfRange ? 2 : 3) && starts[1] > 0 && (heedsIfRange || starts[2] == 0), "\(starts)")
        }
    }

    /// A weak ETag rules out If-Range, so only the digest reveals the change.
    @Test func digestDetectsPartsOfDifferentFiles() async throws {
        let old = Self.body.map { $0 ^ 1 }
        let changing: Misbehaviour = { request in
            let plain = request.count == 1 ? LoopbackServer.Response.file(old, tag: "W/\"x\"", to: request).cut(after: 1_000_000) : nil
            return plain ?? .file(Self.body, tag: "W/\"x\"", to: request)
        }
        try await withMirror(changing) { (mirror, server, _) async throws -> Void in
            try await expectCompleteDownload(mirror)
            let starts = starts(server)
            #expect(starts.count == 3 && starts[1] > 0 && starts[2] == 0, "\(starts)")
            #expect(server.requests.allSatisfy { $0.headers["if-range"] == nil }, "a weak ETag can't validate a range")
        }
    }

    @Test func overstatedContentLengthIsTolerated() async throws {
        let boasting: Misbehaviour = { request in
            request.count == 1 ? .ok(Self.body, length: Self.body.count + 10) : Self.good(request)
        }
        try await withMirror(boasting) { (mirror, _, _) async throws -> Void in
            try await expectCompleteDownload(mirror)
        }
    }

    @Test func understatedContentLengthFailsVerification() async throws {
        try await withMirror({ _ in .ok(Self.body, length: 1000) }) { (mirror, server, _) async throws -> Void in
            let error = await failure { try await mirror.binary(.kubelet, version: Sample.version) }
            #expect(error?.code == .failed && error?.cause.contains(Self.digest) == true)
            #expect(cache.names(in: "downloads") == [])
        }
    }

    @Test func wrongFileIsRemovedAndBothDigestsReported() async throws {
        let wrong = Array(Self.body.reversed())
        try await withMirror({ .file(wrong, tag: Self.tag, to: $0) }) { (mirror, server, _) async throws -> Void in
            let error = await failure { try await mirror.binary(.kubelet, version: Sample.version) }
            #expect(error?.code == .failed && error?.retry == .permanent)
            #expect(
                error?.cause
                    == "the SHA-256 of \(server.url)\(Self.path) is \(Sample.digest(wrong)), but its checksum file says \(Self.digest)")
            #expect(cache.names(in: "downloads") == [] && ranges(server) == ["all"])
        }
    }

    @Test func webPageInsteadOfFileIsReported() async throws {
        let page: Misbehaviour = { _ in
            LoopbackServer.Response(head: "200 OK\r\nContent-Type: text/html\r\nContent-Length: 12", body: Array("<html></html".utf8))
        }
        try await withMirror(page) { (mirror, _, _) async throws -> Void in
            let error = await failure { try await mirror.binary(.kubelet, version: Sample.version) }
            #expect(error?.code == .failed && error?.cause.contains("the response was a web page") == true)
        }
    }

    @Test(arguments: ["<html><body>Sign in</body></html>", String(repeating: "x", count: 100_000), ""])
    func invalidChecksumFileIsReported(_ text: String) async throws {
        let server = try LoopbackServer { path, _ in path.hasSuffix(".sha256") ? .ok(text) : .ok(Self.body) }
        defer { server.stop() }
        let mirror = HTTPMirror(url: server.url, cache: AssetCache(root: cache.path), context: .withoutDelays)
        let error = await failure { try await mirror.binary(.kubelet, version: Sample.version) }
        await mirror.close()
        #expect(error?.cause.contains("\(Self.path).sha256") == true)
        #expect(
            error?.cause.contains(text.isEmpty ? "the file is empty" : text.count > 1000 ? "exceeds the size limit" : "Sign in") == true,
            "\(error?.cause ?? "")")
        #expect(server.count("\(Self.path).sha256") == 1 && server.count(Self.path) == 0)
    }

    @Test func retryAfterIsHonored() async throws {
        let slept = Mutex<[Duration]>([])
        let context = RunContext(
            now: RunContext.live.now, sleep: { duration in slept.withLock { $0.append(duration) } }, randomHex: RunContext.live.randomHex)
        let busy: Misbehaviour = { request in
            switch request.count {
            case 1: LoopbackServer.Response(head: "429 Too Many Requests\r\nRetry-After: 7\r\nContent-Length: 0")
            case 2: LoopbackServer.Response(head: "503 Service Unavailable\r\nRetry-After: 100000\r\nContent-Length: 0")
            case 3:
                LoopbackServer.Response(head: "503 Service Unavailable\r\nRetry-After: Wed, 21 Oct 2026 07:28:00 GMT\r\nContent-Length: 0")
            default: Self.good(request)
            }
        }
        try await withMirror(busy, context: context) { (mirror, _, _) async throws -> Void in
            try await expectCompleteDownload(mirror)
            #expect(slept.withLock { $0 } == [.seconds(7), .seconds(120), .seconds(2)])
        }
    }

    @Test func retryDelayGrows() async throws {
        let slept = Mutex<[Duration]>([])
        let context = RunContext(
            now: RunContext.live.now, sleep: { duration in slept.withLock { $0.append(duration) } }, randomHex: RunContext.live.randomHex)
        try await withMirror({ _ in .status("502 Bad Gateway") }, context: context) { (mirror, server, _) async throws -> Void in
            let error = await failure { try await mirror.binary(.kubelet, version: Sample.version) }
            #expect(error?.code == .unreachable && error?.cause.contains("502 Bad Gateway") == true)
            #expect(slept.withLock { $0 } == [.milliseconds(500), .seconds(1), .seconds(2)])
        }
    }

    /// A slow download continues as long as it makes progress.
    @Test func slowDownloadCompletesAndReportsProgress() async throws {
        let trickle: Misbehaviour = { request in
            var answer = Self.good(request)
            answer.pace = (bytes: 100_000, seconds: 0.15)
            return answer
        }
        try await withMirror(trickle) { (mirror, server, seen) async throws -> Void in
            try await expectCompleteDownload(mirror)
            #expect(ranges(server) == ["all"])
            #expect(seen().count > 4, "progress is reported before a full chunk arrives")
        }
    }

    @Test(.tier(.realTime)) func tooSlowDownloadIsRetried() async throws {
        let stingy: Misbehaviour = { request in
            var answer = Self.good(request)
            if request.count == 1 { answer.pace = (bytes: 10, seconds: 0.05) }
            return answer
        }
        try await withMirror(stingy, slowTimeout: .seconds(5)) { (mirror, server, seen) async throws -> Void in
            try await expectCompleteDownload(mirror)
            #expect(starts(server).count >= 2 && starts(server)[1] > 0, "the download resumes")
            #expect(seen().contains { if case .retrying(let cause) = $0.kind { cause.contains("the server is too slow") } else { false } })
        }
    }

    /// Each attempt receives a few more bytes, which isn't enough to keep retrying forever.
    @Test(.tier(.realTime)) func persistentlySlowServerIsAbandoned() async throws {
        let stingy: Misbehaviour = { request in
            var answer = Self.good(request)
            answer.pace = (bytes: 10, seconds: 0.05)
            return answer
        }
        try await withMirror(stingy, slowTimeout: .seconds(2)) { (mirror, server, _) async throws -> Void in
            let error = await failure { try await mirror.binary(.kubelet, version: Sample.version) }
            #expect(error?.code == .unreachable && error?.cause.contains("the server is too slow") == true, "\(error?.cause ?? "")")
            #expect(starts(server).count == 4 && starts(server) == starts(server).sorted())
        }
        let server = try LoopbackServer { _, _ in
            var answer = LoopbackServer.Response.ok(String(repeating: " ", count: 60_000))
            answer.pace = (bytes: 10, seconds: 0.05)
            return answer
        }
        defer { server.stop() }
        let mirror = HTTPMirror(url: server.url, cache: AssetCache(root: cache.path), context: .withoutDelays, slowTimeout: .seconds(2))
        let error = await failure { try await mirror.newestVersion() }
        await mirror.close()
        #expect(error?.cause.contains("the server is too slow") == true && server.requests.count == 4, "\(error?.cause ?? "")")
    }

    @Test(.tier(.realTime)) func stalledDownloadIsRetried() async throws {
        let silent: Misbehaviour = { request in
            request.count == 1 ? Self.good(request).cut(after: 1_200_000, .stall) : Self.good(request)
        }
        try await withMirror(silent, idle: .seconds(5)) { (mirror, server, _) async throws -> Void in
            try await expectCompleteDownload(mirror)
            #expect(starts(server).count >= 2 && starts(server)[1] > 0)
        }
    }

    @Test func redirectsMustUseHTTPSOrSameServer() async throws {
        let elsewhere = try LoopbackServer { _, _ in .ok(Self.body) }
        defer { elsewhere.stop() }
        let target = elsewhere.url
        try await withMirror({ _ in .redirect("\(target)/kubelet") }) { (mirror, server, _) async throws -> Void in
            let error = await failure { try await mirror.binary(.kubelet, version: Sample.version) }
            #expect(error?.code == .unreachable && error?.cause.contains("neither https nor the same server") == true)
            #expect(elsewhere.requests.isEmpty && ranges(server).count == 1)
        }
        try await withMirror({ _ in .redirect(Self.path) }) { (mirror, server, _) async throws -> Void in
            let error = await failure { try await mirror.binary(.kubelet, version: Sample.version) }
            #expect(error?.cause.contains("too many redirects") == true && ranges(server).count == 6)
        }
    }

    @Test func nextRunResumesFailedDownload() async throws {
        let cut: Misbehaviour = { request in
            request.count <= 4 ? Self.good(request).cut(after: request.count == 1 ? 900_000 : 0) : Self.good(request)
        }
        try await withMirror(cut) { (mirror, server, _) async throws -> Void in
            let error = await failure { try await mirror.binary(.kubelet, version: Sample.version) }
            #expect(error?.code == .unreachable && error?.retry == .transient)
            let kept = try #require(cache.size("downloads/\(Self.digest).part"))
            #expect(kept > 0 && kept <= 900_000)
            try await expectCompleteDownload(mirror)
            #expect(ranges(server).last == "bytes=\(kept)-")
        }
    }

    /// Needs root to mount a small disk that can be filled. Holds the host lock, because other tests would notice the mount.
    @Test(.enabled(if: geteuid() == 0)) func fullDiskIsReported() async throws {
        try await HostLock.with {
            let small = try TemporaryFolder()
            try #require(mount("tmpfs", small.path, "tmpfs", 0, "size=1m") == 0, "errno \(errno)")
            defer { umount2(small.path, Int32(MNT_DETACH)) }
            try await expectFullDisk(small)
        }
    }

    private func expectFullDisk(_ small: TemporaryFolder) async throws {
        // Try with and without a Content-Length header.
        for says in [true, false] {
            let answer: Misbehaviour = { _ in
                says ? .ok(Self.body) : LoopbackServer.Response(head: "200 OK", body: Self.body)
            }
            try await withMirror(answer) { (mirror, server, _) async throws -> Void in
                let mine = HTTPMirror(url: mirror.url, cache: AssetCache(root: small.path), context: .withoutDelays)
                let error = await failure { try await mine.binary(.kubelet, version: Sample.version) }
                await mine.close()
                #expect(error?.code == .failed && error?.retry == .permanent)
                #expect(error?.doing.contains("kubelet 1.20.2") == true)
                #expect(error?.cause.contains(says ? "more, but only" : "No space left on device") == true, "\(error?.cause ?? "")")
                #expect(error?.hint?.contains("SLIPWAY_CACHE") == true)
                #expect(small.names(in: "downloads") == [], "the partial file is deleted to free its space")
                #expect(server.count(Self.path) == 1)
            }
        }
    }
}
