import Addons
import Bootstrap
public import ClusterModel

public import struct Foundation.Date

/// The conditions of a healthy cluster. Each is a pure function of the observation.
public enum Validation {
    /// The namespace of system pods such as DNS and network policy, regardless of who installed them.
    public static let systemNamespace = "kube-system"

    public static func report(
        desired: Cluster, state: ClusterState, observation: Observation, content: DesiredContent, now: Date
    ) -> ValidationReport {
        let input = PlanningInput(desired: desired, state: state, observation: observation, hasSecrets: true, content: content, now: now)
        let isLost = (try? ControlPlaneRules.check(input, mark: ControlPlaneRules.mark(input))) == nil
        let view = View(
            desired: desired, state: input.state, observation: observation, content: content, now: now,
            running: Set(observation.cloud.machines.filter { $0.status == .running }.map(\.name)))
        var conditions = [
            view.network(), view.machines(), view.logins(), view.services(), view.etcd(), view.files(), view.certificates(), view.api(),
            view.nodes(), view.systemPods(), view.routes(),
        ]
        if !content.addons.isEmpty || observation.cluster.addons?.isEmpty == false { conditions.append(view.addons()) }
        if view.isStopped { conditions = conditions.map(view.stopped) }
        let report = ValidationReport(cluster: state.name, isHealthy: conditions.allSatisfy(\.passed), conditions: conditions)
        // An update can't help once etcd has permanently lost its quorum, so no other remedy works.
        let remedy = isLost ? ControlPlaneRules.restoreHint(state) : view.leaderless?.hint
        return remedy.map(report.replacingRemedies) ?? report
    }

    private struct View {
        let desired: Cluster
        let state: ClusterState
        let observation: Observation
        let content: DesiredContent
        let now: Date
        /// The machines that a user can log in to.
        let running: Set<String>

        var update: String { "run: slipway update cluster \(state.name) --yes" }
        var entries: [MachineEntry] { state.machines.values.sorted { $0.name < $1.name } }
        var controlPlane: [MachineEntry] { entries.filter { $0.role == .controlPlane } }
        var nodeEntries: [MachineEntry] { entries.filter(\.isNode) }

        /// The error for an etcd that responds but has no leader, unless an update may fix the cause.
        var leaderless: SlipwayError? {
            let facts = controlPlane.compactMap { observation.hosts[$0.name]?.facts }
            guard facts.contains(where: { $0.etcd != nil }), let error = LeaderlessEtcd.error(in: observation, state: state) else {
                return nil
            }
            let isRepairable = facts.contains { !$0.damagedFiles.isEmpty || CertificateRenewal.hasEnded($0.certificatesUntil, now: now) }
            return isRepairable || !network().passed ? nil : error
        }

        func condition(_ name: String, _ summary: String, _ problems: [ValidationReport.Problem]) -> ValidationReport.Condition {
            ValidationReport.Condition(name: name, summary: summary, problems: problems)
        }

        func problem(_ address: Address, _ cause: String, _ remedy: String? = nil) -> ValidationReport.Problem {
            ValidationReport.Problem(address: "\(address)", cause: cause, remedy: remedy ?? update)
        }

        func log(_ machine: String, _ service: NodeService) -> String {
            guard running.contains(machine) else { return update }
            return "check the log: slipway ssh \(state.name) \(machine) -- journalctl -u \(service.rawValue) -n 50; then \(update)"
        }

        /// Whether every created machine is stopped, as after `slipway stop` or a host reboot.
        var isStopped: Bool {
            let created = entries.filter { $0.providerID != nil }
            return !created.isEmpty
                && created.allSatisfy { entry in
                    observation.cloud.machines.contains { $0.name == entry.name && $0.status == .stopped }
                }
        }

