import ClusterModel
import Foundation
import Testing

@testable import PKI

@Suite struct TokenKeyTests {
    /// The expected values come from OpenSSL. The key's x coordinate has a leading zero byte, which must be kept.
    @Test func keyIDMatchesKubernetes() throws {
        let pem = """
            -----BEGIN PUBLIC KEY-----
            MFkwEwYHKoZIzj0CAQYIKoZIzj0DAQcDQgAEAFVDiUrz0A7X10Cr29dclrBod7eH
            219w7qeLkKjXwAq7TIWj2Oop76r6JEBpEt2E1bFNwyv2Vu9sa9WKXZQ/kg==
            -----END PUBLIC KEY-----
            """
        let expected = TokenKey(
            id: "PU-ZT8gvHRc8bTJuBeD4v_01gtCOH62KNDVADlNgBYM", x: "AFVDiUrz0A7X10Cr29dclrBod7eH219w7qeLkKjXwAo",
            y: "u0yFo9jqKe-q-iRAaRLdhNWxTcMr9lbvbGvVil2UP5I")
        #expect(try TokenKey(pem: pem) == expected)
    }

    @Test func bothKeysArePublishedDuringRotation() throws {
        let now = Date(timeIntervalSince1970: 1_800_000_000)
        let before = try ClusterSecrets.generate(clusterName: "demo", now: now)
        let old = try before.tokenKeys().map(\.id)
        var secrets = try before.introducing([.serviceAccountKey], clusterName: "demo", now: now)
        var stages: [Set<String>] = []
        while secrets.rotation != nil {
            stages.append(Set(try secrets.tokenKeys().map(\.id)))
            secrets = secrets.advanced(now: now)
        }
        let new = try secrets.tokenKeys().map(\.id)
        let both = Set(old + new)
        #expect(both.count == 2)
        #expect(stages == [both, both, both, Set(new)])
    }
}
