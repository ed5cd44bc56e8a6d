import ClusterModel

/// The values that Slipway itself gives the components. A test compares them with the files that machines get.
enum OwnSettings {
    private static let pki = "/etc/kubernetes/pki"

    /// Returns the reserved flags whose values are the same in every cluster. A spec may repeat them.
    static func flags(of component: FlagComponent) -> [String: String] {
        switch component {
        case .apiServer: apiServer
        case .controllerManager: controllerManager
        case .scheduler: controller("scheduler")
        case .etcd: etcd
        case .kubeProxy: ["proxy-mode": "iptables"]
        }
    }

    private static let apiServer = [
        "allow-privileged": "true", "anonymous-auth": "false", "authorization-mode": "Node,RBAC", "bind-address": "0.0.0.0",
        "client-ca-file": "\(pki)/ca.crt", "encryption-provider-config": "/etc/kubernetes/encryption.yaml",
        "etcd-cafile": "\(pki)/etcd/ca.crt", "etcd-certfile": "\(pki)/apiserver-etcd-client.crt",
        "etcd-keyfile": "\(pki)/apiserver-etcd-client.key", "etcd-servers": "https://127.0.0.1:\(NodePorts.etcdClient)",
        "kubelet-certificate-authority": "\(pki)/ca.crt", "kubelet-client-certificate": "\(pki)/apiserver-kubelet-client.crt",
        "kubelet-client-key": "\(pki)/apiserver-kubelet-client.key", "kubelet-preferred-address-types": "InternalIP,Hostname",
        "proxy-client-cert-file": "\(pki)/front-proxy-client.crt", "proxy-client-key-file": "\(pki)/front-proxy-client.key",
        "requestheader-allowed-names": "front-proxy-client", "requestheader-client-ca-file": "\(pki)/front-proxy-ca.crt",
        "requestheader-extra-headers-prefix": "X-Remote-Extra-", "requestheader-group-headers": "X-Remote-Group",
        "requestheader-username-headers": "X-Remote-User", "secure-port": "\(NodePorts.api)",
        "service-account-key-file": "\(pki)/sa.pub", "service-account-signing-key-file": "\(pki)/sa.key",
        "tls-cert-file": "\(pki)/apiserver.crt", "tls-private-key-file": "\(pki)/apiserver.key",
    ]

    private static func controller(_ name: String) -> [String: String] {
        let kubeconfig = "/etc/kubernetes/\(name).kubeconfig"
        return [
            "authentication-kubeconfig": kubeconfig, "authorization-kubeconfig": kubeconfig, "kubeconfig": kubeconfig,
            "client-ca-file": "\(pki)/ca.crt", "leader-elect": "true", "requestheader-client-ca-file": "\(pki)/front-proxy-ca.crt",
        ]
    }

    private static let controllerManager = controller("controller-manager").merging([
        "allocate-node-cidrs": "false", "cluster-signing-cert-file": "\(pki)/issuer.crt", "cluster-signing-key-file": "\(pki)/ca.key",
        "root-ca-file": "\(pki)/ca.crt", "service-account-private-key-file": "\(pki)/sa.key", "use-service-account-credentials": "true",
    ]) { $1 }

    private static let etcd = [
        "cert-file": "\(pki)/etcd/server.crt", "client-cert-auth": "true", "data-dir": "/var/lib/etcd",
        "key-file": "\(pki)/etcd/server.key", "listen-metrics-urls": "http://127.0.0.1:\(NodePorts.etcdMetrics)",
        "peer-cert-file": "\(pki)/etcd/peer.crt", "peer-client-cert-auth": "true", "peer-key-file": "\(pki)/etcd/peer.key",
        "peer-trusted-ca-file": "\(pki)/etcd/ca.crt", "trusted-ca-file": "\(pki)/etcd/ca.crt",
    ]

    /// The reserved fields of `KubeletConfiguration` whose values are the same on every machine, with dots between the levels.
    static let kubelet: [String: JSONValue] = [
        "apiVersion": "kubelet.config.k8s.io/v1beta1", "kind": "KubeletConfiguration", "authentication.anonymous.enabled": false,
        "authentication.webhook.enabled": true, "authentication.x509.clientCAFile": .string("\(pki)/ca.crt"),
        "authorization.mode": "Webhook", "clusterDomain": "cluster.local", "readOnlyPort": 0, "rotateCertificates": true,
        "tlsCertFile": .string("\(pki)/kubelet-serving.crt"), "tlsPrivateKeyFile": .string("\(pki)/kubelet-serving.key"),
    ]

    /// Returns the fields of `KubeletConfiguration` that users may replace, and that must agree with other fields.
    static func kubeletDefaults(on provider: CloudProvider, release: KubernetesVersion?) -> [String: JSONValue] {
        let sharesHost = provider.traits.sharesHost
        var fields: [String: JSONValue] = [
            "imageGCHighThresholdPercent": sharesHost ? 95 : 85, "imageGCLowThresholdPercent": sharesHost ? 90 : 80,
        ]
        if !sharesHost, release?.isAtLeast(1, 21) != false {
            fields["shutdownGracePeriod"] = "45s"
            fields["shutdownGracePeriodCriticalPods"] = "15s"
        }
        return fields
    }
}
