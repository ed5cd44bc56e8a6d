import ClusterModel
import Testing

@testable import SSH

extension SSHTests {
    @Suite struct Identities {
        @Test(arguments: ["ed25519", "ecdsa", "rsa"])
        func `The public key is derived from the private key`(type: String) async throws {
            try await withTemporaryFolder { folder in
                let key = try await TestKey(type, in: folder)
                let identity = try SSHIdentity(key.secret)
                #expect(key.publicLine == identity.publicKey.line + " test\n")
            }
        }

        @Test func `A key with a passphrase is refused`() async throws {
            try await withTemporaryFolder { folder in
                let key = try await TestKey("ed25519", in: folder, passphrase: "very secret")
                let error = try await #require(throws: SlipwayError.self) { try await self.use(key.secret) }
                #expect(error.cause.contains("passphrase"))
            }
        }

        @Test(arguments: [
            "", "nothing", "-----BEGIN OPENSSH PRIVATE KEY-----\nAAAA\n-----END OPENSSH PRIVATE KEY-----\n",
            "-----BEGIN OPENSSH PRIVATE KEY-----\nb3BlbnNzaC1rZXktdjEA/////w==\n-----END OPENSSH PRIVATE KEY-----\n",
            "-----END OPENSSH PRIVATE KEY-----\n-----BEGIN OPENSSH PRIVATE KEY-----\n",
        ])
        func `Damaged keys are refused`(text: String) async throws {
            let error = try await #require(throws: SlipwayError.self) { try await use(Secret(text)) }
            #expect(error.cause.contains("cannot be used"))
        }

        /// Connects to a closed port, so any error other than a connection error was raised before connecting.
        private func use(_ secret: Secret) async throws {
            let host = HostEndpoint(
                machine: "test-a-1", address: IPv4Address(rawValue: 0x7F00_0001), port: 1, hostKeyFingerprint: "SHA256:none",
                identity: secret)
            _ = try await SSHHosts().run("true", on: host)
        }
    }
}
