import ClusterModel
import Foundation
import HostFiles

/// Why a sign-on cannot be used.
struct SignOnProblem: Error {
    var cause: String
    /// Nil when signing on again helps.
    var hint: String?
    var retry = SlipwayError.Retry.permanent

    /// - Parameters:
    ///   - subject: what the cause is added to.
    ///   - command: signs on again.
    func error(_ subject: String, command: String) -> SlipwayError {
        var error = CredentialChain.error("\(subject), and \(cause)", hint: hint ?? command)
        error.retry = retry
        return error
    }
}

/// A file in which the AWS CLI keeps a sign-on. The CLI and the SDKs share it, so whoever renews the token writes it back.
struct TokenCache: Sendable {
    let path: String
    /// So many seconds before its end a token is renewed.
    let margin: TimeInterval
    let context: RunContext
    let end: @Sendable (JSONValue) -> Date?
    /// Gives the members that change, or throws `SignOnProblem`.
    let renew: @Sendable (JSONValue) async throws -> [String: JSONValue]

    /// The store, KMS and the cloud each look for credentials, and a refresh token may be good for one use only.
    private actor Lookups {
        static let shared = Lookups()
        private var running: [String: Task<JSONValue, any Error>] = [:]

        func token(of cache: TokenCache) async throws -> JSONValue {
            if let lookup = running[cache.path] { return try await lookup.value }
            let lookup = Task { try await cache.look() }
            running[cache.path] = lookup
            defer { running[cache.path] = nil }
            return try await lookup.value
        }
    }

    /// What the file holds, renewed if it ends soon.
    /// - Throws: `SignOnProblem` when there is no token, or it has ended and cannot be renewed.
    func token() async throws -> JSONValue { try await Lookups.shared.token(of: self) }

    private func look() async throws -> JSONValue {
        guard let found = read() else { throw SignOnProblem(cause: "nobody has signed on") }
        guard found.end.timeIntervalSince(context.now()) < margin else { return found.token }
        do {
            return try await renewed(found.token)
        } catch var problem as SignOnProblem {
            // What ends soon has not ended yet, and another program may have renewed it meanwhile.
            if let latest = read(), latest.end > context.now() { return latest.token }
            problem.cause = "the sign-on ended at \(AWSTime.text(found.end)): \(problem.cause)"
            throw problem
        }
    }

    private func read() -> (token: JSONValue, end: Date)? {
        guard let data = FileManager.default.contents(atPath: path), let token = try? JSONDecoder().decode(JSONValue.self, from: data),
            let time = end(token)
        else { return nil }
        return (token, time)
    }

    private func renewed(_ old: JSONValue) async throws -> JSONValue {
        let folder = URL(fileURLWithPath: path).deletingLastPathComponent().path
        // Else the refresh token would be spent, and its successor lost.
        guard FileManager.default.isWritableFile(atPath: folder) else {
            throw SignOnProblem(cause: "it is not renewed, because \(folder) cannot be written")
        }
        let changes = try await renew(old)
        let token = JSONValue.object(old.members.merging(changes) { $1 })
        let bytes = [UInt8](try JSONEncoder().encode(token))
        try await BlockingWork.run { [path] in
            let files = FileSystem()
            let before = files.status(path)
            try files.replace(path, bytes)
            // Under sudo it must stay the user's. Others than root may not give it away, and need not.
            if let before { try? files.setOwner(path, before.owner, group: before.group) }
        }
        return token
    }
}
