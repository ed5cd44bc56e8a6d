import ClusterModel
import Crypto
import Foundation
import Glibc
import Testing

@testable import SSH

extension SSHTests {
    @Suite struct CachedUploads {
        private func binary(seed: UInt64) -> [UInt8] {
            Array([[UInt8]](repeating: randomBytes(1000, seed: seed), count: 1100).joined())
        }

        /// Writes a local file, and returns it as a verified binary.
        private func verified(_ bytes: [UInt8], at path: String) throws -> HostFileContent {
            try Data(bytes).write(to: URL(fileURLWithPath: path))
            return .verifiedFile(path: path, sha256: SHA256.hash(data: bytes).hexadecimal)
        }

        /// Uploads with a new client, as another run would, and returns what arrived.
        private func upload(_ content: HostFileContent, to server: TestServer, cache: String = "cache") async throws -> [UInt8]? {
            let hosts = SSHHosts(options: .longTimeouts(), cacheFolder: "\(server.folder)/\(cache)")
            let path = "\(server.folder)/remote-\(UUID().uuidString)"
            try await hosts.upload(content, to: path, mode: 0o755, on: server.endpoint, timeout: .seconds(300))
            await hosts.close()
            return contents(of: path)
        }

        private func copies(of server: TestServer) -> [String] {
            let folder = "\(server.folder)/cache"
            return ((try? FileManager.default.contentsOfDirectory(atPath: folder)) ?? []).map { "\(folder)/\($0)" }
        }

        private func inode(_ path: String) throws -> UInt64 {
            var status = stat()
            try #require(lstat(path, &status) == 0)
            return UInt64(status.st_ino)
        }

        @Test func `A binary is compressed once for all runs, and again after it changes`() async throws {
            try await TestServer.with { server, _ in
                let (old, new) = (binary(seed: 1), binary(seed: 2))
                let first = try verified(old, at: "\(server.folder)/local")
                #expect(try await upload(first, to: server) == old)
                let copy = try #require(copies(of: server).first)
                let stored = try inode(copy)
                #expect(try await upload(first, to: server) == old)
                #expect(try inode(copy) == stored)

                let second = try verified(new, at: "\(server.folder)/local")
                #expect(try await upload(second, to: server) == new)
                #expect(copies(of: server).count == 2)

                // Mirrors in temporary folders must not fill the cache with the same binary.
                let moved = try verified(old, at: "\(server.folder)/elsewhere")
                #expect(try await upload(moved, to: server) == old)
                #expect(copies(of: server).count == 2)
                #expect(!copies(of: server).contains(copy))
            }
        }

        @Test(arguments: [true, false])
        func `A damaged copy is not installed, and leaves the cache`(isEmpty: Bool) async throws {
            try await TestServer.with { server, _ in
                let bytes = binary(seed: 1)
                let file = try verified(bytes, at: "\(server.folder)/local")
                _ = try await upload(file, to: server)
                let copy = try #require(copies(of: server).first)
                var damaged = try #require(contents(of: copy))
                damaged[damaged.count / 2] ^= 1
                try Data(isEmpty ? [] : damaged).write(to: URL(fileURLWithPath: copy))

                #expect(try await upload(file, to: server) == bytes)
                #expect(copies(of: server).isEmpty)
            }
        }

        /// Each case breaks the host's decompressor, except the first, which damages the copy.
        @Test(arguments: [
            String?.none,
            // Without the link, apt can't stand in for zstd.
            "command() { return 1; }; ln() { return 1; }",
            // An apt that doesn't know a format prints the file unchanged, and succeeds.
            "zstd() { cat; }",
            "zstd() { return 1; }",
        ])
        func `After a failure, either the copy or the host is given up`(hostFault: String?) async throws {
            try await TestServer.with { server, _ in
                let bytes = binary(seed: 1)
                let first = try verified(bytes, at: "\(server.folder)/first")
                let second = try verified(binary(seed: 2), at: "\(server.folder)/second")
                _ = try await upload(first, to: server)
                let stored = copies(of: server)
                var endpoint = server.endpoint
                if let hostFault {
                    endpoint.precondition = hostFault
                } else {
                    for copy in stored { try Data().write(to: URL(fileURLWithPath: copy)) }
                }

                let hosts = SSHHosts(options: .longTimeouts(), cacheFolder: "\(server.folder)/cache")
                try await hosts.upload(first, to: "\(server.folder)/up/first", mode: 0o755, on: endpoint, timeout: .seconds(300))
                try await hosts.upload(second, to: "\(server.folder)/up/second", mode: 0o755, on: endpoint, timeout: .seconds(300))
                await hosts.close()

                // The second binary is in the cache only if it was sent compressed.
                let left = copies(of: server)
                #expect(stored.count == 1 && left.count == 1)
                #expect((left == stored) == (hostFault != nil))
                #expect(contents(of: "\(server.folder)/up/first") == bytes)
            }
        }

        @Test func `Old copies are removed when another is stored`() async throws {
            try await TestServer.with { server, _ in
                _ = try await upload(verified(binary(seed: 1), at: "\(server.folder)/old"), to: server)
                let old = try #require(copies(of: server).first)
                _ = try await upload(verified(binary(seed: 2), at: "\(server.folder)/recent"), to: server)
                let date = Date(timeIntervalSinceNow: -CompressionCache.lifetime - 60)
                try FileManager.default.setAttributes([.modificationDate: date], ofItemAtPath: old)

                _ = try await upload(verified(binary(seed: 3), at: "\(server.folder)/new"), to: server)
                #expect(copies(of: server).count == 2)
                #expect(!copies(of: server).contains(old))
            }
        }

        @Test func `An upload works without a usable cache, and only binaries are cached`() async throws {
            try await TestServer.with { server, _ in
                let bytes = binary(seed: 1)
                let file = try verified(bytes, at: "\(server.folder)/local")
                #expect(try await upload(file, to: server, cache: "local/cache") == bytes)

                let image = HostFileContent.file(path: "\(server.folder)/local", sha256: SHA256.hash(data: bytes).hexadecimal)
                #expect(try await upload(image, to: server) == bytes)
                #expect(copies(of: server).isEmpty)
            }
        }
    }
}
