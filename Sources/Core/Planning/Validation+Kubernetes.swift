import Addons
import Bootstrap
import ClusterModel

/// The conditions that are read from the Kubernetes API.
extension Validation.View {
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
            // A new node lacks its pod range and labels too, but the startup taint explains all of them.
            let waiting = "the node has joined, but accepts no pods yet (taint \(DesiredNode.startupTaint.key))"
            problems.append(problem(address, node.isAdmitted ? "\(difference)" : waiting))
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
}
