import ClusterModel
import Templates

extension NodeRenderer {
    private var kubeconfig: String { "\(NodePaths.kubernetes)/kubelet.kubeconfig" }
    private var configuration: String { "\(NodePaths.kubernetes)/kubelet.yaml" }
    private var serving: String { "\(NodePaths.pki)/kubelet-serving" }

    mutating func addKubelet() throws {
        try addKubeletCertificates()
        // One file contains the certificate and key. Kubelet repoints the symlink when it rotates them.
        let current = NodePaths.kubeletClientInUse
        try addKubeconfig(
            kubeconfig, server: "https://\(input.apiHost):\(NodePorts.api)", certificate: current, key: current, part: .pool,
            effect: .restart([.kubelet]))
        addConfiguration(configuration, try YAMLText.text(kubeletConfiguration), part: .machine, effect: .restart([.kubelet]))
        try addCredentialProvider()
        addScript("slipway-kubelet-prepare", NodeTemplates.kubeletPrepareScript, effect: .nothing)
        if !gates.isLegacy { addScript("slipway-kubelet-settings", NodeTemplates.kubeletSettingsScript, effect: .restart([.kubelet])) }
        commands.append(kubeletCommand)
        addScript("slipway-network-gate", NodeTemplates.networkGateScript, effect: .nothing)
        if resolvesAPILocally { addScript("slipway-local-api-name", NodeTemplates.localAPINameScript, effect: .nothing) }
        addUnit(
            .kubelet, part: .machine,
            try unitText(
                NodeTemplates.kubeletUnit,
                values: [
                    "facts": NodePaths.machineFacts,
                    // The machine's own reservation would override the user's.
                    "reserved": input.settings.kubelet["systemReserved"] == nil ? NodePaths.reserved : "/dev/null",
                    "environment": environment(kubeletEnvironment),
                    "prepare": UnitQuoting.argument(NodePaths.script("slipway-kubelet-prepare")),
                    "settings": CommandText(NodePaths.script("slipway-kubelet-settings"), NodePaths.kubeletSettings).text,
                    "localAPIName": CommandText(NodePaths.script("slipway-local-api-name"), input.late.apiAddress).text,
                    "gate": UnitQuoting.argument(NodePaths.script("slipway-network-gate")),
                    "command": kubeletCommand.text,
                ]))
    }

    /// The API address that the network gate probes from the pod range.
    private var gateTarget: (host: String, port: Int) {
        if isControlPlane { return (input.late.address, NodePorts.api) }
        // Packets from the pod range can't reach a worker's proxy on the loopback address, so probe the Service instead.
        if input.provider.traits.proxiesAPILocally { return (input.network.apiServiceAddress.description, 443) }
        return (input.late.apiAddress, NodePorts.api)
    }

    private var kubeletEnvironment: [(String, String)] {
        var values = [
            ("KUBELET_PKI", NodePaths.kubeletPKI), ("POD_RESOLV_CONF", NodePaths.podResolvConf), ("KERNEL_SETTINGS", "/proc/sys"),
        ]
        if input.network.connectsPods { values += [("BRIDGE", PodBridge.name), ("BRIDGE_IP", input.bridgeAddress.description)] }
        let (host, port) = gateTarget
        // The replacement for kube-proxy runs in pods, so kubelet can't wait for Services. A file that always exists opens the gate.
        let passed = input.network.runsKubeProxy ? NodePaths.gatePassed : "/dev/null"
        values += [
            ("API_HOST", host), ("API_PORT", String(port)),
            ("SERVICE_IP", input.network.apiServiceAddress.description), ("GATE_SECONDS", "60"),
            ("GATE_PASSED", passed), ("GATE_KNOWN", NodePaths.gateKnown),
        ]
        if input.network.runsKubeProxy { values.append(("SERVICE_RANGE", "\(input.network.serviceCIDR)")) }
        if input.network.egress == true {
            values += [("EGRESS_FROM", "\(input.podCIDR)"), ("EGRESS_WITHIN", "\(input.network.podCIDR)")]
        }
        if !input.provider.traits.sharesHost {
            values.append(("OWN_KERNEL", "yes"))
            if !isControlPlane { values += [("MEMORY", "/proc/meminfo"), ("RESERVED", NodePaths.reserved)] }
        }
        // There is no metadata service, and waiting for one delays every kubelet start by four seconds.
        if input.provider.traits.sharesHost, gates.isLegacy { values.append(("AWS_EC2_METADATA_DISABLED", "true")) }
        return values
    }

