import ClusterModel
import Foundation
import Redaction
import Testing

@Suite struct RedactorTests {
    private static let keyLines = [String(repeating: "MIGHAgEA", count: 8), String(repeating: "x9+/Qz7K", count: 8), "c2hvcnQ="]
    private static let (begin, end) = ("-----BEGIN EC PRIVATE KEY-----", "-----END EC PRIVATE KEY-----")
    private static let key = ([begin] + keyLines + [end]).joined(separator: "\n")

    /// The secret in each line is between « and ».
    @Test(arguments: [
        "password=«hunter2» user=bob", "DB_PASSWORD=«p@ss,w0rd;x» next", "password = «hunter2», user = bob", "DB_PASS=«hunter2»",
        #"password="«two words»" user=bob"#, "password: '«two words»' # note", #"{"apiKey":"«a\"b»","port":1}"#,
        #"msg="{\"client_secret\":\"«abc def»\",\"port\":1}""#, #"msg="login password=«hunter2»" level=info"#,
        "  - db-password: «correct horse battery»", "login with password: «hunter» failed", "got token: «a1B2c3D4» from cache",
        "{User:bob Password:«hunter2» Port:1}", "run --password «hunter2» --verbose", "run --api-token '«a b»' --verbose",
        "GET /v1?access_token=«abc123»&page=2", "X-Amz-Signature=«0f1e2d»&X-Amz-Date=1", "client-key-data: «QUJDREVGRw==»",
        "Authorization: Bearer «abc.def-123456» sent", "Authorization: Basic «Ym9iOnB3» sent", #"{"auth":"«Ym9iOmh1bnRlcjI=»"}"#,
        "saw «eyJhbGciOiJSUzI1NiJ9.eyJzdWIiOiJib2IifQ.c2ln-_» here", "join with «abcdef.0123456789abcdef».",
        "id «AKIAIOSFODNN7EXAMPLE» denied", "aws_secret_access_key = «/JalrXUtnFEMI/K7MDENG/bPxRfiCYEXAMPLEKEY»",
        "«ASIAIOSFODNN7EXAMPLE» «wJalrXUtnFEMI/K7MDENG/bPxRfiCYEXAMPLEKEY» used", "AWS_SESSION_TOKEN=«IQoJb3+/==» x",
        "pull https://bob:«hunter2»@mirror.example/v2 failed", "redis://:«p@ss»@cache:6379", "postgres://bob:«a/b»@db/shop",
        "https://«0123456789abcdef01234567»@git.example/x", "using «ghp_0123456789abcdefABCDEF» now", "Größe 🚀 token=«abc» ✓",
        "&Container{Name:web,Command:«[run],Args:[-k abc]»,WorkingDir:,Env:[]EnvVar{EnvVar{Name:A,Value:«b, c»,ValueFrom:nil,},},}",
    ])
    func removesOnlyTheSecret(_ line: String) throws {
        let redactor = try Redactor()
        let expected = line.replacing(/«.*?»/, with: Redactor.marker)
        #expect(redactor.redact(line.filter { $0 != "«" && $0 != "»" }) == expected)
        #expect(redactor.redact(expected) == expected)
    }

    @Test(arguments: [
        "etcd --client-cert-auth=true --peer-client-cert-auth=true --name=a", "client-cert-auth = true, crl-file = ",
        "cert = /etc/a.crt, key = /etc/a.key, client-cert=, client-key=, trusted-ca = /etc/ca.crt, client-cert-auth = true",
        "client-key= trusted-ca=/etc/ca.crt", "client-key = , trusted-ca = x", "client-key = trusted-ca = x", "client-key=\nnext line",
        #"FLAG: --token="" --kubelet-client-key="/etc/kubernetes/pki/client.key" --enable-bootstrap-token-auth="false""#,
        #"msg="flags {\"token\":\"\",\"port\":1}""#, "--token-auth-file=/etc/tokens.csv --authorization-mode=Node,RBAC",
        "automountServiceAccountToken: false", "password:\n  type: string", "secretName: shop-tls",
        #"failed to fetch token: Post "https://10.0.0.1:6443/api": connection refused"#,
        "invalid bearer token, bearer authentication failed",
        #"secret "db" not found secret="shop/db""#, "kubernetes.io/secret/1234-kube-api-access-x7k2p", "--token is required",
        "https://registry.example:5000/app@sha256:0123abcd", "ssh://git@example.com/x", "https://[::1]:443/a@b",
        "event kube-system/coredns-5d78c9869d-abcde1.17a2b3c4d5e6f708", "-----BEGIN CERTIFICATE-----\nMIIB\n-----END CERTIFICATE-----",
        "certificate-authority-data: LS0tLS1CRUdJTiBDRVJUSUZJQ0FURS0tLS0tCg==",
    ])
    func keepsHarmlessText(_ text: String) throws {
        #expect(try Redactor().redact(text) == text)
    }