        /// Collapses a failed condition into one problem and remedy, because only the cloud can be queried about a stopped cluster. A host
        /// reboot takes the network down, but `slipway stop` doesn't.
        func stopped(_ condition: ValidationReport.Condition) -> ValidationReport.Condition {
            guard !condition.passed else { return condition }
            var condition = condition
            let remedy = observation.cloud.network?.isUp == true ? "run: slipway start cluster \(state.name) --yes" : update
            condition.problems =
                condition.name == "network"
                ? condition.problems.map { problem(Address(.network, state.name), $0.cause, remedy) }
                : [
                    problem(
                        Address(.cluster, state.name), "the cluster is stopped: none of its \(entries.count) machines is running", remedy)
                ]
            return condition
        }

        // MARK: Conditions

        func network() -> ValidationReport.Condition {
            let address = Address(.network, state.name)
            let problems: [ValidationReport.Problem]
            switch observation.cloud.network {
            case nil: problems = [problem(address, "the cloud has no network of this cluster")]
            case let network? where !network.isUp:
                problems = [problem(address, "the network is down, for example after a reboot of the host")]
            case let network?: problems = differences(network).map { problem(address, $0) }
            }
            return condition("network", "the machines' network is up", problems)
        }

        /// Returns how the network differs from the spec. Ignores spec errors, because a stored spec was already checked.
        func differences(_ network: CloudObservation.Network) -> [String] {
            guard let desired = try? state.networkSpec(desired.spec).networkParts() else { return [] }
            return NetworkDifference.reasons(on: self.desired.spec.cloud.provider, desired: desired, observed: network.parts ?? [:]).map {
                difference in
                difference.old == "missing"
                    ? "the network lacks the \(difference.field)"
                    : "its \(difference.field) is \(difference.old ?? ""), not \(difference.new ?? "")"
            }
        }

        func machines() -> ValidationReport.Condition {
            var problems: [ValidationReport.Problem] = []
            let control = controlPlane.count
            if control != desired.spec.controlPlane.count {
                problems.append(
                    problem(
                        Address(.cluster, state.name),
                        "the control plane has \(TerminalText.counted(control, "machine")) and should have \(desired.spec.controlPlane.count)"
                    ))
            }
            for pool in desired.spec.pools {
                let members = entries.filter { $0.pool == pool.name }
                let size = state.size(of: pool)
                if members.count != size {
                    // Surplus machines stay until machines of the right instance type are in service.
                    let isRolled = members.count > size && members.contains { !pool.instanceTypes.contains($0.instanceType) }
                    problems.append(
                        problem(
                            Address(.cluster, state.name),
                            "pool \(pool.name) has \(TerminalText.counted(members.count, "machine")) and should have \(size)",
                            isRolled ? "run: slipway rolling-update cluster \(state.name) --yes" : nil))
                }
            }
            let bastions = (entries.count { $0.role == .bastion }, desired.spec.hasBastion ? 1 : 0)
            if bastions.0 != bastions.1 {
                problems.append(
                    problem(Address(.cluster, state.name), "the cluster has \(bastions.0) bastions and should have \(bastions.1)"))
            }
            let statuses = Dictionary(
                observation.cloud.machines.map { ($0.name, $0.status) }, uniquingKeysWith: { first, _ in first })
            for entry in entries {
                let address = Address(.machine, entry.name)
                switch statuses[entry.name] {
                case .running?: break
                case let status?: problems.append(problem(address, "the machine is \(status.rawValue)"))
                case nil: problems.append(problem(address, "the cloud does not have it"))
                }
            }
            for machine in observation.cloud.machines where state.machines[machine.name] == nil && machine.status != .terminated {
                problems.append(
                    problem(Address(.machine, machine.name), "the cloud has it under this cluster's tags, but it is not in the state"))
            }
            return condition("machines", "\(entries.count) of \(entries.count) machines run", problems)
        }

        func logins() -> ValidationReport.Condition {
            let problems = entries.compactMap { entry -> ValidationReport.Problem? in
                let address = Address(.host, entry.name)
                return switch observation.hosts[entry.name] {
                case .reached: nil
                case .unreachable(let reason):
                    problem(
                        address, reason,
                        "is it up? slipway get machines \(state.name); if it is, check its firewall and its sshd, or reboot it")
                case nil: unseen(address)
                }
            }
            return condition("logins", "every machine answers with its own host key", problems)
        }

