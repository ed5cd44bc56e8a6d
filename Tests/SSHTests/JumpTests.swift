import ClusterModel
import Foundation
import Glibc
import Testing

@testable import SSH

extension SSHTests {
    /// Tests hosts behind a jump host. Each host is a real sshd.
    @Suite struct Jumps {
        private func withJumpHost(
            settings: [String] = [],
            _ body: (_ jumpHost: TestServer, _ target: TestServer, _ endpoint: HostEndpoint, SSHHosts) async throws -> Void
        ) async throws {
            try await TestServer.with(settings: settings) { jumpHost, hosts in
                try await TestServer.with { target, _ in
                    var endpoint = target.endpoint
                    var way = jumpHost.endpoint
                    way.machine = "gate"
                    endpoint.via = [way]
                    try await body(jumpHost, target, endpoint, hosts)
                    // Close the connections first, because a server with an open connection is slow to stop.
                    await hosts.close()
                }
            }
        }

        @Test func `A host is reached through a jump host, and both are verified`() async throws {
            try await withJumpHost { jumpHost, target, endpoint, hosts in
                let first = try await hosts.run("echo yes", on: endpoint)
                #expect(first.text == "yes\n")
                #expect(jumpHost.log.contains("Accepted publickey") && target.log.contains("Accepted publickey"))
                // The jump host only forwards. It runs no commands.
                #expect(!jumpHost.log.contains("Starting session"))
                #expect(try await hosts.run("cat", on: endpoint, input: Array("again".utf8), timeout: .seconds(300)).text == "again")
                #expect(target.log.components(separatedBy: "Accepted publickey").count == 2, "on the same connection")
            }
        }

        @Test func `Large files transfer in both directions`() async throws {
            try await withJumpHost { _, target, endpoint, hosts in
                let bytes = randomBytes(9 << 20)
                let path = "\(target.folder)/large"
                try await hosts.upload(.bytes(bytes), to: path, mode: 0o600, on: endpoint, timeout: .seconds(300))
                #expect(contents(of: path) == bytes)
                let back = try await hosts.run("cat \(path)", on: endpoint, input: [], timeout: .seconds(300))
                #expect(back.output == bytes)
            }
        }

        @Test func `A wrong host key is refused, on the jump host and on the target`() async throws {
            try await withJumpHost { jumpHost, target, endpoint, hosts in
                var strange = endpoint
                strange.hostKeyFingerprint = target.userKey.fingerprint
                let atTarget = try await #require(throws: SlipwayError.self) { try await hosts.run("true", on: strange) }
                #expect(atTarget.code == .refused && atTarget.address == Address(.host, "test-a-1"))
                strange = endpoint
                strange.via[0].hostKeyFingerprint = jumpHost.userKey.fingerprint
                let atGate = try await #require(throws: SlipwayError.self) { try await hosts.run("true", on: strange) }
                #expect(atGate.code == .refused && atGate.address == Address(.host, "gate"))
                strange = endpoint
                strange.via[0].hostKeyFingerprint = ""
                let unknown = try await #require(throws: SlipwayError.self) { try await hosts.run("true", on: strange) }
                #expect(unknown.code == .refused)
                #expect(!target.log.contains("Accepted publickey"))
            }
        }

        @Test func `A jump host that refuses to forward is reported`() async throws {
            try await withJumpHost(settings: ["AllowTcpForwarding no"]) { _, target, endpoint, _ in
                let hosts = SSHHosts(options: .longTimeouts { $0.connectBudget = .seconds(15) })
                let error = try await #require(throws: SlipwayError.self) { try await hosts.run("true", on: endpoint) }
                #expect(error.code == .unreachable && error.retry == .transient)
                #expect(error.cause.contains("gate cannot connect to \(target.address) port \(target.port)"), "\(error.cause)")
                await hosts.close()
            }
        }

        @Test func `Two jump hosts can be chained`() async throws {
            try await withJumpHost { first, target, endpoint, hosts in
                try await TestServer.with { second, _ in
                    var endpoint = endpoint
                    var way = second.endpoint
                    way.machine = "second"
                    endpoint.via.append(way)
                    let result = try await hosts.run("echo yes", on: endpoint)
                    #expect(result.text == "yes\n")
                    await hosts.close()
                    #expect([first, second, target].allSatisfy { $0.log.contains("Accepted publickey") })
                }
            }
        }

        @Test func `Closing the connection leaves no session on the jump host`() async throws {
            try await withJumpHost { jumpHost, _, endpoint, hosts in
                let result = try await hosts.run("echo yes", on: endpoint)
                #expect(result.text == "yes\n")
                #expect(!(await jumpHost.sessions.isEmpty))
                await hosts.close()
                let isLeft = await eventually { await jumpHost.sessions.isEmpty }
                #expect(isLeft)
            }
        }

