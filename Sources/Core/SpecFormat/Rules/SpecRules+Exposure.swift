public import ClusterModel

/// Who can reach a cluster over the network.
extension SpecRules {
    /// Where the cloud enforces `access`, it lets nobody in who was not named.
    mutating func checkRequiredAccess() {
        let api: Int = spec.access.api.count + (spec.cloud.settings.apiPrefixLists?.count ?? 0)
        let ssh: Int = spec.access.ssh.count + (spec.cloud.settings.sshPrefixLists?.count ?? 0)
        for (path, sources, what) in [(FieldPath.accessAPI, api, "the API"), (FieldPath.accessSSH, ssh, "the machines over SSH")]
        where cloud.enforcesAccess && sources == 0 {
            error(
                isWritten(path) ? path : .access, "nobody may reach \(what): on this cloud 'access' has to say who",
                "the range you come from, for example 203.0.113.7/32; --access on the command line", related: [.access])
        }
    }
}

extension Cluster {
    /// Fields of `access` that let everybody in, on a cloud where that is so.
    public var fieldsOpenToWorld: [String] {
        guard spec.cloud.provider.traits.enforcesAccess else { return [] }
        return [(FieldPath.accessAPI, spec.access.api), (.accessSSH, spec.access.ssh)].filter { $0.1.contains { $0.prefix == 0 } }
            .map { "\($0.0)" }
    }
}
