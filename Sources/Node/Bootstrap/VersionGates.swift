import ClusterModel

/// All differences between versions of Kubernetes and its components. No other rendering code checks a version. `FactsTests` checks the
/// rendered files against what each release accepts. A release newer than Slipway is rendered like the newest known one.
struct VersionGates: Sendable {
    let version: KubernetesVersion
    /// The component versions, or nil if the machine uses its distribution's packages.
    let companions: ComponentVersions?

    init(_ version: KubernetesVersion, companions: ComponentVersions? = nil) {
        self.version = version
        self.companions = companions
    }

    /// Kubernetes 1.20, the only supported release before 1.33. It needs flags for insecure ports, the CRI runtime and taints, uses the
    /// `master` role, has registry credentials for clouds built in, and lacks several settings of kubelet and the API server.
    var isLegacy: Bool { version.usesSystemPackages }
    /// Whether kubelet needs a flag to protect the pause image from garbage collection. Later releases query the runtime.
    var needsPauseImageFlag: Bool { !version.isAtLeast(1, 35) }

    /// Etcd 3.6 has feature gates for what earlier ones call experimental.
    var hasEtcdFeatureGates: Bool { companions?.etcd.isAtLeast(3, 6) == true }
    /// Containerd 2.1 and later warn of `bin_dir`, 2.4 doesn't know it, and no release takes both that and `bin_dirs`.
    var hasCNIFolderList: Bool { companions?.containerd.isAtLeast(2, 1) == true }
    /// Containerd 2 tells kubelet its cgroup driver, and Kubernetes plans to drop the flag.
    var runtimeReportsCgroupDriver: Bool { companions?.containerd.isAtLeast(2, 0) == true }

    var controlPlaneTaintKeys: [String] { [isLegacy ? Self.legacyRole : Self.role] }
    var controlPlaneLabelKeys: [String] { isLegacy ? [Self.role, Self.legacyRole] : [Self.role] }

    private static let role = "node-role.kubernetes.io/control-plane"
    private static let legacyRole = "node-role.kubernetes.io/master"
}
