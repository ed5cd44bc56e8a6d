import ClusterModel

extension Addon {
    /// The AWS cloud controller manager, which provides load balancers for Services of type LoadBalancer. It also deletes the Nodes of
    /// terminated instances.
    static let awsLoadBalancer = Addon(
        name: "load-balancer", fits: { $0.cloudController == "aws" }, oldestMinor: 33, usesCloud: true,
        images: { version in
            let release = ReleaseTable.nearestRow(to: version).awsCloudController
            return release.map { [ContainerImage("provider-aws/cloud-controller-manager", tag: "v\($0)")] } ?? []
        },
        manifests: { AWSLoadBalancerManifests($0).text })
}

/// Manifests that enable only two of the controllers. Kubelet and Slipway set node addresses and labels, and Slipway manages routes.
struct AWSLoadBalancerManifests {
    private let input: AddonInput

    init(_ input: AddonInput) { self.input = input }

    private static let name = "cloud-controller-manager"
    private static let port = 10258

    var text: String {
        let name = Self.name
        return CloudControllerAccess.text(for: name) + """
            ---
            apiVersion: v1
            kind: ConfigMap
            metadata: {name: \(name), namespace: kube-system}
            data:
              cloud.conf: |
                [Global]
                Region = \(input.region ?? "")
                KubernetesClusterID = \(input.clusterName)
            ---
            apiVersion: apps/v1
            kind: DaemonSet
            metadata: {name: \(name), namespace: kube-system}
            spec:
              selector: {matchLabels: {k8s-app: \(name)}}
              template:
                metadata: {labels: {k8s-app: \(name)}}
                spec:
                  priorityClassName: system-cluster-critical
                  serviceAccountName: \(name)
                  # Instance metadata, and with it the control plane's permissions, answers the machine alone.
                  hostNetwork: true
                  nodeSelector: {node-role.kubernetes.io/control-plane: ""}
                  tolerations:
                    - {key: CriticalAddonsOnly, operator: Exists}
                    - {key: node-role.kubernetes.io/control-plane, effect: NoSchedule}
                  containers:
                    - name: \(name)
                      image: \(Addon.awsLoadBalancer.defaultImages(input.version).map { "\($0)" }.joined())
                      imagePullPolicy: IfNotPresent
                      args:
                        - --cloud-provider=aws
                        - --cloud-config=/etc/aws/cloud.conf
                        - --cluster-name=\(input.clusterName)
                        - --controllers=service-lb-controller,cloud-node-lifecycle-controller
                        - --configure-cloud-routes=false
                        - --use-service-account-credentials=false
                      resources: {requests: {cpu: 20m, memory: 64Mi}}
                      livenessProbe:
                        httpGet: {host: 127.0.0.1, path: /healthz, port: \(Self.port), scheme: HTTPS}
                        initialDelaySeconds: 30
                        periodSeconds: 10
                      readinessProbe:
                        httpGet: {host: 127.0.0.1, path: /healthz, port: \(Self.port), scheme: HTTPS}
                        periodSeconds: 2
                      securityContext:
                        allowPrivilegeEscalation: false
                        readOnlyRootFilesystem: true
                        runAsNonRoot: true
                        runAsUser: 65534
                        capabilities: {drop: [ALL]}
                      volumeMounts: [{name: settings, mountPath: /etc/aws, readOnly: true}]
                  volumes: [{name: settings, configMap: {name: \(name)}}]

            """
    }
}