        /// Returns the problem for a machine that couldn't be inspected, which is never reported as healthy.
        func unseen(_ address: Address) -> ValidationReport.Problem {
            problem(address, "not known: the machine does not run or does not answer")
        }

        func services() -> ValidationReport.Condition {
            var problems: [ValidationReport.Problem] = []
            for entry in nodeEntries {
                guard let facts = observation.hosts[entry.name]?.facts else {
                    problems.append(unseen(Address(.service, entry.name)))
                    continue
                }
                let wanted = (entry.role == .controlPlane ? NodeService.controlPlane.filter { $0 != .etcd } : []) + NodeService.node
                for service in wanted where facts.services[service] != "active" {
                    let address = Address(.service, "\(entry.name)/\(service.rawValue)")
                    if service == .apiAddress, observation.cloud.endpointMachines != nil {
                        problems.append(problem(address, "the API endpoint does not route to it"))
                        continue
                    }
                    problems.append(
                        problem(
                            address, "the service is \(facts.services[service] ?? "not installed")", log(entry.name, service)))
                }
            }
            return condition("services", "all required units are running", problems)
        }

        func etcd() -> ValidationReport.Condition {
            var problems: [ValidationReport.Problem] = []
            let initialised = state.etcd.isInitialised
            if !initialised { problems.append(problem(Address(.etcd, state.name), "etcd isn't formed yet")) }
            for controlPlaneNode in controlPlane {
                let address = Address(.etcd, controlPlaneNode.name)
                guard let facts = observation.hosts[controlPlaneNode.name]?.facts else {
                    problems.append(unseen(address))
                    continue
                }
                if initialised, !facts.hasEtcdData {
                    // The machine can rejoin as long as the others can form a quorum.
                    problems.append(problem(address, "its data (/var/lib/etcd/member) is gone"))
                } else if facts.services[.etcd] != "active" {
                    problems.append(
                        problem(address, "the member is \(facts.services[.etcd] ?? "not installed")", log(controlPlaneNode.name, .etcd)))
                }
            }
            // One unreachable member must not hide what the others report.
            if initialised, problems.count <= 1 {
                let known = problems.first?.address
                problems += membership().filter { $0.address != known }
            } else if let leaderless {
                problems.insert(problem(Address(.etcd, state.name), leaderless.cause), at: 0)
            }
            if problems.isEmpty { problems = backups() }
            return condition(
                "etcd",
                controlPlane.count == 1 ? "the only member is healthy" : "\(controlPlane.count) members are healthy under one leader",
                problems)
        }

        /// Checks that backups are recent. A snapshot on any one machine is enough.
        private func backups() -> [ValidationReport.Problem] {
            let ages = controlPlane.compactMap { controlPlaneNode in
                observation.hosts[controlPlaneNode.name]?.facts?.backupAge.map { (controlPlaneNode.name, $0) }
            }
            let backups = desired.spec.backups ?? BackupSpec()
            let late = Seconds(2 * backups.every.value + 900)
            func problem(_ cause: String, on machine: String) -> ValidationReport.Problem {
                self.problem(
                    Address(.etcd, state.name), cause,
                    "check the log: slipway ssh \(state.name) \(machine) -- journalctl -u slipway-etcd-backup -n 20")
            }
            if let (name, age) = ages.min(by: { $0.1 < $1.1 }), age > late {
                return [problem("the last snapshot of its data is \(age) old, and there should be one every \(backups.every)", on: name)]
            }
            guard let store = backups.store else { return [] }
            return controlPlane.compactMap { controlPlaneNode in
                guard let age = observation.hosts[controlPlaneNode.name]?.facts?.unsentBackupAge, age > late else { return nil }
                return problem("no snapshot of its data has reached \(store) for \(age)", on: controlPlaneNode.name)
            }
        }

