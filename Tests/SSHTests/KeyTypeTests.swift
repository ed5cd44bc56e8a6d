import ClusterModel
import Foundation
import TestSupport
import Testing

@testable import SSH

extension SSHTests {
    /// Each kind of key logs in, or the error names the libssh2 version that it needs. `LD_LIBRARY_PATH` selects another version.
    @Suite struct KeyTypes {
        private func expectLogin(_ login: UserLogin, to server: TestServer, _ hosts: SSHHosts, needsRecentLibrary: Bool = false)
            async throws
        {
            var endpoint = server.endpoint
            (endpoint.identity, endpoint.personal) = (Secret(""), login)
            guard needsRecentLibrary, !LibSSH2.isRecent else {
                let result = try await hosts.run("echo yes", on: endpoint)
                return #expect(result.text == "yes\n")
            }
            let error = try await #require(throws: SlipwayError.self) { try await hosts.run("true", on: endpoint) }
            #expect(error.isLoginRefused && error.fullText.contains("needs libssh2 1.11"), "\(error.fullText)")
        }

        private func login(with key: TestKey) -> UserLogin {
            var login = UserLogin()
            login.keyFiles = [UserLogin.KeyFile(path: key.path, privateKey: key.secret, publicKey: key.publicLine)]
            return login
        }

        @Test(arguments: ["ed25519", "ecdsa", "rsa"])
        func `A plain key logs in from its file and from the agent`(type: String) async throws {
            try await TestServer.with(userKey: type) { server, hosts in
                try await expectLogin(login(with: server.userKey), to: server, hosts)
                try await withAgent(holding: [server.userKey], in: server.folder) { socket in
                    try await expectLogin(UserLogin(agent: socket), to: server, hosts)
                }
                #expect(server.log.components(separatedBy: "Accepted publickey").count == 3)
            }
        }

        @Test func `An RSA key in the older PEM format logs in`() async throws {
            try await TestServer.with(userKey: "rsa") { server, hosts in
                try await tool("ssh-keygen", "-q", "-p", "-m", "PEM", "-P", "", "-N", "", "-f", server.userKey.path)
                try await expectLogin(login(with: server.userKey), to: server, hosts)
            }
        }

        @Test(arguments: ["ed25519", "ecdsa", "rsa"])
        func `A certificate logs in from its file and from the agent`(type: String) async throws {
            try await TestServer.with { server, hosts in
                let key = try await TestKey(type, in: server.folder)
                try await tool("ssh-keygen", "-q", "-s", server.userKey.path, "-I", "test", "-n", "root", "\(key.path).pub")
                try Data("cert-authority \(server.userKey.publicLine)".utf8).write(to: URL(filePath: "\(server.folder)/authorized_keys"))
                var fromFile = login(with: key)
                let path = "\(key.path)-cert.pub"
                fromFile.certificates = [UserLogin.KeyFile(path: path, privateKey: Secret([]), publicKey: text(of: path))]
                try await expectLogin(fromFile, to: server, hosts, needsRecentLibrary: type != "ecdsa")
                try await withAgent(holding: [key], in: server.folder) { socket in
                    try await expectLogin(UserLogin(agent: socket), to: server, hosts, needsRecentLibrary: type != "ecdsa")
                }
            }
        }

        @Test func `A hardware key logs in through the agent`() async throws {
            try await TestServer.with { server, hosts in
                let script = URL(filePath: #filePath).deletingLastPathComponent().appendingPathComponent("security_key_agent.py").path
                let agent = try await ServerProcess.started(
                    "/usr/bin/python3", [script, server.folder], environment: ["PATH": "/usr/bin:/bin"])
                defer { agent.end() }
                try Data(agent.firstLine.utf8).write(to: URL(filePath: "\(server.folder)/authorized_keys"))
                try await expectLogin(UserLogin(agent: "\(server.folder)/agent"), to: server, hosts, needsRecentLibrary: true)
            }
        }
    }
}
