import ClusterModel
import Foundation

extension EndToEndTests {
    /// Returns the points at which to kill a create, in the order they occur.
    static func moments(_ cluster: String) -> [Moment] {
        let control = "\(cluster)-control-plane-a-1"
        return [
            Moment("before the network", .stepStarted, "network/\(cluster)", "ensure-network"),
            Moment("while the machines are created", .stepStarted, "machine/\(control)", "create-machine"),
            Moment("while a machine boots", .stepStarted, "host/\(control)", "connect"),
            Moment("while content is delivered", .stepStarted, "host/\(control)", "install-content"),
            Moment("after the first mark, before etcd", .stepDone, "state/etcd-initialising", "mark-etcd"),
            Moment("while etcd forms", .stepProgress, "etcd/\(cluster)", "form-etcd", message: "starting"),
            Moment("etcd is up, before the API server", .stepDone, "etcd/\(cluster)", "form-etcd"),
            Moment("while the API server starts", .stepProgress, "service/\(control)/api", "start-services", message: "starting"),
            Moment("while the worker's kubelet starts", .stepStarted, "service/\(cluster)-nodes-a-1/node", "start-services"),
        ]
    }

    /// A claim without a storage class, and a pod that writes to it.
    static let writer = """
        apiVersion: v1
        kind: PersistentVolumeClaim
        metadata: {name: data}
        spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}
        ---
        apiVersion: v1
        kind: Pod
        metadata: {name: writer}
        spec:
          restartPolicy: Never
          terminationGracePeriodSeconds: 1
          containers:
            - name: writer
              image: \(WebSite.image)
              imagePullPolicy: Never
              command: [/bin/busybox, sh, -c, "echo precious >/data/file"]
              volumeMounts: [{name: data, mountPath: /data}]
          volumes: [{name: data, persistentVolumeClaim: {claimName: data}}]

        """

    static func shop(release: Int) -> String {
        """
        apiVersion: shop.example/v\(release)
        kind: Cart
        metadata: {name: first, namespace: shop}
        ---
        apiVersion: apiextensions.k8s.io/v1
        kind: CustomResourceDefinition
        metadata: {name: carts.shop.example}
        spec:
          group: shop.example
          scope: Namespaced
          names: {kind: Cart, plural: carts}
          versions:
            - {name: v1, served: true, storage: true, schema: {openAPIV3Schema: {type: object}}}
            - {name: v2, served: true, storage: false, schema: {openAPIV3Schema: {type: object}}}
        ---
        apiVersion: v1
        kind: Namespace
        metadata: {name: shop}
        ---
        apiVersion: storage.k8s.io/v1
        kind: StorageClass
        metadata: {name: shop}
        provisioner: shop.example/disks
        parameters: {release: "\(release)"}
        ---
        apiVersion: apps/v1
        kind: Deployment
        metadata: {name: shop, namespace: shop}
        spec:
          replicas: 1
          selector: {matchLabels: {app: shop}}
          template:
            metadata: {labels: {app: shop}}
            spec:
              terminationGracePeriodSeconds: 1
              containers:
                - {name: shop, image: "\(WebSite.image)", imagePullPolicy: Never, command: [/bin/busybox, sleep, "100000"]}
        ---
        apiVersion: batch/v1
        kind: Job
        metadata: {name: migrate, namespace: shop}
        spec:
          template:
            metadata: {labels: {release: "\(release)"}}
            spec:
              restartPolicy: Never
              containers: [{name: migrate, image: "\(WebSite.image)", imagePullPolicy: Never, command: [/bin/busybox, "true"]}]

        """
    }

    /// Returns the `create` arguments for one control plane node and one worker, without a pod network.
    static func createWithoutNetwork(_ cluster: String, _ harness: Harness) throws -> [String] {
        let file = "\(harness.folder)/mesh.yaml"
        let spec = """
            apiVersion: slipway.dev/v1alpha1
            kind: Cluster
            metadata: {name: \(cluster)}
            spec:
              cloud: {provider: local}
              controlPlane: {count: 1}
              pools: [{name: nodes, count: 1}]
              network: {provider: none}
              assets: {source: "\(harness.mirror)"}
            """
        try Data(spec.utf8).write(to: URL(filePath: file))
        return ["create", "cluster", cluster, "-f", file, "--yes"]
    }

    /// Returns a DaemonSet that installs a pod network as flannel does. The standard CNI plugins do the work.
    static func network(of machines: [Store.Machine]) -> String {
        let ranges = machines.map { "\($0.name)) range=\($0.podCIDR);;" }.joined(separator: " ")
        return """
            apiVersion: apps/v1
            kind: DaemonSet
            metadata: {name: network, namespace: kube-system}
            spec:
              selector: {matchLabels: {app: network}}
              template:
                metadata: {labels: {app: network}}
                spec:
                  hostNetwork: true
                  tolerations: [{operator: Exists, effect: NoSchedule}]
                  containers:
                    - name: installer
                      image: docker.io/library/installer:1
                      imagePullPolicy: Never
                      command: [/bin/busybox, sh, -c]
                      args:
                        - |
                          case $NODE in \(ranges) esac
                          ipam="{\\"type\\": \\"host-local\\", \\"subnet\\": \\"$range\\", \\"routes\\": [{\\"dst\\": \\"0.0.0.0/0\\"}]}"
                          plugin="{\\"type\\": \\"bridge\\", \\"bridge\\": \\"mesh0\\", \\"isGateway\\": true, \\"ipam\\": $ipam}"
                          echo "{\\"cniVersion\\": \\"0.4.0\\", \\"name\\": \\"mesh\\", \\"plugins\\": [$plugin]}" >/target/10-mesh.conflist
                          exec /bin/busybox sleep 100000
                      env: [{name: NODE, valueFrom: {fieldRef: {fieldPath: spec.nodeName}}}]
                      volumeMounts: [{name: target, mountPath: /target}]
                  terminationGracePeriodSeconds: 1
                  volumes: [{name: target, hostPath: {path: /etc/cni/net.d}}]

            """
    }
}