    @Test func removesPrivateKeysInEveryLayout() throws {
        let lines = Self.key.split(separator: "\n").map { "12:00 node app[7]: \($0)" }
        let layouts = [
            Self.key, Self.key.replacing("\n", with: #"\n"#), Self.key.replacing("\n", with: "\r\n"), lines.joined(separator: "\n"),
            lines.dropFirst().joined(separator: "\n"), lines.prefix(3).joined(separator: "\n"),
            ([Self.begin] + Self.keyLines.prefix(2)).joined(separator: #"\n"#),
        ]
        for layout in layouts {
            let redacted = try Redactor().redact("line before\n\(layout)\nline after")
            #expect(!Self.keyLines.contains { redacted.contains($0) }, "\(redacted)")
            #expect(redacted.hasPrefix("line before\n") && redacted.hasSuffix("\nline after"), "\(redacted)")
        }
        #expect(try Redactor().redact("data \(Data(Self.key.utf8).base64EncodedString()) end") == "data [redacted] end")
    }

    @Test func strayKeyHeaderDoesNotHideFollowingLines() throws {
        let redacted = try Redactor().redact("expected \(Self.begin) first\netcd is down\n\(Self.key)")
        #expect(redacted == "expected [redacted] first\netcd is down\n[redacted]")
    }

    @Test func removesKnownValuesInCommonEncodings() throws {
        let value = #"tr0ub "4dor" &3"#
        var redactor = try Redactor()
        redactor.add(Secret(value + "\n"))
        redactor.add(Secret(value))
        let forms = [
            value, #"tr0ub \"4dor\" &3"#, "tr0ub%20%224dor%22%20%263", Data(value.utf8).base64EncodedString(),
            Array(value.utf8).hexadecimal,
        ]
        for form in forms { #expect(redactor.redact("<\(form)>") == "<[redacted]>") }
    }

    @Test func shortKnownValuesMatchOnlyWholeWords() throws {
        var redactor = try Redactor()
        for value in ["kube", "a", ""] { redactor.add(Secret(value)) }
        #expect(redactor.redact("kube, a kubelet, minikube") == "[redacted], a kubelet, minikube")
    }

    @Test func overlappingValuesLeaveNoRemainder() throws {
        var redactor = try Redactor()
        for value in ["aaaa1111bbbb", "bbbb2222cccc", "1111bbbb"] { redactor.add(Secret(value)) }
        #expect(redactor.redact("<aaaa1111bbbb2222cccc>") == "<[redacted]>")
    }

    @Test func jsonStaysValidAndKeepsItsNumbers() throws {
        let json = #"{"id":18446744073709551615,"note":"a \"password=«x»\" \\","db-password":"«x y»","list":["secret","b"],"token":"1f"}"#
        let redacted = try Redactor().redact(json: Array(json.filter { $0 != "«" && $0 != "»" }.utf8))
        #expect(String(decoding: redacted, as: UTF8.self) == json.replacing(/«.*?»/, with: Redactor.marker))
    }

    /// A pattern that exceeds ICU's backtracking limit silently stops matching.
    @Test(arguments: ["a", "a-", "\\", "=", "://a:", "password=", "\"", " ", "--", "\(begin)\n"])
    func findsASecretAfterAVeryLongLine(_ filler: String) throws {
        let text =
            "token=" + String(repeating: filler, count: 48_000 / filler.count) + "\npassword=hunter2 https://bob:hunter2@x\n\(Self.key)"
        let redacted = try Redactor().redact(text)
        #expect(redacted.suffix(200).hasSuffix("password=[redacted] https://bob:[redacted]@x\n[redacted]"))
    }
}
