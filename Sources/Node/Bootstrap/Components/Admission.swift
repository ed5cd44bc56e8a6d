import ClusterModel

/// The admission plugins that are enabled in addition to Kubernetes' defaults.
enum Admission {
    static func plugins(_ gates: VersionGates) -> [String] {
        ["EventRateLimit", "NodeRestriction"] + (gates.isLegacy ? [] : ["DenyServiceExternalIPs"])
    }

    /// Limits each namespace to a burst of 1000 events and then 50 per second. That is far more than a healthy namespace produces and far
    /// less than would fill etcd. Clients tolerate rejected events.
    static let configuration: JSONValue = [
        "apiVersion": "apiserver.config.k8s.io/v1",
        "kind": "AdmissionConfiguration",
        "plugins": [
            [
                "name": "EventRateLimit",
                "configuration": [
                    "apiVersion": "eventratelimit.admission.k8s.io/v1alpha1", "kind": "Configuration",
                    "limits": [["type": "Namespace", "qps": 50, "burst": 1000, "cacheSize": 2000]],
                ],
            ]
        ],
    ]
}