    var kubeletCommand: CommandText {
        var command = CommandText("\(NodePaths.binaries)/kubelet")
        command.flag("cert-dir", NodePaths.kubeletPKI)
        // These values depend on the machine, and flags override the configuration file. Later releases use a drop-in instead.
        if !gates.runtimeReportsCgroupDriver { command.flag("cgroup-driver", variable: MachineFact.cgroupDriver.rawValue) }
        if gates.isLegacy { command.flag("cgroup-root", variable: MachineFact.cgroupRoot.rawValue) }
        command.flag("config", configuration)
        if gates.isLegacy {
            command.flag("container-runtime", "remote")
            command.flag("container-runtime-endpoint", "unix://\(NodePaths.containerdSocket)")
        } else {
            command.flag("config-dir", NodePaths.kubeletSettings)
        }
        command.flag("hostname-override", input.machine)
        if let provider = credentialProvider {
            command.flag("image-credential-provider-bin-dir", NodeBinary.folder(provider.upstream, provider.version))
            command.flag("image-credential-provider-config", NodePaths.credentialProviders)
        }
        command.flag("kubeconfig", kubeconfig)
        command.flag("node-ip", input.late.address)
        // NodeRestriction lets a node set only a few of its own labels. The rest are set through the API.
        command.flag(
            "node-labels", ["\(DesiredNodes.poolLabel)=\(input.pool)", "\(DesiredNodes.zoneLabel)=\(input.zone)"])
        if gates.needsPauseImageFlag { command.flag("pod-infra-container-image", NodeImages.pause) }
        if gates.isLegacy {
            command.flag("register-with-taints", registrationTaints.map(\.flagText))
            command.flag("system-reserved", variable: MachineFact.systemReserved.rawValue)
        }
        return command
    }

    private var registrationTaints: [Taint] { input.taints + [DesiredNode.startupTaint] }

    private var kubeletConfiguration: JSONValue {
        let disk = DiskLimits.of(input.provider)
        let reserved = NodeReservation.kubeletReserved(isControlPlane ? .controlPlane : .worker)
        var object: [String: JSONValue] = [
            "apiVersion": "kubelet.config.k8s.io/v1beta1",
            "kind": "KubeletConfiguration",
            "authentication": [
                "anonymous": ["enabled": false], "webhook": ["enabled": true],
                "x509": ["clientCAFile": .string(NodePaths.authority(.kubernetes))],
            ],
            "authorization": ["mode": "Webhook"],
            "clusterDomain": .string(NodePaths.clusterDomain),
            "eventRecordQPS": 50,
            "evictionHard": [
                "imagefs.available": .string("\(disk.evictionFreePercent)%"),
                "memory.available": .string(NodeReservation.evictionThreshold.memoryQuantity),
                "nodefs.available": .string("\(disk.evictionFreePercent)%"), "nodefs.inodesFree": "3%",
            ],
            // A machine's swap belongs to its host or its owner; pods are limited by their cgroups.
            "failSwapOn": false,
            "imageGCHighThresholdPercent": .int(disk.imageGCThreshold),
            "imageGCLowThresholdPercent": .int(disk.imageGCThreshold - 5),
            // This also covers the system. `systemReserved` holds the part of the host that lies outside the machine.
            "kubeReserved": ["cpu": .string(reserved.cpuQuantity), "memory": .string(reserved.memoryQuantity)],
            "makeIPTablesUtilChains": true,
            "maxPods": 110,
            "podPidsLimit": 4096,
            // The kernel settings are applied before kubelet starts. A machine that shares its kernel has its own copies of those files.
            "protectKernelDefaults": true,
            "providerID": .string(input.late.providerID),
            "readOnlyPort": 0,
            "resolvConf": .string(NodePaths.podResolvConf),
            "rotateCertificates": true,
            "serializeImagePulls": false,
            "tlsCertFile": .string(serving + ".crt"),
            "tlsCipherSuites": .array(TLSProfile.kubeletCipherSuites.map { .string($0) }),
            "tlsMinVersion": .string(TLSProfile.minimumVersion),
            "tlsPrivateKeyFile": .string(serving + ".key"),
        ]
        if gates.isLegacy {
            // Later releases ignore it.
            object["streamingConnectionIdleTimeout"] = "1h0m0s"
        } else {
            object["containerRuntimeEndpoint"] = .string("unix://\(NodePaths.containerdSocket)")
            object["registerWithTaints"] = .array(registrationTaints.map(\.object))
            object["seccompDefault"] = true
            // Otherwise kubelet refuses hosts with cgroup v1.
            object["failCgroupV1"] = false
        }
        // Volumes are released only on a graceful shutdown. Machines that share a host have no time for one.
        if !input.provider.traits.sharesHost, !gates.isLegacy {
            object["shutdownGracePeriod"] = "45s"
            object["shutdownGracePeriodCriticalPods"] = "15s"
        }
        if let address = input.dnsAddress { object["clusterDNS"] = [.string("\(address)")] }
        return customizedKubelet(.object(object))
    }

