import ClusterModel

extension SpecRules {
    private static let dockerHubAliases = ["index.docker.io", "registry-1.docker.io", "hub.docker.com"]

    /// Warns about well-formed mirrors that serve no pull. containerd would go to the registry itself, and nobody would notice.
    mutating func checkMirrorUse(of registry: RegistrySpec, at path: FieldPath) {
        if !registry.mirrors.isEmpty, Self.dockerHubAliases.contains(registry.name) {
            warning(path.field("name"), "the mirrors don't apply to images such as nginx, whose registry is named docker.io", "docker.io")
        }
        guard registry.login == nil || registry.login == RegistrySpec.noLogin else { return }
        for (position, text) in registry.mirrors.enumerated() {
            guard let host = RegistryMirror(text)?.host, host.contains(".dkr.ecr"), host != registry.name else { continue }
            warning(
                path.field("mirrors").index(position), "ECR requires a login, which machines get only for images that are named after ECR",
                "use the ECR address in the names of the images")
        }
    }
}
