import Bootstrap
import ClusterModel

/// The rules for the load balancers of Services whose pods are ready, and whose node ports work.
extension ProbeRules {
    /// The seconds that a load balancer's health checks may take to notice a ready pod.
    private static let healthCheckTime = 120
    /// The seconds until the name of a new load balancer resolves.
    private static let provisioningTime = 300

    func reportLoadBalancers(of services: [PublishedService], tested: [String: [ServicePath]], to found: inout ServiceFindings) {
        if let failure = probes.services.balancerFailure {
            found.warnings.append(
                warning(
                    .unreachableService, "the load balancers' targets couldn't be read: \(failure.cause)",
                    failure.hint ?? "check again later"))
        }
        let balancers = probes.services.balancers ?? []
        var byPort: [Int: [BalancerHealth]] = [:]
        for balancer in balancers { for port in balancer.nodePorts { byPort[port, default: []].append(balancer) } }
        // A pending load balancer has a warning of its own.
        for service in services where !service.isLoadBalancer || !service.ingress.isEmpty {
            let own = service.nodePorts.sorted().flatMap { byPort[$0] ?? [] }
            if let worst = own.min(by: { $0.status < $1.status }), worst.status != .healthy {
                report(worst, of: service, isReached: tested[service.title] != nil, to: &found)
            } else if own.isEmpty, expectsCloudBalancer(service) {
                found.problems.add(
                    cluster, "the cloud has no load balancer for the Service \(service.title)", recreateBalancer(of: service))
            } else if let path = tested[service.title]?.first(where: probes.services.closed.contains) {
                report(closed: path, of: service, to: &found)
            }
        }
        let known = Set(probes.services.all.flatMap(\.nodePorts))
        for balancer in balancers.filter({ $0.status <= .failing && $0.nodePorts.isDisjoint(with: known) }).uniqued(by: \.name) {
            found.warnings.append(
                warning(
                    .unreachableService, "the load balancer \(balancer.name) has no healthy target, and leads to no Service's node port",
                    "check the Ingress or Service that it belongs to: \(command: "\(state.kubectl) get ingresses,services --all-namespaces")"
                ))
        }
    }

    private func report(closed path: ServicePath, of service: PublishedService, to found: inout ServiceFindings) {
        let cause = "the load balancer of the Service \(service.title) accepts no connection at \(path.target), although its pods do"
        if IPv4Address(path.target.host) == nil, (now ?? 0) - service.created < Self.provisioningTime {
            found.warnings.append(warning(.unreachableService, cause, "a new name takes minutes to resolve; \(checkAgain)"))
        } else {
            found.problems.add(cluster, cause, "check its listeners and firewall, and the Service's events: \(describe(service))")
        }
    }

    private var checkAgain: Advice { "check again: \(slipway: "validate cluster \(state.name)")" }

    private func recreateBalancer(of service: PublishedService) -> Advice {
        let change = "slipway.dev/changed=\(service.object["metadata"]?["resourceVersion"]?.text ?? "1")"
        return "its controller creates one, with a new address, when the Service changes: "
            + "\(command: "\(state.kubectl) annotate service --namespace \(service.namespace) \(service.name) --overwrite \(change)")"
    }

    private func expectsCloudBalancer(_ service: PublishedService) -> Bool {
        // Only that controller is known to forward to node ports.
        let spec = state.desired.spec
        return probes.services.balancers != nil && service.isLoadBalancer && !service.hasOwnController && !service.nodePorts.isEmpty
            && spec.lists(addon: AddonSpec.loadBalancer) && !spec.lists(addon: AddonSpec.loadBalancerController)
    }

    /// - Parameter isReached: whether a connection has shown that the Service's pods listen.
    private func report(_ balancer: BalancerHealth, of service: PublishedService, isReached: Bool, to found: inout ServiceFindings) {
        let subject = "the load balancer \(balancer.name) of the Service \(service.title)"
        switch balancer.status {
        case .healthy, .starting: break
        case .withoutTargets:
            let (reason, remedy) = lackOfTargets(of: balancer, service)
            found.problems.add(cluster, "\(subject) has no healthy target: \(reason)", remedy)
        case .failing:
            let cause = "\(subject) has no healthy target: all fail its health check"
            let remedy: Advice =
                "check that the nodes' firewall admits the load balancer, and its health check's settings: \(describe(service))"
            if hasOnlyNewPods(service) {
                found.warnings.append(
                    warning(
                        .unreachableService, cause, "its pods have just started; \(checkAgain)")
                )
            } else if balancer.checksApplication || !isReached {
                found.warnings.append(warning(.unreachableService, cause, remedy))
            } else {
                found.problems.add(cluster, cause, remedy)
            }
        }
    }

    private func lackOfTargets(of balancer: BalancerHealth, _ service: PublishedService) -> (reason: String, remedy: Advice) {
        let workers = nodes.filter { state.machines[$0.name]?.role == .worker }
        if let zones = balancer.zones, zones.isDisjoint(with: workers.compactMap { state.machines[$0.name]?.zone }) {
            return (
                "it reaches only \(zones.sorted().joined(separator: ", ")), where there is no worker",
                "add a subnet of the workers' zone to it, or add its zone to a pool: \(slipway: "edit cluster \(state.name)", changing: "pools")"
            )
        }
        let label = DesiredNode.excludeFromLoadBalancersLabel
        if !workers.isEmpty, workers.allSatisfy({ $0.labels[label] != nil }) {
            let selector = "\(DesiredNodes.poolLabel)!=\(MachineRole.controlPlanePool)"
            return (
                "every worker has the label \(label)",
                "remove it: \(command: "\(state.kubectl) label nodes --selector \(selector) \(label)-")"
            )
        }
        return ("no node is registered with it", "check that its controller runs, and the Service's events: \(describe(service))")
    }

    private func hasOnlyNewPods(_ service: PublishedService) -> Bool {
        guard let now else { return false }
        let names = Set(service.endpoints.compactMap(\.pod))
        let starts = pods.filter { $0.namespace == service.namespace && names.contains($0.name) }.map { $0.traits?.readySince ?? 0 }
        return starts.min().map { now - $0 < Self.healthCheckTime } == true
    }
}
