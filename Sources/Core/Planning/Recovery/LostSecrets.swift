public import ClusterModel

extension ClusterState {
    /// Whether the cluster has machines or etcd data that depend on its secrets.
    public var dependsOnSecrets: Bool { machines.values.contains { $0.providerID != nil } || etcd != .none }

    /// Whether `stored` is nil because the store has lost the secrets, and not because they haven't been created yet or were deleted.
    public func hasLostSecrets(_ stored: [String: Secret]?) -> Bool { stored == nil && dependsOnSecrets && !deleting }

    /// - Throws: `.refused` if the store has lost the secrets.
    public func checkSecrets(_ stored: [String: Secret]?, doing: String) throws {
        if hasLostSecrets(stored) { throw lostSecrets(doing: doing) }
    }

    /// Returns the error for a store that has lost the secrets that the cluster depends on.
    public func lostSecrets(doing: String) -> SlipwayError {
        SlipwayError(
            .refused, at: Address(.secrets, name), doing: doing,
            cause: "the cluster's secrets are missing from the store, and its machines depend on them",
            hint: "recover them: \(slipway: "update cluster \(name) --recover"); if the store has no other copy of them, add a private key "
                + "that matches access.sshPublicKeys: \(slipway: "update cluster \(name) --recover --ssh-key FILE")")
    }
}
