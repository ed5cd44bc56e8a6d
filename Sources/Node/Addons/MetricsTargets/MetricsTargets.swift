import ClusterModel

extension Addon {
    /// The name isn't reserved, because a spec without monitoring may have a manifest with it.
    public static let metricsTargetsName = "metrics-targets"

    /// Returns a Service for the metrics of each component, which run as systemd units.
    ///
    /// An idle pod on the machine's network stands in for each unit, with the label that kubeadm gives the component's pod. Kubernetes
    /// then keeps the endpoints current, and charts that were written for kubeadm find their targets.
    static func metricsTargets(_ spec: ClusterSpec) -> Addon? {
        guard spec.exposesMetrics else { return nil }
        var targets = [
            MetricsTarget(name: "etcd", job: "kube-etcd", port: NodePorts.etcdMetrics),
            MetricsTarget(name: "kube-controller-manager", port: NodePorts.controllerManager),
            MetricsTarget(name: "kube-scheduler", port: NodePorts.scheduler),
        ]
        if spec.network.runsKubeProxy {
            targets.append(MetricsTarget(name: "kube-proxy", port: NodePorts.proxyMetrics, isOnAllNodes: true))
        }
        let text = targets.map(\.text).joined(separator: "---\n")
        return Addon(name: metricsTargetsName, images: { _ in [] }) { _ in text }
    }
}

private struct MetricsTarget {
    var name: String
    /// The job name that the usual dashboards and alerts expect, if it isn't `name`.
    var job: String?
    var port: Int
    var isOnAllNodes = false

    var text: String {
        let selector = "slipway.dev/metrics: \(name)"
        return """
            apiVersion: apps/v1
            kind: DaemonSet
            metadata: {name: \(name)-metrics, namespace: kube-system}
            spec:
              selector: {matchLabels: {\(selector)}}
              updateStrategy: {rollingUpdate: {maxUnavailable: 100%}}
              template:
                metadata:
                  labels: {\(selector), \(isOnAllNodes ? "k8s-app" : "component"): \(name)}
                  annotations: {\(Application.exemptionAnnotation): "true"}
                spec:
                  hostNetwork: true
                  automountServiceAccountToken: false
                  terminationGracePeriodSeconds: 1
                  nodeSelector: {\(isOnAllNodes ? "" : "slipway.dev/pool: \(MachineRole.controlPlanePool)")}
                  tolerations: [{operator: Exists}]
                  securityContext: {runAsNonRoot: true, runAsUser: 65535}
                  containers:
                    - name: idle
                      image: \(NodeImages.pause)
                      imagePullPolicy: Never
                      securityContext: {allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: {drop: [ALL]}}
            ---
            apiVersion: v1
            kind: Service
            metadata:
              name: \(name)-metrics
              namespace: kube-system
              labels: {\(selector), jobLabel: \(job ?? name)}
            spec:
              clusterIP: None
              publishNotReadyAddresses: true
              selector: {\(selector)}
              ports: [{name: http-metrics, port: \(port)}]

            """
    }
}
