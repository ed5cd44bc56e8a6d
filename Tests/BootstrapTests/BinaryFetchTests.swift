import Bootstrap
import ClusterModel
import Crypto
import Foundation
import TestSupport
import Testing

/// Runs the script that downloads a machine's binaries with a real shell and curl, against a loopback server.
@Suite struct BinaryFetchTests {
    let folder: TemporaryFolder

    init() throws { folder = try TemporaryFolder() }

    private static let program = (0..<300_000).map { UInt8(truncatingIfNeeded: $0 &* 31 &+ $0 >> 8) }

    private func digest(_ bytes: [UInt8]) -> String { SHA256.hash(data: bytes).hexadecimal }

    private func fetch(_ url: String, _ sha256: String, _ members: [String?] = [nil]) async throws -> ProgramResult {
        try await Shell.run(
            BinaryFetch.script(
                members.map { (BinaryOrigin(url: url, sha256: sha256, member: $0), "\(folder.path)/bin/\($0?.suffix(4) ?? "kubelet")") }
            ).text)
    }

    @Test func interruptedDownloadResumes() async throws {
        defer { folder.remove() }
        let program = Self.program
        let server = try LoopbackServer { (request: LoopbackServer.Request) -> LoopbackServer.Response in
            let answer = LoopbackServer.Response.file(program, tag: "\"a\"", to: request)
            return request.count < 3 ? answer.cut(after: 100_000, .reset) : answer
        }
        defer { server.stop() }
        let result = try await fetch("\(server.url)/kubelet", digest(program))
        #expect(result.status == 0, "\(result.errors)")
        let path = "\(folder.path)/bin/kubelet"
        #expect(FileManager.default.contents(atPath: path) == Data(program))
        #expect(FileManager.default.isExecutableFile(atPath: path))
        #expect(server.requests.map(\.first) == [nil, 100_000, 200_000], "the download restarted from the beginning")
        #expect(try FileManager.default.contentsOfDirectory(atPath: "\(folder.path)/bin") == ["kubelet"])
    }

    @Test func archiveIsDownloadedOnce() async throws {
        defer { folder.remove() }
        try folder.write("one", to: "content/release/etcd")
        try folder.write("two", to: "content/release/ctl2")
        try folder.write("", to: "content/README")
        let packed = try await Shell.program(
            "tar", ["--create", "--gzip", "--directory", "\(folder.path)/content", "--file", "\(folder.path)/a", "."])
        #expect(packed.status == 0)
        let archive = [UInt8](try #require(FileManager.default.contents(atPath: "\(folder.path)/a")))
        let server = try LoopbackServer { _, _ in .ok(archive) }
        defer { server.stop() }
        for _ in 1...2 {
            let result = try await fetch("\(server.url)/a.tar.gz", digest(archive), ["release/etcd", "release/ctl2"])
            #expect(result.status == 0, "\(result.errors)")
        }
        #expect(folder.read("bin/etcd") == "one" && folder.read("bin/ctl2") == "two")
        #expect(server.requests.count == 1)
        #expect(try FileManager.default.contentsOfDirectory(atPath: "\(folder.path)/bin").sorted() == [".archive", "ctl2", "etcd"])
    }

    @Test func checksumMismatchIsNotInstalled() async throws {
        defer { folder.remove() }
        let server = try LoopbackServer { _, _ in .ok("another program") }
        defer { server.stop() }
        let result = try await fetch("\(server.url)/kubelet", digest(Self.program))
        #expect(result.status == 65 && result.errors.contains("the SHA-256 of \(server.url)/kubelet is not"))
        #expect(try FileManager.default.contentsOfDirectory(atPath: "\(folder.path)/bin").isEmpty)
    }

    /// The caller then uploads the file itself, so the script should give up quickly.
    @Test func unreachableFileIsReportedQuickly() async throws {
        defer { folder.remove() }
        let server = try LoopbackServer { _, _ in .missing }
        let url = server.url
        #expect(try await fetch("\(url)/kubelet", digest(Self.program)).status == BinaryFetch.unreachableStatus)
        #expect(server.requests.count == 2)
        server.stop()
    }
}
