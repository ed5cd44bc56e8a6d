import ClusterModel

/// Section 4: worker nodes.
extension Benchmark {
    private static let configuration = kubernetes("kubelet.yaml")

    static let nodeFiles: [BenchmarkCheck] = {
        var checks: [BenchmarkCheck] = []
        let files = [
            (1, "kubelet's unit", unit("kubelet"), 0o600), (3, "kube-proxy's kubeconfig", kubernetes("kube-proxy.kubeconfig"), 0o600),
            (5, "kubelet's kubeconfig", kubernetes("kubelet.kubeconfig"), 0o600),
            (7, "client CA", kubernetes("pki/ca.crt"), 0o644), (9, "kubelet's configuration", configuration, 0o600),
        ]
        for (number, name, path, mode) in files {
            let text = String(mode, radix: 8)
            checks.append(
                BenchmarkCheck("4.1.\(number)", "\(name) \(text)", text, on: .nodes, test: BenchmarkCheck.mode(mode, path)))
            checks.append(
                BenchmarkCheck("4.1.\(number + 1)", "\(name) root:root", "owned by root", on: .nodes, test: BenchmarkCheck.owner(path)))
        }
        return checks
    }()

    private static func kubelet(
        _ number: Int, _ requirement: String, _ explanation: String, _ field: String, _ verdict: BenchmarkCheck.Verdict = .passes,
        _ isGood: @escaping @Sendable (JSONValue?) -> Bool
    ) -> BenchmarkCheck {
        BenchmarkCheck(
            "4.2.\(number)", requirement, explanation, verdict, on: .nodes,
            test: BenchmarkCheck.all(
                BenchmarkCheck.flag("kubelet", "config", is: configuration), BenchmarkCheck.field(field, of: configuration, isGood)))
    }

    static let kubelet: [BenchmarkCheck] = [
        kubelet(1, "no anonymous requests", "off", "authentication.anonymous.enabled") { $0?.flag == false },
        kubelet(2, "not AlwaysAllow", "delegated to the API server", "authorization.mode") { $0?.text == "Webhook" },
        kubelet(3, "a client CA", "the Kubernetes CA", "authentication.x509.clientCAFile") { $0?.text?.isEmpty == false },
        kubelet(4, "no read-only port", "none", "readOnlyPort") { $0?.number == 0 },
        kubelet(5, "idle streams time out", "the timeout is never turned off", "streamingConnectionIdleTimeout") {
            !["0", "0s"].contains($0?.text)
        },
        kubelet(6, "iptables' chains are set up", "yes", "makeIPTablesUtilChains") { $0?.flag == true },
        BenchmarkCheck(
            "4.2.7", "hostname-override isn't set",
            "it is set, so that a node keeps the name in its certificates even if its host name changes", .deviates, on: .nodes,
            test: BenchmarkCheck.given("kubelet", "hostname-override")),
        kubelet(8, "events aren't dropped", "50 per second", "eventRecordQPS") { $0?.number ?? -1 >= 0 },
        BenchmarkCheck(
            "4.2.9", "a serving certificate", "issued by the Kubernetes CA", on: .nodes,
            test: BenchmarkCheck.all(
                BenchmarkCheck.field("tlsCertFile", of: configuration) { $0?.text?.isEmpty == false },
                BenchmarkCheck.field("tlsPrivateKeyFile", of: configuration) { $0?.text?.isEmpty == false })),
        kubelet(10, "client certificates rotate", "yes", "rotateCertificates") { $0?.flag == true },
        kubelet(
            11, "serving certificates may rotate", "Kubernetes' default; Slipway itself issues and renews them",
            "featureGates.RotateKubeletServerCertificate"
        ) { $0?.flag != false },
        kubelet(12, "strong cipher suites only", "three ECDHE suites, TLS 1.2 or later", "tlsCipherSuites") { suites in
            suites?.elements.isEmpty == false
                && suites?.elements.allSatisfy { suite in kubeletSuites.contains { $0 == suite.text } } == true
        },
        kubelet(13, "a PID limit for pods", "4096", "podPidsLimit") { $0?.number ?? 0 > 0 },
        kubelet(
            14, "seccomp is on by default", "older kubelets have it behind a disabled feature gate", "seccompDefault",
            .passesFrom(minor: 25)
        ) { $0?.flag == true },
        BenchmarkCheck(
            "4.3.1", "kube-proxy's metrics on 127.0.0.1", "yes", on: .nodes,
            test: BenchmarkCheck.all(
                BenchmarkCheck.flag("kube-proxy", "config", is: kubernetes("kube-proxy.yaml")),
                BenchmarkCheck.field("metricsBindAddress", of: kubernetes("kube-proxy.yaml")) { $0?.text?.hasPrefix("127.0.0.1:") == true })
        ),
    ]

    /// The cipher suites that the benchmark allows and that work with elliptic-curve keys. ChaCha20 is listed under its older name.
    private static let kubeletSuites = [
        "TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256", "TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384", "TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305",
    ]
}
