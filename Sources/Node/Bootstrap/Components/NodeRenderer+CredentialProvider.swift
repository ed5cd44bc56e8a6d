import ClusterModel

extension NodeRenderer {
    /// The binary that kubelet calls for ECR credentials. Kubelet doesn't start without it, so it is installed with the machine's binaries,
    /// before the content.
    var credentialProvider: NodeBinary? { input.pullsFromECR ? NodeBinaries.forECR(input.version).first : nil }

    mutating func addCredentialProvider() throws {
        guard let program = credentialProvider else { return }
        var provider: JSONValue = [
            "name": .string(program.name), "apiVersion": "credentialprovider.kubelet.k8s.io/v1", "args": ["get-credentials"],
            "defaultCacheDuration": "12h",
            // A wildcard matches a single label of a host name.
            "matchImages": ["*.dkr.ecr.*.amazonaws.com", "*.dkr.ecr.*.amazonaws.com.cn", "*.dkr.ecr-fips.*.amazonaws.com"],
        ]
        // Kubelet itself gets no proxy, because it talks only to the cluster.
        if let httpProxy {
            let variables: [JSONValue] = httpProxy.variables.map { ["name": .string($0.0), "value": .string($0.1)] }
            provider = provider.merging(["env": .array(variables)])
        }
        let configuration: JSONValue = [
            "apiVersion": "kubelet.config.k8s.io/v1", "kind": "CredentialProviderConfig", "providers": .array([provider]),
        ]
        addConfiguration(NodePaths.credentialProviders, try YAMLText.text(configuration), part: .pool, effect: .restart([.kubelet]))
    }
}

extension NodePaths {
    static let credentialProviders = "\(kubernetes)/credential-providers.yaml"
}
