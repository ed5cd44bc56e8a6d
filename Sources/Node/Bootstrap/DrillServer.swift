public import ClusterModel
import HostFiles
import Templates

/// The files and flags of the throwaway API server in a restore drill. All paths are relative to the drill's private folder.
public enum DrillServer {
    public static var script: String { DrillTemplates.script }

    /// Sends every connection to a webhook or aggregated API through a proxy socket that can't accept it.
    private static let egress = """
        apiVersion: apiserver.k8s.io/v1beta1
        kind: EgressSelectorConfiguration
        egressSelections:
        - {name: cluster, connection: {proxyProtocol: HTTPConnect, transport: {uds: {udsName: /dev/null}}}}
        - {name: controlplane, connection: {proxyProtocol: HTTPConnect, transport: {uds: {udsName: /dev/null}}}}

        """

    /// Returns a tar archive of the server's files.
    /// - Parameters:
    ///   - encryptionKeys: The cluster's keys for Secrets. The server gets none of its other secrets.
    ///   - throwaway: Resolves a reference to secrets that were created for this drill.
    public static func archive(
        encryptionKeys: Secret, certificate: String, key: Secret, throwaway: (SecretReference) -> Secret
    ) throws -> Secret {
        let files: [(name: String, content: Secret)] = [
            ("ca.crt", throwaway(.authorityCertificate(.kubernetes))), ("server.crt", Secret(certificate)), ("server.key", key),
            ("sa.key", throwaway(.serviceAccountKey)), ("sa.pub", throwaway(.serviceAccountPublicKey)), ("egress.yaml", Secret(egress)),
            ("encryption.yaml", Secret(EncryptionAtRest.text.replacing(EncryptionAtRest.placeholder, with: encryptionKeys.revealText()))),
        ]
        var archive = TarArchive()
        for file in files { try archive.append(.file, file.name, mode: 0o600, content: file.content.reveal()) }
        return Secret(archive.finished)
    }

    public static func flags(for spec: ClusterSpec, version: KubernetesVersion, port: Int) -> [String] {
        var command = CommandText()
        command.flag("advertise-address", "127.0.0.1")
        command.flag("anonymous-auth", false)
        // The group system:masters bypasses authorization, and only the drill has a certificate for it.
        command.flag("authorization-mode", "AlwaysDeny")
        command.flag("bind-address", "127.0.0.1")
        command.flag("client-ca-file", "ca.crt")
        // The server writes a few objects as it starts, which an unreachable webhook would block.
        command.flag("disable-admission-plugins", ["MutatingAdmissionWebhook", "ValidatingAdmissionWebhook"])
        command.flag("egress-selector-config-file", "egress.yaml")
        command.flag("encryption-provider-config", "encryption.yaml")
        command.flag("endpoint-reconciler-type", "none")
        if VersionGates(version).isLegacy { command.flag("insecure-port", 0) }
        command.flag("profiling", false)
        command.flag("secure-port", port)
        command.flag("service-account-issuer", "https://drill.invalid")
        command.flag("service-account-key-file", "sa.pub")
        command.flag("service-account-signing-key-file", "sa.key")
        command.flag("service-cluster-ip-range", spec.network.serviceCIDR.description)
        command.flag("tls-cert-file", "server.crt")
        command.flag("tls-private-key-file", "server.key")
        command.flag("watch-cache", false)

        // These settings decide which kinds exist. The user's other flags may name files or servers, so they are left out.
        let own = spec.components?.apiServer?.flags ?? [:]
        var gates: [String] = (spec.components?.featureGates ?? [:]).map { "\($0.key)=\($0.value)" }.sorted()
        if let added = own["feature-gates"] { gates.append(added) }
        if !gates.isEmpty { command.flag("feature-gates", gates) }
        if let apis = own["runtime-config"] { command.flag("runtime-config", apis) }
        return command.arguments
    }
}