        @Test func `The next call reconnects after the jump host restarts`() async throws {
            try await withJumpHost { jumpHost, _, endpoint, hosts in
                #expect(try await hosts.run("echo yes", on: endpoint).text == "yes\n")
                await jumpHost.stop()
                try await jumpHost.start()
                #expect(try await hosts.run("echo yes", on: endpoint).text == "yes\n")
            }
        }

        @Test func `Many hosts behind one jump host share one login`() async throws {
            try await withJumpHost(settings: ["MaxStartups 3"]) { jumpHost, _, endpoint, hosts in
                try await withThrowingTaskGroup(of: Bool.self) { group in
                    for number in 0..<8 {
                        group.addTask {
                            // Different pins make this count as another host, with its own connection.
                            var own = endpoint
                            own.acceptedFingerprints.append("SHA256:\(number)")
                            let input = randomBytes(300_000, seed: UInt64(number))
                            return try await hosts.run("cat", on: own, input: input, timeout: .seconds(300)).output == input
                        }
                    }
                    for try await isRight in group { #expect(isRight) }
                }
                #expect(jumpHost.log.components(separatedBy: "Accepted publickey").count == 2)
            }
        }

        @Test func `An unresponsive host behind the jump host does not block other hosts`() async throws {
            // A port with a full backlog silently drops further connections.
            let silent = try RawSocket.listening()
            try #require(listen(silent.descriptor, 0) == 0)
            let filler = try RawSocket.connected(to: silent.port)
            defer { withExtendedLifetime((silent, filler)) {} }
            try await withJumpHost(settings: ["LogLevel DEBUG1"]) { jumpHost, _, endpoint, hosts in
                var lost = endpoint
                lost.port = silent.port
                let call = Task { [lost] in try await hosts.run("true", on: lost, timeout: .seconds(300)) }
                #expect(await eventually { jumpHost.log.contains("target 127.0.0.1 port \(silent.port)") })
                let result = try await hosts.run("echo yes", on: endpoint, timeout: .seconds(40))
                #expect(result.text == "yes\n")
                call.cancel()
                await #expect(throws: CancellationError.self) { try await call.value }
            }
        }

        @Test(arguments: [false, true])
        func `An unresponsive host with a user login gets one attempt, not the whole budget`(isBehindJumpHost: Bool) async throws {
            let silent = try RawSocket.listening()
            try #require(listen(silent.descriptor, 0) == 0)
            let filler = try RawSocket.connected(to: silent.port)
            defer { withExtendedLifetime((silent, filler)) {} }
            try await TestServer.with(options: .longTimeouts { $0.connectTimeout = .seconds(1) }) { server, hosts in
                var lost = server.endpoint
                lost.port = silent.port
                lost.personal = UserLogin()
                if isBehindJumpHost { lost.via = [server.endpoint] }
                let error = try await #require(throws: SlipwayError.self) { try await hosts.run("true", on: lost) }
                #expect(error.code == .unreachable && error.retry == .transient)
                #expect(error.cause.contains("(one attempt in ") && error.cause.contains(HostNotResponding.silence), "\(error.cause)")
            }
        }

        /// The jump host's port is closed, and is retried for the whole budget. The host behind it is never tried.
        @Test func `The wait for a jump host does not count against the host behind it`() async throws {
            try await TestServer.with { server, _ in
                await server.stop()
                var own = server.endpoint
                own.personal = UserLogin()
                own.via = [own]
                let hosts = SSHHosts(options: SSHOptions(connectBudget: .seconds(300), connectTimeout: .milliseconds(50)))
                let start = ContinuousClock.now
                let error = try await #require(throws: SlipwayError.self) { try await hosts.run("true", on: own, timeout: .seconds(1)) }
                #expect(error.code == .unreachable)
                #expect(ContinuousClock.now - start >= .seconds(1))
                await hosts.close()
            }
        }

        @Test func `A tunnel carries data both ways until it is closed`() async throws {
            try await withJumpHost { _, target, endpoint, hosts in
                let direct = try await hosts.tunnel(to: target.port, on: target.endpoint)
                #expect(direct == nil)
                let port = try await hosts.tunnel(to: target.port, on: endpoint)
                let again = try await hosts.tunnel(to: target.port, on: endpoint)
                #expect(port == again)
                #expect(!target.log.contains("Connection from"))

                // The tunnel leads to the host's own sshd.
                var through = target.endpoint
                through.port = try #require(port)
                let client = SSHHosts(options: .longTimeouts())
                let bytes = randomBytes(5 << 20)
                let result = try await client.run("cat", on: through, input: bytes, timeout: .seconds(300))
                #expect(result.output == bytes)
                await hosts.close()
                #expect(await eventually { await target.sessions.isEmpty })
                await client.close()
            }
        }
    }
}
