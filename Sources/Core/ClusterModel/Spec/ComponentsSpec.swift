/// Settings for the components that run alongside Kubernetes.
public struct ComponentsSpec: Codable, Sendable, Hashable {
    public var etcd: ComponentSpec?
    public var containerd: ComponentSpec?
    public var runc: ComponentSpec?
    public var cniPlugins: ComponentSpec?

    public init() {}

    /// Each component with its name in a spec.
    public static let all: [(name: String, path: any WritableKeyPath<ComponentsSpec, ComponentSpec?> & Sendable)] = [
        ("etcd", \.etcd), ("containerd", \.containerd), ("runc", \.runc), ("cniPlugins", \.cniPlugins),
    ]
}

public struct ComponentSpec: Codable, Sendable, Hashable {
    /// Defaults to the version that matches the Kubernetes release.
    public var version: ComponentVersion?

    public init(version: ComponentVersion? = nil) { self.version = version }
}
