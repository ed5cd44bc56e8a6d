/// Settings for every node, including those of the control plane.
public struct NodeDefaults: NodeSettingsSpec, Codable, Equatable {
    public var kubelet: [String: JSONValue]?
    public var files: [FileSpec]?
    public var setupScript: String?

    public init() {}
}

extension MachineGroupSpec {
    /// Returns the group with the defaults that it doesn't override. Its own files keep their indices, and the inherited ones follow.
    func inheriting(_ defaults: NodeDefaults?) -> Self {
        guard let defaults else { return self }
        var group = self
        if let common = defaults.kubelet { group.kubelet = common.merging(kubelet ?? [:]) { $0.merging($1) } }
        if let common = defaults.files {
            let own = Set((files ?? []).map(\.path))
            group.files = (files ?? []) + common.filter { !own.contains($0.path) }
        }
        group.setupScript = setupScript ?? defaults.setupScript
        return group
    }
}

extension ClusterSpec {
    /// The equivalent spec in which the control plane and each pool have all their settings themselves.
    public var resolvingNodeDefaults: ClusterSpec {
        var spec = self
        spec.controlPlane = controlPlane.inheriting(nodeDefaults)
        spec.pools = pools.map { $0.inheriting(nodeDefaults) }
        spec.nodeDefaults = nil
        return spec
    }
}
