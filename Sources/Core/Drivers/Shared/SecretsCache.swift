public import ClusterModel
import Foundation
public import PKI

/// Keeps the cluster's secrets in memory for one run, so that they are read or generated only once.
public actor SecretsCache {
    private let load: @Sendable () async throws -> [String: Secret]?
    private let save: @Sendable ([String: Secret]) async throws -> Void
    private var cached: ClusterSecrets?
    private var confirmedMark: SecretsMark?
    private let confirmations = WorkQueue()

    public init(
        load: @escaping @Sendable () async throws -> [String: Secret]?, save: @escaping @Sendable ([String: Secret]) async throws -> Void
    ) {
        self.load = load
        self.save = save
    }

    /// Returns the secrets, or nil if they were never generated.
    public func existing() async throws -> ClusterSecrets? {
        if let cached { return cached }
        cached = try await load().map { try ClusterSecrets(decoding: $0) }
        return cached
    }

    /// - Throws: `.failed` if the secrets were never generated.
    public func secrets() async throws -> ClusterSecrets {
        guard let secrets = try await existing() else {
            throw SlipwayError(
                .failed, doing: "reading the cluster's secrets", cause: "the store has none",
                hint: "run create or update again; it creates them first")
        }
        return secrets
    }

    /// Uses these secrets for the run without storing them, to preview what they would change.
    public func assume(_ secrets: ClusterSecrets) { cached = secrets }

    /// Returns whether `check` confirms that these secrets are current. Callers share its first success.
    func isConfirmed(_ mark: SecretsMark, by check: @escaping @Sendable () async throws -> Bool) async throws -> Bool {
        try await confirmations.runUnlessCancelled { try await self.confirm(mark, by: check) }
    }

    private func confirm(_ mark: SecretsMark, by check: @Sendable () async throws -> Bool) async throws -> Bool {
        if confirmedMark != mark, try await check() { confirmedMark = mark }
        return confirmedMark == mark
    }

    /// Generates the secrets unless they exist. Returns true if it generated them.
    func ensure(clusterName: String, now: Date) async throws -> Bool {
        guard try await existing() == nil else { return false }
        let created = try ClusterSecrets.generate(clusterName: clusterName, now: now)
        try await save(created.encoded())
        cached = created
        return true
    }
}
