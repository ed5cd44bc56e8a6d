import ClusterModel

@testable import AWSAPI
@testable import AWSCloud

/// A transport that runs a closure before each request for one operation.
private struct InterceptingTransport: AWSTransport {
    let operation: String
    /// Keeps the account's server alive as long as the transport is in use.
    let account: Account
    /// Returns the response, or nil to let the request through.
    let before: @Sendable () async throws -> AWSHTTPResponse?
    let base = HTTPTransport()

    func send(_ message: HTTPMessage, within time: Duration) async throws -> AWSHTTPResponse {
        let fields = String(decoding: message.body, as: UTF8.self).split(separator: "&").map { String($0) }
        if fields.contains("Action=\(operation)"), let answer = try await before() { return answer }
        return try await base.send(message, within: time)
    }
}

extension Account {
    /// Returns a cloud that runs `action` before each call of `operation`, to simulate other activity in the account.
    func cloud(
        before operation: String, progress: @escaping @Sendable (String) -> Void = { _ in },
        _ action: @escaping @Sendable () async throws -> AWSHTTPResponse?
    ) throws -> AWSCloud {
        let transport = InterceptingTransport(operation: operation, account: self, before: action)
        return try AWSCloud(settings: try settings, region: "us-east-1", transport: transport, context: .withoutDelays, say: progress)
    }

    /// Returns a cloud that is denied `operation`, as under the IAM policy of an older release.
    func cloud(lacking operation: String, progress: @escaping @Sendable (String) -> Void = { _ in }) throws -> AWSCloud {
        let error = "<Error><Type>Sender</Type><Code>AccessDenied</Code><Message>no policy allows it</Message></Error>"
        let denial: @Sendable () async throws -> AWSHTTPResponse? = {
            AWSHTTPResponse(status: 403, body: Array("<ErrorResponse>\(error)</ErrorResponse>".utf8))
        }
        return try cloud(before: operation, progress: progress, denial)
    }
}
