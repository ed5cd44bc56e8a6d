import ClusterModel
import Foundation
import TestSupport
import Testing

@testable import SSH

extension SSHTests {
    /// Login shells, forced commands and proxies, as administrators configure them.
    @Suite struct UserSetups {
        private func endpoint(of server: TestServer, proxy: [String]? = nil) -> HostEndpoint {
            var (endpoint, login) = (server.endpoint, UserLogin())
            login.proxy = proxy.map { UserLogin.Proxy(setting: "its ProxyCommand", arguments: $0, environment: ["PATH": "/usr/bin:/bin"]) }
            endpoint.personal = login
            return endpoint
        }

        /// sshd passes the command to the login shell with `-c`. A forced command does the same without changing root's account.
        @Test(arguments: ["fish", "tcsh", "bash", "dash"])
        func `Scripts run under any login shell`(shell: String) async throws {
            try await TestServer.with(settings: ["ForceCommand exec \(shell) -c \"$SSH_ORIGINAL_COMMAND\""]) { server, hosts in
                let result = try await hosts.run(
                    "echo 'it'\\''s!'\ncat", on: endpoint(of: server), input: Array("input".utf8), timeout: .seconds(300))
                #expect(result.text == "it's!\ninput")
            }
        }

        @Test func `A host that runs another command has its answer shown`() async throws {
            try await TestServer.with(settings: ["ForceCommand echo Please login as the user ubuntu; exit 142"]) { server, hosts in
                let error = try await #require(throws: SlipwayError.self) { try await hosts.run("true", on: endpoint(of: server)) }
                #expect(error.fullText.contains("Please login as the user ubuntu") && error.retry == .permanent, "\(error.fullText)")
            }
        }

        @Test func `A proxy command carries scripts and uploads`() async throws {
            try await TestServer.with { server, hosts in
                let jump = [
                    "ssh", "-F", "none", "-i", server.userKey.path, "-o", "StrictHostKeyChecking=no", "-o", "UserKnownHostsFile=/dev/null",
                ]
                var endpoint = endpoint(of: server, proxy: jump + ["-p", "\(server.port)", "-W", "127.0.0.1:\(server.port)", "127.0.0.1"])
                // Only the proxy knows the port.
                endpoint.port = 1
                let bytes = [UInt8](repeating: 7, count: 3 << 20)
                try await hosts.upload(.bytes(bytes), to: "\(server.folder)/file", mode: 0o600, on: endpoint, timeout: .seconds(300))
                #expect(contents(of: "\(server.folder)/file") == bytes)
                #expect(try await hosts.run("echo yes", on: endpoint).text == "yes\n")
            }
        }

        @Test func `A proxy that is refused reports its own error`() async throws {
            try await TestServer.with { server, hosts in
                let endpoint = endpoint(of: server, proxy: ["sh", "-c", "echo 'ana@jump: Permission denied (publickey).' >&2"])
                let error = try await #require(throws: SlipwayError.self) { try await hosts.run("true", on: endpoint) }
                #expect(error.isLoginRefused && error.cause == "its ProxyCommand failed: ana@jump: Permission denied (publickey).")
            }
        }

        @Test(arguments: [true, false])
        func `The route check notices if sshd forbids forwarding`(isAllowed: Bool) async throws {
            try await TestServer.with(settings: ["AllowTcpForwarding \(isAllowed ? "yes" : "no")"]) { server, hosts in
                var endpoint = endpoint(of: server)
                endpoint.personal?.isRedirected = true
                guard !isAllowed else { return try await hosts.checkRoute(to: server.port, on: endpoint, isListening: true) }
                let error = try await #require(throws: SlipwayError.self) {
                    try await hosts.checkRoute(to: server.port, on: endpoint, isListening: true)
                }
                #expect(error.code == .refused && error.hint?.contains("AllowTcpForwarding") == true)
            }
        }
    }
}
