import AWSAPI
import AWSCloud
import AWSRequests
import ClusterModel
import Crypto
import Foundation
import PKI
import TestSupport
import Testing

/// Pods assume IAM roles with tokens that the cluster has signed.
@Suite("Roles for pods", .enabled(if: S3Server.python != nil, "SLIPWAY_TEST_S3_PYTHON is not set: run them with make test"))
struct IssuerTests {
    private func request(_ secrets: ClusterSecrets) throws -> IssuerRequest {
        var spec = Sample.spec()
        spec.cloud.aws?.issuerStore = "s3://tokens/clusters"
        let keys = try secrets.tokenKeys()
        return try #require(IssuerRequest(Sample.identity, spec: spec, keys: keys))
    }

    /// Returns a service account token, signed the way an API server signs it.
    private func token(
        _ secrets: ClusterSecrets, issuer: String, account: String = "web", audience: String = "sts.amazonaws.com",
        end: Int = 4_000_000_000, keyID: String? = nil
    ) throws -> String {
        func text(_ bytes: Data) -> String {
            bytes.base64EncodedString().replacing("+", with: "-").replacing("/", with: "_").replacing("=", with: "")
        }
        let key = try P256.Signing.PrivateKey(pemRepresentation: secrets.serviceAccountKey.revealText())
        let id: String = keyID ?? text(Data(SHA256.hash(data: key.publicKey.derRepresentation)))
        let header: JSONValue = ["alg": "ES256", "kid": .string(id)]
        let claims: JSONValue = [
            "iss": .string(issuer), "aud": [.string(audience)], "sub": .string("system:serviceaccount:shop:\(account)"), "exp": .int(end),
        ]
        let signed: String = try [header, claims].map { text(try JSONEncoder().encode($0)) }.joined(separator: ".")
        return signed + "." + text(try key.signature(for: Data(signed.utf8)).rawRepresentation)
    }

    @Test func podAssumesRoleAcrossKeyRotationUntilDelete() async throws {
        let account = try await Account()
        let cloud = try account.cloud()
        let now = Date()
        let old = try ClusterSecrets.generate(clusterName: "demo", now: now)
        let both = try old.introducing([.serviceAccountKey], clusterName: "demo", now: now).advanced(now: now)
        let new = both.advanced(now: now).advanced(now: now)
        let issuer = try request(old).issuer
        let url = issuer.url
        #expect(url == "https://tokens.s3.us-east-1.amazonaws.com/clusters/0011aabb")

        _ = try await account.podRole(["bucket", "tokens", "public"])
        #expect(try await cloud.difference(ofIssuer: request(old)) != nil)
        for _ in 1...2 { try await cloud.publishIssuer(request(old)) }
        #expect(try await cloud.difference(ofIssuer: request(old)) == nil)
        #expect(try await cloud.difference(ofIssuer: request(both)) != nil)
        try await cloud.publishIssuer(request(both))

        let policy = issuer.trustPolicy(namespace: "shop", serviceAccount: "web", account: "123456789012", region: "us-east-1")
        let role: [String] = try await account.podRole(["role", String(decoding: try JSONEncoder().encode(policy), as: UTF8.self)])
        let oldID: String? = try old.tokenKeys().first?.id
        let (ofOld, ofNew) = (try token(old, issuer: url), try token(new, issuer: url))
        let wrong: [String] = [
            try token(old, issuer: url, account: "other"), try token(old, issuer: url, end: 1),
            try token(old, issuer: url, audience: TokenIssuer.inCluster), try token(old, issuer: TokenIssuer.inCluster),
            try token(new, issuer: url, keyID: oldID),
        ]
        let invalid = "InvalidIdentityToken"
        let assume: [String] = ["assume"] + role + [ofOld, ofNew]
        let during = try await account.podRole(assume + wrong)
        #expect(during == ["taken", "taken", "AccessDenied", "ExpiredTokenException", invalid, invalid, invalid])

        try await cloud.publishIssuer(request(new))
        #expect(try await account.podRole(assume) == [invalid, "taken"])

        let bucket = try account.owner().bucket("tokens")
        _ = try await bucket.put("clusters/another", [1])
        for _ in 1...2 { try await cloud.withdrawIssuers(Sample.identity, providers: [url], stores: ["s3://tokens/clusters"]) }
        #expect(try await bucket.list("").entries.map(\.key) == ["clusters/another"])
        let arn = TokenIssuer.providerARN(of: url, account: "123456789012", region: "us-east-1")
        let owner = try account.owner()
        let gone = await #expect(throws: AWSError.self) {
            try await owner.send(IAM.GetOpenIDConnectProviderRequest(openIDConnectProviderArn: arn))
        }
        #expect(gone?.code == "NoSuchEntity")
    }

    @Test func checkFailsWithoutProviderPermissionEvenBeforePublishing() async throws {
        let account = try await Account()
        let cloud = try account.cloud(lacking: "GetOpenIDConnectProvider")
        let wanted = try request(try ClusterSecrets.generate(clusterName: "demo", now: Date()))
        let denied = await #expect(throws: SlipwayError.self) { try await cloud.difference(ofIssuer: wanted) }
        #expect(denied?.cause.contains("AccessDenied") == true)
    }

    @Test func privateBucketIsReportedAndForeignProviderIsKept() async throws {
        let account = try await Account()
        let cloud = try account.cloud()
        let owner = try account.owner()
        let wanted = try request(try ClusterSecrets.generate(clusterName: "demo", now: Date()))
        _ = try await account.podRole(["bucket", "tokens"])
        let closed = await #expect(throws: SlipwayError.self) { try await cloud.publishIssuer(wanted) }
        #expect(closed?.cause.hasSuffix("answers with status 403") == true)

        let made = try await owner.send(IAM.CreateOpenIDConnectProviderRequest(clientIDList: ["other"], url: wanted.issuer.url))
        let arn = try #require(made.openIDConnectProviderArn)
        try await cloud.withdrawIssuers(
            Sample.identity, providers: [wanted.issuer.url], stores: ["s3://tokens/clusters", "s3://never-there"])
        let kept = try await owner.send(IAM.GetOpenIDConnectProviderRequest(openIDConnectProviderArn: arn))
        #expect(kept.clientIDList == ["other"])
    }
}
