import Foundation

/// A real admission webhook that fails closed, and refuses objects that mention the word `forbidden-by-policy`.
///
/// Its pod runs the machine's own socat and shell, so that it needs no image that a new machine lacks.
struct PolicyWebhook {
    static let name = "policy.example.com"
    static let everything = #"{apiGroups: ["*"], apiVersions: ["*"], operations: ["*"], resources: ["*/*"]}"#

    let store: Store
    let cluster: String
    private let certificate: String
    /// A certificate that the server doesn't have, in the form of a `caBundle`.
    let wrongAuthority: String
    var authority: String { Data(certificate.utf8).base64EncodedString() }

    private static let handler = """
        while read -r name value && [ -n "$value" ]; do
            case $name in [Cc]ontent-[Ll]ength:) length=${value%?} ;; esac
        done
        body=$(head -c "${length:-0}")
        uid=${body#*'"uid":"'} allowed=true
        case $body in *forbidden-by-policy*) allowed=false ;; esac
        answer='{"apiVersion":"admission.k8s.io/v1","kind":"AdmissionReview","response":{"uid":"'${uid%%'"'*}'","allowed":'$allowed'}}'
        printf 'HTTP/1.1 200 OK\\r\\nContent-Type: application/json\\r\\nConnection: close\\r\\nContent-Length: %s\\r\\n\\r\\n%s' ${#answer} "$answer"
        """

    /// Starts the server, without a configuration.
    init(in cluster: String, of store: Store) async throws {
        (self.store, self.cluster) = (store, cluster)
        func issue() async throws -> (certificate: String, key: String) {
            let command = "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout - -subj /CN=policy"
            let text = try await store.run("sh", ["-c", "\(command) -addext subjectAltName=DNS:policy.policy.svc"]).expect(0).output
            let start = try unwrap(text.firstRange(of: "-----BEGIN CERTIFICATE"), "openssl printed no certificate").lowerBound
            return (String(text[start...]), String(text[..<start]))
        }
        let (own, other) = (try await issue(), try await issue())
        (certificate, wrongAuthority) = (own.certificate, Data(other.certificate.utf8).base64EncodedString())
        let folders = ["usr", "lib", "lib64", "bin"]
        let objects = """
            {apiVersion: v1, kind: Namespace, metadata: {name: policy}}
            ---
            apiVersion: v1
            kind: Secret
            metadata: {name: policy, namespace: policy}
            data: {pem: \(Data((own.key + own.certificate).utf8).base64EncodedString()), handler: \(Data(Self.handler.utf8).base64EncodedString())}
            ---
            apiVersion: v1
            kind: Service
            metadata: {name: policy, namespace: policy}
            spec: {selector: {app: policy}, ports: [{port: 443, targetPort: 8443}]}
            ---
            apiVersion: apps/v1
            kind: Deployment
            metadata: {name: policy, namespace: policy}
            spec:
              selector: {matchLabels: {app: policy}}
              template:
                metadata: {labels: {app: policy}}
                spec:
                  terminationGracePeriodSeconds: 1
                  volumes: [{name: own, secret: {secretName: policy}}, \(folders.map { "{name: \($0), hostPath: {path: /\($0)}}" }.joined(separator: ", "))]
                  containers:
                    - name: server
                      image: slipway.invalid/pause:1
                      imagePullPolicy: Never
                      command: [/usr/bin/socat, "OPENSSL-LISTEN:8443,cert=/own/pem,verify=0,fork,reuseaddr,backlog=64", "EXEC:/bin/sh /own/handler"]
                      ports: [{containerPort: 8443, hostPort: 8443}]
                      volumeMounts: [\((["own"] + folders).map { "{name: \($0), mountPath: /\($0), readOnly: true}" }.joined(separator: ", "))]
            """
        try await store.kubectl(cluster, "apply", "-f", "-", input: objects)
        try await store.kubectl(cluster, "rollout", "status", "--namespace", "policy", "deployment/policy", "--timeout=3m")
    }

    /// - Parameter selector: The webhook's `namespaceSelector`.
    func configure(rule: String, authority: String? = nil, selector: String = "{}") async throws {
        let configuration = """
            apiVersion: admissionregistration.k8s.io/v1
            kind: ValidatingWebhookConfiguration
            metadata: {name: policy}
            webhooks:
              - name: \(Self.name)
                clientConfig: {service: {namespace: policy, name: policy}, caBundle: \(authority ?? self.authority)}
                sideEffects: None
                admissionReviewVersions: [v1]
                namespaceSelector: \(selector)
                rules: [\(rule)]
            """
        try await store.kubectl(cluster, "apply", "-f", "-", input: configuration)
    }

    func remove() async throws { try await store.kubectl(cluster, "delete", "validatingwebhookconfiguration", "policy") }

    /// The configuration's webhooks, as JSON.
    func definition() async throws -> String {
        try await store.kubectl(cluster, "get", "validatingwebhookconfiguration", "policy", "-o", "jsonpath={.webhooks}")
    }

    /// Checks that the API accepts an ordinary object, and that the server refuses a forbidden one.
    func expectEnforced() async throws {
        func create(_ name: String) async throws -> ProgramResult {
            try await store.run("kubectl", ["--context", cluster, "create", "configmap", name, "--dry-run=server"])
        }
        _ = try await until("the webhook refuses an object") {
            try await create("forbidden-by-policy").errors.contains("denied") ? true : nil
        }
        try await create("ordinary").expect(0)
    }
}
