import ClusterModel
import Foundation
import Testing

extension NodeSettingsTests {
    @Test("a chart is the pod network from the first create, replaces kube-proxy, and returns after a reboot")
    func chartReplacesPodNetworkAndKubeProxy() async throws {
        try await withHarness { harness in
            let (store, cluster) = (harness.store("state-mesh"), "mesh")
            let spec = try Self.writeMeshSpec(for: cluster, harness)
            let archive = "\(harness.folder)/mesh.tar"
            try await PodImage.make("mesh:1", of: harness.busybox, into: archive, harness)
            let image = Array(try Data(contentsOf: URL(filePath: archive)))
            let names = ["\(cluster)-control-plane-a-1", "\(cluster)-nodes-a-1"]

            // There is no registry, so the image arrives while the create waits for the network, like a slow pull.
            let create = ["create", "cluster", cluster, "-f", spec, "--yes", "-o", "json"]
            let created = try await store.run(harness.binary, create) { program in
                try await program.reach(Moment("the network is applied", .stepStarted, "addon/mesh", "apply-addon"))
                for name in names { try await store.on(name, of: cluster, "ctr -n k8s.io images import - >/dev/null", input: image) }
            }
            _ = harness.uids
            try created.expect(0)
            try await store.expectHealthy(cluster, wait: "3m")
            try await store.slipway("update", "cluster", cluster, "-f", spec, "--detailed-exit-code").expect(0)
            for name in names {
                let configuration = try await store.on(name, of: cluster, "cat /etc/cni/net.d/10-mesh.conflist")
                try check(configuration.contains("10.77.0.0/16"), "\(name) has the configuration: \(configuration)")
                let traces = try await store.on(
                    name, of: cluster,
                    "find /opt/slipway /etc/kubernetes /etc/systemd/system -name 'kube-proxy*'; grep -lx kube-proxy /proc/[0-9]*/comm; true"
                )
                try check(traces.isEmpty, "\(name) has kube-proxy: \(traces)")
            }

            // Services return only with the chart's pods, so kubelet must not wait for them.
            try await HostMachines(cluster, of: store).reboot(harness)
            try await store.slipway("update", "cluster", cluster, "--yes").expect(0)
            try await store.expectHealthy(cluster, wait: "5m")
            try await store.slipway("delete", "cluster", cluster, "--yes").expect(0)
        }
    }

    /// Writes the spec and its chart, and returns the spec's path.
    private static func writeMeshSpec(for cluster: String, _ harness: Harness) throws -> String {
        let spec = """
            apiVersion: slipway.dev/v1alpha1
            kind: Cluster
            metadata: {name: \(cluster)}
            spec:
              cloud: {provider: local}
              controlPlane: {count: 1}
              pools: [{name: nodes, count: 1}]
              network: {provider: none, kubeProxy: false, podCIDR: 10.77.0.0/16}
              addons: []
              assets: {source: "\(harness.mirror)"}
              manifests:
                - name: mesh
                  namespace: kube-system
                  chart: chart
                  values:
                    apiHost: $(slipway.apiHost)
                    apiPort: $(slipway.apiPort)
                    podRange: $(slipway.podCIDR)

            """
        let folder = "\(harness.folder)/mesh"
        try FileManager.default.createDirectory(atPath: "\(folder)/chart/templates", withIntermediateDirectories: true)
        let files = [
            "cluster.yaml": spec, "chart/Chart.yaml": "apiVersion: v2\nname: mesh\nversion: 1.0.0\n",
            "chart/templates/agent.yaml": meshAgent,
        ]
        for (name, text) in files { try Data(text.utf8).write(to: URL(filePath: "\(folder)/\(name)")) }
        return "\(folder)/cluster.yaml"
    }

    /// Once it reaches the API, the agent configures a bridge. In place of kube-proxy, it forwards the `kubernetes` Service.
    private static let meshAgent = """
        apiVersion: apps/v1
        kind: DaemonSet
        metadata: {name: mesh}
        spec:
          selector:
            matchLabels: {app: mesh}
          template:
            metadata:
              labels: {app: mesh}
            spec:
              hostNetwork: true
              tolerations: [{operator: Exists}]
              terminationGracePeriodSeconds: 1
              containers:
                - name: agent
                  image: docker.io/library/mesh:1
                  imagePullPolicy: Never
                  securityContext:
                    capabilities: {add: [NET_ADMIN]}
                  command: [/bin/busybox, sh, -c]
                  args:
                    - |
                      api='{{ .Values.apiHost }} {{ .Values.apiPort }}'
                      until /bin/busybox nc -w 5 $api -e /bin/busybox true; do /bin/busybox sleep 1; done
                      ipam='{"type": "host-local", "subnet": "{{ .Values.podRange }}"}'
                      plugin='{"type": "bridge", "bridge": "mesh0", "isGateway": true, "ipam": '$ipam'}'
                      echo '{"cniVersion": "0.4.0", "name": "mesh", "plugins": ['"$plugin"']}' >/target/mesh.new
                      /bin/busybox mv /target/mesh.new /target/10-mesh.conflist
                      /bin/busybox ip address add 10.96.0.1/32 dev lo
                      exec /bin/busybox nc -ll -p 443 -e /bin/busybox nc $api
                  volumeMounts: [{name: target, mountPath: /target}]
              volumes:
                - name: target
                  hostPath: {path: /etc/cni/net.d}

        """
}
