import Bootstrap
public import ClusterModel

public import struct Foundation.Date

/// Finds what needs attention in a cluster that may work fine today.
public struct HealthWarnings: Sendable {
    private typealias Warning = ValidationReport.Warning

    /// Facts from the secrets, records and backups in the store.
    public struct History: Sendable {
        public var unfinished: [UnfinishedWork.Item] = []
        /// When the newest backup in the store was taken.
        public var lastBackup: Date?

        public init() {}
    }

    private let desired: Cluster
    private let state: ClusterState
    private let observation: Observation
    private let probes: Probes
    private let history: History
    private let now: Date

    public init(desired: Cluster, state: ClusterState, observation: Observation, probes: Probes, history: History, now: Date) {
        self.desired = desired
        self.state = state
        self.observation = observation
        self.probes = probes
        self.history = history
        self.now = now
    }

    public var all: [ValidationReport.Warning] {
        let groups: [[Warning?]] = [
            unfinished, pendingRolls, [reboots], budgets, pendingObjects, exposedServices, strandedVolumes, [podRoles], edits, webhooks,
            [dnsSpread, podPolicy, backups, evenControlPlane, zones, release, ownClock],
        ]
        return groups.joined().compactMap(\.self)
    }

    private func warning(_ name: Warning.Name, _ cause: String, _ remedy: Advice) -> Warning {
        Warning(name: name, address: Address(.cluster, state.name), cause: TerminalText.clean(cause), remedy: remedy)
    }

    private var unfinished: [Warning] {
        history.unfinished.compactMap(\.warning).map { warning(.unfinished, $0.cause, $0.remedy) }
    }

    private var reboots: Warning? {
        let names = observation.hosts.filter { $0.value.facts?.needsReboot == true }.keys.sorted()
        guard !names.isEmpty else { return nil }
        let listed = TerminalText.listed(names, atMost: 3)
        return warning(
            .reboot, "\(listed) \(names.count == 1 ? "needs" : "need") a reboot to finish an update",
            !state.desired.spec.cloud.provider.traits.canPatchMachines
                ? "restart the cluster: \(slipway: "stop cluster \(state.name) --yes"); then: \(slipway: "start cluster \(state.name) --yes")"
                : "preview it: \(slipway: "patch cluster \(state.name)")")
    }

    private var pendingRolls: [Warning] {
        let spec = desired.spec
        var state = state.refreshed(by: observation.cloud)
        state.keepVersions(before: desired)
        state.desired = desired
        let rollReasons = state.rollReasons
        let machines = state.machines.values.filter { $0.isNode && $0.providerID != nil }.sorted { $0.name < $1.name }
        return Dictionary(grouping: machines, by: \.pool).sorted { $0.key < $1.key }.compactMap { name, members in
            let pool = spec.pools.first { $0.name == name }
            guard pool != nil || name == MachineRole.controlPlanePool else {
                return warning(
                    .pendingRoll, "pool \(name) isn't in the spec, but still has \(TerminalText.counted(members.count, "machine"))",
                    "preview the change: \(slipway: "reconcile cluster \(state.name)")")
            }
            let reasons = members.compactMap { rollReasons[$0.name] }
            guard let reason = reasons.first else { return nil }
            return warning(
                .pendingRoll,
                "\(pool == nil ? "the control plane" : "pool \(name)") has \(TerminalText.counted(reasons.count, "outdated machine")) (\(reason))",
                "preview the change: \(slipway: "rolling-update cluster \(state.name)")")
        }
    }

    private var pods: [PodObservation] { observation.cluster.workload?.pods ?? [] }

    private var budgets: [Warning] {
        let exhausted = (probes.api?.budgets ?? []).filter { $0.disruptionsAllowed < 1 }
        guard !exhausted.isEmpty else { return [] }
        let active = Dictionary(grouping: pods.filter { !$0.isFinished && $0.controller?.kind != "DaemonSet" }, by: \.namespace)
        let down = Set(observation.cluster.nodes.filter { !$0.isReady }.map(\.name))
        return exhausted.compactMap { budget in
            let covered = active[budget.namespace]?.filter(budget.covers) ?? []
            // During an outage, a budget is used up because it does its job. The node is the problem, and is reported as one.
            let isOutage = covered.contains { $0.node.map(down.contains) ?? !down.isEmpty }
            guard !isOutage, let node = covered.first(where: \.isServing)?.node else { return nil }
            let cause =
                "the PodDisruptionBudget \(budget.namespace)/\(budget.name) allows no eviction, so the next rolling update will stop at \(node)"
            guard let unready = covered.first(where: { !$0.isReady && !$0.isEnding }) else {
                let command: ShellCommand = "\(state.kubectl) describe pdb --namespace \(budget.namespace) \(budget.name)"
                return warning(.budget, cause, "add a replica or relax the budget: \(command)")
            }
            let command: ShellCommand = "\(state.kubectl) describe pod --namespace \(unready.namespace) \(unready.name)"
            return warning(.budget, cause, "one of its pods isn't ready; see why: \(command)")
        }
    }