        /// Checks the membership that the running members report.
        private func membership() -> [ValidationReport.Problem] {
            var problems: [ValidationReport.Problem] = []
            let names = Set(controlPlane.map(\.name))
            let views = controlPlane.compactMap { controlPlaneNode in
                observation.hosts[controlPlaneNode.name]?.facts?.etcd.map { (controlPlaneNode.name, $0) }
            }
            for controlPlaneNode in controlPlane where observation.hosts[controlPlaneNode.name]?.facts?.etcd == nil {
                problems.append(
                    problem(Address(.etcd, controlPlaneNode.name), "the member does not answer", log(controlPlaneNode.name, .etcd)))
            }
            for (name, view) in views {
                let address = Address(.etcd, name)
                if view.leader == nil { problems.append(problem(address, "the member knows no leader", log(name, .etcd))) }
                for error in view.errors {
                    let leader = views.first { $0.1.id == view.leader }?.0 ?? name
                    problems.append(problem(address, "etcd says: \(error)", EtcdSpace.remedy(error, state, leader) ?? log(name, .etcd)))
                }
                for learner in view.members where learner.isLearner {
                    problems.append(problem(address, "the member \(learner.name) is still a learner and cannot vote"))
                }
                let listed = Set(view.members.map(\.name))
                for missing in names.subtracting(listed).sorted() where !view.members.isEmpty {
                    problems.append(problem(address, "its list of members lacks \(missing)"))
                }
                for foreign in listed.subtracting(names).sorted() {
                    let known = foreign.isEmpty ? "a member that never started" : "the member \(foreign)"
                    problems.append(problem(address, "its list has \(known), which is not a machine of this cluster"))
                }
            }
            if Set(views.compactMap(\.1.leader)).count > 1 {
                problems.append(problem(Address(.etcd, state.name), "its members follow different leaders"))
            }
            return problems
        }

        func files() -> ValidationReport.Condition {
            var problems: [ValidationReport.Problem] = []
            for entry in nodeEntries {
                let address = Address(.host, entry.name)
                guard let facts = observation.hosts[entry.name]?.facts else {
                    problems.append(unseen(address))
                    continue
                }
                if !facts.damagedFiles.isEmpty {
                    problems.append(problem(address, "changed since they were delivered: \(facts.damagedFiles.joined(separator: ", "))"))
                }
                if let digest = try? content.specDigest(entry.design), facts.specDigest != digest {
                    problems.append(
                        problem(
                            address,
                            facts.specDigest == nil ? "its content was not delivered yet" : "its content is not what the spec asks for"))
                }
                guard let version = entry.version ?? desired.spec.kubernetesVersion else { continue }
                if facts.binaries != version {
                    problems.append(
                        problem(
                            address,
                            "the machine has \(facts.binaries.map { "Kubernetes \($0)" } ?? "no Kubernetes binaries") and should have \(version)"
                        ))
                } else if let companions = try? NodeBinaries(for: entry.role, version, of: desired.spec).companions,
                    facts.companions ?? [] != companions
                {
                    problems.append(
                        problem(
                            address,
                            "the machine has \(facts.companions?.joined(separator: ", ") ?? "no binaries") "
                                + "and should have \(companions.joined(separator: ", "))"
                        ))
                }
            }
            let behind = nodeEntries.filter { $0.version != nil }
            let mixture =
                behind.isEmpty
                ? ""
                : "; \(behind.count) of \(nodeEntries.count) machines wait for Kubernetes \(desired.spec.kubernetesVersion.map { "\($0)" } ?? "")"
            return condition("content", "files, units and binaries are as delivered\(mixture)", problems)
        }

        func certificates() -> ValidationReport.Condition {
            let problems = entries.compactMap { entry -> ValidationReport.Problem? in
                guard let reason = CertificateRenewal.reason(for: observation.hosts[entry.name]?.facts, now: now) else {
                    return nil
                }
                return problem(Address(.host, entry.name), "\(reason)")
            }
            return condition("certificates", "all have more than 90 days left", problems)
        }

