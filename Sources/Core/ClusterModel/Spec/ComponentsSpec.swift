/// Versions and settings of the programs that make up a node.
public struct ComponentsSpec: Codable, Sendable, Hashable {
    /// Feature gates for kubelet and all other Kubernetes components.
    public var featureGates: [String: Bool]?
    public var apiServer: ComponentSpec?
    public var controllerManager: ComponentSpec?
    public var scheduler: ComponentSpec?
    public var kubeProxy: ComponentSpec?
    public var etcd: ComponentSpec?
    public var containerd: ComponentSpec?
    public var runc: ComponentSpec?
    public var cniPlugins: ComponentSpec?

    public init() {}

    /// Each component that has its own version, with its name in a spec.
    public static let all: [(name: String, path: any WritableKeyPath<ComponentsSpec, ComponentSpec?> & Sendable)] = [
        ("etcd", \.etcd), ("containerd", \.containerd), ("runc", \.runc), ("cniPlugins", \.cniPlugins),
    ]
}

public struct ComponentSpec: Codable, Sendable, Hashable {
    /// Defaults to the version that matches the Kubernetes release.
    public var version: ComponentVersion?
    /// The user's flags, by name without leading dashes.
    public var flags: [String: String]?

    public init(version: ComponentVersion? = nil, flags: [String: String]? = nil) {
        self.version = version
        self.flags = flags
    }
}

/// A component whose flags the user can set. The raw value is its name in a spec.
public enum FlagComponent: String, Codable, Sendable, CaseIterable, CodingKeyRepresentable {
    case etcd, apiServer, controllerManager, scheduler, kubeProxy

    public var path: any WritableKeyPath<ComponentsSpec, ComponentSpec?> & Sendable {
        switch self {
        case .etcd: \.etcd
        case .apiServer: \.apiServer
        case .controllerManager: \.controllerManager
        case .scheduler: \.scheduler
        case .kubeProxy: \.kubeProxy
        }
    }

    public var service: NodeService {
        switch self {
        case .etcd: .etcd
        case .apiServer: .apiserver
        case .controllerManager: .controllerManager
        case .scheduler: .scheduler
        case .kubeProxy: .proxy
        }
    }
}
