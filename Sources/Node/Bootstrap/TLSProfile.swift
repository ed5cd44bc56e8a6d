/// The TLS settings of every server on a node. All keys are elliptic curve keys, and TLS 1.3 suites aren't configurable.
enum TLSProfile {
    static let minimumVersion = "VersionTLS12"
    static let cipherSuites = [
        "TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256",
        "TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384",
        "TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256",
    ]
    /// Kubelet's cipher suites. The last one has its older name, because the security benchmark accepts only that spelling.
    static let kubeletCipherSuites = cipherSuites.dropLast() + ["TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305"]
}