        func api() -> ValidationReport.Condition {
            var problems: [ValidationReport.Problem] = []
            let health = observation.cluster.api
            if health.status != .ready {
                let controlPlaneNode = controlPlane.first?.name ?? "MACHINE"
                problems.append(problem(Address(.cluster, state.name), describe(health, of: "the API"), log(controlPlaneNode, .apiserver)))
            }
            for controlPlaneNode in controlPlane {
                let address = Address(.service, "\(controlPlaneNode.name)/\(NodeService.apiserver.rawValue)")
                // If the cluster's API address is already reported as down, don't repeat that for each node.
                guard let own = observation.cluster.controlPlane[controlPlaneNode.name] else {
                    if health.status == .ready { problems.append(unseen(address)) }
                    continue
                }
                guard own.status != .ready else { continue }
                problems.append(problem(address, describe(own, of: "its own API server"), log(controlPlaneNode.name, .apiserver)))
            }
            return condition("api", "the API is ready, also on every control plane node", problems)
        }

        private func describe(_ health: APIHealth, of what: String) -> String {
            (["\(what) is \(health.status == .notReady ? "not ready" : "not reachable")"] + health.details.filter { $0 != "not asked" })
                .joined(separator: ": ")
        }

        func nodes() -> ValidationReport.Condition {
            guard observation.cluster.api.status == .ready || !observation.cluster.nodes.isEmpty else {
                return condition(
                    "nodes", "",
                    [
                        problem(
                            Address(.cluster, state.name), "the nodes cannot be read while the API is not ready", "fix the API server first"
                        )
                    ])
            }
            var problems: [ValidationReport.Problem] = []
            let nodes = Dictionary(
                observation.cluster.nodes.compactMap { node in node.providerID.map { ($0, node) } }, uniquingKeysWith: { first, _ in first }
            )
            for entry in nodeEntries {
                let address = Address(.node, entry.name)
                guard let node = entry.providerID.flatMap({ nodes[$0] }) else {
                    problems.append(problem(address, "the machine has not joined", log(entry.name, .kubelet)))
                    continue
                }
                problems += health(node, of: entry)
                let used = observation.hosts[entry.name]?.facts?.diskUsed
                if let shortage = DiskSpace.shortage(used, on: desired.spec.cloud.provider) {
                    problems.append(
                        problem(address, shortage, "see what fills it: slipway ssh \(state.name) \(entry.name) -- du -hd 3 /var"))
                }
            }
            let known = Set(entries.compactMap(\.providerID))
            for node in observation.cluster.nodes where !known.contains(node.providerID ?? "") {
                problems.append(
                    problem(
                        Address(.node, node.name), "no machine of this cluster has its providerID (\(node.providerID ?? "none"))",
                        "if it is not needed: \(state.kubectl) delete node \(node.name)"))
            }
            return condition("nodes", "\(nodeEntries.count) of \(nodeEntries.count) nodes are ready and admitted", problems)
        }

        private func health(_ node: NodeObservation, of entry: MachineEntry) -> [ValidationReport.Problem] {
            let address = Address(.node, node.name)
            var problems: [ValidationReport.Problem] = []
            if !node.isReady {
                let ready = node.conditions.first { $0.type == "Ready" }
                problems.append(
                    problem(address, "the node is not ready: \(ready?.message ?? "no condition was reported")", log(entry.name, .kubelet)))
            }
            // Other conditions are informational, and newer releases add more of them.
            let faults: Set = ["MemoryPressure", "DiskPressure", "PIDPressure", "NetworkUnavailable"]
            for condition in node.conditions where faults.contains(condition.type) && condition.status == "True" {
                problems.append(problem(address, "\(condition.type): \(condition.message)", "free up the exhausted resource"))
            }
            if let difference = NodeDifference.first(content.node(entry.design), node, providerID: entry.providerID),
                node.isReady
            {
                problems.append(problem(address, "\(difference)"))
            }
            if node.unschedulable {
                problems.append(
                    problem(address, "the node is cordoned", "when maintenance is finished: \(state.kubectl) uncordon \(node.name)"))
            }
            if let version = entry.version ?? desired.spec.kubernetesVersion, node.kubeletVersion != version.tag {
                problems.append(problem(address, "its kubelet is \(node.kubeletVersion) and should be \(version.tag)"))
            }
            return problems
        }

