public import ClusterModel

/// Judges the pods that controllers will create, where the running ones don't show them.
extension ForecastInput {
    /// Makes the forecast place each evicted member of a StatefulSet as its replacement will be.
    /// - Returns: warnings about the changes that the evictions deploy, and about templates that lose the last node that could run them.
    public mutating func add(_ templates: [PodTemplate]) -> [Advice] {
        guard !templates.isEmpty else { return [] }
        let sorted = templates.sorted { $0.owner < $1.owner }
        return applyPendingRevisions(of: sorted) + warnings(onIdle: sorted)
    }

    private mutating func applyPendingRevisions(of templates: [PodTemplate]) -> [Advice] {
        let drained = plan.targets(of: .drainNode)
        let byOwner = templates.keyed(by: \.owner)
        var changed: [Application: [String]] = [:]
        for (index, pod) in (seen.cluster.workload?.pods ?? []).enumerated() where drained.contains(pod.node ?? "") && !pod.isEnding {
            guard let template = pod.application.flatMap({ byOwner[$0] }), template.revision?.changes(pod) == true else { continue }
            changed[template.owner, default: []].append(pod.name)
            seen.cluster.workload?.pods[index] = pod.recreated(from: template.pod)
        }

        return changed.sorted { $0.key < $1.key }.map { application, names in
            let pods = TerminalText.listed(names.sorted(), atMost: 3)
            return "\(application) has a change that is not yet deployed, and \(pods) will restart with it"
        }
    }

    private func warnings(onIdle templates: [PodTemplate]) -> [Advice] {
        // A later stage may add the machines.
        guard !plan.isDeferred else { return [] }
        let active = Set(pods.compactMap(\.application))
        let idle = templates.filter { !active.contains($0.owner) }
        guard !idle.isEmpty else { return [] }

        var destinations = Destinations(after: plan, seen: seen)
        destinations.equip(self)
        let daemons = daemonRequestsByPool
        func emptied(_ node: NodeObservation, pool: String?) -> NodeObservation {
            var node = node
            node.allocatable = node.allocatable.map { $0 - (daemons[pool] ?? .zero) }
            return node
        }
        let before = seen.cluster.nodes.map { emptied($0, pool: state.machines[$0.name]?.pool) }
        let after = destinations.nodes.map { emptied($0.model, pool: $0.machine?.pool) }

        let stranded = idle.filter { template in
            !after.contains(where: template.pod.fits) && before.contains(where: template.pod.fits)
        }
        return stranded.map { template in
            let requests = template.pod.requests
            let size = requests == .zero ? "" : ", which request \(requests.cpuQuantity) CPU and \(requests.memory >> 20) MiB of memory"
            return "\(template.owner): no node will be able to run its pods\(size); one can today"
        }
    }

    private var daemonRequestsByPool: [String?: ComputeResources] {
        let daemons = pods.filter { $0.application?.isDaemonSet == true && $0.node != nil }
        return Dictionary(grouping: daemons) { state.machines[$0.node ?? ""]?.pool }.mapValues { pods in
            pods.byApplication.values.reduce(.zero) { $0 + $1[0].requests }
        }
    }
}

extension PodObservation {
    /// Returns whether the pod could run on the node if that had no other pods. A node of unknown size counts as large enough.
    fileprivate func fits(on node: NodeObservation) -> Bool {
        guard placement.allows(labels: node.labels, taints: node.taints) else { return false }
        return node.allocatable.map { $0.multiples(of: requests) > 0 } ?? true
    }

    /// A template lacks what admission adds, such as default requests and tolerations, so the running pod supplies those.
    fileprivate func recreated(from template: PodObservation) -> PodObservation {
        var pod = self
        if template.requests.milliCPUs > 0 {
            pod.traits?.requests.milliCPUs = template.requests.milliCPUs
        }
        if template.requests.memory > 0 {
            pod.traits?.requests.memory = template.requests.memory
        }
        pod.traits?.placement = template.placement
        pod.traits?.placement.tolerations += placement.tolerations
        return pod
    }
}
