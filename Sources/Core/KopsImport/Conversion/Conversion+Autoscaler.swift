import ClusterModel

/// Converts kops' cluster-autoscaler to the add-on.
extension Conversion {
    /// kops' fields that are flags of cluster-autoscaler.
    private static let autoscalerFlags = [
        "balanceSimilarNodeGroups": "balance-similar-node-groups", "cordonNodeBeforeTerminating": "cordon-node-before-terminating",
        "emitPerNodegroupMetrics": "emit-per-nodegroup-metrics", "expander": "expander",
        "ignoreDaemonSetsUtilization": "ignore-daemonsets-utilization", "maxNodeProvisionTime": "max-node-provision-time",
        "newPodScaleUpDelay": "new-pod-scale-up-delay", "scaleDownDelayAfterAdd": "scale-down-delay-after-add",
        "scaleDownUnneededTime": "scale-down-unneeded-time", "scaleDownUtilizationThreshold": "scale-down-utilization-threshold",
        "skipNodesWithCustomControllerPods": "skip-nodes-with-custom-controller-pods",
        "skipNodesWithLocalStorage": "skip-nodes-with-local-storage", "skipNodesWithSystemPods": "skip-nodes-with-system-pods",
    ]

    /// Call it after the pools are converted.
    mutating func convertAutoscaler() {
        let section = old["clusterAutoscaler"]
        guard section["enabled"].flag == true else { return }
        var flags: [String: String] = [:]
        for field in section.children {
            // The price expander needs prices, which the keeper doesn't report.
            guard let name = Self.autoscalerFlags[field.key], let value = field.text, !value.contains("price") else { continue }
            flags[name] = value
            ledger.record(field, .carried("the flag \(name) of the add-on autoscaler"))
        }
        add(AddonSpec(name: AddonSpec.autoscaler, flags: flags.isEmpty ? nil : flags))
        ledger.record(section["enabled"], .carried("the add-on autoscaler"))
        notes.append("pools with min and max scale only while a keeper runs: start slipway serve, or set keeper")
        for group in groups(.node) where group.spec["autoscale"].flag == true && isAutoscaled(group) {
            ledger.record(group.spec["autoscale"], .carried("the pool scales if it has a max"))
        }
        if flags["expander"]?.contains("priority") == true, section["createPriorityExpanderConfig"].flag != false {
            convertPriorities(section["customPriorityExpanderConfig"])
        }
    }

    /// Adds the priority expander's ConfigMap. kops' patterns match Auto Scaling groups, so they are replaced with the pools' names.
    private mutating func convertPriorities(_ custom: KopsValue) {
        let name = "autoscaler-priorities"
        let carried = Verdict.carried("the manifests \(name)")
        var priorities: [Int: [String]] = [:]
        for (group, pool) in zip(groups(.node), cluster.spec.pools) where isAutoscaled(group) {
            let own = group.spec["autoscalePriority"]
            if own.number != nil { ledger.record(own, custom.exists ? .ignored("customPriorityExpanderConfig replaces it") : carried) }
            if !custom.exists { priorities[own.number ?? 0, default: []].append(pool.name) }
            for level in custom.children {
                guard let priority = Int(level.key) else { continue }
                var isMatch = false
                for item in level.children {
                    guard let pattern = item.text.flatMap({ try? Regex($0) }) else { continue }
                    ledger.record(item, carried)
                    isMatch = isMatch || "\(group.name).\(input.cluster.name)".contains(pattern)
                }
                if isMatch { priorities[priority, default: []].append(pool.name) }
            }
        }
        let lines = priorities.sorted { $0.key > $1.key }.map { "\($0): [\($1.map { "^\($0)$" }.joined(separator: ", "))]\n" }
        let object: JSONValue = [
            "apiVersion": "v1", "kind": "ConfigMap",
            "metadata": ["name": "cluster-autoscaler-priority-expander", "namespace": "kube-system"],
            "data": ["priorities": .string(lines.joined())],
        ]
        if !lines.isEmpty, let text = Self.json(object) { add(ManifestSpec(name: name, content: text + "\n")) }
    }
}
