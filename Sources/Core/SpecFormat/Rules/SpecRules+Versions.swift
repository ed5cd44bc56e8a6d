public import ClusterModel

extension ComponentsSpec {
    /// Returns the oldest version of a component that Slipway can render files for.
    public static func oldestVersion(of name: String) -> ComponentVersion? {
        ["etcd": "3.5.0", "containerd": "1.7.0", "runc": "1.1.0", "cniPlugins": "1.0.0"][name].flatMap { ComponentVersion($0) }
    }
}

/// Rules for the Kubernetes release and the pinned components.
extension SpecRules {
    mutating func checkVersions() {
        if let version = spec.kubernetesVersion { error(.kubernetesVersion, problem(with: version)) }
        if spec.podSecurity != nil, let release = spec.kubernetesVersion, !release.isAtLeast(1, 25) {
            error(
                .podSecurity, "Kubernetes \(release) has no Pod Security admission",
                "leave it out, or create the cluster with a release such as \(SupportedVersions.example)", related: [.kubernetesVersion])
        }
        for (name, path) in ComponentsSpec.all {
            guard let pinned = spec.components?[keyPath: path]?.version else { continue }
            let field = FieldPath.components.field(name).field("version")
            if let release = spec.kubernetesVersion, release.usesSystemPackages, SupportedVersions.status(of: release) != nil {
                error(field, "Kubernetes \(release) uses the machine's own package of \(name)", "leave the version out")
            } else if let oldest = ComponentsSpec.oldestVersion(of: name), pinned < oldest {
                error(field, "\(name) \(pinned) is too old", "use \(oldest) or later")
            }
        }
    }

    private func problem(with version: KubernetesVersion) -> SpecTextProblem? {
        switch SupportedVersions.status(of: version) {
        case .tested, .checked: return nil
        case .unknown:
            guard spec.allowUntestedVersion != true else { return nil }
            return SpecTextProblem(
                "Kubernetes \(version) is newer than \(SupportedVersions.newestKnown.title), the newest release that this Slipway knows",
                "update Slipway, or set spec.allowUntestedVersion: true to try it anyway")
        case nil:
            let isOlder = SupportedVersions.known.allSatisfy { version < $0.version }
            let supported = SupportedVersions.known.map(\.title).joined(separator: ", ")
            return SpecTextProblem(
                "Kubernetes \(version) is \(isOlder ? "older than the oldest supported release" : "not supported")",
                "supported: \(supported); for example, \(SupportedVersions.example)")
        }
    }
}
