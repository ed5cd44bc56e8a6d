import Addons
import ClusterModel

/// Rules for the configuration that machines end up with, in which the user's settings meet each other and Slipway's own.
extension SpecRules {
    mutating func checkMergedSettings() {
        let rules = SettingRules(release: spec.kubernetesVersion)
        for name in (spec.components?.featureGates ?? [:]).keys.sorted() {
            let problem = rules.problem(gate: name).map { SpecTextProblem($0.message, $0.suggestion) }
            error(FieldPath.components.field("featureGates").key(name), problem, isAboutKey: true)
        }
        let controlPlane = settings(of: MachineRole.controlPlanePool, role: .controlPlane)
        let pools = spec.pools.map { settings(of: $0.name, role: .worker) }
        let places = [FieldPath.controlPlane] + pools.indices.map { FieldPath.pools.index($0) }
        for (settings, place) in zip([controlPlane] + pools, places) {
            let path = place.field("kubelet")
            for conflict in rules.conflicts(inKubelet: settings.kubelet, on: spec.cloud.provider) {
                error(path.key(conflict.name), conflict.message, conflict.suggestion, related: [path, .provider])
            }
        }
        checkReservations(controlPlane.kubelet, on: [spec.controlPlane.instanceType], at: .controlPlane)
        for (index, pool) in spec.pools.enumerated() {
            checkReservations(pools[index].kubelet, on: pool.instanceTypes, at: FieldPath.pools.index(index))
        }
        for component in FlagComponent.allCases {
            let flags = controlPlane.flags[component] ?? [:]
            let path = FieldPath.components.field(component.rawValue).field("flags")
            for conflict in SettingRules.conflicts(inFlags: flags, of: component) {
                error(path.key(conflict.name), conflict.message, conflict.suggestion, related: [path])
            }
            for (name, file) in flags.sorted(by: { $0.key < $1.key })
            where SettingRules.readsFile(flag: name) && !file.isEmpty && rules.problem(flag: name, value: file, of: component) == nil {
                checkExists(file, at: path.key(name), on: controlPlane, pools: pools)
            }
        }
        checkAuditPolicy(on: controlPlane)
    }

    /// Kubelet doesn't start if it has to reserve more memory than the machine has.
    private mutating func checkReservations(_ kubelet: [String: JSONValue], on types: [String], at group: FieldPath) {
        guard !cloud.listsHosts else { return }
        var names = [String]()
        var total = 0
        for (name, key) in [("kubeReserved", "memory"), ("systemReserved", "memory"), ("evictionHard", "memory.available")] {
            guard let quantity = kubelet[name]?.members[key]?.text else { continue }
            let bytes = ComputeResources(quantities: ["memory": quantity]).memory
            if bytes > 0 { names.append(name) }
            total += bytes
        }
        guard let first = names.first, let small = instanceTypes.first(where: { types.contains($0.name) && $0.resources.memory < total })
        else { return }
        error(
            group.field("kubelet").key(first),
            "the memory in \(names.joined(separator: " and ")) is more than the \(small.memoryMiB) MiB of \(small.name)",
            "reserve less, or choose a larger instanceType", related: [group.field("instanceType"), .provider])
    }

    /// Returns what a machine of the pool gets.
    private func settings(of pool: String, role: MachineRole) -> NodeSettings {
        let machine = DesiredMachine(
            name: "", pool: pool, zone: "", role: role, ordinal: 1, instanceType: "", podCIDR: spec.network.podCIDR)
        return NodeSettings(of: machine, in: spec)
    }

    /// Refuses a file that the control plane can't have, or that was evidently meant to be among its files.
    private mutating func checkExists(_ file: String, at path: FieldPath, on controlPlane: NodeSettings, pools: [NodeSettings]) {
        let own = controlPlane.files.map(\.path)
        let name = file.split(separator: "/").last ?? ""
        let isSystems = ["/etc/ssl/", "/usr/share/", "/dev/null"].contains { file.hasPrefix($0) }
        guard !own.contains(file), !isSystems, !ReservedSetting.isSlipways(path: file), controlPlane.setupScript?.contains(name) != true
        else { return }
        let message = "the control plane has no file \(TerminalText.quoted(file))"
        let related = [FieldPath.controlPlane.field("files"), FieldPath.controlPlane.field("setupScript")]
        let hasOwnImage = spec.controlPlane.image != nil || spec.cloud.aws?.image != nil
        if let pool = pools.firstIndex(where: { $0.files.contains { $0.path == file } }) {
            error(path, message, "move it from the files of the pool \(spec.pools[pool].name) to controlPlane.files", related: related)
        } else if let near = own.first(where: { Suggestion.isWithin(2, file, $0) }) {
            error(path, message, "did you mean '\(near)'?", related: related)
        } else if controlPlane.setupScript != nil || cloud.listsHosts || hasOwnImage {
            warning(
                path, "\(TerminalText.quoted(file)) is not in controlPlane.files", "add it there, unless the machines get it another way",
                related: related)
        } else {
            error(path, message, "add it to controlPlane.files", related: related)
        }
    }

    private mutating func checkAuditPolicy(on controlPlane: NodeSettings) {
        let flag = "audit-policy-file"
        guard let release = spec.kubernetesVersion, release.isAtLeast(1, 24),
            let file = controlPlane.files.first(where: { $0.path == controlPlane.flags[.apiServer]?[flag] }),
            let version = (try? JSONValue.documents(yaml: file.content))?.first?["apiVersion"]?.text,
            ["audit.k8s.io/v1alpha1", "audit.k8s.io/v1beta1"].contains(version)
        else { return }
        error(
            FieldPath.components.field(FlagComponent.apiServer.rawValue).field("flags").key(flag),
            "Kubernetes 1.\(release.minor) can't read an audit policy of \(version)",
            "in \(file.path), change apiVersion to audit.k8s.io/v1")
    }
}
