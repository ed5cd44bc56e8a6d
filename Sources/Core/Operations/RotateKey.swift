import ClusterModel
import StateStore

/// Encrypts secrets again, under the key that the context's store was opened to seal with. At every moment a cluster's secrets
/// are whole and open with the old key or with the new one. Touches no machine.
public struct RotateKey: Sendable {
    private let context: OperationContext

    public init(_ context: OperationContext) { self.context = context }

    /// - Throws: `.notFound` for a name that has neither a cluster nor backups.
    public func check(_ names: [String]) async throws {
        for name in names where try await BackupShelf(name, in: context.store).records(uid: nil).isEmpty {
            _ = try await context.recoveredState(of: name)
        }
    }

    /// - Parameter names: empty for every cluster of the store, and every deleted one that has backups.
    /// - Returns: by cluster the name of the key that opens its secrets now; nil for one that has no secrets yet.
    public func callAsFunction(_ names: [String]) async throws -> [(cluster: String, key: String?)] {
        try await check(names)
        let stored = try await context.store.clusters()
        let chosen = try await names.isEmpty ? Set(stored + BackupShelf.names(in: context.store)).sorted() : names
        var done: [(cluster: String, key: String?)] = []
        for name in chosen {
            let key = try await rotate(name)
            if key != nil || stored.contains(name) { done.append((name, key)) }
        }
        return done
    }

    private func resealBackups(of name: String, besides uid: String?) async throws {
        let (key, failures) = try await BackupShelf(name, in: context.store).resealSecrets(besides: uid, in: context.store)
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
                    cause: "the secrets do not open with the new key",
                    hint: "the old key opens the copy in the store's backups")
            }
            try await BackupShelf(name, in: context.store).refreshSecrets(of: state.identity, from: context.store)
            try await resealBackups(of: name, besides: state.uid)
            return use.id
        }
    }
}
