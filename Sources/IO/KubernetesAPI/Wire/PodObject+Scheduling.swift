import ClusterModel

extension PodObject {
    /// A pod affinity term or a topology spread constraint.
    struct TopologyTerm: Decodable, Sendable {
        var topologyKey: String?
        var labelSelector: LabelSelector?
        var namespaces: [String]?
        var namespaceSelector: LabelSelector?
        var matchLabelKeys: [String]?
        var whenUnsatisfiable: String?
        var maxSkew: Int?
        var minDomains: Int?
        var nodeAffinityPolicy: String?
        var nodeTaintsPolicy: String?

        var selectsSomeNamespaces: Bool {
            namespaceSelector?.matchLabels?.isEmpty == false || namespaceSelector?.matchExpressions?.isEmpty == false
        }
    }

    /// The resources that the scheduler and kubelet reserve for the pod.
    var requests: ComputeResources {
        var sidecars = ComputeResources.zero
        var peak = ComputeResources.zero
        // An init container runs beside the sidecars that were started before it.
        for container in spec?.initContainers ?? [] {
            peak = peak.raised(to: sidecars + container.requests)
            if container.restartPolicy == "Always" { sidecars = sidecars + container.requests }
        }
        let running: ComputeResources = (spec?.containers ?? []).reduce(sidecars) { $0 + $1.requests }
        return ComputeResources(quantities: spec?.resources?.requests ?? [:], base: running.raised(to: peak))
            + ComputeResources(quantities: spec?.overhead ?? [:])
    }

    /// Nil if the pod has no such rules.
    var schedulingRules: SchedulingRules? {
        guard let spec else { return nil }
        let containers: [Spec.Container] = (spec.initContainers ?? []) + (spec.containers ?? [])
        let together: [TopologyTerm] = spec.affinity?.podAffinity?.requiredDuringSchedulingIgnoredDuringExecution ?? []
        let apart: [TopologyTerm] = spec.affinity?.podAntiAffinity?.requiredDuringSchedulingIgnoredDuringExecution ?? []
        var rules = SchedulingRules()
        rules.affinity = together.compactMap { term($0) }
        rules.antiAffinity = apart.compactMap { term($0) }
        for constraint in spec.topologySpreadConstraints ?? [] where constraint.whenUnsatisfiable == "DoNotSchedule" {
            guard let selected = term(constraint) else { continue }
            var spread = SchedulingRules.Spread(selected, maxSkew: constraint.maxSkew ?? 1)
            spread.minDomains = constraint.minDomains ?? 1
            spread.honorsAffinity = constraint.nodeAffinityPolicy != "Ignore"
            spread.honorsTaints = constraint.nodeTaintsPolicy == "Honor"
            rules.spread.append(spread)
        }
        for port in containers.flatMap({ $0.ports ?? [] }) {
            if let number = port.hostPort, number > 0 { rules.hostPorts.append("\(number)/\(port.protocol ?? "TCP")") }
        }
        rules.priority = spec.priority ?? 0
        if spec.preemptionPolicy == "Never" { rules.neverPreempts = true }

        let resources: [String] = containers.flatMap { Array(($0.resources?.requests ?? [:]).keys) }
        rules.ignored = Set(resources).subtracting(["cpu", "memory"]).sorted().map { "requests for \($0)" }
        if let name = spec.schedulerName, name != "default-scheduler" { rules.ignored.append("the scheduler \(name)") }
        if spec.resourceClaims?.isEmpty == false { rules.ignored.append("resource claims") }
        if spec.affinity?.comparesNumbers == true { rules.ignored.append("Gt and Lt in node affinity") }
        if (together + apart).contains(where: \.selectsSomeNamespaces) { rules.ignored.append("pod affinity with a namespace selector") }
        return rules == SchedulingRules() ? nil : rules
    }

    /// Returns nil if the term selects no pods, or if it depends on the labels of namespaces.
    private func term(_ given: TopologyTerm) -> SchedulingRules.Term? {
        guard let key = given.topologyKey, var selector = given.labelSelector, !given.selectsSomeNamespaces else { return nil }
        var labels: [String: String] = selector.matchLabels ?? [:]
        for name in given.matchLabelKeys ?? [] { labels[name] = metadata.labels?[name] ?? labels[name] }
        selector.matchLabels = labels
        let listed: [String] = given.namespaces ?? []
        let namespaces: [String] = listed.isEmpty ? [metadata.namespace ?? ""] : listed
        return SchedulingRules.Term(topologyKey: key, selector: selector, namespaces: given.namespaceSelector == nil ? namespaces : nil)
    }
}

extension PodObject.Spec.Container {
    fileprivate var requests: ComputeResources { ComputeResources(quantities: resources?.requests ?? [:]) }
}

extension ComputeResources {
    fileprivate func raised(to other: ComputeResources) -> ComputeResources {
        ComputeResources(milliCPUs: max(milliCPUs, other.milliCPUs), memory: max(memory, other.memory))
    }
}
