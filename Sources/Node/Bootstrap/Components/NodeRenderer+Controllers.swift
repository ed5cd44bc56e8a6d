import ClusterModel
import Templates

extension ClusterSpec {
    /// Whether the controller manager marks a silent node as not ready sooner than by default.
    ///
    /// If the control plane runs workloads, one machine can take a DNS pod and the active controller manager with it. The next leader needs
    /// about 20 seconds to take over, and then starts every node's grace period anew. A shorter leader lease isn't an option, because it
    /// would restart the controllers whenever etcd is slow.
    var shortensNodeGracePeriod: Bool {
        // Behind a cloud's load balancer, a healthy kubelet may need 45 seconds to notice that its API server is gone.
        let failsOverQuickly = cloud.provider.traits.sharesAPIAddress || cloud.provider.traits.proxiesAPILocally
        // Kubelet renews its lease after a quarter of the duration, so a longer lease means fewer heartbeats.
        let resolved = resolvingNodeDefaults
        let setsNodeLease = ([resolved.controlPlane.kubelet] + resolved.pools.map(\.kubelet)).contains {
            $0?["nodeLeaseDurationSeconds"] != nil
        }
        return controlPlane.runsWorkloads && failsOverQuickly && !setsNodeLease
    }
}

extension NodeRenderer {
    /// A controller listens on one address, and the health checks use loopback.
    private var controllerAddress: String { input.exposesMetrics ? "0.0.0.0" : "127.0.0.1" }

    mutating func addControllerManager() throws {
        let kubeconfig = "\(NodePaths.kubernetes)/controller-manager.kubeconfig"
        var command = CommandText("\(NodePaths.binaries)/kube-controller-manager")
        command.flag("allocate-node-cidrs", false)
        command.flag("authentication-kubeconfig", kubeconfig)
        command.flag("authorization-kubeconfig", kubeconfig)
        command.flag("bind-address", controllerAddress)
        command.flag("client-ca-file", NodePaths.authority(.kubernetes))
        command.flag("cluster-cidr", input.network.podCIDR.description)
        command.flag("cluster-name", input.cluster.name)
        command.flag("cluster-signing-cert-file", NodePaths.issuer)
        command.flag("cluster-signing-key-file", NodePaths.authorityKey)
        // It requests an account and a token per controller at startup. At the default 20 QPS, that delays new nodes by seconds.
        command.flag("kube-api-burst", 150)
        command.flag("kube-api-qps", 100)
        command.flag("kubeconfig", kubeconfig)
        command.flag("leader-elect", true)
        // The time of three heartbeats. With a change of leader, that still fits into a minute.
        if input.shortensNodeGracePeriod { command.flag("node-monitor-grace-period", "30s") }
        if gates.isLegacy { command.flag("port", 0) }
        command.flag("profiling", false)
        command.flag("requestheader-client-ca-file", NodePaths.authority(.frontProxy))
        command.flag("root-ca-file", NodePaths.authority(.kubernetes))
        command.flag("service-account-private-key-file", NodePaths.serviceAccountKey)
        command.flag("service-cluster-ip-range", input.network.serviceCIDR.description)
        command.flag("terminated-pod-gc-threshold", 1000)
        command.flag("tls-cipher-suites", TLSProfile.cipherSuites)
        command.flag("tls-min-version", TLSProfile.minimumVersion)
        command.flag("use-service-account-credentials", true)

        // The signing certificate file must contain exactly one certificate, but the trust bundle may have two.
        add(
            NodeFile(
                NodePaths.issuer, mode: 0o644, content: .secret(.issuerCertificate(.kubernetes)), effect: .restart([.controllerManager]),
                part: .pool))
        add(
            NodeFile(
                NodePaths.authorityKey, mode: 0o600, content: .secret(.authorityKey(.kubernetes)), effect: .restart([.controllerManager]),
                part: .pool))
        try addController(
            .controllerManager, name: "controller-manager", user: "system:kube-controller-manager",
            description: "Kubernetes controller manager", kubeconfig: kubeconfig, command: command)
    }

    mutating func addScheduler() throws {
        let kubeconfig = "\(NodePaths.kubernetes)/scheduler.kubeconfig"
        var command = CommandText("\(NodePaths.binaries)/kube-scheduler")
        command.flag("authentication-kubeconfig", kubeconfig)
        command.flag("authorization-kubeconfig", kubeconfig)
        command.flag("bind-address", controllerAddress)
        command.flag("client-ca-file", NodePaths.authority(.kubernetes))
        command.flag("kubeconfig", kubeconfig)
        command.flag("leader-elect", true)
        if gates.isLegacy { command.flag("port", 0) }
        command.flag("profiling", false)
        command.flag("requestheader-client-ca-file", NodePaths.authority(.frontProxy))
        command.flag("tls-cipher-suites", TLSProfile.cipherSuites)
        command.flag("tls-min-version", TLSProfile.minimumVersion)
        try addController(
            .scheduler, name: "scheduler", user: "system:kube-scheduler", description: "Kubernetes scheduler", kubeconfig: kubeconfig,
            command: command)
    }

    private mutating func addController(
        _ component: FlagComponent, name: String, user: String, description: String, kubeconfig: String, command: CommandText
    ) throws {
        let service = component.service
        let certificate = "\(NodePaths.pki)/\(name)"
        try addCertificate(
            certificate, CertificateRequest(name: name, authority: .kubernetes, commonName: user, usages: [.client]), users: [service])
        try addKubeconfig(
            kubeconfig, server: "https://127.0.0.1:\(NodePorts.api)", certificate: certificate + ".crt", key: certificate + ".key",
            part: .pool, effect: .restart([service]))
        var command = command
        // Without a certificate for its metrics port, the controller generates two RSA keys at every start, which can take seconds. The
        // digest leaves these flags out, so that an existing machine gets them only with its next change.
        if !input.late.isSymbolic {
            command.flag("tls-cert-file", certificate + ".crt")
            command.flag("tls-private-key-file", certificate + ".key")
        }
        command = customized(command, as: component)
        commands.append(command)
        addUnit(
            service, part: .pool,
            try unitText(NodeTemplates.controlPlaneUnit, values: ["description": description, "command": command.text]))
    }
}
