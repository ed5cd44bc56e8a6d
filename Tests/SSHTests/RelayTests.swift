import Bootstrap
import ClusterModel
import Foundation
import Glibc
import Testing

@testable import SSH

extension SSHTests {
    @Suite struct Relays {
        private static let stream = Int32(SOCK_STREAM.rawValue | SOCK_CLOEXEC.rawValue | SOCK_NONBLOCK.rawValue)

        /// Starts a relay, and returns the server's end of its connection.
        private func start(at path: String, _ server: TestServer) -> (socket: Int32, relay: Task<HostResult, any Error>) {
            var ends: [Int32] = [-1, -1]
            #expect(socketpair(AF_UNIX, Self.stream, 0, &ends) == 0)
            let (relayed, endpoint) = (ends[1], server.endpoint)
            let relay = Task {
                defer { close(relayed) }
                let hosts = SSHHosts(options: .longTimeouts())
                return try await hosts.relay(RelayedSocket(relayed), to: SocketRelay.script(at: path), on: endpoint, timeout: .seconds(600))
            }
            return (ends[0], relay)
        }

        private func connect(to path: String) async throws -> Int32 {
            var address = sockaddr_un()
            address.sun_family = sa_family_t(AF_UNIX)
            withUnsafeMutableBytes(of: &address.sun_path) { $0.copyBytes(from: path.utf8) }
            let client = socket(AF_UNIX, Self.stream, 0)
            let deadline = ContinuousClock.now + .seconds(300)
            while withUnsafeBytes(of: address, { Glibc.connect(client, $0.bindMemory(to: sockaddr.self).baseAddress, socklen_t($0.count)) })
                != 0
            {
                try #require(ContinuousClock.now < deadline, "nothing listens at \(path)")
                try await Task.sleep(for: .milliseconds(20))
            }
            return client
        }

        /// Writes the bytes to one socket, and returns as many from the other.
        private func transfer(_ bytes: [UInt8], from source: Int32, to sink: Int32) async throws -> [UInt8] {
            var (unsent, received, buffer) = (bytes[...], [UInt8](), [UInt8](repeating: 0, count: 1 << 16))
            while received.count < bytes.count {
                unsent = unsent.dropFirst(max(0, unsent.withUnsafeBytes { send(source, $0.baseAddress, $0.count, Int32(MSG_NOSIGNAL)) }))
                let count = recv(sink, &buffer, buffer.count, 0)
                if count == 0 { break }
                if count > 0 { received += buffer[..<count] } else { try await Task.sleep(for: .milliseconds(5)) }
            }
            return received
        }

        @Test func `Bytes pass both ways until the client closes, and only root can connect`() async throws {
            try await TestServer.with { server, _ in
                let path = "\(server.folder)/new/keeper.sock"
                let (own, relay) = start(at: path, server)
                defer { close(own) }
                let client = try await connect(to: path)
                let mode = try FileManager.default.attributesOfItem(atPath: path)[.posixPermissions] as? Int
                #expect(mode == 0o700)
                for size in [1, 300_000, 7] {
                    let bytes = (0..<size).map { UInt8(truncatingIfNeeded: $0 &* 31) }
                    #expect(try await transfer(bytes, from: own, to: client) == bytes)
                    #expect(try await transfer(bytes, from: client, to: own) == bytes)
                }
                close(client)
                #expect(try await relay.value.exitStatus == 0)
            }
        }

        /// Each script writes far more than all buffers hold before it ends, and reads meanwhile, as rsync does.
        @Test func `Two relays that are joined carry both directions at once, to the last byte`() async throws {
            try await TestServer.with { server, _ in
                var ends: [Int32] = [-1, -1]
                #expect(socketpair(AF_UNIX, Self.stream, 0, &ends) == 0)
                defer { for end in ends { close(end) } }
                let script = HostScript(.relaySocket, "head -c 30000000 /dev/zero & head -c 30000000 | tr -cd '\\0' | wc -c >&2; wait")
                let results = try await ends.concurrentMap { [endpoint = server.endpoint] end in
                    try await SSHHosts(options: .longTimeouts()).relay(RelayedSocket(end), to: script, on: endpoint, timeout: .seconds(600))
                }
                #expect(results.map(\.errorText) == ["30000000\n", "30000000\n"])
            }
        }

        @Test func `A second relay disconnects the client of the first, and ends with its own server`() async throws {
            try await TestServer.with { server, _ in
                let path = "\(server.folder)/keeper.sock"
                let first = start(at: path, server)
                let client = try await connect(to: path)
                #expect(try await transfer([1], from: first.socket, to: client) == [1])
                let second = start(at: path, server)
                #expect(try await first.relay.value.exitStatus == 0)
                var byte: UInt8 = 0
                #expect(recv(client, &byte, 1, 0) == 0)
                for descriptor in [client, first.socket, second.socket] { close(descriptor) }
                #expect(try await second.relay.value.exitStatus == 0)
            }
        }
    }
}
