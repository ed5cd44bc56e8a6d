import ClusterModel

extension NodePaths {
    /// Root's authorized keys: Slipway's key, then the spec's. The whole file is replaced, so no other keys survive.
    public static let authorizedKeys = "/root/.ssh/authorized_keys"
}

extension NodeRenderer {
    private static let ownKey = "@CLUSTER_SSH_KEY@"

    /// Adds root's authorized keys. sshd reads them on every login, so a change needs no restart.
    mutating func addLogins() {
        folders.append(NodeFolder("/root/.ssh", mode: 0o700))
        let lines = ["\(Self.ownKey) slipway-\(input.cluster.name)"] + input.sshPublicKeys
        add(
            NodeFile(
                NodePaths.authorizedKeys, mode: 0o600,
                content: .template(lines.map { $0 + "\n" }.joined(), placeholders: [Self.ownKey: .sshPublicKey]), effect: .nothing,
                part: .pool))
    }
}
