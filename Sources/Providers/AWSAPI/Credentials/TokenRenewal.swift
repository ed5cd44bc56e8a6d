import ClusterModel
import Foundation

/// The OAuth request that exchanges a refresh token for a new token. The request is unsigned.
struct TokenRenewal {
    let url: String
    let transport: any AWSTransport

    private static let timeout = Duration.seconds(20)

    init(server: URL, path: String, transport: any AWSTransport) {
        let base = server.absoluteString
        url = (base.hasSuffix("/") ? String(base.dropLast()) : base) + path
        self.transport = transport
    }

    /// Sends the request and returns the response and the new token's expiry time.
    /// - Parameter names: the members of `token` that are sent.
    /// - Throws: `SignInError`.
    func ask(
        with names: [String], of token: JSONValue, headers: [(name: String, value: String)] = [], at now: Date
    ) async throws -> (answer: JSONValue, end: JSONValue) {
        var fields = ["grantType": "refresh_token"]
        for name in names {
            guard let value = token[name]?.text else { throw SignInError(cause: "it has no \(name) to be renewed with") }
            fields[name] = value
        }
        var message = HTTPMessage(method: "POST", url: url, headers: headers, body: [UInt8](try JSONEncoder().encode(fields)))
        message.headers.append((name: "content-type", value: "application/json"))
        let answer: AWSHTTPResponse
        do {
            answer = try await transport.send(message, within: Self.timeout)
        } catch let failure as TransportFailure {
            throw SignInError(cause: "renewing it at \(url): \(failure)", hint: "check the network connection", retry: .transient)
        }
        let body = try? JSONDecoder().decode(JSONValue.self, from: Data(answer.body))
        guard answer.status == 200 else { throw problem(answer, code: body?["error"]?.text) }
        guard let body, let seconds = body["expiresIn"]?.number else { throw Self.noToken }
        return (body, JSONValue.string(AWSTime.text(now.addingTimeInterval(Double(seconds)))))
    }

    static var noToken: SignInError { SignInError(cause: "the renewal response contains no token") }

    /// Reports only the error code, because the rest of the response may echo the request.
    private func problem(_ answer: AWSHTTPResponse, code: String?) -> SignInError {
        let error = AWSError(answer)
        let cause = "its renewal was refused (\(code ?? error.code), status \(answer.status))"
        if answer.status == 429 || code == "slow_down" || RetryTable.isTransient(error) {
            return SignInError(cause: cause, hint: "run the same command again", retry: .transient)
        }
        guard code == "INSUFFICIENT_PERMISSIONS" else { return SignInError(cause: cause) }
        return SignInError(cause: cause, hint: "the signed-in user needs the permission signin:CreateOAuth2Token")
    }
}