    private var pendingObjects: [Warning] {
        func pending(_ title: String, _ kind: String, _ path: String) -> Warning {
            let parts = path.split(separator: "/").map(String.init)
            return warning(
                .pending, "the \(title) \(path) is pending", "see why: \(state.kubectl) describe \(kind) --namespace \(parts.shellWords)")
        }
        let services = probes.services.all.filter { $0.isLoadBalancer && $0.ingress.isEmpty }
        return (probes.api?.pendingClaims ?? []).map { pending("volume claim", "pvc", $0) }
            + services.map { pending("load balancer of Service", "service", $0.title) }
    }

    private var exposedServices: [Warning] {
        guard state.desired.spec.cloud.aws?.isPrivate == false else { return [] }
        return probes.services.all.filter(\.isLoadBalancer).map(\.object).compactMap(ExposedService.init).map { service in
            let ports = service.nodePorts.map(String.init).joined(separator: ", ")
            let command: ShellCommand = "\(state.kubectl) edit service --namespace \(service.namespace) \(service.name)"
            return warning(
                .exposedService,
                "the Service \(service.namespace)/\(service.name) is internal, but open to the internet at each worker's port \(ports)",
                "set its loadBalancerSourceRanges to the VPC's range: \(command: command)")
        }
    }

    private var strandedVolumes: [Warning] {
        let waiting = (observation.cluster.waitingVolumes ?? [:]).sorted { $0.key < $1.key }
        let names = Set(waiting.flatMap(\.value).map(\.folder.volume))
        let others = (probes.api?.strandedVolumes ?? []).filter { !names.contains($0.folder?.volume ?? "") }
        return waiting.flatMap(warnings(onVolumesOf:_:))
            + others.map { volume in
                let cause = "no node can mount the volume of claim \(volume.namespace)/\(volume.claim), so its pod can't start"
                let affinity = "to see the volume's node affinity: \(state.kubectl) describe pv"
                guard volume.isOfMachine else { return warning(.strandedVolume, cause, "add a machine in the volume's zone; \(affinity)") }
                let follows = volume.followsHost == true && desired.spec.cloud.provider.traits.usesExistingHosts
                guard follows else {
                    return warning(.strandedVolume, cause, "if its machine is gone for good, give the pod a new claim; \(affinity)")
                }
                let copy = volume.folder.map { state.adviceToCopy([$0], to: nil) }
                let mistake = volume.folder.flatMap(state.mistake).map { ": \($0)" } ?? ""
                return warning(
                    .strandedVolume, cause + mistake,
                    "list its host in the spec again and update the cluster\(copy, after: "; or "); if its data is gone, give the pod a new claim"
                )
            }
    }

    private func warnings(onVolumesOf machine: String, _ volumes: [WaitingVolume]) -> [Warning] {
        guard let definition = state.machines[machine]?.definition else { return [] }
        return volumes.map { volume in
            guard volume.isReady else { return warning(.strandedVolume, volume.cause(on: definition), state.remedy(for: volume.folder)) }
            return warning(
                .strandedVolume, "\(machine) hasn't taken over \(volume.folder.title) yet",
                "run: \(slipway: "update cluster \(state.name) --yes")")
        }
    }

    private var podRoles: Warning? {
        guard let names = probes.api?.podsWithoutRole, let first = names.first else { return nil }
        let listed = TerminalText.listed(names, atMost: 5)
        let pod = first.split(separator: "/").map(String.init)
        return warning(
            .podRole, "these pods were created without the IAM role that their service account names: \(listed)",
            "only new pods get a role, so restart their workloads; to see a pod's workload: "
                + "\(state.kubectl) describe pod --namespace \(pod.shellWords)")
    }

    private var edits: [Warning] {
        (observation.cluster.editedObjects ?? [:]).sorted { $0.key < $1.key }.flatMap { addon, objects in
            objects.map { object in
                warning(
                    .edited, "the \(object.title) was edited, and differs from the add-on \(addon) in \(object.summary)",
                    EditedAddon.remedy(for: addon, in: state))
            }
        }
    }

