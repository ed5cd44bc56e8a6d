import Foundation
import TestSupport

/// Helpers for a spec with `issuerStore: s3://tokens`.
extension AWSCluster {
    func makeIssuerBucket() async throws {
        try await python(
            """
            import json
            s3 = boto3.client("s3")
            s3.create_bucket(Bucket="tokens")
            s3.put_bucket_policy(Bucket="tokens", Policy=json.dumps({"Version": "2012-10-17", "Statement": [
                {"Effect": "Allow", "Principal": "*", "Action": "s3:GetObject", "Resource": "arn:aws:s3:::tokens/*"}]}))
            """)
    }

    /// Checks that the published keys are the API server's, and that STS accepts a token that it signed.
    func expectRoleForPods() async throws {
        let served = try await store.kubectl(Self.name, "get", "--raw", "/openid/v1/jwks")
        let answer = try await store.kubectl(
            Self.name, "create", "--raw", "/api/v1/namespaces/default/serviceaccounts/default/token", "-f", "-",
            input: #"{"apiVersion":"authentication.k8s.io/v1","kind":"TokenRequest","spec":{"audiences":["sts.amazonaws.com"]}}"#)
        let trust = try await store.slipway("export", "trust-policy", Self.name, "default/default").expect(0).output
        try await python(
            """
            import json
            s3, iam = boto3.client("s3"), boto3.client("iam")
            key = next(one["Key"] for one in s3.list_objects_v2(Bucket="tokens")["Contents"] if one["Key"].endswith("/jwks"))
            assert json.load(s3.get_object(Bucket="tokens", Key=key)["Body"]) == json.loads(r'''\(served)''')
            role = iam.create_role(RoleName="web", AssumeRolePolicyDocument=r'''\(trust)''')["Role"]["Arn"]
            token = json.loads(r'''\(answer)''')["status"]["token"]
            boto3.client("sts").assume_role_with_web_identity(RoleArn=role, RoleSessionName="pod", WebIdentityToken=token)
            iam.delete_role(RoleName="web")
            """)
    }
}
