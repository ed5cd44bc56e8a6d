import ClusterModel

extension SpecRules {
    /// Creates the rules for the spec in which each pool has inherited its `nodeDefaults`.
    init(resolving cluster: Cluster, instanceTypes: [InstanceType]?, isWritten: @escaping (FieldPath) -> Bool) {
        var resolved = cluster
        resolved.spec = cluster.spec.resolvingNodeDefaults
        self.init(resolved, instanceTypes: instanceTypes, isWritten: isWritten)
    }

    /// Checks the settings that machines really get, which include `nodeDefaults`. A problem with an inherited value is reported once, at
    /// its place in `nodeDefaults`.
    static func findings(
        in cluster: Cluster, instanceTypes: [InstanceType]?, isWritten: @escaping (FieldPath) -> Bool, expectedName: String?
    ) -> [Finding] {
        var rules = SpecRules(resolving: cluster, instanceTypes: instanceTypes, isWritten: isWritten)
        rules.checkAll(expectedName: expectedName)
        rules.checkSecretFiles(defaults: cluster.spec.nodeDefaults)
        guard let defaults = cluster.spec.nodeDefaults else { return rules.findings }
        var seen: Set<String> = []
        return rules.findings.compactMap { finding in
            guard let origin = origin(of: finding.path, in: cluster.spec, defaults) else { return finding }
            var moved = finding
            moved.path = origin
            return seen.insert("\(origin)\n\(finding.message)").inserted ? moved : nil
        }
    }

    /// Returns the path in `nodeDefaults` that a value of the resolved spec was inherited from, or nil if it wasn't.
    private static func origin(of path: FieldPath, in spec: ClusterSpec, _ defaults: NodeDefaults) -> FieldPath? {
        let own: any MachineGroupSpec
        var rest: [FieldPath.Component]
        if path.components.starts(with: FieldPath.controlPlane.components) {
            own = spec.controlPlane
            rest = Array(path.components.dropFirst(2))
        } else if path.components.starts(with: FieldPath.pools.components), case .index(let index)? = path.components.dropFirst(2).first {
            own = spec.pools[index]
            rest = Array(path.components.dropFirst(3))
        } else {
            return nil
        }
        switch rest.first {
        case .field("kubelet"):
            guard !has(rest.dropFirst(), own.kubelet), has(rest.dropFirst(), defaults.kubelet) else { return nil }
        case .field("setupScript"):
            guard own.setupScript == nil, defaults.setupScript != nil else { return nil }
        case .field("files"):
            let files = own.files ?? []
            let common = defaults.files ?? []
            if case .index(let index)? = rest.dropFirst().first {
                guard index >= files.count else { return nil }
                let overridden = Set(files.map(\.path))
                rest[1] = .index(common.indices.filter { !overridden.contains(common[$0].path) }[index - files.count])
            } else if !files.isEmpty || common.isEmpty {
                return nil
            }
        default: return nil
        }
        return FieldPath(components: FieldPath.nodeDefaults.components + rest)
    }

    /// Returns whether kubelet's settings have a value at the path. A list counts as one value, because lists aren't merged.
    private static func has(_ path: ArraySlice<FieldPath.Component>, _ settings: [String: JSONValue]?) -> Bool {
        var value = settings.map(JSONValue.object)
        for component in path {
            switch component {
            case .key(let name), .field(let name): value = value?.members[name]
            case .index: return value != nil
            }
        }
        return value != nil
    }
}
