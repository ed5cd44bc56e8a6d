import Foundation
import HostFiles

/// A real S3 server of this test run, on 127.0.0.1, with one empty bucket. It ends with this process, however that ends, as
/// its standard input does.
public final class S3Server: Sendable {
    private static let name = "slipway-test"
    public let bucket = name
    public let url: String
    /// The server ends with it.
    private let connection: LoopbackConnection

    /// The access key of somebody who may do what the policy in the manual permits, and nothing else (Tests/Mocks/moto_limits). Any other
    /// may do everything.
    public static let operatorKey = "AKIASLIPWAYOPERATOR0"

    /// The Python that has the server, as `scripts/python-env s3` makes it. Nil: there is none, and its tests are left out.
    public static let python = ProcessInfo.processInfo.environment["SLIPWAY_TEST_S3_PYTHON"].flatMap { $0.isEmpty ? nil : $0 }

    /// One for all tests of a process. Each keeps below a prefix of its own.
    public static var shared: S3Server { get throws { try sharedResult.get() } }
    private static let sharedResult = Result { try S3Server() }

    private struct Failure: Error, CustomStringConvertible {
        var description: String
    }

    /// Loads what all the servers of a process have in common, which takes seconds.
    private static let template = Result {
        guard let python else { throw Failure(description: "$SLIPWAY_TEST_S3_PYTHON names no Python") }
        let script = URL(fileURLWithPath: #filePath).deletingLastPathComponent().appendingPathComponent("../../Mocks/s3-server")
            .standardizedFileURL.path
        return try ServerProcess(python, [script, "--copies", name], environment: ["PATH": "/usr/bin:/bin", "HOME": "/nonexistent"])
    }

    /// Blocks until the server is there.
    public init() throws {
        guard let port = UInt16(try Self.template.get().firstLine) else { throw Failure(description: "there are no S3 servers to be had") }
        connection = try LoopbackConnection(port: port)
        url = "http://127.0.0.1:\(try connection.line())"
    }

    /// The same for tasks, whose threads are few.
    public static func started() async throws -> S3Server { try await BlockingWork.run { try S3Server() } }

    /// What a program needs to find it, and nothing else of AWS.
    public var environment: [String: String] { Self.environment(url: url) }

    static func environment(url: String) -> [String: String] {
        [
            "AWS_ENDPOINT_URL_S3": url, "AWS_REGION": "us-east-1", "AWS_ACCESS_KEY_ID": "AKIDEXAMPLE",
            "AWS_SECRET_ACCESS_KEY": "example", "AWS_EC2_METADATA_DISABLED": "true", "AWS_CONFIG_FILE": "/nonexistent",
            "AWS_SHARED_CREDENTIALS_FILE": "/nonexistent",
        ]
    }

    /// A new key of its KMS.
    /// - Parameter alias: another name for it, as `alias/x`.
    /// - Returns: its ARN.
    public func createKMSKey(alias: String? = nil) throws -> String {
        let script = """
            import sys, boto3
            kms = boto3.client("kms", endpoint_url=sys.argv[1])
            arn = kms.create_key()["KeyMetadata"]["Arn"]
            for alias in sys.argv[2:]:
                kms.create_alias(AliasName=alias, TargetKeyId=arn)
            print(arn, flush=True)
            """
        let variables = ["AWS_DEFAULT_REGION": "us-east-1", "PATH": "/usr/bin:/bin", "HOME": "/nonexistent"]
        let maker = try ServerProcess(
            Self.python ?? "", ["-c", script, url] + (alias.map { [$0] } ?? []), environment: environment.merging(variables) { $1 })
        defer { maker.end() }
        return maker.firstLine
    }
}
