public import ClusterModel

/// The binaries that Slipway brings to a node.
public enum NodeBinaries {
    /// Those of one upstream stand together. Throws `.usage` for a release that `ReleaseTable` does not have.
    /// - Parameter ecr: whether the cluster pulls from ECR.
    public static func all(for role: MachineRole, _ version: KubernetesVersion, ecr: Bool = false) throws -> [NodeBinary] {
        guard role.isOfNodes else { return [] }
        let isControlPlane = role == .controlPlane
        let kinds: [KubernetesBinary] = isControlPlane ? KubernetesBinary.allCases : [.kubelet, .proxy]
        var own: [NodeBinary] = kinds.map { NodeBinary($0, version) }.sorted { $0.name < $1.name }
        if ecr { own += forECR(version) }
        guard VersionGates(version).bringsCompanions else { return own }
        let companions = try ReleaseTable.companions(of: version)
        func binaries(_ upstream: Upstream, _ version: String, _ names: [String]) -> [NodeBinary] {
            names.map { NodeBinary(upstream, version, $0) }
        }
        return own + binaries(.cniPlugins, companions.cniPlugins, ["bridge", "host-local", "loopback", "portmap"])
            + binaries(.containerd, companions.containerd, ["containerd", "containerd-shim-runc-v2", "ctr"])
            + binaries(.crictl, companions.crictl, ["crictl"])
            + (isControlPlane ? binaries(.etcd, companions.etcd, ["etcd", "etcdctl", "etcdutl"]) : [])
            + binaries(.runc, companions.runc, ["runc"])
    }

    /// What kubelet needs to pull from ECR: nothing where it has a provider built in.
    public static func forECR(_ version: KubernetesVersion) -> [NodeBinary] {
        VersionGates(version).asksCloudForCredentials ? [] : [ReleaseTable.ecrCredentialProvider]
    }

    /// What `NodePaths.binariesVersion` holds once all binaries are there: the release on its first line, then a line for each
    /// other upstream's.
    public static func note(for role: MachineRole, _ version: KubernetesVersion, ecr: Bool = false) throws -> String {
        let others = try all(for: role, version, ecr: ecr).filter { $0.upstream != .kubernetes }.map {
            "\($0.upstream.rawValue) \($0.version)"
        }
        return (["\(version)"] + Set(others).sorted()).map { $0 + "\n" }.joined()
    }

    /// Runs before the binaries of another release take the place of Kubernetes' own. Until their units are started again, not even a
    /// reboot runs a mixture of two releases, and no note says that one of them is whole.
    public static func retirementScript(for role: MachineRole) -> String {
        let services: [NodeService] = (role == .controlPlane ? [.apiserver, .controllerManager, .scheduler] : []) + [.proxy, .kubelet]
        let units = services.map(\.unit).joined(separator: " ")
        // A machine without room for the new release would stay down; one without the note is down already. A unit that ends badly would
        // count as sick and not as stopped, and its new files would wait for it.
        return """
            free=$(df -Pm \(NodePaths.binaries) | awk 'NR == 2 { print $4 }')
            if test -e \(NodePaths.binariesVersion) && [ "$free" -lt \(megabytesForUpgrade) ]; then
                echo "\(NodePaths.binaries) has $free MB free, and the new release needs \(megabytesForUpgrade): nothing was stopped" >&2
                exit 1
            fi
            systemctl disable --now --quiet \(units) && { systemctl reset-failed \(units) 2>/dev/null || true; } &&
                rm -f \(NodePaths.binariesVersion) && sync
            """
    }

    /// For the largest binary beside its predecessor, and a second version of the companions.
    private static let megabytesForUpgrade = 500

    /// The lines after the first of a note, as `HostFacts.companions` has them.
    public static func companions(for role: MachineRole, _ version: KubernetesVersion, ecr: Bool = false) throws -> [String] {
        try note(for: role, version, ecr: ecr).split(separator: "\n").dropFirst().map(String.init)
    }
}

extension NodeBinary {
    /// Where it is on a node. Companions have their version in the path, so that a unit that names it is another one for another
    /// version.
    public var path: String {
        upstream == .kubernetes ? "\(NodePaths.binaries)/\(name)" : "\(Self.folder(upstream, version))/\(name)"
    }

    static func folder(_ upstream: Upstream, _ version: String) -> String { "/opt/slipway/\(upstream.rawValue)/\(version)" }
}
