public import ClusterModel
import Foundation

/// Decides whether a cluster's NetworkPolicies let a connection from outside reach a pod.
public struct IngressPolicies: Sendable {
    enum Access {
        case everyone
        /// It depends on the source, or on something else that isn't evaluated.
        case some
        case nobody
    }

    private struct Policy: Sendable {
        var selector: LabelSelector
        var rules: [JSONValue]
    }

    /// The namespaces that have policies of any kind.
    public private(set) var namespaces: Set<String> = []
    private var policies: [String: [Policy]] = [:]

    public init(_ objects: [JSONValue] = []) {
        for object in objects {
            guard let namespace = object["metadata"]?["namespace"]?.text else { continue }
            namespaces.insert(namespace)
            guard object["spec"]?["policyTypes"]?.elements.contains("Ingress") != false else { continue }
            let selector = try? JSONDecoder().decode(LabelSelector.self, from: JSONEncoder().encode(object["spec"]?["podSelector"] ?? [:]))
            policies[namespace, default: []].append(
                Policy(selector: selector ?? LabelSelector(), rules: object["spec"]?["ingress"]?.elements ?? []))
        }
    }

    func access(to pod: PodObservation, port: Int) -> Access {
        let selecting = (policies[pod.namespace] ?? []).filter { $0.selector.matches(pod.labels) }
        guard !selecting.isEmpty, pod.details?.usesHostNetwork != true else { return .everyone }
        let accesses = selecting.flatMap(\.rules).map { Self.access(by: $0, to: port) }
        return accesses.contains(.everyone) ? .everyone : accesses.contains(.some) ? .some : .nobody
    }

    private static func access(by rule: JSONValue, to port: Int) -> Access {
        let ports = rule["ports"]?.elements ?? []
        let tcp = ports.filter { $0["protocol"] ?? "TCP" == "TCP" }
        let hasPort = tcp.contains { entry in
            guard let first = entry["port"] else { return true }
            return first.number.map { $0 <= port && port <= entry["endPort"]?.number ?? $0 } == true
        }
        // A port's name would have to be looked up in the pod.
        guard ports.isEmpty || hasPort else { return tcp.contains { $0["port"]?.text != nil } ? .some : .nobody }
        let sources = rule["from"]?.elements ?? []
        let isOpen = sources.isEmpty || sources.contains { $0["ipBlock"]?["cidr"] == "0.0.0.0/0" && $0["ipBlock"]?["except"] == nil }
        return isOpen ? .everyone : .some
    }
}

extension ClusterState {
    /// Whether anything may enforce network policies: the add-on, a pod network of the user's, or a well-known agent that they installed.
    func mayEnforcePolicies(with pods: [PodObservation]) -> Bool {
        guard desired.spec.network.connectsPods, !desired.spec.lists(addon: AddonSpec.networkPolicies) else { return true }
        let agents = ["polic", "calico", "canal", "cilium", "kube-router", "antrea", "kindnet"]
        return pods.contains { pod in
            guard pod.details?.usesHostNetwork == true, let controller = pod.controller, controller.kind == "DaemonSet" else {
                return false
            }
            return agents.contains(where: controller.name.contains)
        }
    }
}
