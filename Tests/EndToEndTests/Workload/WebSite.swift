import Foundation

/// A small web site, with an image built here from busybox and one page.
struct WebSite: Sendable {
    static let image = "slipway.example/web:1"
    static let page = "Hello from a pod on a cluster that Slipway created."
    static let startupMessage = "the web site opens"

    let sharedCluster: SharedCluster

    /// Imports the image, applies the manifests, and waits until the pods are ready. Does nothing if an earlier test left the site running.
    func deploy() async throws {
        let found = try await sharedCluster.kubectl(
            "get", "deployment/web", "service/web", "--ignore-not-found", "-o",
            "jsonpath={.items[*].status.readyReplicas} {.items[*].spec.type}")
        guard found != "2 NodePort" else { return }
        let harness = sharedCluster.harness
        let archive = "\(harness.folder)/web.tar"
        if !FileManager.default.fileExists(atPath: archive) {
            try await PodImage.make(Self.image, of: harness.busybox, page: Self.page, into: archive, harness)
        }
        try await sharedCluster.on(
            sharedCluster.worker, "ctr -n k8s.io images import - >/dev/null", input: Array(try Data(contentsOf: URL(filePath: archive))))
        _ = try await sharedCluster.kubectl("apply", "-f", "-", input: Self.manifest)
        _ = try await sharedCluster.kubectl("rollout", "status", "deployment/web", "--timeout=500s")
    }

    private static let manifest = """
        apiVersion: apps/v1
        kind: Deployment
        metadata: {name: web}
        spec:
          replicas: 2
          selector: {matchLabels: {app: web}}
          template:
            metadata: {labels: {app: web}}
            spec:
              terminationGracePeriodSeconds: 1
              containers:
                - name: web
                  image: \(image)
                  # There is no registry: the image is on the worker already.
                  imagePullPolicy: Never
                  command: [/bin/busybox, sh, -c]
                  args: ["echo \(startupMessage); exec /bin/busybox httpd -f -p 8080 -h /www"]
                  ports: [{containerPort: 8080}]
                  readinessProbe: {httpGet: {path: /, port: 8080}, periodSeconds: 1, timeoutSeconds: 10}
        ---
        apiVersion: v1
        kind: Service
        metadata: {name: web}
        spec:
          type: NodePort
          selector: {app: web}
          ports: [{port: 80, targetPort: 8080}]

        """

    // MARK: Fetching

    /// Fetches the page from this host, through a machine's node port.
    func fetch(through machine: Store.Machine) async throws {
        let port = try await sharedCluster.kubectl("get", "service", "web", "-o", "jsonpath={.spec.ports[0].nodePort}")
        let address = try unwrap(machine.address, "\(machine.name) has no address")
        try await expectPage("http://\(address):\(port)/") { url in
            try await sharedCluster.harness.run("curl", ["-fsS", "--noproxy", "*", "--max-time", "5", url])
        }
    }

    /// Fetches the page on a machine, through the Service's cluster IP.
    func fetch(on machine: Store.Machine) async throws {
        let address = try await sharedCluster.kubectl("get", "service", "web", "-o", "jsonpath={.spec.clusterIP}")
        try await expectPage("http://\(address)/") { url in
            try await sharedCluster.harness.run(
                sharedCluster.harness.binary, ["ssh", SharedCluster.name, machine.name, "--", "curl -fsS --max-time 5 \(url)"],
                environment: sharedCluster.store.environment)
        }
    }

    private func expectPage(_ url: String, _ fetch: (String) async throws -> ProgramResult) async throws {
        // Each machine's proxy learns of ready pods with a short delay.
        let result = try await until("the page of \(url)") {
            let result = try await fetch(url)
            return result.status == 0 ? result : nil
        }
        try check(
            result.output.trimmingCharacters(in: .whitespacesAndNewlines) == Self.page, "\(url) gave another page: \(result.output)")
    }
}
