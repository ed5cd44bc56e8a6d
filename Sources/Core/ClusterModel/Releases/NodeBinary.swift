/// A project that publishes node binaries. The raw value is the name of its folder on a node and in a mirror.
public enum Upstream: String, Codable, Sendable, CaseIterable {
    case kubernetes, etcd, containerd, runc
    case cniPlugins = "cni-plugins"
    case crictl
    case ecrCredentialProvider = "ecr-credential-provider"
    /// The registry that serves the pod sandbox image, which isn't published in any other form.
    case registry
}

/// A binary that Slipway installs on a node.
public struct NodeBinary: Hashable, Sendable {
    public let upstream: Upstream
    /// The upstream release, without a leading `v`.
    public let version: String
    /// The file name.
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
