import ClusterModel
import Foundation
import Subprocess
import Testing

@testable import HostsCloud
@testable import SSH

extension SSHTests {
    /// Gives the same known_hosts files to Slipway and to `ssh`, and logs in to the same server with both.
    @Suite struct OpenSSHVerdicts {
        enum Verdict: Sendable {
            case accepted
            /// Refused, unless the user accepts new keys.
            case new
            case refused
        }

        /// In the files, `HOST` is the server's name, `ED25519`, `ECDSA` and `RSA` are its keys, and `OTHER` and `OLD` are an ed25519 and
        /// an RSA key that it doesn't have.
        struct Files: Sendable, CustomTestStringConvertible {
            var user = ""
            var global = ""
            var isHashed = false
            /// The keys in the `RevokedHostKeys` file, which `isBinary` turns into a key revocation list.
            var revoked: String?
            var isBinary = false
            var verdict: Verdict
            /// The verdict of `ssh`, where Slipway is stricter.
            var openSSH: Verdict?

            var testDescription: String { [user, global, revoked ?? ""].joined(separator: " | ").replacing("\n", with: "; ") }
        }

        private static let cases: [Files] = [
            Files(verdict: .new),
            Files(user: "HOST ED25519", verdict: .accepted),
            Files(user: "HOST ECDSA", isHashed: true, verdict: .accepted),
            Files(user: "# HOST OTHER\n\n  elsewhere,HOST\tED25519\r", verdict: .accepted),
            Files(user: "[127.0.?.*]:* ED25519", verdict: .accepted),
            Files(global: "HOST ED25519", verdict: .accepted),
            Files(user: "HOST OTHER", verdict: .refused),
            Files(user: "HOST OLD", verdict: .refused),
            Files(user: "HOST OLD\n", isHashed: true, verdict: .refused),
            Files(global: "* OLD", verdict: .refused),
            Files(user: "*,!HOST OTHER", verdict: .new),
            Files(user: "127.0.0.1 OTHER\n[127.0.0.1]:1 OTHER", verdict: .new),
            Files(user: "HOST RSA", verdict: .refused, openSSH: .accepted),
            Files(user: "@cert-authority HOST OTHER", verdict: .refused, openSSH: .new),
            Files(user: "@revoked * ED25519", verdict: .refused),
            Files(user: "HOST ED25519", global: "@revoked * ED25519", verdict: .refused),
            Files(user: "HOST ECDSA\n@revoked HOST ECDSA", verdict: .refused),
            Files(user: "HOST OTHER\n@revoked * OTHER", verdict: .refused),
            Files(user: "@revoked * OTHER", verdict: .new),
            Files(user: "HOST ED25519\n@revoked elsewhere ED25519", verdict: .accepted),
            Files(user: "HOST ED25519", revoked: "ED25519", verdict: .refused),
            Files(user: "HOST ED25519", revoked: "OTHER\nED25519", isBinary: true, verdict: .refused),
            Files(user: "HOST ED25519", revoked: "sha256: ED25519", isBinary: true, verdict: .refused),
            Files(user: "HOST ED25519", revoked: "OTHER", isBinary: true, verdict: .accepted),
        ]

        @Test func `Host keys get the verdict that OpenSSH gives them`() async throws {
            try await TestServer.with(hostKeys: ["ed25519", "ecdsa", "rsa"]) { server, _ in
                let others = [
                    "OTHER": try await TestKey("ed25519", in: server.folder), "OLD": try await TestKey("rsa", in: server.folder),
                ]
                for files in Self.cases {
                    try await write(files, for: server, others: others)
                    let error = try await logIn(to: server)
                    let own: Verdict = error.map { $0.unknownHostKey == nil ? .refused : .new } ?? .accepted
                    #expect(own == files.verdict, "\(files.testDescription): \(error?.fullText ?? "")")
                    #expect(error == nil || error?.code == .refused, "\(files.testDescription)")
                    #expect((error?.fullText.contains("--accept-host-keys") == true) == (own == .new), "\(files.testDescription)")
                    #expect(try await verdictOfOpenSSH(on: server) == files.openSSH ?? files.verdict, "\(files.testDescription)")
                }
            }
        }

        enum Pin: CaseIterable, Sendable { case spec, claim, jumpHost }

