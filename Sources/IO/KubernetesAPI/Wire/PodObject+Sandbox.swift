import ClusterModel

extension PodObject {
    private var allContainers: [Spec.Container] { (spec?.initContainers ?? []) + (spec?.containers ?? []) }

    /// The settings that kubelet passes on when it creates the sandbox, or nil if the pod has only defaults.
    var sandboxSettings: [String: String]? {
        func text(_ value: JSONValue?) -> String? {
            value.flatMap { $0.members.isEmpty ? nil : try? $0.canonicalBytes() }.map { String(decoding: $0, as: UTF8.self) }
        }
        func list(_ items: [String]) -> String? { items.isEmpty ? nil : items.sorted().joined(separator: ",") }
        let limits: [[String: String]] = (allContainers.map(\.resources) + [spec?.resources]).compactMap { $0?.limits }
        // Network plugins and runtimes read annotations.
        let annotations = (metadata.annotations ?? [:]).keys.filter { !$0.hasPrefix("kubectl.kubernetes.io/") }
        let all: [String: String?] = [
            "securityContext": text(spec?.securityContext), "dnsConfig": text(spec?.dnsConfig), "runtimeClassName": spec?.runtimeClassName,
            "hostUsers": spec?.hostUsers?.description, "setHostnameAsFQDN": spec?.setHostnameAsFQDN?.description,
            "limits": list(limits.joined().map { "\($0.key)=\($0.value)" }), "annotations": list(annotations),
            "hostPorts": list(schedulingRules?.hostPorts ?? []),
        ]
        let settings = all.compactMapValues(\.self)
        return settings.isEmpty ? nil : settings
    }

    var forwardedPorts: [PodObservation.ForwardedPort]? {
        guard spec?.hostNetwork != true else { return nil }
        let ports = (spec?.containers ?? []).flatMap { $0.ports ?? [] }.compactMap { port -> PodObservation.ForwardedPort? in
            guard let hostPort = port.hostPort, hostPort > 0, let containerPort = port.containerPort, port.protocol ?? "TCP" == "TCP",
                let address = IPv4Address(port.hostIP ?? "0.0.0.0")
            else { return nil }
            return .init(hostIP: address.rawValue == 0 ? nil : address, hostPort: hostPort, containerPort: containerPort)
        }
        return ports.isEmpty ? nil : ports
    }
}
