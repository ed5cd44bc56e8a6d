import Addons
import Bootstrap
import ClusterModel

/// The conditions that are read from the Kubernetes API.
extension Validation.View {
    func api() -> Condition {
        var problems: [Problem] = []
        let health = observation.cluster.api
        let blocked = observation.cluster.blockedAPI
        if let blocked {
            problems.add(Address(.cluster, state.name), blocked.cause, blocked.remedy)
        } else if health.status != .ready {
            problems.add(Address(.cluster, state.name), describe(health, of: "the API"), apiRemedy)
        }
        for machine in controlPlane {
            let address = Address(.service, "\(machine.name)/\(NodeService.apiserver.rawValue)")
            // If the cluster's API address is already reported as down, don't repeat that for each node.
            guard let own = observation.cluster.controlPlane[machine.name] else {
                if health.status == .ready { problems.append(unseen(address, of: machine)) }
                continue
            }
            guard own.status != .ready, blocked?.servers.contains(machine.name) != true else { continue }
            problems.add(address, describe(own, of: "its own API server"), repair(.apiserver, on: machine.name))
        }
        return Condition(.api, "the API is ready, also on every control plane node", problems)
    }

    /// The remedy for an API that isn't ready at the cluster's address. It starts from the lowest layer that is known to be broken.
    private var apiRemedy: Advice {
        guard state.etcd.isInitialised, network().passed, let first = controlPlane.first else { return update }
        for service in [NodeService.etcd, .apiserver, .apiAddress] {
            guard let broken = controlPlane.first(where: { observation.hosts[$0.name]?.facts?.services[service] != .active }) else {
                continue
            }
            let isEndpoint = service == .apiAddress && observation.cloud.endpointMachines != nil
            return isEndpoint ? update : repair(service, on: broken.name)
        }
        let own = controlPlane.map { (name: $0.name, status: observation.cluster.controlPlane[$0.name]?.status) }
        if let unready = own.first(where: { $0.status == .notReady }) { return repair(.apiserver, on: unready.name) }
        guard observation.cluster.api.status == .unreachable else { return repair(.apiserver, on: first.name) }
        let hasAddressFault = own.contains { $0.status == .ready } && state.desired.spec.cloud.provider.traits.sharesAPIAddress
        return repair(hasAddressFault ? .apiAddress : .apiserver, on: first.name)
    }

    private func describe(_ health: APIHealth, of what: String) -> String {
        (["\(what) is \(health.status == .notReady ? "not ready" : "not reachable")"] + health.details.filter { $0 != "not asked" })
            .joined(separator: ": ")
    }

    private func unreadable(_ name: Condition.Name, _ objects: String) -> Condition {
        let blocked = observation.cluster.blockedAPI
        let cause = "the \(objects) cannot be read while the API is \(blocked == nil ? "not ready" : "out of reach")"
        return Condition(name, "", [Problem(Address(.cluster, state.name), cause, blocked?.remedy ?? "fix the API server first")])
    }

    func nodes() -> Condition {
        guard observation.cluster.api.status == .ready || !observation.cluster.nodes.isEmpty else { return unreadable(.nodes, "nodes") }
        var problems: [Problem] = []
        // A kubelet chooses its node's providerID, but not its name.
        let nodes = Dictionary(observation.cluster.nodes.compactMap { node in node.providerID.map { ($0, node) } }) { first, second in
            state.machines[second.name]?.providerID == second.providerID ? second : first
        }
        for entry in nodeEntries {
            let address = Address(.node, entry.name)
            guard let node = entry.providerID.flatMap({ nodes[$0] }) else {
                let cause = entry.hasNeverServed ? "the machine has not joined" : "its Node was deleted from Kubernetes"
                problems.add(address, cause, joinRemedy(entry))
                continue
            }
            problems += health(node, of: entry)
            let used = observation.hosts[entry.name]?.facts?.diskUsed
            if let shortage = DiskSpace.shortage(used, on: desired.spec.cloud.provider) {
                problems.add(address, shortage, "see what fills it: \(slipway: "ssh \(state.name) \(entry.name) -- du -hd 3 /var")")
            }
        }
        let known = Set(entries.compactMap(\.providerID))
        let stale = Set(observation.staleNodes(of: state))
        for node in observation.cluster.nodes where !known.contains(node.providerID ?? "") {
            problems.add(
                Address(.node, node.name), "no machine of this cluster has its providerID (\(node.providerID ?? "none"))",
                stale.contains(node.name) ? update : "if it is not needed: \(state.kubectl) delete node \(node.name)")
        }
        return Condition(.nodes, "\(nodeEntries.count) of \(nodeEntries.count) nodes are ready and admitted", problems)
    }

    /// Kubelet registers only when it starts. An update restarts it if its Node is missing, and admits the node again.
    private func joinRemedy(_ entry: MachineEntry) -> Advice {
        let isRunning = observation.hosts[entry.name]?.facts?.services[.kubelet] == .active
        return isRunning && !entry.hasNeverServed ? update : repair(.kubelet, on: entry.name)
    }

    private func podNetworkRemedy(on node: String) -> Advice {
        "network.provider is none, so install a pod network, or see why its pod doesn't work on this node: \(state.listingPods(on: node))"
    }

