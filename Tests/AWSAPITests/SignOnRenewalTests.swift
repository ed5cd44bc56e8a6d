import ClusterModel
import Crypto
import Foundation
import TestSupport
import TestTiers
import Testing

@testable import AWSAPI

/// Tokens cached by `aws sso login` and `aws login` are renewed and written back for AWS' own tools. The time is 08:00 in all tests.
@Suite(.tier(.realTime)) struct SignOnRenewalTests {
    private typealias Response = LoopbackServer.Response

    /// A home directory with one cached token, and a server that stands in for all of AWS.
    private struct Home: Sendable {
        var settings: AWSSettings
        var file: String
        var server: LoopbackServer

        func credentials() async throws -> AWSCredentials {
            try await CredentialChain(settings, transport: settings.transport(), context: TestClock().context).credentials()
        }

        func cached() throws -> JSONValue { try JSONDecoder().decode(JSONValue.self, from: Data(contentsOf: URL(fileURLWithPath: file))) }
    }

    private static let config = """
        [profile sso]
        sso_session = corp
        sso_account_id = 123
        sso_role_name = Admin
        [sso-session corp]
        sso_start_url = https://corp.example.org/start
        sso_region = eu-central-1
        [profile login]
        login_session = arn:aws:iam::1:user/me
        region = eu-west-1
        """

    /// The cache file of each profile, named after the SHA-1 of the session name or the SHA-256 of `login_session`.
    private static let files = [
        "sso": "sso/cache/ee0bfd2552fbd840c02cc48b6e823320543c450f.json",
        "login": "login/cache/da19974a351c10e6ddab0fe8d7b1fb3a289211121e24f211c7eb19ed08e30e3a.json",
    ]

    /// Runs `body` against a server whose portal returns keys named after the token. Every other request gets `renewal`.
    private func with(_ profile: String, _ token: JSONValue, renewal: Response, _ body: (Home) async throws -> Void) async throws {
        let server = try LoopbackServer(answer: { request in
            guard let bearer = request.headers["x-amz-sso_bearer_token"] else { return renewal }
            return Response.ok(
                #"{"roleCredentials":{"accessKeyId":"\#(bearer)","secretAccessKey":"s","sessionToken":"t","expiration":1800003600000}}"#)
        })
        defer { server.stop() }
        let name = try #require(Self.files[profile])
        try await Sample.withFiles(config: Self.config) { home in
            let file = URL(fileURLWithPath: "\(home["HOME"] ?? "")/.aws/\(name)")
            try FileManager.default.createDirectory(at: file.deletingLastPathComponent(), withIntermediateDirectories: true)
            try JSONEncoder().encode(token).write(to: file)
            let more = ["AWS_PROFILE": profile, "AWS_ENDPOINT_URL": server.url, "AWS_EC2_METADATA_DISABLED": "true"]
            let settings = try AWSSettings(home.merging(more) { $1 })
            try await body(Home(settings: settings, file: file.path, server: server))
        }
    }

    private static func errorResponse(_ status: Int, _ code: String) -> Response {
        let body = Array(#"{"error":"\#(code)","message":"REFRESH is no good"}"#.utf8)
        return Response(head: "\(status) No\r\nContent-Length: \(body.count)", body: body)
    }

    private static func json(_ bytes: [UInt8]) throws -> JSONValue { try JSONDecoder().decode(JSONValue.self, from: Data(bytes)) }

    // MARK: Single sign-on

    private static func sso(until time: String, registered: String = "2027-03-01T00:00:00Z") -> JSONValue {
        [
            "accessToken": "OLD", "expiresAt": .string("2027-01-15T\(time)Z"), "refreshToken": "REFRESH", "clientId": "ID",
            "clientSecret": "SECRET", "registrationExpiresAt": .string(registered), "region": "eu-central-1",
        ]
    }

    private static let granted = Response.ok(#"{"accessToken":"NEW","expiresIn":3600,"refreshToken":"NEXT","tokenType":"Bearer"}"#)

    @Test(arguments: ["07:00:00", "08:14:00"]) func tokenIsRenewedOnceAndWrittenBack(_ time: String) async throws {
        let old = Self.sso(until: time)
        try await with("sso", old, renewal: Self.granted) { home in
            // The state store and the cloud load credentials concurrently like this.
            let ids = try await withChildTasks { tasks in
                let first = tasks.start { try await home.credentials() }
                let second = tasks.start { try await home.credentials() }
                return try await [first.value.accessKeyID, second.value.accessKeyID]
            }
            #expect(ids == ["NEW", "NEW"])
            #expect(home.server.count("/token") == 1)
            let request = try #require(home.server.requests.first)
            let sent: JSONValue = ["grantType": "refresh_token", "refreshToken": "REFRESH", "clientId": "ID", "clientSecret": "SECRET"]
            #expect(try Self.json(request.body) == sent)
            #expect(request.headers["authorization"] == nil)
            var expected = old.members
            expected["accessToken"] = JSONValue.string("NEW")
            expected["refreshToken"] = JSONValue.string("NEXT")
            expected["expiresAt"] = JSONValue.string("2027-01-15T09:00:00Z")
            #expect(try home.cached().members == expected)
            let mode = try FileManager.default.attributesOfItem(atPath: home.file)[.posixPermissions] as? Int
            #expect(mode == 0o600)
        }
    }

    @Test(arguments: [("08:16:00", 0), ("08:14:00", 1)]) func unexpiredTokenIsUsedEvenIfRenewalFails(_ time: String, _ renewals: Int)
        async throws
    {
        try await with("sso", Self.sso(until: time), renewal: Self.errorResponse(400, "invalid_grant")) { home in
            let found = try await home.credentials()
            #expect(found.accessKeyID == "OLD")
            #expect(home.server.count("/token") == renewals)
        }
    }

    @Test(arguments: [
        (400, "invalid_grant", "(invalid_grant, status 400)", "aws sso login --profile sso"),
        (500, "server_error", "(server_error, status 500)", "run the same command again"),
        (200, "", "contains no token", "aws sso login --profile sso"),
    ])
    func failedRenewalIsExplainedAndLeavesCacheUnchanged(_ status: Int, _ code: String, _ cause: String, _ hint: String) async throws {
        let old = Self.sso(until: "07:00:00")
        try await with("sso", old, renewal: Self.errorResponse(status, code)) { home in
            let thrown = await #expect(throws: SlipwayError.self) { try await home.credentials() }
            let error = try #require(thrown)
            #expect(error.cause.contains("expired at 2027-01-15T07:00:00Z") && error.cause.hasSuffix(cause))
            #expect(!error.cause.contains("REFRESH"))
            #expect(error.hint?.text == hint)
            let retry: SlipwayError.Retry = status == 500 ? .transient : .permanent
            #expect(error.retry == retry)
            #expect(try home.cached() == old)
        }
    }

    @Test func expiredRegistrationSendsNoRequest() async throws {
        try await with("sso", Self.sso(until: "07:00:00", registered: "2027-01-15T07:30:00Z"), renewal: Self.granted) { home in
            let error = await #expect(throws: SlipwayError.self) { try await home.credentials() }
            #expect(error?.hint == "aws sso login --profile sso")
            #expect(home.server.requests.isEmpty)
        }
    }

    // MARK: Console login

    private static func login(until time: String, key: String = P256.Signing.PrivateKey().pemRepresentation) -> JSONValue {
        let keys: JSONValue = [
            "accessKeyId": "OLD", "secretAccessKey": "s", "sessionToken": "t", "accountId": "1",
            "expiresAt": .string("2027-01-15T\(time)Z"),
        ]
        return ["accessToken": keys, "refreshToken": "REFRESH", "clientId": "ID", "dpopKey": .string(key)]
    }

    private static let credentialsResponse = Response.ok(
        #"{"accessToken":{"accessKeyId":"NEW","secretAccessKey":"n","sessionToken":"u"},"expiresIn":900,"refreshToken":"NEXT"}"#)

    private static func bytes(ofURLText text: String) -> [UInt8] {
        let padding = String(repeating: "=", count: (4 - text.count % 4) % 4)
        return Base64.decode(text.replacing("-", with: "+").replacing("_", with: "/") + padding) ?? []
    }

    @Test func cachedLoginCredentialsAreUsed() async throws {
        try await with("login", Self.login(until: "08:06:00"), renewal: Self.credentialsResponse) { home in
            let found = try await home.credentials()
            #expect(found.accessKeyID == "OLD" && found.sessionToken == Secret("t"))
            #expect(home.server.requests.isEmpty)
        }
    }

    @Test func loginIsRenewedWithDPoPProof() async throws {
        let key = P256.Signing.PrivateKey()
        try await with("login", Self.login(until: "08:04:00", key: key.pemRepresentation), renewal: Self.credentialsResponse) { home in
            let found = try await home.credentials()
            #expect(found.accessKeyID == "NEW")
            #expect(found.expiration == Date(timeIntervalSince1970: 1_800_000_900))
            let cached = try home.cached()
            #expect(cached["refreshToken"]?.text == "NEXT")
            #expect(cached["accessToken"]?["accountId"]?.text == "1")

            let request = try #require(home.server.requests.first)
            #expect(request.path == "/v1/token")
            let sent: JSONValue = ["grantType": "refresh_token", "refreshToken": "REFRESH", "clientId": "ID"]
            #expect(try Self.json(request.body) == sent)
            let proof = try #require(request.headers["dpop"])
            let parts = proof.components(separatedBy: ".")
            try #require(parts.count == 3)
            let header = try Self.json(Self.bytes(ofURLText: parts[0]))
            #expect(header["typ"]?.text == "dpop+jwt")
            #expect(header["alg"]?.text == "ES256")
            let x = Self.bytes(ofURLText: header["jwk"]?["x"]?.text ?? "")
            let y = Self.bytes(ofURLText: header["jwk"]?["y"]?.text ?? "")
            #expect(Data(x + y) == key.publicKey.rawRepresentation)
            let claims = try Self.json(Self.bytes(ofURLText: parts[1]))
            #expect(claims["htu"]?.text == "\(home.server.url)/v1/token")
            #expect(claims["iat"]?.number == 1_800_000_000)
            let signature = try P256.Signing.ECDSASignature(rawRepresentation: Self.bytes(ofURLText: parts[2]))
            let isValid = key.publicKey.isValidSignature(signature, for: Data("\(parts[0]).\(parts[1])".utf8))
            #expect(isValid)
        }
    }

    @Test(arguments: [
        ("TOKEN_EXPIRED", "aws login --profile login"),
        ("INSUFFICIENT_PERMISSIONS", "the signed-in user needs the permission signin:CreateOAuth2Token"),
    ])
    func failedLoginRenewalGivesHint(_ code: String, _ hint: String) async throws {
        try await with("login", Self.login(until: "07:00:00"), renewal: Self.errorResponse(403, code)) { home in
            let error = await #expect(throws: SlipwayError.self) { try await home.credentials() }
            #expect(error?.hint?.text == hint)
        }
    }

    @Test func loginWithDamagedKeySendsNoRequest() async throws {
        try await with("login", Self.login(until: "07:00:00", key: "AAAA"), renewal: Self.credentialsResponse) { home in
            let error = await #expect(throws: SlipwayError.self) { try await home.credentials() }
            #expect(error?.cause.hasSuffix("its dpopKey is not a valid key") == true)
            #expect(home.server.requests.isEmpty)
        }
    }

    /// The expected hosts come from botocore's endpoint rules.
    @Test(arguments: [
        ("eu-west-1", false, "eu-west-1.signin.aws.amazon.com"), ("cn-north-1", false, "cn-north-1.signin.amazonaws.cn"),
        ("us-gov-west-1", false, "us-gov-west-1.signin.amazonaws-us-gov.com"), ("us-east-1", true, "signin-fips.us-east-1.amazonaws.com"),
        ("us-gov-west-1", true, "signin-fips.amazonaws-us-gov.com"),
        ("us-gov-east-1", true, "us-gov-east-1.signin-fips.amazonaws-us-gov.com"),
    ])
    func signInHostsAreResolved(_ region: String, _ isFIPS: Bool, _ host: String) throws {
        let hosts = try AWSHosts(region: region, settings: Sample.settings(["AWS_USE_FIPS_ENDPOINT": "\(isFIPS)"]))
        #expect(hosts.signIn == host)
    }
}
