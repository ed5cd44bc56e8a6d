import Foundation

/// Builds `TrafficProgram` as a binary and an image, and defines the Deployment `web` with its Service and budget.
struct TrafficServer: Sendable {
    private static let apart =
        "{podAntiAffinity: {preferredDuringSchedulingIgnoredDuringExecution: [{weight: 100, "
        + "podAffinityTerm: {topologyKey: kubernetes.io/hostname, labelSelector: {matchLabels: {app: web}}}}]}}"

    let harness: Harness
    let replicas: Int
    /// Whether pods prefer nodes that don't have one yet.
    var spreads = false
    var pool = "nodes"

    /// The binary, which also serves as the client on this host.
    var program: String { "\(files)/bin/traffic" }
    var archive: String { "\(harness.folder)/traffic.tar" }
    private var files: String { "\(harness.folder)/traffic-image" }

    /// Builds `program` and `archive`. The image includes busybox, for running commands in its pods.
    func build() async throws {
        let source = "\(harness.folder)/traffic.c"
        try Data(TrafficProgram.source.utf8).write(to: URL(filePath: source))
        try await harness.run("install", ["-D", "-m", "755", harness.busybox, "\(files)/bin/busybox"]).expect(0)
        let compiler = try unwrap(Setup.find("gcc") ?? Setup.find("clang"), "there is no C compiler on PATH")
        try await harness.run(compiler, ["-O1", "-static", "-pthread", "-o", program, source]).expect(0)
        try await PodImage.pack(files, as: Traffic.image, into: archive, harness)
    }

    var manifest: String {
        """
        apiVersion: apps/v1
        kind: Deployment
        metadata: {name: web}
        spec:
          replicas: \(replicas)
          selector: {matchLabels: {app: web}}
          template:
            metadata: {labels: {app: web}}
            spec:
              nodeSelector: {slipway.dev/pool: \(pool)}
              terminationGracePeriodSeconds: 40
              affinity: \(spreads ? Self.apart : "{}")
              containers:
                - name: web
                  image: \(Traffic.image)
                  imagePullPolicy: Never
                  command: [/bin/traffic, serve, "8080"]
                  ports: [{containerPort: 8080}]
                  readinessProbe: {httpGet: {path: /, port: 8080}, periodSeconds: 1, timeoutSeconds: 10}
                  # Long enough for every proxy to learn that the pod is terminating.
                  lifecycle: {preStop: {exec: {command: [/bin/traffic, prestop, "4"]}}}
        ---
        apiVersion: v1
        kind: Service
        metadata: {name: web}
        spec:
          type: NodePort
          selector: {app: web}
          ports: [{port: 80, targetPort: 8080, nodePort: \(Traffic.nodePort)}]
        ---
        apiVersion: \(Setup.budgetVersion)
        kind: PodDisruptionBudget
        metadata: {name: web}
        spec:
          minAvailable: \(replicas - 1)
          selector: {matchLabels: {app: web}}

        """
    }
}
