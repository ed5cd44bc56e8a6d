import ClusterModel
import Foundation
import HostFiles

/// The reason that a cached sign-in can't be used.
struct SignInError: Error {
    var cause: String
    /// A hint for the user, or nil if signing in again is the fix.
    var hint: Advice?
    var retry = SlipwayError.Retry.permanent

    /// - Parameters:
    ///   - subject: the start of the message, which the cause is appended to.
    ///   - command: the command that signs in again.
    func error(_ subject: String, command: String) -> SlipwayError {
        var error = CredentialChain.error("\(subject), and \(cause)", hint: hint ?? "\(command)")
        error.retry = retry
        return error
    }
}

/// A token cache file of the AWS CLI. The CLI and the SDKs share it, so a renewed token must be written back.
struct TokenCache: Sendable {
    let path: String
    /// Seconds before expiry at which the token is renewed.
    let margin: TimeInterval
    let context: RunContext
    let end: @Sendable (JSONValue) -> Date?
    /// Renews the token and returns the changed JSON members, or throws `SignInError`.
    let renew: @Sendable (JSONValue) async throws -> [String: JSONValue]

    /// Deduplicates lookups. The store, KMS and the cloud each load credentials, and a refresh token may be single-use.
    private actor Lookups {
        static let shared = Lookups()
        private var running: [String: Task<JSONValue, any Error>] = [:]

        func token(of cache: TokenCache) async throws -> JSONValue {
            if let lookup = running[cache.path] { return try await lookup.value }
            let lookup = Task { try await cache.load() }
            running[cache.path] = lookup
            defer { running[cache.path] = nil }
            return try await lookup.value
        }
    }

    /// Returns the cached token, renewing it if it expires soon.
    /// - Throws: `SignInError` if there is no token, or it has expired and can't be renewed.
    func token() async throws -> JSONValue { try await Lookups.shared.token(of: self) }

    private func load() async throws -> JSONValue {
        guard let found = read() else { throw SignInError(cause: "you are not signed in") }
        guard found.end.timeIntervalSince(context.now()) < margin else { return found.token }
        do {
            return try await renewed(found.token)
        } catch var problem as SignInError {
            // The token may still be valid, or another program may have renewed it in the meantime.
            if let latest = read(), latest.end > context.now() { return latest.token }
            problem.cause = "the sign-on expired at \(AWSTime.text(found.end)): \(problem.cause)"
            throw problem
        }
    }

    private func read() -> (token: JSONValue, end: Date)? {
        guard let text = try? SmallFile.text(at: path), let token = try? JSONDecoder().decode(JSONValue.self, from: Data(text.utf8)),
            let time = end(token)
        else { return nil }
        return (token, time)
    }

    private func renewed(_ old: JSONValue) async throws -> JSONValue {
        let folder = URL(fileURLWithPath: path).deletingLastPathComponent().path
        // Check first. Otherwise the refresh token would be used up and its replacement lost.
        guard FileManager.default.isWritableFile(atPath: folder) else {
            throw SignInError(cause: "it is not renewed, because \(folder) cannot be written")
        }
        let changes = try await renew(old)
        let token = JSONValue.object(old.members.merging(changes) { $1 })
        let bytes = [UInt8](try JSONEncoder().encode(token))
        try await BlockingWork.run { [path] in
            let files = FileSystem()
            let before = files.status(path)
            try files.replace(path, bytes)
            // Under sudo the file must keep its owner. Other users can't change the owner and don't need to.
            if let before { try? files.setOwner(path, before.owner, group: before.group) }
        }
        return token
    }
}
