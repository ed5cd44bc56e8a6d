import Bootstrap
import ClusterModel

/// The rules for published Services. A broken path to ready pods fails the cluster, and a broken pod is only a warning.
extension ProbeRules {
    struct ServiceFindings {
        var problems: [Problem] = []
        var warnings: [Warning] = []
    }

    var published: Condition {
        let titles = probes.services.all.map(\.title)
        let tested = Set(probes.services.tested.map(\.service))
        let reached = tested.intersection(titles).subtracting(probes.services.closed.map(\.service))
        var summary = "\(reached.count) of \(TerminalText.counted(titles.count, "Service")) reached"
        let skipped = titles.filter { !tested.contains($0) }
        if !skipped.isEmpty { summary += "; not checked: \(TerminalText.listed(skipped, atMost: 2))" }
        return Condition(.published, summary, serviceFindings.problems)
    }

    var serviceWarnings: [Warning] { serviceFindings.warnings }

    var unenforcedPolicies: [Warning] {
        let namespaces = probes.services.policies.namespaces.sorted()
        guard !namespaces.isEmpty, !state.mayEnforcePolicies(with: pods) else { return [] }
        return [
            warning(
                .unenforcedPolicy, "nothing enforces the network policies of \(TerminalText.listed(namespaces, atMost: 3))",
                "add \(AddonSpec.networkPolicies) to the add-ons, if the machines' kernel has nft_queue: "
                    + "\(slipway: "edit cluster \(state.name)", changing: "addons"); then: \(slipway: "update cluster \(state.name) --yes")"
            )
        ]
    }

    private var serviceFindings: ServiceFindings {
        var found = ServiceFindings()
        guard !probes.services.all.isEmpty else { return found }
        let plan = ServicePlan(state: state, nodes: nodes, pods: pods, networked: [], policies: probes.services.policies)
        let tested = Dictionary(grouping: probes.services.tested, by: \.service)
        // The condition `traffic` reports a broken pod network.
        let isExplained = hasNetworkFault
        var closedOnNodes: [ServicePath] = []
        var working: [PublishedService] = []
        for service in probes.services.all {
            if let fault = ownFault(of: service, plan: plan) {
                found.warnings.append(fault)
                continue
            }
            guard !isExplained else { continue }
            let paths = (tested[service.title] ?? []).filter { $0.node != nil }
            let closed = paths.filter(probes.services.closed.contains)
            if closed.isEmpty {
                working.append(service)
            } else if closed.count == paths.count, mayFilterNodePorts || Set(closed.map(\.node)).count > 1 {
                report(closedEverywhere: closed, of: service, to: &found)
            } else {
                closedOnNodes += closed
            }
        }
        found.problems += Dictionary(grouping: closedOnNodes) { $0.node ?? "" }.sorted { $0.key < $1.key }.map(problem)
        reportLoadBalancers(of: working, tested: tested, to: &found)
        return found
    }

    /// Returns the warning about a Service that no repair of the cluster would make reachable.
    private func ownFault(of service: PublishedService, plan: ServicePlan) -> Warning? {
        let subject = "the published Service \(service.title)"
        if let port = service.ports.first(where: { service.endpoints(of: $0.name).isEmpty }) {
            let selector = (service.object["spec"]?["selector"]?.members ?? [:]).map { "\($0.key)=\($0.value.text ?? "")" }.sorted()
            guard !service.hasReadyPods, !selector.isEmpty else {
                return warning(
                    .unreachableService, "\(subject) has no ready pod for its port \(port.port)",
                    "check that its targetPort is one of the pods' ports: \(describe(service))")
            }
            let command: ShellCommand =
                "\(state.kubectl) get pods --namespace \(service.namespace) --selector \(selector.joined(separator: ","))"
            return warning(.unreachableService, "\(subject) has no ready pod", "check its pods: \(command: command)")
        }
        if let endpoint = service.endpoints.first(where: { $0.target.map(probes.services.closedPods.contains) == true }) {
            let cause = "\(subject) leads to port \(endpoint.port), on which"
            guard let pod = endpoint.pod else {
                let label = "kubernetes.io/service-name=\(service.name)"
                return warning(
                    .unreachableService, "\(cause) its endpoint \(endpoint.address) accepts no connection",
                    "check its endpoints: \(command: "\(state.kubectl) get endpointslices --namespace \(service.namespace) --selector \(label)")"
                )
            }
            return warning(
                .unreachableService, "\(cause) its ready pod \(pod) accepts no connection",
                "compare its targetPort with the port that the pod listens on: \(describe(service))")
        }
        guard let port = service.ports.first(where: { $0.isTCP && plan.access(to: $0, of: service) == .nobody }) else { return nil }
        return warning(
            .unreachableService, "network policies admit no connection to port \(port.port) of \(subject)",
            "allow its users in one of them: \(command: "\(state.kubectl) describe networkpolicies --namespace \(service.namespace)")")
    }

    /// Whether something that Slipway can't see may keep nodes from each other's node ports on purpose.
    private var mayFilterNodePorts: Bool {
        let spec = state.desired.spec
        return spec.cloud.provider.traits.usesExistingHosts || !spec.network.connectsPods
            || spec.components?.kubeProxy?.flags?["nodeport-addresses"] != nil
    }

    private func report(closedEverywhere paths: [ServicePath], of service: PublishedService, to found: inout ServiceFindings) {
        guard let path = paths.first, let node = path.node else { return }
        let cause = "no node's port \(path.target.port) leads to the ready pods of the Service \(service.title)"
        let remedy = remedy(forClosed: path, on: node)
        if mayFilterNodePorts {
            found.warnings.append(warning(.unreachableService, "from the other nodes, \(cause)", "unless that is intended, \(remedy)"))
        } else {
            found.problems.add(cluster, cause, remedy)
        }
    }

    private func problem(on node: String, closed paths: [ServicePath]) -> Problem {
        let first = paths[0]
        let others = paths.count > 1 ? ", and \(paths.count - 1) more of its node ports fail too" : ""
        return Problem(
            Address(.node, node),
            "its node port \(first.target.port) doesn't lead to the ready pods of the Service \(first.service)\(others)",
            remedy(forClosed: first, on: node))
    }

    private func remedy(forClosed path: ServicePath, on node: String) -> Advice {
        "open TCP port \(path.target.port); \(firewallAdvice(on: [node])); if no rule blocks it, \(state.serviceAdvice(on: node))"
    }

    func describe(_ service: PublishedService) -> Advice {
        "\(command: "\(state.kubectl) describe service --namespace \(service.namespace) \(service.name)")"
    }
}
