import Foundation

/// Small charts that do what makes real ones hard to install. They are written into the folder of the spec that uses them.
struct ChartFiles: Sendable {
    /// A password that the user supplies, as opposed to one that the chart generates.
    static let token = "token-of-the-user-6c1f0b7e"
    /// The number and size of the large chart's ConfigMaps, which together exceed 6 MiB.
    static let parts = 8
    static let partSize = 800_000

    let folder: String

    func write() throws {
        try write("apiVersion: v2\nname: shop\nversion: 1.0.0\n", to: "shop/Chart.yaml")
        try write("{greeting: chart, color: chart, size: chart, replicas: 0, nodeSelector: {}}\n", to: "shop/values.yaml")
        try write(Self.shop, to: "shop/templates/all.yaml")
        try write("{greeting: file, color: file, token: \(Self.token)}\n", to: "values.yaml")
        try write("apiVersion: v2\nname: large\nversion: 1.0.0\n", to: "large/Chart.yaml")
        try write(Self.large, to: "large/templates/all.yaml")
    }

    func write(_ text: String, to path: String) throws {
        let file = URL(filePath: "\(folder)/\(path)")
        try FileManager.default.createDirectory(at: file.deletingLastPathComponent(), withIntermediateDirectories: true)
        try Data(text.utf8).write(to: file)
    }

    /// Generates a password and a webhook's certificate, on which a checksum and a `caBundle` depend. No object names a namespace. The pod
    /// runs the sandbox image, which every node has. The values aren't in a ConfigMap, because a change there renews the checksum.
    private static let shop = """
        {{- $password := randAlphaNum 32 }}
        {{- $ca := genCA "shop" 365 }}
        {{- $certificate := genSignedCert "shop" nil (list (printf "shop.%s.svc" .Release.Namespace)) 365 $ca }}
        apiVersion: v1
        kind: Secret
        metadata: {name: shop}
        data:
          password: {{ $password | b64enc }}
          token: {{ .Values.token | b64enc }}
          certificate: {{ $certificate.Cert | b64enc }}
          key: {{ $certificate.Key | b64enc }}
        ---
        apiVersion: v1
        kind: ServiceAccount
        metadata:
          name: shop
          annotations:
            values: {{ .Values.greeting }} {{ .Values.color }} {{ .Values.size }}
            kubernetes: {{ .Capabilities.KubeVersion.Version }}
        ---
        apiVersion: apps/v1
        kind: Deployment
        metadata: {name: shop}
        spec:
          replicas: {{ .Values.replicas }}
          selector: {matchLabels: {app: shop}}
          template:
            metadata:
              labels: {app: shop}
              annotations:
                checksum/secret: {{ sha256sum $password | quote }}
            spec:
              nodeSelector: {{ toJson .Values.nodeSelector }}
              containers:
                - {name: shop, image: "slipway.invalid/pause:1", imagePullPolicy: Never, envFrom: [{secretRef: {name: shop}}]}
        ---
        apiVersion: admissionregistration.k8s.io/v1
        kind: ValidatingWebhookConfiguration
        metadata:
          name: {{ .Release.Name }}
        webhooks:
          - name: orders.shop.example.com
            admissionReviewVersions: [v1]
            sideEffects: None
            failurePolicy: Ignore
            rules: [{apiGroups: [shop.example.com], apiVersions: [v1], operations: [CREATE], resources: [orders]}]
            clientConfig:
              caBundle: {{ $ca.Cert | b64enc }}
              service:
                name: shop
                namespace: {{ .Release.Namespace }}

        """

    private static let large = """
        {{- range until \(parts) }}
        ---
        apiVersion: v1
        kind: ConfigMap
        metadata:
          name: part-{{ . }}
        data:
          text: {{ repeat \(partSize) "x" }}
        {{- end }}

        """
}