    private mutating func addKubeletCertificates() throws {
        folders.append(NodeFolder(NodePaths.kubeletPKI, mode: 0o700))
        let user = "system:node:\(input.machine)"
        try addCertificate(
            serving,
            CertificateRequest(
                name: "kubelet-serving", authority: .kubernetes, commonName: user, organizations: ["system:nodes"],
                dnsNames: [input.machine], usages: [.server]),
            addresses: [input.late.address], users: [.kubelet])
        let path = "\(NodePaths.kubeletPKI)/kubelet-client-initial.pem"
        // Kubelet rotates this certificate itself, so neither this file nor its successors are part of a digest.
        add(
            NodeFile(
                path, mode: 0o600, content: .certificateWithKey("kubelet-client"), effect: .restart([.kubelet]), part: .machine,
                inDigest: false))
        certificates.append(
            try NodeCertificate(
                CertificateRequest(
                    name: "kubelet-client", authority: .kubernetes, commonName: user, organizations: ["system:nodes"], usages: [.client]),
                addresses: [], paths: [path], inUse: NodePaths.kubeletClientInUse, users: [.kubelet]))
    }
}

extension NodePaths {
    /// The resolver configuration that pods inherit; written when kubelet starts.
    static let podResolvConf = "/run/slipway/resolv.conf"
    /// Kubelet's folder of drop-ins, written each time it starts.
    static let kubeletSettings = "/run/slipway/kubelet.d"
    static let kubeletClientInUse = "\(kubeletPKI)/kubelet-client-current.pem"
    /// A marker that exists once the network gate has let kubelet start since boot.
    static let gatePassed = "/run/slipway/network-gate-passed"
    /// A marker that exists once the network gate has ever let kubelet start. A machine without it is new.
    static let gateKnown = "/var/lib/kubelet/.slipway-known"
    /// The resource reservation that a standalone machine computed for kubelet. Other machines get theirs from `machineFacts`.
    static let reserved = "/var/lib/kubelet/.slipway-reserved"
}

extension Taint {
    /// The taint in the format of kubelet's flag.
    var flagText: String { "\(key)=\(value ?? ""):\(effect.rawValue)" }

    /// The taint as an API object.
    var object: JSONValue {
        var members: [String: JSONValue] = ["key": .string(key), "effect": .string(effect.rawValue)]
        if let value { members["value"] = .string(value) }
        return .object(members)
    }
}
