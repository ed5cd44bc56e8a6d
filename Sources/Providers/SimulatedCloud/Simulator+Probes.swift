import ClusterModel
import Foundation

extension Simulator {
    /// A fault of a machine whose units all stay active.
    public enum HiddenFault: String, Codable, Sendable {
        case frozenScheduler, unreachablePods, noServiceRules, closedKubeletPort
        case unfilteredBridge, restartingKubelet, secondAPIAddress, staleDNS
    }
}

extension Simulator.Machine {
    func has(_ fault: Simulator.HiddenFault) -> Bool { faults?.contains(fault) == true }

    /// Returns the output of `MachineProbe.script`.
    func probe(
        peers: [String], components: [NodeService], testsService: Bool, testsBridge: Bool, testsFloatingAddress: Bool,
        _ contents: Simulator.Contents, _ moment: Moment
    ) -> String {
        var lines = ["time \(Int(moment.now.timeIntervalSince1970))"]
        for peer in peers {
            let isCut = has(.unreachablePods) || contents.machines[peer]?.has(.unreachablePods) == true
            lines.append("peer \(peer) \(isCut ? "unreachable" : "ok")")
        }
        for unit in components {
            let health = !isHealthy(unit, moment) ? "refused" : unit == .scheduler && has(.frozenScheduler) ? "failed" : "ok"
            lines.append("unit \(unit.rawValue) \(health) 0 \(health == "refused" ? 0 : 3600)")
        }
        if has(.noServiceRules), testsService { lines.append("service failed") }
        if has(.unfilteredBridge), testsBridge { lines.append("bridge-filter off") }
        if has(.restartingKubelet) { lines.append("restarting kubelet 40") }
        if testsFloatingAddress {
            let holder = contents.controlPlane(cluster).filter { $0.isHealthy(.apiAddress, moment) }.map(\.record.name).min()
            if record.name == holder || has(.secondAPIAddress) { lines.append("floating held") }
        }
        return lines.map { $0 + "\n" }.joined()
    }
}

extension Simulator.Contents {
    /// Returns a component's leader lease, which is fresh while any control plane machine runs that component.
    func lease(of service: NodeService, in cluster: ClusterIdentity, _ moment: Moment) -> JSONValue {
        let hasLeader = controlPlane(cluster).contains {
            $0.isHealthy(service, moment) && !(service == .scheduler && $0.has(.frozenScheduler))
        }
        return ["spec": ["renewTime": .string(moment.now.addingTimeInterval(hasLeader ? 0 : -60).formatted(.iso8601))]]
    }
}

extension Simulator.Network {
    /// The address of every Service that doesn't specify one.
    static let testServiceAddress = IPv4Address(rawValue: 0x0A60_0063)

    private static let listedKinds = [
        "apiservices": "APIService", "deployments": "Deployment", "events": "Event", "endpointslices": "EndpointSlice", "jobs": "Job",
        "namespaces": "Namespace", "networkpolicies": "NetworkPolicy", "persistentvolumes": "PersistentVolume", "pods": "Pod",
        "resourcequotas": "ResourceQuota", "serviceaccounts": "ServiceAccount",
        "mutatingwebhookconfigurations": "MutatingWebhookConfiguration", "services": "Service", "storageclasses": "StorageClass",
        "validatingwebhookconfigurations": "ValidatingWebhookConfiguration",
    ]

    /// Returns the kind of the list at an API path, if Slipway reads that list.
    static func listedKind(at path: String) -> String? {
        path.text(beforeAnyOf: "?").words(between: "/").last.flatMap { listedKinds[$0] }
    }

    /// Returns the key in `objects` of the webhook configuration at an API path.
    static func webhookKey(at path: String) -> String? {
        guard let name = path.text(after: "webhookconfigurations/") else { return nil }
        return "\(path.has("/mutating") ? "Mutating" : "Validating")WebhookConfiguration/\(name)"
    }

    /// Returns whether a ready pod is behind a Service.
    func isServed(_ service: String, in namespace: String) -> Bool {
        let selector = objects["Service/\(namespace)/\(service)"]?["spec"]?["selector"]?.members.compactMapValues(\.text)
        return selector.map { labels in
            pods.contains { $0.namespace == namespace && $0.isServing && LabelSelector(matchLabels: labels).matches($0.labels) }
        } ?? false
    }

    /// Lists the objects of a kind. No pods run behind the Services of webhooks, so each counts as one ready endpoint.
    func list(_ kind: String, at path: String) -> JSONValue {
        guard kind != "EndpointSlice" || !path.has("/namespaces/") else {
            let service = "Service/\(path.text(after: "/namespaces/")?.text(beforeAnyOf: "/") ?? "")/\(path.text(after: "%3D") ?? "")"
            return ["items": objects[service] == nil ? [] : [["endpoints": [["conditions": ["ready": true]]]]]]
        }
        let items = objects.filter { $0.key.hasPrefix("\(kind)/") }.sorted { $0.key < $1.key }.map(\.value)
        if let account = path.text(after: "spec.serviceAccountName%3D") {
            let namespace = path.text(after: "/namespaces/")?.text(beforeAnyOf: "/")
            let pods = items.filter {
                $0["metadata"]?["namespace"]?.text == namespace && $0["spec"]?["serviceAccountName"]?.text == account
            }
            return ["items": .array(pods)]
        }
        return ["items": .array(kind == "Event" ? items.filter { $0["reason"]?.text == path.text(after: "reason%3D") } : items)]
    }

    /// Returns a deep check's test pod or Service with the fields that Kubernetes would add.
    func started(_ object: JSONValue) -> JSONValue {
        var members = object.members
        var spec = object["spec"]?.members ?? [:]
        if members["kind"] == "Service" { spec["clusterIP"] = spec["clusterIP"] ?? .string("\(Self.testServiceAddress)") }
        let selector = spec["nodeSelector"]?.members ?? [:]
        let terms = spec["affinity"]?["nodeAffinity"]?["requiredDuringSchedulingIgnoredDuringExecution"]?["nodeSelectorTerms"]
        let pinned = terms?.elements.first?["matchFields"]?.elements.first?["values"]?.elements.first?.text
        if members["kind"] == "Pod",
            let node = nodes.first(where: { node in
                node.takesPods && node.name == pinned ?? node.name && selector.allSatisfy { node.labels[$0] == $1.text }
            }),
            let address = node.podCIDR.flatMap({ IPv4CIDR($0)?.address(at: 2) })
        {
            spec["nodeName"] = .string(node.name)
            members["status"] = ["phase": "Running", "podIP": .string("\(address)")]
        }
        members["spec"] = .object(spec)
        return .object(members)
    }
}
