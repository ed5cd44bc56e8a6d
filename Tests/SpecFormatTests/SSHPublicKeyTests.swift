import ClusterModel
import Foundation
import Testing

@testable import SpecFormat

@Suite struct SSHPublicKeyTests {
    /// Returns a public key in the SSH wire format, where each field is prefixed with its length.
    private func key(_ type: String, _ fields: [[UInt8]]) -> String {
        let blob = ([Array(type.utf8)] + fields).flatMap { field in
            withUnsafeBytes(of: UInt32(field.count).bigEndian) { Array($0) } + field
        }
        return "\(type) \(Data(blob).base64EncodedString()) someone@example.com"
    }

    @Test func acceptsEd25519AndECDSA() {
        #expect(SSHPublicKey.problem(key("ssh-ed25519", [Array(repeating: 7, count: 32)])) == nil)
        for (curve, size) in [("nistp256", 65), ("nistp384", 97), ("nistp521", 133)] {
            let point = [4] + [UInt8](repeating: 7, count: size - 1)
            #expect(SSHPublicKey.problem(key("ecdsa-sha2-\(curve)", [Array(curve.utf8), point])) == nil)
        }
    }

    @Test func acceptsRSAKeysThatOpenSSHAccepts() {
        #expect(SSHPublicKey.problem(key("ssh-rsa", [[1, 0, 1], Array(repeating: 7, count: 257)])) == nil)
        #expect(SSHPublicKey.problem(key("ssh-rsa", [[1, 0, 1], Array(repeating: 7, count: 65)])) != nil)
    }

    @Test func refusesControlCharactersInTheComment() {
        let line = key("ssh-ed25519", [Array(repeating: 7, count: 32)]) + " a\u{1B}[0m"
        #expect(SSHPublicKey.problem(line)?.message.contains("control character") == true)
    }

    @Test func refusesMalformedKeys() {
        #expect(SSHPublicKey.problem(key("ssh-ed25519", [Array(repeating: 7, count: 31)])) != nil)
        #expect(SSHPublicKey.problem(key("ssh-ed25519", [Array(repeating: 7, count: 32), [1]])) != nil)
        #expect(SSHPublicKey.problem(key("ecdsa-sha2-nistp256", [Array("nistp384".utf8), Array(repeating: 4, count: 97)])) != nil)
        #expect(SSHPublicKey.problem("ssh-ed25519 AAAA/////w== x") != nil)
        #expect(SSHPublicKey.problem("ssh-ed25519 !!!!") != nil)
        #expect(SSHPublicKey.problem(" ") != nil)
        #expect(SSHPublicKey.problem("") != nil)
        #expect(SSHPublicKey.problem("a\nb") != nil)
    }

    @Test func neverQuotesAPrivateKey() throws {
        for text in ["-----BEGIN OPENSSH PRIVATE KEY-----\nhunter2", "ssh-ed25519 -----BEGIN RSA PRIVATE KEY----- hunter2"] {
            let problem = try #require(SSHPublicKey.problem(text))
            #expect(!problem.message.contains("hunter2"))
            #expect(SSHPublicKey.mayHoldSecret(text))
        }
    }
}