        func systemPods() -> ValidationReport.Condition {
            guard let workload = observation.cluster.workload else {
                return condition(
                    "system-pods", "",
                    [
                        problem(
                            Address(.cluster, state.name), "the pods cannot be read while the API is not ready", "fix the API server first")
                    ])
            }
            let pods = workload.pods.filter { $0.namespace == Validation.systemNamespace || $0.details?.isCritical == true }
            let problems = pods.filter { !$0.isReady && !$0.isFinished && !$0.isEnding }.map { pod in
                problem(
                    Address(.pod, pod.title),
                    pod.node == nil
                        ? "the pod has no node yet\(pod.details?.unschedulable.map { ": \($0)" } ?? "")"
                        : "the pod is \(pod.phase) and not ready\(pod.waiting.map { ": \($0)" } ?? "")",
                    "\(state.kubectl) describe pod --namespace \(pod.namespace) \(pod.name)")
            }
            return condition("system-pods", "critical pods and those of \(Validation.systemNamespace) are ready", problems)
        }

        func addons() -> ValidationReport.Condition {
            if observation.cluster.addons == nil, observation.cluster.api.status != .ready {
                let cause = "the add-ons cannot be read while the API is not ready"
                return condition("addons", "", [problem(Address(.cluster, state.name), cause, "fix the API server first")])
            }
            let there = observation.cluster.addons ?? [:]
            var problems = content.addons.filter { there[$0.name] != $0.digest }.map { addon in
                let state = there[addon.name].map {
                    $0.isEmpty ? "its installation was not finished" : "the add-on does not match the spec"
                }
                return problem(Address(.addon, addon.name), state ?? "the add-on is not installed")
            }
            for (name, objects) in (observation.cluster.lostObjects ?? [:]).sorted(by: { $0.key < $1.key }) {
                problems.append(
                    problem(
                        Address(.addon, name), "objects were deleted: \(objects.joined(separator: ", "))"))
            }
            for (name, objects) in (observation.cluster.idleObjects ?? [:]).sorted(by: { $0.key < $1.key }) {
                problems += objects.map { problem(Address(.addon, name), $0.cause, "\(state.kubectl) \($0.command)") }
            }
            for name in there.keys.sorted() where desired.spec.refuses(addon: name) {
                problems.append(problem(Address(.addon, name), "the add-on is installed, and the spec does not want it"))
            }
            let isExplained = problems.contains { $0.address == "\(Address(.addon, AddonSpec.dns))" }
            if let names = observation.cluster.names, names.status != .ready, !isExplained {
                problems.append(
                    problem(
                        Address(.addon, AddonSpec.dns), (["no name can be looked up"] + names.details).joined(separator: ": "),
                        "\(state.kubectl) logs --namespace \(Validation.systemNamespace) --selector k8s-app=kube-dns"))
            }
            return condition("addons", "all add-ons in the spec are installed", problems)
        }

        func routes() -> ValidationReport.Condition {
            // Clouds don't report the route to a lost machine, and the machine is already listed as a problem.
            let existing = Set(observation.cloud.machines.map(\.name))
            let problems = nodeEntries.compactMap { entry -> ValidationReport.Problem? in
                guard let network = observation.cloud.network, network.isUp, existing.contains(entry.name),
                    observation.cloud.routes["\(entry.podCIDR)"] != entry.name
                else { return nil }
                return problem(Address(.route, entry.name), "no route sends \(entry.podCIDR) to it")
            }
            return condition("routes", "every pod range is routed to its machine", problems)
        }
    }
}
