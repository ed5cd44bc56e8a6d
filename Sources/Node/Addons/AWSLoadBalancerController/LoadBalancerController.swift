import ClusterModel

extension Addon {
    /// The AWS Load Balancer Controller, which provides application load balancers for Ingresses, and network load balancers for Services
    /// that ask for it.
    static let loadBalancerController = Addon(
        name: AddonSpec.loadBalancerController, fits: { $0.cloudController == "aws" }, oldestMinor: 33, usesCloud: true,
        images: { _ in [LoadBalancerControllerManifests.image] }, manifests: { LoadBalancerControllerManifests($0).text })
}

/// Runs the controller on the control plane's host network, where it has the machines' role. Its lease has upstream's name, so that a
/// controller that was installed by other means never runs at the same time.
struct LoadBalancerControllerManifests {
    static let image = ContainerImage(registry: "public.ecr.aws", "eks/aws-load-balancer-controller", tag: "v3.5.0")

    private static let name = "slipway-load-balancer-controller"
    private static let group = "elbv2.k8s.aws"
    private static let ports = (webhook: 9443, metrics: 9442, health: 9441)

    private let input: AddonInput

    init(_ input: AddonInput) { self.input = input }

    var text: String {
        [
            Self.definition("TargetGroupBinding", plural: "targetgroupbindings", scope: "Namespaced"),
            Self.definition("IngressClassParams", plural: "ingressclassparams", scope: "Cluster"),
            access, WebhookCertificate.manifests(for: Self.name, port: Self.ports.webhook), controller, webhooks,
        ].joined(separator: "---\n")
    }

    /// Returns a CRD without a field schema. The controller's webhooks validate the objects.
    private static func definition(_ kind: String, plural: String, scope: String) -> String {
        """
        apiVersion: apiextensions.k8s.io/v1
        kind: CustomResourceDefinition
        metadata: {name: \(plural).\(group)}
        spec:
          group: \(group)
          scope: \(scope)
          names: {kind: \(kind), listKind: \(kind)List, plural: \(plural)}
          versions:
            - name: v1beta1
              served: true
              storage: true
              subresources: {status: {}}
              schema: {openAPIV3Schema: {type: object, x-kubernetes-preserve-unknown-fields: true}}

        """
    }

    private var access: String {
        ServiceAccountManifests.text(
            Self.name,
            clusterRules: """
                - {apiGroups: [""], resources: [endpoints, namespaces, nodes, pods, services], verbs: [get, list, watch]}
                - {apiGroups: [""], resources: [pods/status, services, services/status], verbs: [patch, update]}
                - {apiGroups: [""], resources: [events], verbs: [create, patch]}
                - {apiGroups: [discovery.k8s.io], resources: [endpointslices], verbs: [get, list, watch]}
                - {apiGroups: [networking.k8s.io], resources: [ingressclasses, ingresses], verbs: [get, list, watch]}
                - {apiGroups: [networking.k8s.io], resources: [ingresses, ingresses/status], verbs: [patch, update]}
                - {apiGroups: [\(Self.group)], resources: [ingressclassparams, targetgroupbindings], verbs: [get, list, watch]}
                - {apiGroups: [\(Self.group)], resources: [targetgroupbindings], verbs: [create, delete, patch, update]}
                - {apiGroups: [\(Self.group)], resources: [targetgroupbindings/status], verbs: [patch, update]}
                # It tracks the targets of groups that several clusters share in ConfigMaps.
                - {apiGroups: [""], resources: [configmaps], verbs: [create, delete, get, update]}
                """,
            namespaceRules: """
                - {apiGroups: [coordination.k8s.io], resources: [leases], verbs: [create]}
                - apiGroups: [coordination.k8s.io]
                  resources: [leases]
                  resourceNames: [aws-load-balancer-controller-leader]
                  verbs: [get, patch, update]
                """)
    }

