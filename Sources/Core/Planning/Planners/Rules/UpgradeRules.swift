import ClusterModel

/// The allowed Kubernetes upgrade paths. Machines keep their release until a rolling update changes it, control plane first, so two
/// releases run side by side.
enum UpgradeRules {
    /// Kubelets may be this many minor releases behind the API servers.
    private static let skew = 3

    /// - Throws: `.refused` for a downgrade, or for an upgrade that skips a minor release.
    static func check(_ state: ClusterState, desired: Cluster) throws {
        guard let wanted = desired.spec.kubernetesVersion else { return }
        let specVersion = state.desired.spec.kubernetesVersion
        var differing: [(MachineEntry, KubernetesVersion)] = []
        for (_, entry) in state.machines where entry.isNode && entry.providerID != nil {
            if let version = entry.version ?? specVersion, version != wanted { differing.append((entry, version)) }
        }
        func refuse(_ cause: String, _ hint: Advice) -> SlipwayError {
            SlipwayError(.refused, at: Address(.cluster, state.name), doing: "planning", cause: cause, hint: hint)
        }
        if let (machine, newest) = differing.max(by: { $0.1 < $1.1 }), newest > wanted {
            throw refuse(
                "spec.kubernetesVersion is \(wanted), and \(machine.name) has \(newest) already: Kubernetes cannot be downgraded",
                "set it to \(newest)")
        }
        for (machine, version) in differing.sorted(byText: { $0.0.name }) {
            let most = machine.role == .controlPlane ? 1 : skew
            guard version.major != wanted.major || wanted.minor - version.minor > most else { continue }
            throw refuse(
                "spec.kubernetesVersion is \(wanted), and \(machine.name) has \(version): minor releases cannot be skipped",
                SupportedVersions.canUpgrade(from: version, to: wanted)
                    ? "upgrade one at a time: \(slipway: "upgrade cluster \(state.name)", changing: "kubernetesVersion")"
                    : "\(slipway: "set cluster \(state.name) kubernetesVersion=\(version)") reverts it; "
                        + "for \(wanted) create a new cluster and move your workloads"
            )
        }
    }

    /// Refuses to roll only workers while the control plane still has to be upgraded.
    static func check(_ selection: RollSelection, _ input: PlanningInput) throws {
        let behind = input.state.machines.controlPlane.filter { $0.version != nil }.map(\.name).min()
        let isAboutWorkers =
            switch selection.group {
            case .differing, .all, .every, .upTo: false
            case .role(let role): role != .controlPlane
            case .pool(let name): name != MachineRole.controlPlanePool
            case .machine(let name): input.state.machines[name]?.role == .worker
            }
        guard let behind, isAboutWorkers else { return }
        throw SlipwayError(
            .refused, at: Address(.machine, behind), doing: "planning the rolling update",
            cause:
                "the machine still has Kubernetes \(input.state.machines[behind]?.version.map { "\($0)" } ?? ""): "
                + "no worker may be ahead of the control plane",
            hint: "roll the control plane first: \(slipway: "rolling-update cluster \(input.state.name) --yes", isPreparation: true)")
    }
}
