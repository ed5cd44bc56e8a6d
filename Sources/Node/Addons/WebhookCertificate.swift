public import ClusterModel

/// The serving certificate of a built-in add-on's webhooks. Manifests declare only an empty Secret, and the step that applies them fills it
/// in, so that no key is part of a plan or a digest.
public struct WebhookCertificate: Sendable {
    private static let annotation = "slipway.dev/certificate-for"
    /// The keys of the Secret's data.
    public static let keys = (authority: "ca.crt", certificate: "tls.crt", key: "tls.key")

    /// The empty Secret.
    public let secret: JSONValue
    /// The name by which API servers call the webhooks.
    public let host: String

    /// Returns nil if the objects declare no certificate.
    public init?(in objects: [JSONValue]) {
        let hosts = objects.lazy.compactMap { object in object["metadata"]?["annotations"]?[Self.annotation]?.text.map { (object, $0) } }
        guard let (secret, host) = hosts.first else { return nil }
        self.secret = secret
        self.host = host
    }

    /// Returns the object with `data` if it is the Secret, or with the authority in `data` if it configures webhooks.
    public func filling(_ object: JSONValue, with data: JSONValue) -> JSONValue {
        if object == secret { return object.merging(["data": data]) }
        guard let webhooks = object["webhooks"]?.elements, let authority = data[Self.keys.authority] else { return object }
        return object.merging(["webhooks": .array(webhooks.map { $0.merging(["clientConfig": ["caBundle": authority]]) })])
    }

    /// Returns the manifests of the Secret and of the Service for the pods labeled `app: NAME`. Both have that name.
    static func manifests(for name: String, port: Int) -> String {
        """
        apiVersion: v1
        kind: Secret
        metadata:
          name: \(name)
          namespace: kube-system
          annotations: {\(annotation): \(name).kube-system.svc}
        ---
        apiVersion: v1
        kind: Service
        metadata: {name: \(name), namespace: kube-system}
        spec:
          selector: {app: \(name)}
          ports: [{name: https, port: 443, protocol: TCP, targetPort: \(port)}]

        """
    }
}
