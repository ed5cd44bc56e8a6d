import ClusterModel
import StateStore

/// Re-encrypts secrets with the store's new key. A cluster's secrets are always intact, and readable with either the old key or the new
/// one. Changes no machine.
public struct RotateKey: Sendable {
    private let context: OperationContext

    public init(_ context: OperationContext) { self.context = context }

    /// - Throws: `.notFound` for a name that has neither a cluster nor backups.
    public func check(_ names: [String]) async throws {
        for name in names where try await BackupStore(name, in: context.store).records(uid: nil).isEmpty {
            _ = try await context.recoveredState(of: name)
        }
    }

    /// - Parameter names: empty for every cluster of the store, and every deleted one that has backups.
    /// - Returns: the name of the key that now decrypts each cluster's secrets, or nil for a cluster without secrets.
    public func callAsFunction(_ names: [String]) async throws -> [(cluster: String, key: String?)] {
        try await check(names)
        let stored = try await context.store.clusters()
        let chosen = try await names.isEmpty ? Set(stored + BackupStore.names(in: context.store)).sorted() : names
        var done: [(cluster: String, key: String?)] = []
        for name in chosen {
            let key = try await rotate(name)
            if key != nil || stored.contains(name) { done.append((name, key)) }
        }
        return done
    }

    private func resealBackups(of name: String, besides uid: String?) async throws {
        let (key, failures) = try await BackupStore(name, in: context.store).resealSecrets(besides: uid, in: context.store)
        if let key { context.say("the backups of the deleted cluster \(name) are encrypted with the key \(key) now") }
        // A key that was lost long ago must not keep the rest of the store from getting the new one.
        for (backup, error) in failures {
            context.say(
                "backup \(backup) of the deleted cluster \(name) keeps its old key: \(error.cause)" + (error.hint.map { "; \($0)" } ?? ""))
        }
    }

    private func rotate(_ name: String) async throws -> String? {
        try await context.locked(name, "rotate the key of") { session in
            guard let state = await session.state, let secrets = try await session.secrets() else {
                try await resealBackups(of: name, besides: nil)
                return nil
            }
            let use = try await session.saveSecrets(secrets)
            guard try await session.secrets() == secrets else {
                throw SlipwayError(
                    .bug, at: Address(.secrets, name), doing: "re-encrypting the secrets",
                    cause: "the new key does not decrypt the secrets",
                    hint: "the old key decrypts the copy in the store's backups")
            }
            try await BackupStore(name, in: context.store).refreshSecrets(of: state.identity, from: context.store)
            try await resealBackups(of: name, besides: state.uid)
            return use.id
        }
    }
}
