import ClusterModel
import Foundation
import SimulatedCloud
import StateStore
import TestSupport
import Testing

/// A small chart with what makes real ones hard: generated data in several places, a checksum, hooks, a CRD and a volume claim.
enum ShopChart {
    static let path = ProcessInfo.processInfo.environment["PATH"] ?? ""
    static let hasHelm = path.split(separator: ":").contains { FileManager.default.isExecutableFile(atPath: "\($0)/helm") }

    static let files = [
        "Chart.yaml": "{apiVersion: v2, name: shop, version: 1.2.3}\n",
        "values.yaml": "{replicas: 1, host: db, service: hook, greeting: hello, token: none, api: none}\n",
        "crds/cart.yaml": """
        apiVersion: apiextensions.k8s.io/v1
        kind: CustomResourceDefinition
        metadata: {name: carts.shop.example.com}
        spec:
          group: shop.example.com
          scope: Namespaced
          names: {kind: Cart, plural: carts}
          versions: [{name: v1, served: true, storage: true, schema: {openAPIV3Schema: {type: object}}}]
        """,
        // RSA keys would take most of a second.
        "templates/all.yaml": """
        {{- $password := randAlphaNum 24 }}
        {{- $ca := genCAWithKey "shop-ca" 365 (genPrivateKey "ecdsa") }}
        {{- $cert := genSignedCertWithKey "shop" nil (list .Values.service) 365 $ca (genPrivateKey "ecdsa") }}
        apiVersion: v1
        kind: Secret
        metadata: {name: {{ .Release.Name }}}
        stringData:
          password: {{ $password | quote }}
          url: "postgres://shop:{{ $password }}@{{ .Values.host }}/shop"
          token: {{ .Values.token | quote }}
        data:
          tls.crt: {{ $cert.Cert | b64enc }}
          tls.key: {{ $cert.Key | b64enc }}
        ---
        apiVersion: admissionregistration.k8s.io/v1
        kind: ValidatingWebhookConfiguration
        metadata: {name: shop}
        webhooks: [{name: shop.example.com, clientConfig: {caBundle: {{ $ca.Cert | b64enc }}}}]
        ---
        apiVersion: apps/v1
        kind: Deployment
        metadata: {name: web}
        spec:
          replicas: {{ .Values.replicas }}
          template: {metadata: {annotations: {checksum: {{ $password | sha256sum | quote }}}}}
        ---
        apiVersion: v1
        kind: Service
        metadata:
          name: facts
          namespace: kube-system
          annotations:
            greeting: {{ .Values.greeting | quote }}
            api: {{ .Values.api | quote }}
            release: {{ .Capabilities.KubeVersion.Version | quote }}
            monitors: "{{ .Capabilities.APIVersions.Has "watch.example.com/v1/Monitor" }}"
            jobs: "{{ .Capabilities.APIVersions.Has "batch/v1/Job" }}"
            cronJobs: "{{ .Capabilities.APIVersions.Has "batch/v1/CronJob" }}"
        ---
        {apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: data}}
        ---
        {apiVersion: batch/v1, kind: Job, metadata: {name: migrate, annotations: {helm.sh/hook: "pre-install,pre-upgrade"}}}
        ---
        {apiVersion: v1, kind: Pod, metadata: {name: check, annotations: {helm.sh/hook: test}}}
        """,
    ]
}

extension Shell {
    /// Returns a shell that has helm, and the chart in the folder `shop`.
    func withChart(_ files: [String: String] = ShopChart.files) throws -> Shell {
        for (name, text) in files {
            let file = URL(filePath: "\(folder)/shop/\(name)")
            try FileManager.default.createDirectory(at: file.deletingLastPathComponent(), withIntermediateDirectories: true)
            try Data(text.utf8).write(to: file)
        }
        var shell = self
        shell.environment["PATH"] = ShopChart.path
        return shell
    }

    /// A copy that has no helm.
    var withoutPrograms: Shell {
        var shell = self
        shell.environment["PATH"] = "/nowhere"
        return shell
    }

    /// Returns the options for a spec with these entries of `manifests`.
    func chartSpec(_ entries: String, more: String = "") throws -> [String] {
        let text = """
            apiVersion: slipway.dev/v1alpha1
            kind: Cluster
            metadata: {name: demo}
            spec: {cloud: {provider: local}, assets: {source: /mirror}, manifests: [\(entries)]\(more)}

            """
        return ["-f", try write(text, to: "demo.yaml")]
    }

    /// Runs a command that must exit with `code`, and returns all that it printed, with wrapped and indented lines joined.
    @discardableResult
    func transcript(_ arguments: [String], code: Int32 = 0, sourceLocation: SourceLocation = #_sourceLocation) async throws -> String {
        let result = await run(arguments)
        try #require(result.code == code, "\(arguments): \(result)", sourceLocation: sourceLocation)
        return (result.output + result.messages).split(whereSeparator: \.isWhitespace).joined(separator: " ")
    }

    /// Returns an object of the only cluster, by `KIND/NAMESPACE/NAME`.
    func clusterObject(_ key: String) -> JSONValue? { simulator.with { $0.networks.values.first?.objects[key] } }

    /// Returns the decoded data of a Secret.
    func secretData(_ name: String = "store/shop") -> [String: String] {
        (clusterObject("Secret/\(name)")?["data"]?.members ?? [:]).mapValues { value in
            String(decoding: Data(base64Encoded: value.text ?? "") ?? Data(), as: UTF8.self)
        }
    }

    /// The number of renderings among the cluster's secrets.
    func storedRenderings() async throws -> Int {
        let parts = try await stateStore.readSecrets("demo") ?? [:]
        return parts.keys.filter { $0.hasPrefix("manifests.") }.count
    }
}
