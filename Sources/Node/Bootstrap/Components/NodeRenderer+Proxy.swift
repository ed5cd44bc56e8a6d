import ClusterModel
import Templates

extension NodeRenderer {
    private static let proxyConfigurationPath = "\(NodePaths.kubernetes)/kube-proxy.yaml"

    var proxyCommand: CommandText {
        var command = CommandText("\(NodePaths.binaries)/kube-proxy")
        command.flag("config", Self.proxyConfigurationPath)
        return customized(command, as: .kubeProxy)
    }

    mutating func addProxy() throws {
        let kubeconfig = "\(NodePaths.kubernetes)/kube-proxy.kubeconfig"
        let certificate = "\(NodePaths.pki)/kube-proxy"
        let request = CertificateRequest(name: "kube-proxy", authority: .kubernetes, commonName: "system:kube-proxy", usages: [.client])
        guard input.network.runsKubeProxy else {
            // A worker's API proxy checks the API servers with this certificate. It reads the files for each connection.
            if input.provider.traits.proxiesAPILocally, !isControlPlane { try addCertificate(certificate, request, users: []) }
            return
        }
        try addCertificate(certificate, request, users: [.proxy])
        try addKubeconfig(
            kubeconfig, server: "https://\(input.apiHost):\(NodePorts.api)", certificate: certificate + ".crt", key: certificate + ".key",
            part: .pool, effect: .restart([.proxy]))
        addConfiguration(
            Self.proxyConfigurationPath, try YAMLText.text(proxyConfiguration(kubeconfig: kubeconfig)), part: .machine,
            effect: .restart([.proxy]))
        let command = proxyCommand
        commands.append(command)
        addUnit(.proxy, part: .pool, try unitText(NodeTemplates.proxyUnit, values: ["command": command.text]))
    }

    private func proxyConfiguration(kubeconfig: String) -> JSONValue {
        var members: [String: JSONValue] = [
            "apiVersion": "kubeproxy.config.k8s.io/v1alpha1",
            "kind": "KubeProxyConfiguration",
            // Without this, kube-proxy would wait for the Node's address, while the node waits for kube-proxy.
            "bindAddress": .string(input.late.address),
            "clientConnection": ["kubeconfig": .string(kubeconfig)],
            "clusterCIDR": .string(input.network.podCIDR.description),
            "healthzBindAddress": .string("\(input.late.address):\(NodePorts.proxyHealth)"),
            "hostnameOverride": .string(input.machine),
            "metricsBindAddress": .string("\(input.exposesMetrics ? input.late.address : "127.0.0.1"):\(NodePorts.proxyMetrics)"),
            "mode": "iptables",
        ]
        if input.provider.traits.sharesHost {
            // Zero leaves these settings unchanged, because they affect the host's whole kernel.
            members["conntrack"] = ["maxPerCore": 0, "min": 0, "tcpCloseWaitTimeout": "0s", "tcpEstablishedTimeout": "0s"]
        }
        return customizedProxy(.object(members))
    }
}
