import ClusterModel
import Foundation
import Subprocess
import SystemPackage
import TestSupport
import Testing

@testable import AWSAPI

/// Compares the choice of profile, region and keys with botocore's, which the AWS CLI uses.
@Suite(.enabled(if: S3Server.python != nil, "SLIPWAY_TEST_S3_PYTHON is not set: run them with make test"))
struct BotocoreComparisonTests {
    private static let config = """
        [default]
        region = eu-north-1
        [profile indented]
          region = eu-west-1
          aws_access_key_id = INDENTED
          aws_secret_access_key = secret
        [profile nested]
        s3 =
          region = ignored
        region = eu-west-2
        aws_access_key_id = LOSES
        aws_secret_access_key = secret
        [profile "two words"]
        AWS_ACCESS_KEY_ID = QUOTED
        aws_secret_access_key = secret
        """
    private static let credentials = ["default": "DEFAULT", "nested": "WINS", "sandbox": "SANDBOX"]
        .map { "[\($0)]\naws_access_key_id=\($1)\naws_secret_access_key=secret\n" }.joined()
    private static let keys = ["AWS_ACCESS_KEY_ID": "ENVIRONMENT", "AWS_SECRET_ACCESS_KEY": "secret"]
    private static let environments: [[String: String]] =
        [[:], keys, ["AWS_DEFAULT_REGION": "us-west-2"], ["AWS_PROFILE": "sandbox"].merging(keys) { $1 }]
        + ["AWS_PROFILE", "AWS_DEFAULT_PROFILE"].flatMap { variable in
            ["sandbox", "indented", "nested", "two words", "missing"].map { [variable: $0] }
        }

    private static let script = """
        import json, os, sys, botocore.exceptions, botocore.session
        for environment in json.loads(sys.argv[1]):
            os.environ.clear()
            os.environ.update(environment)
            try:
                session = botocore.session.Session()
                print(session.get_config_variable("region"), session.get_credentials().access_key)
            except botocore.exceptions.ProfileNotFound:
                print("no such profile")
        """

    private func resolve(_ environment: [String: String]) async throws -> String {
        guard let settings = try? AWSSettings(environment) else { return "no such profile" }
        let transport = FakeTransport { _, _ in FakeTransport.error(404, "NotFound") }
        let found = try await CredentialChain(settings, transport: transport, context: TestClock().context).credentials()
        return "\(settings.region ?? "None") \(found.accessKeyID)"
    }

    @Test func sameInputsGiveTheSameRegionAndKeys() async throws {
        try await Sample.withFiles(config: Self.config, credentials: Self.credentials) { home in
            let environments = Self.environments.map { $0.merging(home) { $1 }.merging(["AWS_EC2_METADATA_DISABLED": "true"]) { $1 } }
            let inputs = String(decoding: try JSONEncoder().encode(environments), as: UTF8.self)
            let python = try await Subprocess.run(
                .path(FilePath(try #require(S3Server.python))), arguments: ["-c", Self.script, inputs], output: .bytes(limit: 1 << 16))
            let expected = String(decoding: python.standardOutput, as: UTF8.self).split(separator: "\n")
            try #require(expected.count == environments.count)
            for (environment, line) in zip(environments, expected) { #expect(try await resolve(environment) == line, "\(environment)") }
        }
    }
}