        @Test(arguments: Pin.allCases) func `A revoked key is refused although it is pinned`(pin: Pin) async throws {
            try await TestServer.with { server, _ in
                try await write(Files(user: "@revoked * ED25519", verdict: .refused), for: server)
                let key = server.hostKeys[0].fingerprint
                let via = pin == .jumpHost ? [JumpHostSpec(address: "\(server.address)", port: Int(server.port), hostKey: key)] : nil
                let error = try #require(try await logIn(to: server, hostKey: pin == .claim ? nil : key, claimedKey: key, via: via))
                #expect(error.code == .refused && error.unknownHostKey == nil)
                #expect(error.cause.contains("is revoked in \(server.folder)/user"), "\(error.cause)")
                #expect(error.cause.contains("jump host") == (pin == .jumpHost))
                #expect(!server.log.contains("publickey"))
            }
        }

        @Test func `A host that is known by its RSA key logs in with the suggested hostKey`() async throws {
            try await TestServer.with(hostKeys: ["ed25519", "ecdsa", "rsa"]) { server, _ in
                try await write(Files(user: "HOST RSA", verdict: .refused), for: server)
                let key = server.hostKeys[0].fingerprint
                let error = try #require(try await logIn(to: server))
                #expect(error.cause.contains("\(server.folder)/user") && error.fullText.contains("hostKey: \"\(key)\""))
                #expect(try await logIn(to: server, hostKey: key) == nil)
            }
        }

        private func write(_ files: Files, for server: TestServer, others: [String: TestKey] = [:]) async throws {
            let folder = server.folder
            var words = others.merging(zip(["ED25519", "ECDSA", "RSA"], server.hostKeys)) { $1 }
                .mapValues { $0.publicLine.trimmingCharacters(in: .newlines) }
            words["HOST"] = "[\(server.address)]:\(server.port)"
            let revokedFile = files.revoked == nil ? "none" : "\(folder)/\(files.isBinary ? "krl" : "revoked")"
            let configuration = """
                UserKnownHostsFile \(folder)/user
                GlobalKnownHostsFile \(folder)/global
                RevokedHostKeys \(revokedFile)
                IdentityFile \(server.userKey.path)
                IdentityAgent none
                UpdateHostKeys no
                BatchMode yes
                User root
                """
            for (name, text) in ["user": files.user, "global": files.global, "revoked": files.revoked ?? ""] {
                let filled = text.replacing(/[A-Z][A-Z0-9]+/) { words[String($0.0)] ?? String($0.0) }
                try Data((filled + "\n").utf8).write(to: URL(filePath: "\(folder)/\(name)"))
            }
            try Data(configuration.utf8).write(to: URL(filePath: "\(folder)/config"))
            if files.isHashed { try #require(try await succeeds("ssh-keygen", "-H", "-f", "\(folder)/user")) }
            if files.isBinary { try #require(try await succeeds("ssh-keygen", "-k", "-f", revokedFile, "\(folder)/revoked")) }
        }

        /// Returns nil if the login succeeds.
        private func logIn(
            to server: TestServer, hostKey: String? = nil, claimedKey: String? = nil, via: [JumpHostSpec]? = nil
        ) async throws -> SlipwayError? {
            let secret = server.userKey.secret
            var user = Operator(home: server.folder, agent: nil, knownHosts: [], readKey: { _ in secret }, sudoPassword: { nil })
            user.client = SSHClient(
                environment: ["PATH": "/usr/bin:/bin", SSHClient.configurationVariable: "\(server.folder)/config"], localName: "root")
            let host = HostSpec(address: server.address, login: HostLogin(user: "root", port: Int(server.port), via: via), hostKey: hostKey)
            let hosts = SSHHosts(options: .longTimeouts())
            let endpoint = try await HostLogins(ssh: hosts, localUser: user).endpoint(of: host, claimedKey: claimedKey)
            var failure: SlipwayError?
            do { _ = try await hosts.run("true", on: endpoint) } catch let error as SlipwayError { failure = error }
            await hosts.close()
            return failure
        }

        private func verdictOfOpenSSH(on server: TestServer) async throws -> Verdict {
            for (checking, verdict) in [("yes", Verdict.accepted), ("accept-new", .new)] {
                let logsIn = try await succeeds(
                    "ssh", "-F", "\(server.folder)/config", "-o", "StrictHostKeyChecking=\(checking)", "-p", "\(server.port)",
                    "\(server.address)", "true")
                if logsIn { return verdict }
            }
            return .refused
        }

        private func succeeds(_ program: String, _ arguments: String...) async throws -> Bool {
            try await Subprocess.run(.name(program), arguments: Arguments(arguments), output: .discarded, error: .discarded)
                .terminationStatus.isSuccess
        }
    }
}