    private func health(_ node: NodeObservation, of entry: MachineEntry) -> [Problem] {
        let address = Address(.node, node.name)
        var problems: [Problem] = []
        if !node.isReady {
            let message = node.conditions.first { $0.type == "Ready" }?.message ?? "no condition was reported"
            let lacksNetwork = !desired.spec.network.connectsPods && message.contains("NetworkPluginNotReady")
            let remedy = lacksNetwork ? podNetworkRemedy(on: entry.name) : repair(.kubelet, on: entry.name)
            problems.add(address, "the node is not ready: \(message)", remedy)
        }
        // Other conditions are informational, and newer releases add more of them.
        let faults: Set = ["MemoryPressure", "DiskPressure", "PIDPressure", "NetworkUnavailable"]
        for condition in node.conditions where faults.contains(condition.type) && condition.status == "True" {
            let remedy: Advice = "see what runs there, and its events: \(state.kubectl) describe node \(node.name)"
            problems.add(address, "\(condition.type): \(condition.message)", remedy)
        }
        var wanted = content.node(entry.definition)
        // Earlier releases didn't set this label, and a node works without it.
        if node.labels[DesiredNodes.hostLabel] == nil { wanted.labels[DesiredNodes.hostLabel] = nil }
        if let difference = NodeDifference.first(wanted, node, providerID: entry.providerID), node.isReady {
            // A new node lacks its pod range and labels too, but the startup taint explains all of them.
            let waiting = "the node has joined, but accepts no pods yet (taint \(DesiredNode.startupTaint.key))"
            problems.add(address, node.isAdmitted ? "\(difference)" : waiting, update)
        }
        if node.unschedulable {
            problems.append(
                Problem(address, "the node is cordoned", "when maintenance is finished: \(state.kubectl) uncordon \(node.name)")
                    .marked(.cordonedNode))
        }
        if let version = entry.version ?? desired.spec.kubernetesVersion, node.kubeletVersion != version.tag {
            let isInstalled = observation.hosts[entry.name]?.facts?.binaries == version
            let remedy: Advice = isInstalled ? "restart it: \(ssh(entry.name, "systemctl restart kubelet"))" : update
            problems.add(address, "its kubelet is \(node.kubeletVersion) and should be \(version.tag)", remedy)
        }
        return problems
    }

    func systemPods() -> Condition {
        guard let workload = observation.cluster.workload else { return unreadable(.systemPods, "pods") }
        let pods = workload.pods.filter { $0.namespace == Validation.systemNamespace || $0.details?.isCritical == true }
        // A task isn't expected to be ready.
        let problems = pods.filter { !$0.isReady && !$0.isFinished && !$0.isEnding && $0.traits?.runsOnce != true }.map { pod in
            Problem(
                Address(.pod, pod.title),
                pod.node == nil
                    ? "the pod has no node yet\(pod.details?.unschedulable.map { ": \($0)" } ?? "")"
                    : "the pod is \(pod.phase) and not ready\(pod.waiting.map { ": \($0)" } ?? "")",
                "\(command: "\(state.kubectl) describe pod --namespace \(pod.namespace) \(pod.name)")")
        }
        return Condition(.systemPods, "critical pods and those of \(Validation.systemNamespace) are ready", problems)
    }

    var helmReleases: [(id: String, status: HelmStatus)] {
        HelmStatus.all(in: desired.spec, releases: observation.cluster.helmReleases, state: state)
    }

    func addons() -> Condition {
        if observation.cluster.addons == nil, observation.cluster.helmReleases == nil, observation.cluster.api.status != .ready {
            return unreadable(.addons, "add-ons")
        }
        let there = observation.cluster.addons ?? [:]
        var problems = content.addons.filter { there[$0.name] != $0.digest }.map { addon in
            let state = there[addon.name].map {
                $0.isEmpty ? "its installation was not finished" : "the add-on does not match the spec"
            }
            return Problem(Address(.addon, addon.name), state ?? "the add-on is not installed", update)
        }
        for (name, objects) in (observation.cluster.lostObjects ?? [:]).sorted(by: { $0.key < $1.key }) {
            problems.append(
                Problem(Address(.addon, name), "objects were deleted: \(objects.joined(separator: ", "))", update).marked(.lostObjects))
        }
        for (name, objects) in (observation.cluster.idleObjects ?? [:]).sorted(by: { $0.key < $1.key }) {
            problems += objects.map { Problem(Address(.addon, name), $0.cause, "\(state.kubectl) \($0.command)") }
        }
        for name in there.keys.sorted() where desired.spec.refuses(addon: name) {
            problems.add(Address(.addon, name), "the add-on is installed, and the spec does not want it", update)
        }
        for (id, status) in helmReleases where !status.matchesSpec {
            problems.add(Address(.release, id), observation.cluster.helmFailure.map { "it can't be read: \($0)" } ?? status.summary, update)
        }
        let isExplained = problems.contains { $0.address == Address(.addon, AddonSpec.dns) }
        if let names = observation.cluster.names, names.status != .ready, !isExplained {
            problems.append(
                Problem(
                    Address(.addon, AddonSpec.dns), (["no name can be looked up"] + names.details).joined(separator: ": "),
                    "\(command: "\(state.kubectl) logs --namespace \(Validation.systemNamespace) --selector k8s-app=kube-dns")"
                ).marked(.lookup))
        }
        return Condition(.addons, "all add-ons in the spec are installed", problems)
    }
}
