public import ClusterModel

/// Rules for network access to a cluster.
extension SpecRules {
    /// Requires `access` on a cloud that enforces it, because an empty list would block everyone.
    mutating func checkRequiredAccess() {
        let api: Int = spec.access.api.count + (spec.cloud.settings.apiPrefixLists?.count ?? 0)
        let ssh: Int = spec.access.ssh.count + (spec.cloud.settings.sshPrefixLists?.count ?? 0)
        for (path, sources, what) in [(FieldPath.accessAPI, api, "the API"), (FieldPath.accessSSH, ssh, "the machines over SSH")]
        where cloud.enforcesAccess && sources == 0 {
            error(
                isWritten(path) ? path : .access, "no address may reach \(what): on this cloud, 'access' must list the allowed ranges",
                "the range you connect from, for example 203.0.113.7/32; --access on the command line", related: [.access])
        }
    }
}

extension Cluster {
    /// The `access` fields that allow all addresses, on a cloud that enforces them.
    public var fieldsOpenToWorld: [String] {
        guard spec.cloud.provider.traits.enforcesAccess else { return [] }
        return [(FieldPath.accessAPI, spec.access.api), (.accessSSH, spec.access.ssh)].filter { $0.1.contains { $0.prefix == 0 } }
            .map { "\($0.0)" }
    }
}
