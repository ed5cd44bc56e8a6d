import ClusterModel

/// Flags, kubelet fields or paths that users can't set, because Slipway depends on their values.
struct ReservedSetting {
    /// The names. A `*` at either end matches any text.
    private var patterns: [String]
    var reason: String
    /// A supported way to get the same result, which the error suggests.
    var alternative: Advice?
    /// The values that are safe after all.
    var allowed: [String]

    private init(_ patterns: String, _ reason: String, instead alternative: Advice? = nil, allowing allowed: [String] = []) {
        self.patterns = patterns.split(whereSeparator: \.isWhitespace).map(String.init)
        self.reason = reason
        self.alternative = alternative
        self.allowed = allowed
    }

    func matches(_ name: String) -> Bool {
        patterns.contains { pattern in
            if pattern.hasSuffix("*") { return name.hasPrefix(pattern.dropLast()) }
            return pattern.hasPrefix("*") ? name.hasSuffix(pattern.dropFirst()) : name == pattern
        }
    }

    static func flags(of component: FlagComponent) -> [ReservedSetting] {
        switch component {
        case .apiServer: common + apiServer
        case .controllerManager: common + controllers + controllerManager
        case .scheduler: common + controllers
        case .etcd: common + etcd
        case .kubeProxy: common + proxy
        }
    }

    private static let certificates = "Slipway issues and rotates these keys and certificates"
    private static let ports = "Slipway's health checks and the other components connect to this address"
    private static let ranges = "Slipway assigns the address ranges and routes them"

    private static let common = [
        ReservedSetting("help version write-config-to cleanup init-only", "the program would exit instead of running"),
        ReservedSetting("emulated-version min-compatibility-version", "upgrades rely on each program behaving like its own release"),
        ReservedSetting("*kubeconfig master", "it is how the program reaches the API server"),
        ReservedSetting("service-cluster-ip-range cluster-cidr", ranges, instead: "set spec.network"),
    ]

    private static let apiServer = [
        ReservedSetting(
            "anonymous-auth authorization-mode authorization-config insecure-* port address",
            "every request must be authenticated and pass the Node and RBAC authorizers"),
        ReservedSetting(
            """
            cert-dir client-ca-file tls-cert-file tls-private-key-file kubelet-certificate-authority kubelet-client-* proxy-client-* \
            requestheader-* service-account-key-file service-account-signing-* etcd-cafile etcd-certfile etcd-keyfile
            """, certificates),
        ReservedSetting(
            "etcd-servers* etcd-prefix storage-backend storage-media-type", "backups and restores rely on where and how objects are stored"),
        ReservedSetting("encryption-provider-config*", "Secrets in etcd can only be read with Slipway's keys"),
        ReservedSetting("advertise-address bind-address secure-port kubelet-port kubelet-preferred-address-types", ports),
        ReservedSetting(
            "service-account-issuer api-audiences", "a change would invalidate the tokens of running pods",
            instead: "set cloud.aws.issuerStore or cloud.aws.issuerURL"),
        ReservedSetting(
            "oidc-ca-file oidc-client-id oidc-groups-* oidc-issuer-url oidc-username-*", "roles and kubeconfigs depend on it",
            instead: "set spec.access.oidc"),
        ReservedSetting("allow-privileged", "network and storage add-ons need privileged pods", instead: "use Pod Security admission"),
        ReservedSetting(
            "audit-log-path", "the API server can only write to its own log folder", allowing: ["/var/log/kubernetes/audit.log", "-"]),
        ReservedSetting("admission-control", "it would turn off NodeRestriction", instead: "set enable-admission-plugins"),
    ]

    private static let controllers = [
        ReservedSetting("bind-address", ports, allowing: ["0.0.0.0", "127.0.0.1"]),
        ReservedSetting("secure-port port address", ports),
        ReservedSetting("cert-dir client-ca-file requestheader-*", certificates),
        ReservedSetting("leader-elect leader-elect-resource-*", "only one copy may be active, and validate reads its lease"),
    ]

    private static let controllerManager = [
        ReservedSetting("allocate-node-cidrs node-cidr-* cidr-allocator-type configure-cloud-routes", ranges),
        ReservedSetting("*-cert-file *-key-file root-ca-file", certificates),
        ReservedSetting("cluster-name cloud-* external-cloud-volume-plugin", "cloud resources are found by it when the cluster is deleted"),
        ReservedSetting("use-service-account-credentials", "the controllers' permissions are granted to their service accounts"),
    ]