    private var dnsSpread: Warning? {
        guard let placement = observation.cluster.dnsPlacement, placement.canSpread, let node = placement.sharedNode else { return nil }
        return warning(
            .dnsSpread, "all DNS pods run on \(node), so losing it would interrupt DNS",
            "move one to another node: \(slipway: "update cluster \(state.name) --yes")")
    }

    private var podPolicy: Warning? {
        guard let refusal = probes.api?.podRefusal, !ProbeRules.isOutage(refusal), refusal.contains("denied") else { return nil }
        return warning(
            .admission, "a policy refused a test pod in the namespace default: \(refusal)",
            "if your own pods are refused too, check: \(state.kubectl) get \(ProbeRules.policyKinds(behind: refusal))")
    }

    private var webhooks: [Warning] {
        let aside = (probes.api?.webhooks ?? []).filter(\.isSetAside).map {
            warning(
                .admission, "the webhook \($0.name) is set aside for the cluster's own requests, by a command that hasn't finished",
                "run that command again, or: \(slipway: "update cluster \(state.name) --yes")")
        }
        return aside
            + (probes.api?.untestedWebhooks ?? []).map {
                warning(.admission, "every call to the webhook \($0.name) has failed, and no dry run can test it", $0.remedy(in: state))
            }
    }

    private static let backupMaximumDays = 7

    private var backups: Warning? {
        if let backups = desired.spec.backups, let endpoint = backups.endpoint, backups.storedLogin == nil {
            return warning(
                .backup, "no snapshot can reach \(endpoint), because there is no access key for it",
                "store one: \(slipway: "login backups \(state.name) --access-key-id ID --yes")")
        }
        // The marker also exists during an upload. One that stays for long fails the condition `etcd`.
        if let store = desired.spec.backups?.store,
            let machine = observation.hosts.filter({ $0.value.facts?.unsentBackupAge ?? Seconds(0) > Seconds(60) }).keys.min()
        {
            return warning(
                .backup, "the last snapshot of \(machine) hasn't reached \(store)",
                "see why: \(slipway: "ssh \(state.name) \(machine) -- journalctl -u slipway-etcd-backup -n 20")")
        }
        guard desired.spec.backups?.store == nil, let last = history.lastBackup else { return nil }
        let days = Int(now.timeIntervalSince(last) / 86_400)
        guard days >= Self.backupMaximumDays else { return nil }
        return warning(
            .backup, "the newest backup in the store is \(days) days old", "take one: \(slipway: "backup cluster \(state.name)")")
    }

    private var evenControlPlane: Warning? {
        guard let risk = EvenControlPlane.risk(of: desired) else { return nil }
        return warning(.evenControlPlane, risk.cause, "\(risk.remedy): \(slipway: "edit cluster \(state.name)")")
    }

    private var zones: Warning? {
        // All zones of the local cloud fail with their computer, so more of them wouldn't help.
        guard !desired.spec.cloud.provider.traits.sharesHost else { return nil }
        let zones = Set(state.machines.controlPlane.map(\.zone))
        guard zones.count == 1, let zone = zones.first else { return nil }
        // Hosts without zones may be anywhere.
        if let hosts = desired.spec.controlPlane.hosts, hosts.count > 1, hosts.allSatisfy({ $0.zone == nil }) { return nil }
        let field = desired.spec.controlPlane.hosts == nil ? "controlPlane.zones" : "controlPlane.hosts"
        return warning(
            .singleZone, "the whole control plane is in zone \(zone), so the API won't survive its loss",
            "for production, give the control plane three machines in three zones: "
                + "\(slipway: "edit cluster \(state.name)", changing: field)")
    }

    private var release: Warning? {
        guard let version = state.heldVersion ?? desired.spec.kubernetesVersion, let release = SupportedVersions.release(of: version),
            !release.getsFixes(on: now)
        else { return nil }
        let canUpgrade = SupportedVersions.known.contains { $0.minor == release.minor + 1 }
        return warning(
            .release, "Kubernetes \(release.title) has had no fixes since \(release.supportedUntil)",
            canUpgrade
                ? "preview the upgrade: \(slipway: "upgrade cluster \(state.name)", changing: "kubernetesVersion")"
                : "create a cluster with a newer one: \(slipway: "get versions")")
    }

    private var ownClock: Warning? {
        guard let offset = probes.referenceOffset(in: state) else { return nil }
        let difference = max(offset.lowerBound, -offset.upperBound)
        guard difference > ProbeRules.clockTolerance else { return nil }
        return warning(
            .clock, "this machine's clock and the control plane's differ by \(ProbeRules.rounded(difference))",
            "on the one that is wrong, run: timedatectl set-ntp true")
    }
}
