import ClusterModel
import Planning
import StateStore

extension StateSession {
    /// Returns the locked cluster's secrets, or nil if they haven't been created yet.
    /// - Throws: `.refused` if the store has lost them.
    func secretsIfCreated(doing: String) async throws -> [String: Secret]? {
        let stored = try await secrets()
        try await known().checkSecrets(stored, doing: doing)
        return stored
    }
}