    private static let etcd = [
        ReservedSetting("listen-metrics-urls", ports, allowing: ["http://0.0.0.0:\(NodePorts.etcdMetrics)"]),
        ReservedSetting("listen-* advertise-client-urls", ports),
        ReservedSetting(
            "name initial-* discovery* force-new-cluster strict-reconfig-check max-learners experimental-max-learners proxy* config-file",
            "Slipway manages etcd's members"),
        ReservedSetting("data-dir wal-dir unsafe-no-fsync", "backups and restores rely on where and how the data is stored"),
        ReservedSetting(
            "*cert-file *key-file *ca-file *cert-auth *auto-tls *crl-file *cert-allowed-cn *cert-allowed-hostname *san-verification",
            certificates),
        ReservedSetting(
            "quota-backend-bytes", "Slipway sets the quota to a quarter of the disk, from 2 to 8 GiB", instead: "use a larger disk"),
    ]

    private static let proxy = [
        ReservedSetting("config", "Slipway writes this file from the flags that you set"),
        ReservedSetting("bind-address healthz-* hostname-override", ports),
        ReservedSetting("proxy-mode ipvs-*", "Slipway's node checks and its cleanup of hosts rely on iptables mode"),
    ]

    /// Fields of `KubeletConfiguration`, with dots between the levels.
    static let kubelet = [
        ReservedSetting("apiVersion kind", "Slipway writes it"),
        ReservedSetting(
            "authentication.anonymous.enabled authentication.webhook.enabled authorization.mode readOnlyPort",
            "every request to kubelet must be authenticated and authorized"),
        ReservedSetting(
            "authentication.x509.clientCAFile tlsCertFile tlsPrivateKeyFile rotateCertificates serverTLSBootstrap", certificates),
        ReservedSetting("address port healthzPort healthzBindAddress enableServer enableDebuggingHandlers", ports),
        ReservedSetting(
            "cgroupDriver cgroupRoot cgroupsPerQOS containerRuntimeEndpoint imageServiceEndpoint",
            "it must match the machine and its containerd"),
        ReservedSetting("providerID registerNode runOnce", "Slipway matches nodes to machines by it"),
        ReservedSetting("registerWithTaints", "it keeps pods off a node until its network works", instead: "set taints"),
        ReservedSetting("podCIDR", ranges),
        ReservedSetting("clusterDomain", "the API's certificate and the DNS add-on use cluster.local"),
    ]

    /// Whether the path is in one of Slipway's folders, or is one of its files.
    static func isSlipways(path: String) -> Bool { ownPaths.contains { $0.matches(path) } }

    private static let ownPaths = [
        ReservedSetting(
            """
            /etc/slipway/* /opt/slipway/* /var/lib/slipway* /var/lib/etcd/* /etc/kubernetes/pki/* *.slipway-new *zz-slipway.conf \
            /etc/systemd/system/slipway-* /etc/systemd/system/etcd.* /etc/systemd/system/containerd.* /etc/systemd/system/kubelet.* \
            /etc/systemd/system/kube-apiserver.* /etc/systemd/system/kube-controller-manager.* /etc/systemd/system/kube-scheduler.* \
            /etc/systemd/system/kube-proxy.* /etc/systemd/system/kube-.* /etc/systemd/system/kubepods* \
            /usr/local/bin/ctr /usr/local/bin/crictl /usr/local/bin/etcdctl /usr/local/bin/etcdutl /etc/crictl.yaml \
            /etc/cni/net.d/10-slipway.conflist /var/lib/containerd/* /var/lib/kubelet/pki/* /var/lib/kubelet/pods/*
            """, "Slipway manages this path"),
        ReservedSetting(
            """
            /etc/kubernetes/admission.yaml /etc/kubernetes/audit-policy.yaml /etc/kubernetes/encryption.yaml /etc/kubernetes/kubelet.* \
            /etc/kubernetes/kube-proxy.* /etc/kubernetes/scheduler.kubeconfig /etc/kubernetes/controller-manager.kubeconfig \
            /etc/kubernetes/credential-providers.yaml
            """, "Slipway writes this file", instead: "choose another name, and point a flag to it"),
    ]

    static let paths = ownPaths + otherPaths

    private static let otherPaths = [
        ReservedSetting(
            "/etc/containerd/* /var/lib/kubelet/config.json", "Slipway configures containerd",
            instead: "set spec.registries, or a pool's runtimes"),
        ReservedSetting(
            "/root/.ssh/authorized_keys /etc/ssh/ssh_host_* /etc/passwd /etc/shadow /etc/group /etc/sudoers",
            "Slipway's own login depends on it", instead: "set access.sshPublicKeys, or add users in setupScript"),
        ReservedSetting(
            "/proc/* /sys/* /dev/* /run/* /var/run/* /tmp/*", "files there don't survive a reboot",
            instead: "for kernel settings, use a file in /etc/sysctl.d and setupScript"),
    ]
}