    private var command: String {
        YAMLLiteral.command([
            "/controller", "--cluster-name=\(input.clusterName)", "--aws-region=\(input.region ?? "")", "--aws-vpc-id=\(input.vpcID ?? "")",
            // Its IAM policy covers only resources with the cluster's uid.
            "--default-tags=\(input.tagList)", "--enable-leader-election", "--enable-shield=false", "--enable-waf=false",
            // Pods have no addresses in the VPC, and the CRDs for gateways aren't installed.
            "--feature-gates=EnableIPTargetType=false,ALBGatewayAPI=false,NLBGatewayAPI=false",
            "--webhook-bind-port=\(Self.ports.webhook)", "--webhook-cert-dir=/etc/webhook",
            "--metrics-bind-addr=127.0.0.1:\(Self.ports.metrics)", "--health-probe-bind-addr=127.0.0.1:\(Self.ports.health)",
        ])
    }

    private var controller: String {
        let name = Self.name
        return """
            apiVersion: networking.k8s.io/v1
            kind: IngressClass
            metadata: {name: alb}
            spec: {controller: ingress.k8s.aws/alb}
            ---
            apiVersion: apps/v1
            kind: DaemonSet
            metadata: {name: \(name), namespace: kube-system}
            spec:
              selector: {matchLabels: {app: \(name)}}
              # API servers reach a ready pod's webhooks only after their kube-proxy has seen it.
              minReadySeconds: 5
              template:
                metadata: {labels: {app: \(name)}}
                spec:
                  priorityClassName: system-cluster-critical
                  serviceAccountName: \(name)
                  hostNetwork: true
                  nodeSelector: {node-role.kubernetes.io/control-plane: ""}
                  tolerations: [{operator: Exists}]
                  containers:
                    - name: controller
                      image: \(Self.image)
                      imagePullPolicy: IfNotPresent
                      command: \(command)
                      resources: {requests: {cpu: 20m, memory: 64Mi}}
                      livenessProbe:
                        httpGet: {host: 127.0.0.1, path: /healthz, port: \(Self.ports.health)}
                        initialDelaySeconds: 30
                        timeoutSeconds: 10
                      readinessProbe:
                        httpGet: {host: 127.0.0.1, path: /readyz, port: \(Self.ports.health)}
                        periodSeconds: 2
                        timeoutSeconds: 5
                      securityContext:
                        allowPrivilegeEscalation: false
                        readOnlyRootFilesystem: true
                        runAsNonRoot: true
                        runAsUser: 65534
                        capabilities: {drop: [ALL]}
                        seccompProfile: {type: RuntimeDefault}
                      volumeMounts: [{name: certificate, mountPath: /etc/webhook, readOnly: true}]
                  volumes: [{name: certificate, secret: {secretName: \(name)}}]

            """
    }

    /// Upstream's webhook for Services is left out. It would take every new Service of type LoadBalancer from the `load-balancer` add-on.
    private var webhooks: String {
        func webhook(_ path: String, on resource: String, of group: String = Self.group, _ version: String = "v1beta1") -> String {
            """
              - name: \(resource).\(Self.group)
                clientConfig: {service: {name: \(Self.name), namespace: kube-system, path: \(path)}}
                rules: [{apiGroups: [\(group)], apiVersions: [\(version)], resources: [\(resource)], operations: [CREATE, UPDATE]}]
                # The Ingresses of other controllers must not depend on this one.
                failurePolicy: \(group == Self.group ? "Fail" : "Ignore")
                sideEffects: None
                admissionReviewVersions: [v1]
            """
        }
        return """
            apiVersion: admissionregistration.k8s.io/v1
            kind: MutatingWebhookConfiguration
            metadata: {name: \(Self.name)}
            webhooks:
            \(webhook("/mutate-elbv2-k8s-aws-v1beta1-targetgroupbinding", on: "targetgroupbindings"))
            ---
            apiVersion: admissionregistration.k8s.io/v1
            kind: ValidatingWebhookConfiguration
            metadata: {name: \(Self.name)}
            webhooks:
            \(webhook("/validate-elbv2-k8s-aws-v1beta1-targetgroupbinding", on: "targetgroupbindings"))
            \(webhook("/validate-elbv2-k8s-aws-v1beta1-ingressclassparams", on: "ingressclassparams"))
            \(webhook("/validate-networking-v1-ingress", on: "ingresses", of: "networking.k8s.io", "v1"))

            """
    }
}
