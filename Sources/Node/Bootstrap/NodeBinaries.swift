public import ClusterModel

/// The binaries that Slipway brings to a node.
public struct NodeBinaries: Sendable {
    /// Those of one upstream stand together.
    public let all: [NodeBinary]
    private let version: KubernetesVersion

    /// - Throws: `.usage` for a release that isn't supported.
    public init(for role: MachineRole, _ version: KubernetesVersion, of spec: ClusterSpec) throws {
        self.init(for: role, version, companions: try spec.companions(for: version), ecr: spec.pullsFromECR)
    }

    /// - Parameter ecr: whether the cluster pulls from ECR.
    init(for role: MachineRole, _ version: KubernetesVersion, companions: Companions?, ecr: Bool) {
        self.version = version
        guard role.isOfNodes else {
            all = []
            return
        }
        let isControlPlane = role == .controlPlane
        let kinds: [KubernetesBinary] = isControlPlane ? KubernetesBinary.allCases : [.kubelet, .proxy]
        let own: [NodeBinary] = kinds.map { NodeBinary($0, version) }.sorted { $0.name < $1.name }
        let others: [(upstream: Upstream, version: ComponentVersion?, names: [String])] = [
            (.cniPlugins, companions?.cniPlugins, ["bridge", "host-local", "loopback", "portmap"]),
            (.containerd, companions?.containerd, ["containerd", "containerd-shim-runc-v2", "ctr"]),
            (.crictl, companions?.crictl, ["crictl"]),
            (.etcd, isControlPlane ? companions?.etcd : nil, ["etcd", "etcdctl", "etcdutl"]),
            (.runc, companions?.runc, ["runc"]),
        ]
        all =
            own + (ecr ? Self.forECR(version) : [])
            + others.flatMap { other in
                other.version.map { version in other.names.map { NodeBinary(other.upstream, "\(version)", $0) } } ?? []
            }
    }

    /// What kubelet needs to pull from ECR: nothing where it has a provider built in.
    public static func forECR(_ version: KubernetesVersion) -> [NodeBinary] {
        VersionGates(version).isLegacy ? [] : [ReleaseTable.ecrCredentialProvider]
    }

    /// Each other upstream with its version, as `HostFacts.companions` has them.
    public var companions: [String] {
        Set(all.filter { $0.upstream != .kubernetes }.map { "\($0.upstream.rawValue) \($0.version)" }).sorted()
    }

    /// What `NodePaths.binariesVersion` holds once all binaries are there: the release on its first line, then the companions.
    public var note: String { (["\(version)"] + companions).map { $0 + "\n" }.joined() }

    /// The version of etcd in `companions`, or in the lines of a note.
    public static func etcdVersion(in lines: [some StringProtocol]) -> ComponentVersion? {
        let prefix = "\(Upstream.etcd.rawValue) "
        return lines.first { $0.hasPrefix(prefix) }.flatMap { ComponentVersion($0.dropFirst(prefix.count)) }
    }

    /// Fails if the next release wouldn't fit beside the running one. It passes once the upload has begun.
    public static let diskCheckScript = """
        free=$(df -Pm \(NodePaths.binaries) | awk 'NR == 2 { print $4 }')
        staged=$(du -cm \(NodePaths.binaries)/*\(NodeBinary.stagedSuffix) 2>/dev/null | awk 'END { print $1 + 0 }')
        if test -e \(NodePaths.binariesVersion) && [ "$staged" -eq 0 ] && [ "$free" -lt \(megabytesForUpgrade) ]; then
            echo "\(NodePaths.binaries) has $free MB free, and the new release needs \(megabytesForUpgrade): nothing was stopped" >&2
            exit 1
        fi
        """

    /// Moves staged binaries into place.
    public static func activationScript(for staged: [NodeBinary]) -> String {
        staged.map { "mv -fT \($0.stagedPath) \($0.path)" }.joined(separator: " && ")
    }

    /// Runs before the binaries of another release take the place of Kubernetes' own. Until their units are started again, not even a
    /// reboot runs a mixture of two releases, and no note says that one of them is whole.
    public static func retirementScript(for role: MachineRole) -> String {
        let services: [NodeService] = (role == .controlPlane ? [.apiserver, .controllerManager, .scheduler] : []) + [.proxy, .kubelet]
        let units = services.map(\.unit).joined(separator: " ")
        // A unit that ends badly would count as sick and not as stopped, and its new files would wait for it.
        return """
            systemctl disable --now --quiet \(units) && { systemctl reset-failed \(units) 2>/dev/null || true; } &&
                rm -f \(NodePaths.binariesVersion) && sync
            """
    }

    /// For a second copy of all binaries.
    private static let megabytesForUpgrade = 500
}

extension NodeBinary {
    /// Where it is on a node. Companions have their version in the path, so that a unit that names it is another one for another
    /// version.
    public var path: String {
        upstream == .kubernetes ? "\(NodePaths.binaries)/\(name)" : "\(Self.folder(upstream, version))/\(name)"
    }

    /// Where it waits while the previous release still runs.
    public var stagedPath: String { upstream == .kubernetes ? path + Self.stagedSuffix : path }

    static let stagedSuffix = ".next"

    static func folder(_ upstream: Upstream, _ version: some CustomStringConvertible) -> String {
        "/opt/slipway/\(upstream.rawValue)/\(version)"
    }
}
