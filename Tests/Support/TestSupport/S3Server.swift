import Foundation
import HostFiles
import Synchronization

/// An S3 server on 127.0.0.1 with one empty bucket. It exits when its standard input closes, so it never outlives this process.
public final class S3Server: Sendable {
    private static let name = "slipway-test"
    public let bucket = name
    public let url: String
    /// The server exits when this connection closes.
    private let connection: Mutex<LoopbackConnection>

    /// An access key that is restricted to the policy in the manual (see Tests/Mocks/moto_limits). Any other key has full access.
    public static let operatorKey = "AKIASLIPWAYOPERATOR0"

    /// The Python interpreter that `scripts/python/python-env s3` sets up for the server. If nil, the tests that need it are skipped.
    public static let python = ProcessInfo.processInfo.environment["SLIPWAY_TEST_S3_PYTHON"].flatMap { $0.isEmpty ? nil : $0 }

    /// A server shared by all tests in the process. Each test must use its own prefix.
    public static var shared: S3Server { get throws { try sharedResult.get() } }
    private static let sharedResult = Result { try S3Server() }

    private struct Failure: Error, CustomStringConvertible {
        var description: String
    }

    /// The process that all servers are forked from. Loading it takes seconds, so it is only done once.
    private static let template = Result {
        guard let python else { throw Failure(description: "$SLIPWAY_TEST_S3_PYTHON is not set") }
        let script = URL(fileURLWithPath: #filePath).deletingLastPathComponent().appendingPathComponent("../../Mocks/s3-server")
            .standardizedFileURL.path
        return try ServerProcess(python, [script, "--copies", name], environment: ["PATH": "/usr/bin:/bin", "HOME": "/nonexistent"])
    }

    /// Starts a server and blocks until it is ready.
    public init() throws {
        guard let port = UInt16(try Self.template.get().firstLine) else {
            throw Failure(description: "the S3 server did not report a port")
        }
        let opened = try LoopbackConnection(port: port)
        url = "http://127.0.0.1:\(try opened.line())"
        connection = Mutex(opened)
    }

    /// Starts a server without blocking Swift's thread pool.
    public static func started() async throws -> S3Server { try await BlockingWork.run { try S3Server() } }

    /// The response of Tests/Mocks/moto_scripts.py.
    private struct ScriptResult: Decodable {
        var succeeded: Bool
        var output: String
        var errors: String
    }

    /// Runs a script of Tests/AWSCloudTests, with the server's URL as its first argument, and returns what it prints.
    public func run(script name: String, _ arguments: [String] = []) async throws -> String {
        let request = String(decoding: try JSONEncoder().encode([name, url] + arguments), as: UTF8.self)
        let response = try await BlockingWork.run { try self.exchange(request) }
        let result = try JSONDecoder().decode(ScriptResult.self, from: Data(response.utf8))
        guard result.succeeded else { throw Failure(description: "\(name): \(result.errors)") }
        return result.output
    }

    private func exchange(_ request: String) throws -> String {
        try connection.withLock { connection in
            try connection.write(line: request)
            return try connection.line()
        }
    }

    /// The environment variables that point a program to this server and hide any real AWS configuration.
    public var environment: [String: String] { Self.environment(url: url) }

    static func environment(url: String) -> [String: String] {
        [
            "AWS_ENDPOINT_URL_S3": url, "AWS_REGION": "us-east-1", "AWS_ACCESS_KEY_ID": "AKIDEXAMPLE",
            "AWS_SECRET_ACCESS_KEY": "example", "AWS_EC2_METADATA_DISABLED": "true", "AWS_CONFIG_FILE": "/nonexistent",
            "AWS_SHARED_CREDENTIALS_FILE": "/nonexistent",
        ]
    }

    /// Creates a KMS key on the server and returns its ARN.
    /// - Parameter alias: An alias for the key, such as `alias/x`.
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
