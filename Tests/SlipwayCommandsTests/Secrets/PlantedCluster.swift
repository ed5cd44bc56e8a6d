import ClusterModel
import Foundation
import SimulatedCloud
import TestSupport
import Testing

/// A cluster with a marker in every place that accepts a secret.
enum PlantedCluster {
    /// Every planted value has this word, in capitals or not.
    static let marker = "planted"

    /// What the user's environment holds. The cloud may quote these.
    static let variables = [
        "HCLOUD_TOKEN": "plantedHetznerToken0123", "AWS_SECRET_ACCESS_KEY": "planted/aws+key0123",
        "AWS_SESSION_TOKEN": "planted-session-0123",
    ]

    /// What the cluster holds. Machines, pods and the API may quote these.
    static let values = [
        "planted-file-token", "planted in a Secret, with spaces between its words", "planted-\"quoted\"\\value", "Planted7",
        "planted-in-a-url", "plantedvaluesfile", "planted-registry-password",
    ]

    static func spec(workers: String = "local.small", values: String = defaultValues) -> String {
        """
        apiVersion: slipway.dev/v1alpha1
        kind: Cluster
        metadata: {name: demo}
        spec:
          cloud: {provider: local}
          assets: {source: /mirror}
          pools: [{name: nodes, count: 2, instanceType: \(workers)}]
          nodeDefaults:
            files: [{path: /etc/app.conf, secret: true, content: "user = app\\ntoken = \(Self.values[0])\\n"}]
          manifests:
            - name: login
              content: |
                {apiVersion: v1, kind: Secret, metadata: {name: login, namespace: default}, stringData: {motto: '\(Self.values[1])'}}
            - {name: shop, chart: shop, valuesFiles: [values.yaml], values: \(values)}

        """
    }

    private static let defaultValues = "{args: ['\(values[2])'], pin: \(values[3]), dsn: 'postgres://app:\(values[4])@db/app'}"

    private static let chart = [
        "Chart.yaml": "{apiVersion: v2, name: shop, version: 1.2.3}\n",
        "templates/all.yaml": "{apiVersion: v1, kind: ConfigMap, metadata: {name: shop}, data: {all: {{ toJson .Values | quote }}}}\n",
    ]

    /// Runs `body` on a copy of the cluster. Its spec is `demo.yaml`.
    static func withCopy<Result>(_ body: (Shell) async throws -> Result) async throws -> Result {
        try await Shell.withCopy(of: try await created.value) { try await body(equipped($0)) }
    }

    /// Creates the cluster with these values for its chart.
    static func create(values: String = defaultValues) async throws -> (simulator: Simulator, files: FolderCopy) {
        try await Shell.with { bare in
            var shell = equipped(try bare.withChart(chart))
            _ = try shell.write("licence: \(Self.values[5])\n", to: "values.yaml")
            try await shell.transcript(["apply", "--yes", "-f", try shell.write(spec(values: values), to: "demo.yaml")])
            shell.secretAnswers = [Self.values[6]]
            try await shell.transcript(["login", "registry", "demo", "registry.example", "--username", "deploy", "--yes"])
            try await shell.transcript(["backup", "cluster", "demo"])
            return (Simulator(copying: shell.simulator), try FolderCopy(of: shell.folder))
        }
    }

    static func equipped(_ original: Shell) -> Shell {
        var shell = original
        shell.environment.merge(variables.merging(["PATH": ShopChart.path, "EDITOR": "true"]) { $1 }) { $1 }
        return shell
    }

    private static let created = Task { try await create() }
}

extension Shell {
    /// Returns each place that has the marker, in clear or in Base64, with the text around it: a command's output, and what the command
    /// left in the store, in plans and in reports.
    func leaks(after run: Run, besides inputs: Set<String>) async throws -> [String] {
        var texts = ["standard output": run.output, "standard error": run.messages]
        for path in try FileManager.default.subpathsOfDirectory(atPath: folder) where !inputs.contains(path) {
            guard let data = FileManager.default.contents(atPath: "\(folder)/\(path)") else { continue }
            texts[path] = String(decoding: data, as: UTF8.self)
            if path.hasSuffix(".tar.gz") { texts[path] = try await Program(folder: folder).run("tar -xzOf \(path)").output }
        }
        let encoded = PlantedCluster.values.map { Data($0.utf8).base64EncodedString() }
        return texts.sorted { $0.key < $1.key }.compactMap { place, text in
            let data = Data(text.utf8)
            let forms = [PlantedCluster.marker, PlantedCluster.marker.capitalized, PlantedCluster.marker.uppercased()] + encoded
            guard let range = forms.lazy.compactMap({ data.range(of: Data($0.utf8)) }).first else { return nil }
            let around = data[max(0, range.lowerBound - 100)..<min(data.count, range.upperBound + 40)]
            return "\(place): \(String(decoding: around, as: UTF8.self))"
        }
    }
}
