/// A pod with a volume on one host, tied to its node as the `storage` add-on does. It needs the image of `HostsTraffic`.
struct HostsVolume: Sendable {
    private static let folder = "/srv/kept-volume"

    let cluster: HostsCluster
    let host: HostsMock.Host

    /// Checks that the pod reads its data again after `body` has turned the host into another node.
    func expectKept(across body: () async throws -> Void) async throws {
        let old = try await create()
        try await body()
        try await expectData(at: host.address, formerly: old)
        try await cluster.kubectl("delete", "-f", "-", input: manifest(node: old))
        try await cluster.mock.on(host, "rm -r \(Self.folder)")
    }

    /// Starts the pod, and returns the name of its node.
    func create() async throws -> String {
        let node = try await cluster.machine(on: host)
        try await cluster.mock.on(host, "mkdir -p \(Self.folder) && echo kept >\(Self.folder)/data")
        try await cluster.kubectl("apply", "-f", "-", input: manifest(node: node))
        try await cluster.kubectl("rollout", "status", "deployment/kept", "--timeout=120s")
        return node
    }

    /// Checks that the host with this address is no longer the node `old`, and that the pod reads its data.
    func expectData(at address: String, formerly old: String) async throws {
        let node = try await cluster.kubectl("get", "nodes", "-l", "slipway.dev/host=\(address)", "-o", "name")
        try check(node.hasPrefix("node/") && node != "node/\(old)", "the host was \(old), and is '\(node)'")
        try await cluster.kubectl("wait", "--for=condition=Available", "deployment/kept", "--timeout=120s")
        let data = try await cluster.kubectl("exec", "deployment/kept", "--", "/bin/busybox", "cat", "/kept/data")
        try check(data == "kept", "the pod reads '\(data)'")
    }

    private func manifest(node: String) -> String {
        Self.manifest("kept", source: "hostPath: {path: \(Self.folder), type: Directory}", node: node)
    }

    /// Returns a Deployment, a claim and a volume of this name. The pod mounts the volume at `/kept`.
    static func manifest(_ name: String, source: String, node: String) -> String {
        """
        apiVersion: apps/v1
        kind: Deployment
        metadata: {name: \(name)}
        spec:
          selector: {matchLabels: {app: \(name)}}
          template:
            metadata: {labels: {app: \(name)}}
            spec:
              terminationGracePeriodSeconds: 1
              volumes: [{name: kept, persistentVolumeClaim: {claimName: \(name)}}]
              containers:
                - name: kept
                  image: \(Traffic.image)
                  imagePullPolicy: Never
                  command: [/bin/busybox, sleep, "3600"]
                  volumeMounts: [{name: kept, mountPath: /kept}]
        ---
        apiVersion: v1
        kind: PersistentVolumeClaim
        metadata: {name: \(name)}
        spec: {storageClassName: "", volumeName: \(name), accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Mi}}}
        ---
        apiVersion: v1
        kind: PersistentVolume
        metadata: {name: \(name)}
        spec:
          accessModes: [ReadWriteOnce]
          capacity: {storage: 1Mi}
          \(source)
          nodeAffinity:
            required:
              nodeSelectorTerms: [{matchExpressions: [{key: kubernetes.io/hostname, operator: In, values: [\(node)]}]}]

        """
    }
}
