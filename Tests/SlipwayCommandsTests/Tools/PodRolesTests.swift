import ClusterModel
import Foundation
import StateStore
import TestSupport
import Testing

/// `export trust-policy` and `export issuer`.
@Suite struct PodRolesTests {
    /// Adds an issuer to the stored spec. Both commands only read the store, so AWS settings in the state are enough.
    /// - Returns: the cluster's uid.
    func addIssuer(in shell: Shell) async throws -> String {
        let store = FileStateStore(root: "\(shell.folder)/state", keyFile: KeyFile(path: "\(shell.folder)/key"))
        let state = try #require(try await store.readState("demo"))
        var aws = AWSCloudSpec(region: "eu-central-1")
        aws.issuerURL = "https://id.example.com"
        var cluster = state.desired
        cluster.spec.cloud.aws = aws
        let session = try await store.lock("demo", as: LockInfo.current(operation: "test", version: "0"), timeout: .zero, waiting: { _ in })
        try await session.record(.desired(cluster))
        try await session.record(.account("AWS account 123456789012"))
        await session.release()
        return state.uid
    }

    @Test func policyTrustsOneServiceAccountOfOneCluster() async throws {
        try await Shell.withCluster { shell in
            let uid = try await addIssuer(in: shell)
            let issuer = "id.example.com/\(uid)"
            let run = await shell.run("export", "trust-policy", "demo", "shop/web")
            #expect(run.code == 0 && run.messages.contains("eu-central-1"), "\(run.messages)")
            let claims: [String: JSONValue] = ["\(issuer):aud": "sts.amazonaws.com", "\(issuer):sub": "system:serviceaccount:shop:web"]
            let statement: JSONValue = [
                "Effect": "Allow", "Action": "sts:AssumeRoleWithWebIdentity",
                "Principal": ["Federated": .string("arn:aws:iam::123456789012:oidc-provider/\(issuer)")],
                "Condition": ["StringEquals": .object(claims)],
            ]
            let policy = try JSONDecoder().decode(JSONValue.self, from: Data(run.output.utf8))
            #expect(policy["Statement"] == JSONValue.array([statement]))
        }
    }

    @Test func documentPathsMatchTheirURLs() async throws {
        try await Shell.withCluster { shell in
            let uid = try await addIssuer(in: shell)
            let run = await shell.run("export", "issuer", "demo", "--out", "\(shell.folder)/site")
            #expect(run.code == 0, "\(run.messages)")
            let folder = "\(shell.folder)/site/\(uid)"
            let bytes = try Data(contentsOf: URL(fileURLWithPath: "\(folder)/.well-known/openid-configuration"))
            let discovery = try JSONDecoder().decode(JSONValue.self, from: bytes)
            #expect(discovery["issuer"]?.text == "https://id.example.com/\(uid)")
            #expect(discovery["jwks_uri"]?.text == "https://id.example.com/\(uid)/openid/v1/jwks")
            let keys = try String(contentsOfFile: "\(folder)/openid/v1/jwks", encoding: .utf8)
            // "d" would be the private part of the key.
            #expect(keys.contains("\"kid\":") && !keys.contains("\"d\":"))
        }
    }

    @Test func missingIssuerExitsWith66() async throws {
        try await Shell.withCluster { shell in
            let policy = await shell.run("export", "trust-policy", "demo", "shop/web")
            #expect(policy.code == 66 && policy.output.isEmpty, "\(policy.messages)")
            let issuer = await shell.run("export", "issuer", "demo", "--out", "\(shell.folder)/site")
            #expect(issuer.code == 66 && !shell.exists("site"), "\(issuer.messages)")
        }
    }

    @Test(arguments: ["web", "shop/", "shop/*", "Shop/web", "a/b/c"])
    func invalidServiceAccountExitsWith64(_ account: String) async throws {
        try await Shell.with { shell in
            let run = await shell.run("export", "trust-policy", "demo", account)
            #expect(run.code == 64, "\(run.messages)")
        }
    }
}
