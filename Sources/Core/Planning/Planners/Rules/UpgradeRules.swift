import ClusterModel

/// The allowed Kubernetes upgrade paths. Machines keep their release until a rolling update changes it, control plane first, so two
/// releases run side by side.
enum UpgradeRules {
    /// Kubelets may be this many minor releases behind the API servers.
    private static let kubeletSkew = 3

    /// - Throws: `.refused` for a downgrade, or for an upgrade that skips a minor release.
    static func check(_ state: ClusterState, desired: Cluster) throws {
        guard let wanted = desired.spec.kubernetesVersion else { return }
        func refusal(_ cause: String, hint: Advice) -> SlipwayError {
            SlipwayError(.refused, at: Address(.cluster, state.name), doing: "planning", cause: cause, hint: hint)
        }

        let differing = nodes(of: state, notOn: wanted)
        if let (machine, newest) = differing.max(by: { $0.version < $1.version }), newest > wanted {
            throw refusal(
                "spec.kubernetesVersion is \(wanted), and \(machine.name) has \(newest) already: Kubernetes cannot be downgraded",
                hint: "set it to \(newest)")
        }

        for (machine, version) in differing.sorted(byText: { $0.machine.name }) {
            let allowedGap = machine.role == .controlPlane ? 1 : kubeletSkew
            let isTooFarBehind = version.major != wanted.major || wanted.minor - version.minor > allowedGap
            guard isTooFarBehind else { continue }
            throw refusal(
                "spec.kubernetesVersion is \(wanted), and \(machine.name) has \(version): minor releases cannot be skipped",
                hint: skipHint(from: version, to: wanted, cluster: state.name))
        }
    }

    /// Returns the existing nodes that have another release than `wanted`.
    private static func nodes(of state: ClusterState, notOn wanted: KubernetesVersion) -> [(
        machine: MachineEntry, version: KubernetesVersion
    )] {
        let specVersion = state.desired.spec.kubernetesVersion
        var differing: [(machine: MachineEntry, version: KubernetesVersion)] = []
        for (_, entry) in state.machines where entry.isNode && entry.providerID != nil {
            if let version = entry.version ?? specVersion, version != wanted {
                differing.append((entry, version))
            }
        }
        return differing
    }

    private static func skipHint(from version: KubernetesVersion, to wanted: KubernetesVersion, cluster: String) -> Advice {
        if SupportedVersions.canUpgrade(from: version, to: wanted) {
            return "upgrade one at a time: \(slipway: "upgrade cluster \(cluster)", changing: "kubernetesVersion")"
        }
        return "\(slipway: "set cluster \(cluster) kubernetesVersion=\(version)") reverts it; "
            + "for \(wanted) create a new cluster and move your workloads"
    }

    /// Refuses to roll only workers while the control plane still has to be upgraded.
    static func check(_ selection: RollSelection, _ input: PlanningInput) throws {
        let notUpgraded = input.state.machines.controlPlane.filter { $0.version != nil }
        let isAboutWorkers =
            switch selection.group {
            case .differing, .all, .every, .upTo: false
            case .role(let role): role != .controlPlane
            case .pool(let name): name != MachineRole.controlPlanePool
            case .machine(let name): input.state.machines[name]?.role == .worker
            }
        guard isAboutWorkers, let behind = notUpgraded.map(\.name).min() else { return }

        let release = input.state.machines[behind]?.version.map { "\($0)" } ?? ""
        throw SlipwayError(
            .refused, at: Address(.machine, behind), doing: "planning the rolling update",
            cause: "the machine still has Kubernetes \(release): no worker may be ahead of the control plane",
            hint: "roll the control plane first: \(slipway: "rolling-update cluster \(input.state.name) --yes", isPreparation: true)")
    }
}
