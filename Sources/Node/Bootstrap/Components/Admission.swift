import ClusterModel

/// The admission plugins that are enabled in addition to Kubernetes' defaults.
enum Admission {
    static func plugins(_ gates: VersionGates) -> [String] {
        ["EventRateLimit", "NodeRestriction"] + (gates.isLegacy ? [] : ["DenyServiceExternalIPs"])
    }

    static func configuration(podSecurity level: PodSecurityLevel?) -> JSONValue {
        let plugins: [JSONValue] = [eventRateLimit] + (level.map { [podSecurity($0)] } ?? [])
        return ["apiVersion": "apiserver.config.k8s.io/v1", "kind": "AdmissionConfiguration", "plugins": .array(plugins)]
    }

    /// Limits each namespace to a burst of 1000 events and then 50 per second. That is far more than a healthy namespace produces and far
    /// less than would fill etcd. Clients tolerate rejected events.
    private static let eventRateLimit: JSONValue = [
        "name": "EventRateLimit",
        "configuration": [
            "apiVersion": "eventratelimit.admission.k8s.io/v1alpha1", "kind": "Configuration",
            "limits": [["type": "Namespace", "qps": 50, "burst": 1000, "cacheSize": 2000]],
        ],
    ]

    /// `enforce` applies only to pods. Without `warn`, kubectl would silently accept a Deployment whose pods are all refused.
    private static func podSecurity(_ level: PodSecurityLevel) -> JSONValue {
        let defaults: JSONValue = ["enforce": .string(level.rawValue), "warn": .string(level.rawValue)]
        let exemptions: JSONValue = ["namespaces": .array(PodSecurityLevel.exemptNamespaces.map(JSONValue.string))]
        return [
            "name": "PodSecurity",
            "configuration": [
                "apiVersion": "pod-security.admission.config.k8s.io/v1", "kind": "PodSecurityConfiguration", "defaults": defaults,
                "exemptions": exemptions,
            ],
        ]
    }
}
