import ClusterModel
import Foundation
import Synchronization

@testable import AWSAPI

/// A transport that returns the responses a test specifies and records the requests.
final class FakeTransport: AWSTransport {
    private let answer: @Sendable (HTTPMessage, Int) throws -> AWSHTTPResponse
    private let log = Mutex<[HTTPMessage]>([])
    private let given = Mutex<[Duration]>([])

    init(_ answer: @escaping @Sendable (_ message: HTTPMessage, _ count: Int) throws -> AWSHTTPResponse) { self.answer = answer }

    var messages: [HTTPMessage] { log.withLock { $0 } }
    /// The timeout of each request.
    var timeouts: [Duration] { given.withLock { $0 } }

    func send(_ message: HTTPMessage, within time: Duration) async throws -> AWSHTTPResponse {
        given.withLock { $0.append(time) }
        let count = log.withLock { log in
            log.append(message)
            return log.count
        }
        return try answer(message, count)
    }

    /// Returns the response without recording the request, so that another fake can delegate to this one.
    func respond(_ message: HTTPMessage, _ count: Int) throws -> AWSHTTPResponse { try answer(message, count) }

    static func xml(_ status: Int, _ body: String, headers: [(name: String, value: String)] = []) -> AWSHTTPResponse {
        AWSHTTPResponse(status: status, headers: headers, body: Array(body.utf8))
    }

    static func error(_ status: Int, _ code: String) -> AWSHTTPResponse {
        xml(status, "<?xml version=\"1.0\"?>\n<Error><Code>\(code)</Code><Message>no &amp; no</Message><RequestId>R1</RequestId></Error>")
    }
}

extension HTTPMessage {
    func header(_ name: String) -> String? { headers.first { $0.name == name }?.value }
}

/// An EC2 operation with no parameters and no output.
struct DescribeVpcs: AWSOperation {
    typealias Output = AWSNoOutput
    static let service = AWSService(
        name: "EC2", id: "EC2", endpointPrefix: "ec2", signingName: "ec2", version: "2016-11-15", wire: .ec2, isGlobal: false)
    static let name = "DescribeVpcs"
    static let isReadOnly = true

    func encode(into fields: inout AWSFields) {}
}

enum Sample {
    /// An environment that hides this machine's own AWS settings.
    static let isolatedEnvironment = [
        "AWS_CONFIG_FILE": "/nonexistent", "AWS_SHARED_CREDENTIALS_FILE": "/nonexistent", "HOME": "/nonexistent",
    ]
    static let keys = ["AWS_ACCESS_KEY_ID": "AKID", "AWS_SECRET_ACCESS_KEY": "secret", "AWS_REGION": "eu-west-1"]

    static func settings(_ more: [String: String] = keys) throws -> AWSSettings {
        try AWSSettings(isolatedEnvironment.merging(more) { $1 })
    }

    static func withFiles<Result>(
        config: String = "", credentials: String = "", _ body: ([String: String]) async throws -> Result
    ) async throws -> Result {
        let folder = FileManager.default.temporaryDirectory.appendingPathComponent("slipway-aws-\(UUID().uuidString)").path
        try FileManager.default.createDirectory(atPath: "\(folder)/.aws", withIntermediateDirectories: true)
        defer { try? FileManager.default.removeItem(atPath: folder) }
        try Data(config.utf8).write(to: URL(fileURLWithPath: "\(folder)/.aws/config"))
        try Data(credentials.utf8).write(to: URL(fileURLWithPath: "\(folder)/.aws/credentials"))
        return try await body(["HOME": folder])
    }
}
