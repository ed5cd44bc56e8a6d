/// Who publishes what nodes run. The raw value names the upstream's folder on a node and in a mirror.
public enum Upstream: String, Codable, Sendable, CaseIterable {
    case kubernetes, etcd, containerd, runc
    case cniPlugins = "cni-plugins"
    case crictl
    case ecrCredentialProvider = "ecr-credential-provider"
    /// Serves the pod sandbox's image, which is published as an image only.
    case registry
}

/// A binary that Slipway puts on a node.
public struct NodeBinary: Hashable, Sendable {
    public let upstream: Upstream
    /// Of the upstream's release, without a leading `v`.
    public let version: String
    /// Its file's own name.
    public let name: String

    public init(_ upstream: Upstream, _ version: String, _ name: String) {
        self.upstream = upstream
        self.version = version
        self.name = name
    }

    public init(_ binary: KubernetesBinary, _ version: KubernetesVersion) {
        self.init(.kubernetes, "\(version)", binary.rawValue)
    }
}
