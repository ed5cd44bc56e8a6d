import ClusterModel
import TestSupport
import Testing

@testable import Assets

@Suite struct PinnedFileTests {
    let cache: TemporaryFolder

    init() throws { cache = try TemporaryFolder() }

    private func read(_ address: String, cache: String? = nil) async -> (text: String?, error: SlipwayError?) {
        let environment = ["SLIPWAY_CACHE": cache ?? self.cache.path]
        var text: String?
        let error = await failure {
            text = String(
                decoding: try await PinnedFile.bytes(address, limit: 100, environment: environment, context: .withoutDelays), as: UTF8.self)
        }
        return (text, error)
    }

    @Test func cacheIsCheckedFirst() async throws {
        let server = try LoopbackServer { _, _ in .ok("a: 1\n") }
        defer { server.stop() }
        let address = "\(server.url)/a.yaml#sha256=\(Sample.digest(Array("a: 1\n".utf8)))"
        for _ in 1...2 { #expect(await read(address).text == "a: 1\n") }
        #expect(server.requests.count == 1)
        // A corrupted entry is downloaded again, and an unusable cache is ignored.
        try cache.write("b", to: "downloads/\(cache.names(in: "downloads").first ?? "")")
        #expect(await read(address).text == "a: 1\n")
        try cache.write("a file, no folder", to: "in-the-way")
        #expect(await read(address, cache: "\(cache.path)/in-the-way").text == "a: 1\n")
        #expect(server.requests.count == 3)
    }

    @Test func onlyFileWithPinnedDigestIsAccepted() async throws {
        let server = try LoopbackServer { path, _ in
            switch path {
            case "/a.yaml": .ok("a: 1\n")
            case "/long.yaml": .ok(String(repeating: "a", count: 101))
            default: .missing
            }
        }
        defer { server.stop() }
        let digest = Sample.digest(Array("a: 1\n".utf8))
        let another = Sample.digest([])
        #expect(await read("\(server.url)/a.yaml#sha256=\(digest)").text == "a: 1\n")
        let other = await read("\(server.url)/a.yaml#sha256=\(another)").error
        #expect(other?.code == .failed && other?.cause.hasSuffix("its digest is \(digest)") == true)
        let missing = await read("\(server.url)/b.yaml#sha256=\(another)").error
        #expect(missing?.code == .unreachable && missing?.cause.contains("404") == true)
        #expect(await read("\(server.url)/long.yaml#sha256=\(another)").error?.cause.contains("exceeds the size limit") == true)
        for end in ["", "#sha256=", "#sha256=12", "#md5=\(digest)"] {
            let vague = await read("\(server.url)/a.yaml\(end)").error
            #expect(vague?.code == .usage && vague?.hint?.contains("#sha256=DIGEST") == true, "\(end)")
        }
    }
}
