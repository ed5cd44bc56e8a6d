public import ClusterModel

/// The binaries that Slipway installs on a node.
public struct NodeBinaries: Sendable {
    /// All binaries, grouped by upstream.
    public let all: [NodeBinary]
    private let version: KubernetesVersion

    /// - Throws: `.usage` for a release that isn't supported.
    public init(for role: MachineRole, _ version: KubernetesVersion, of spec: ClusterSpec) throws {
        self.init(
            for: role, version, companions: try spec.companions(for: version), ecr: spec.pullsFromECR, kubeProxy: spec.network.runsKubeProxy
        )
    }

    /// - Parameters:
    ///   - ecr: whether the cluster pulls from ECR.
    ///   - kubeProxy: whether the cluster runs kube-proxy.
    init(for role: MachineRole, _ version: KubernetesVersion, companions: ComponentVersions?, ecr: Bool, kubeProxy: Bool = true) {
        self.version = version
        guard role.isNodeRole else {
            all = []
            return
        }
        func binaries(_ upstream: Upstream, _ version: String) -> [NodeBinary] {
            let names = Self.names(from: upstream, for: role).filter { kubeProxy || $0 != KubernetesBinary.proxy.rawValue }
            return names.map { NodeBinary(upstream, version, $0) }
        }
        let others: [(upstream: Upstream, version: ComponentVersion?)] = [
            (.cniPlugins, companions?.cniPlugins), (.containerd, companions?.containerd), (.crictl, companions?.crictl),
            (.etcd, companions?.etcd), (.runc, companions?.runc),
        ]
        all =
            binaries(.kubernetes, "\(version)") + (ecr ? Self.forECR(version) : [])
            + others.flatMap { other in other.version.map { binaries(other.upstream, "\($0)") } ?? [] }
    }

    /// Returns the names of the binaries that a node gets from an upstream. Both the installation and its check use this list.
    static func names(from upstream: Upstream, for role: MachineRole) -> [String] {
        switch upstream {
        case .kubernetes: (role == .controlPlane ? KubernetesBinary.allCases : [.kubelet, .proxy]).map(\.rawValue).sorted()
        case .cniPlugins: ["bridge", "host-local", "loopback", "portmap"]
        case .containerd: ["containerd", "containerd-shim-runc-v2", "ctr"]
        case .crictl: ["crictl"]
        case .etcd: role == .controlPlane ? ["etcd", "etcdctl", "etcdutl"] : []
        case .runc: ["runc"]
        case .ecrCredentialProvider: [ReleaseTable.ecrCredentialProvider.name]
        case .registry: []
        }
    }

    /// Returns the binaries that kubelet needs to pull from ECR, which is none if it has a built-in provider.
    public static func forECR(_ version: KubernetesVersion) -> [NodeBinary] {
        VersionGates(version).isLegacy ? [] : [ReleaseTable.ecrCredentialProvider]
    }

    /// The non-Kubernetes upstreams with their versions, in the format of `HostFacts.companions`.
    public var companions: [String] {
        Set(all.filter { $0.upstream != .kubernetes }.map { "\($0.upstream.rawValue) \($0.version)" }).sorted()
    }

    /// The content of `NodePaths.binariesVersion`: the Kubernetes version on the first line, then the other components.
    public var versionFileText: String { (["\(version)"] + companions).map { $0 + "\n" }.joined() }

    /// Returns etcd's version from `companions` or from the lines of the version file.
    public static func etcdVersion(in lines: [some StringProtocol]) -> ComponentVersion? {
        let prefix = "\(Upstream.etcd.rawValue) "
        return lines.first { $0.hasPrefix(prefix) }.flatMap { ComponentVersion($0.dropFirst(prefix.count)) }
    }

    /// A script that fails if the next release wouldn't fit beside the running one. It passes once the upload has begun.
    public static let diskCheckScript = HostScript(
        .checkDiskSpace,
        """
        free=$(df -Pk \(NodePaths.binaries) | awk 'NR == 2 { print int($4 / 1024) }')
        staged=$(du -cm \(NodePaths.binaries)/*\(NodeBinary.stagedSuffix) 2>/dev/null | awk 'END { print $1 + 0 }')
        if test -e \(NodePaths.binariesVersion) && [ "$staged" -eq 0 ] && [ "$free" -lt \(megabytesForUpgrade) ]; then
            echo "\(NodePaths.binaries) has $free MB free, and the new release needs \(megabytesForUpgrade): nothing was stopped" >&2
            exit 1
        fi
        """)

    /// Returns a script that moves staged binaries into place.
    public static func activationScript(for staged: [NodeBinary]) -> HostScript {
        HostScript(.activateBinaries(staged), staged.map { "mv -fT \($0.stagedPath) \($0.path)" }.joined(separator: " && "))
    }

    /// Returns a script to run before the Kubernetes binaries are replaced. It disables their units and removes the version file, so that
    /// not even a reboot runs a mix of two releases and neither appears fully installed.
    public static func retirementScript(for role: MachineRole, kubeProxy: Bool = true) -> HostScript {
        var services: [NodeService] = role == .controlPlane ? [.apiserver, .controllerManager, .scheduler] : []
        services += kubeProxy ? [.proxy, .kubelet] : [.kubelet]
        let units = services.map(\.unit).joined(separator: " ")
        // A failed unit would count as unhealthy rather than stopped, and the delivery of its new files would wait for it.
        return HostScript(
            .retireBinaries(stopping: services),
            """
            systemctl disable --now --quiet \(units) && { systemctl reset-failed \(units) 2>/dev/null || true; } &&
                rm -f \(NodePaths.binariesVersion) && sync
            """)
    }

    /// The space needed for a second copy of all binaries.
    private static let megabytesForUpgrade = 500
}

extension NodeBinary {
    /// The binary's path on a node. Non-Kubernetes components have the version in their path, so a version change also changes the unit.
    public var path: String {
        upstream == .kubernetes ? "\(NodePaths.binaries)/\(name)" : "\(Self.folder(upstream, version))/\(name)"
    }

    /// The path that the binary is uploaded to while the previous release still runs.
    public var stagedPath: String { upstream == .kubernetes ? path + Self.stagedSuffix : path }

    static let stagedSuffix = ".next"

    static func folder(_ upstream: Upstream, _ version: some CustomStringConvertible) -> String {
        "/opt/slipway/\(upstream.rawValue)/\(version)"
    }
}
