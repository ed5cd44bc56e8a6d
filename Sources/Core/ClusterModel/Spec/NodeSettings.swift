/// The user's settings that apply to one machine.
public struct NodeSettings: Codable, Sendable, Hashable {
    public var featureGates: [String: Bool] = [:]
    /// The flags of the components that run on the machine. It has no empty entries.
    public var flags: [FlagComponent: [String: String]] = [:]
    public var kubelet: [String: JSONValue] = [:]
    /// The files, sorted by path.
    public var files: [FileSpec] = []
    public var setupScript: String?
    /// Nil on machines without an API server.
    public var podSecurity: PodSecurityLevel?
    public var runtimes: [RuntimeSpec]?

    public init() {}

    public init(of machine: DesiredMachine, in spec: ClusterSpec) {
        guard machine.role.isNodeRole else { return }
        featureGates = spec.components?.featureGates ?? [:]
        for component in machine.role == .controlPlane ? FlagComponent.allCases : [.kubeProxy] {
            if let own = spec.components?[keyPath: component.path]?.flags, !own.isEmpty { flags[component] = own }
        }
        let group = spec.group(machine.pool)
        kubelet = group?.kubelet ?? [:]
        files = (group?.files ?? []).sorted { $0.path < $1.path }
        setupScript = group?.setupScript
        if group?.runtimes?.isEmpty == false { runtimes = group?.runtimes }
        if machine.role == .controlPlane { podSecurity = spec.podSecurity }
    }

    public var isEmpty: Bool { self == NodeSettings() }

    /// Whether any command line differs from Slipway's own.
    public var changesFlags: Bool { !flags.isEmpty || !featureGates.isEmpty }
}
