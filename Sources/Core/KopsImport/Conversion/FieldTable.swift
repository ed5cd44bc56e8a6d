import Addons
import ClusterModel

/// Verdicts for fields that don't contribute to the spec. The first matching row wins, and a field that matches none is lost.
enum FieldTable {
    struct Row {
        let verdict: Verdict
        /// If set, the row matches only fields at exactly these paths with this value. If nil, it also matches nested fields.
        let value: JSONValue?
        let places: [FieldPattern]

        init(_ verdict: Verdict, when value: JSONValue? = nil, _ places: [FieldPattern]) {
            self.verdict = verdict
            self.value = value
            self.places = places
        }

        func fits(_ field: KopsField) -> Bool {
            guard let value else { return places.contains { $0.covers(field.path) } }
            return value == field.value && places.contains { $0.matchesExactly(of: field.path) }
        }
    }

    static func verdict(on field: KopsField, of kind: KopsObject.Kind, isOnHetzner: Bool = false) -> Verdict {
        let own: [Row] = isOnHetzner ? hetznerRows(of: kind) : []
        guard let row = (own + rows(of: kind)).first(where: { $0.fits(field) }) else {
            guard let pasted = PastedCharacter(in: field.path.joined()) else { return unknown }
            return .lost("the key holds \(pasted.title): type a plain character in its place")
        }
        // An empty mapping doesn't count as empty, because kops uses it to enable features.
        let nothing: [JSONValue] = [.null, .string(""), .array([])]
        // An empty string is meaningful below a row's path, where it is a tag or a label, and as `resolvConf`, where it turns DNS off.
        let isExactMatch = row.places.contains { $0.matchesExactly(of: field.path) } && field.path.last != "resolvConf"
        return isExactMatch && nothing.contains(field.value) ? empty : row.verdict
    }

    /// Returns whether the value sets something for a component or kubelet, for which there is no more specific row.
    static func isSetting(_ value: KopsValue, of kind: KopsObject.Kind) -> Bool {
        value.exists && value.fields.allSatisfy { field in rows(of: kind).first { $0.fits(field) }?.verdict.note == setting.note }
    }

    static func rows(of kind: KopsObject.Kind) -> [Row] {
        switch kind {
        case .cluster: common + components + cluster
        case .group: common + group
        case .sshKey, .other: common
        }
    }

    static let unknown = Verdict.lost("Slipway does not know this field: look up what it does in kops")
    static let scaling = Verdict.lost("pools with min and max scale through the add-on autoscaler: set what you need in its flags")
    private static let unread = Verdict.lost("the value cannot be used: check what the spec has in its place")
    private static let setting = Verdict.lost("the value cannot be used: if you need it, set it in components or in a group's kubelet")
    static let snapshots = Verdict.changed(
        "snapshots of etcd are taken hourly and stay on the machines: set backups.store and backups.keep")
    private static let same = Verdict.carried("Slipway sets the same value")
    private static let policies = Verdict.lost(
        "machines have Slipway's IAM roles: list managed policies for them in aws.nodePolicies and aws.controlPlanePolicies")
    private static let own = Verdict.ignored("it only concerns kops")
    static let empty = Verdict.ignored("it is empty")
    static let off = Verdict.ignored("it is switched off")

    /// Returns the paths of a section's fields, whose names are separated by spaces.
    static func below(_ section: String, _ names: String) -> [FieldPattern] {
        names.split(separator: " ").map { FieldPattern(stringLiteral: "\(section).\($0)") }
    }

    private static let kubelets: [FieldPattern] = ["spec.kubelet", "spec.masterKubelet"]

    private static func kubelet(_ names: String) -> [FieldPattern] { below("spec.kubelet", names) + below("spec.masterKubelet", names) }

    private static let common: [Row] = [
        Row(
            own,
            [
                "apiVersion", "kind", "metadata.name", "metadata.creationTimestamp", "metadata.generation", "metadata.resourceVersion",
                "metadata.uid", "metadata.annotations",
            ]),
        Row(own, [FieldPattern(keys: ["metadata", "labels", KopsInput.ownerLabel])]),
        Row(empty, when: .object([:]), ["metadata.labels", "spec.containerd", "spec.rollingUpdate", "spec.cloudLabels"] + kubelets),
        Row(.lost("labels on kops objects are not imported: check whether any of your tools reads this one"), ["metadata.labels"]),
        Row(.carried("kubelets refuse anonymous requests"), when: .bool(false), kubelet("anonymousAuth")),
        Row(.carried("kubelets check access with the API server"), when: .bool(true), kubelet("authenticationTokenWebhook")),
        Row(.carried("kubelets check access with the API server"), when: .string("Webhook"), kubelet("authorizationMode")),
        Row(same, when: .bool(true), kubelet("rotateCertificates registerNode enableDebuggingHandlers")),
        Row(same, when: .int(0), kubelet("readOnlyPort")),
        Row(same, when: .string("cluster.local"), kubelet("clusterDomain")),
        Row(same, when: .string("pods"), kubelet("enforceNodeAllocatable")),
        Row(.changed("kubelet uses the cgroup driver of the machine's containerd"), kubelet("cgroupDriver")),
        Row(.changed("pods use the add-on dns, in the new Service range"), kubelet("clusterDNS")),
        Row(.lost("set it in the pool's labels or taints"), kubelet("nodeLabels taints")),
        Row(
            .lost("it depends on the files and cgroups of kops' machines: if the new ones have them, set it in a group's kubelet"),
            kubelet("resolvConf enforceNodeAllocatable kubeReservedCgroup systemReservedCgroup kubeletCgroups systemCgroups")),
        Row(setting, kubelets),
        Row(
            .lost("it is not imported: if the machines need it, use a group's files and setupScript"),
            ["spec.fileAssets", "spec.hooks", "spec.packages", "spec.additionalUserData", "spec.sysctlParameters", "spec.ntp"]),
        Row(unread, ["spec.cloudLabels"]),
        Row(.lost("pools have no warm instances: give them a count with room to spare"), ["spec.warmPool"]),
        Row(
            .lost("containerd is installed and configured by Slipway: only registries and components.containerd.version can be chosen"),
            ["spec.containerd"]),
        Row(
            .lost("pools[].update has no such setting, and the control plane is updated one node at a time"),
            ["spec.rollingUpdate"]),
        Row(
            .changed("Slipway updates the operating system only when asked: run slipway patch cluster regularly"),
            ["spec.updatePolicy"]),
    ]

    private static let componentSections = ["kubeAPIServer", "kubeControllerManager", "kubeScheduler", "kubeProxy"].map { "spec.\($0)" }

    /// Settings of components that don't become flags.
    private static let components: [Row] = [
        Row(same, when: .bool(false), ["spec.kubeAPIServer.anonymousAuth"]),
        Row(same, when: .int(0), ["spec.kubeAPIServer.insecurePort"]),
        Row(same, when: .string("Node,RBAC"), ["spec.kubeAPIServer.authorizationMode"]),
        Row(same, when: .string("0.0.0.0"), ["spec.kubeAPIServer.bindAddress"]),
        Row(same, when: .string("etcd3"), ["spec.kubeAPIServer.storageBackend"]),
        Row(same, when: .string("iptables"), ["spec.kubeProxy.proxyMode"]),
        Row(
            same, when: .bool(true),
            below("spec.kubeAPIServer", "allowPrivileged disableBasicAuth") + [
                "spec.kubeControllerManager.useServiceAccountCredentials", "spec.kubeControllerManager.leaderElection.leaderElect",
                "spec.kubeScheduler.leaderElection.leaderElect",
            ]),
        // kops leaves these flags out for 0, which would otherwise mean "no limit".
        Row(empty, when: .int(0), below("spec.kubeAPIServer", "maxRequestsInflight maxMutatingRequestsInflight deleteCollectionWorkers")),
        Row(.carried("kube-proxy runs on every node"), when: .bool(true), ["spec.kubeProxy.enabled"]),
        Row(
            .changed("kube-proxy runs on every node. For a network that replaces it, follow docs/guides/networking.md before create"),
            when: .bool(false), ["spec.kubeProxy.enabled"]),
        Row(.changed("the API server can only write its audit log to /var/log/kubernetes/audit.log"), ["spec.kubeAPIServer.auditLogPath"]),
        Row(
            .changed("the components are systemd services, with a share of the machine reserved for them and no limits"),
            componentSections.flatMap { below($0, "cpuRequest cpuLimit memoryRequest memoryLimit") }),
        Row(.lost("the components are programs from assets.source, not images"), componentSections.flatMap { below($0, "image") }),
        Row(
            .lost("the new cluster has its own issuer: see aws.issuerStore"),
            below("spec.kubeAPIServer", "serviceAccountJWKSURI additionalServiceAccountIssuers")),
    ]

    private static let cluster: [Row] = [
        Row(
            own,
            [
                "spec.channel", "spec.configBase", "spec.keyStore", "spec.secretStore", "spec.tagSubnets", "spec.DisableSubnetTags",
                "spec.target.terraform.providerExtraConfig", "spec.target.terraform.filesProviderExtraConfig", "spec.etcdClusters.*.name",
                "spec.etcdClusters.*.etcdMembers.*.name", "spec.etcdClusters.*.manager.logLevel",
            ]),
        Row(
            .lost("Docker's registries are not imported: list them in registries"),
            ["spec.docker.registryMirrors", "spec.docker.insecureRegistry", "spec.docker.insecureRegistries"]),
        Row(
            .ignored("it only applies to older kops releases"),
            [
                "spec.docker.version", "spec.docker.skipInstall", "spec.topology.masters", "spec.topology.nodes",
                "spec.etcdClusters.*.provider", "spec.etcdClusters.*.enableEtcdTLS", "spec.etcdClusters.*.enableTLSAuth",
                "spec.gossipConfig.protocol", "spec.gossipConfig.listen", "spec.gossipConfig.secret",
                "spec.gossipConfig.secondary.protocol", "spec.gossipConfig.secondary.listen", "spec.gossipConfig.secondary.secret",
                "spec.dnsControllerGossipConfig.protocol", "spec.dnsControllerGossipConfig.listen", "spec.dnsControllerGossipConfig.secret",
                "spec.dnsControllerGossipConfig.seed", "spec.dnsControllerGossipConfig.secondary.protocol",
                "spec.dnsControllerGossipConfig.secondary.listen", "spec.dnsControllerGossipConfig.secondary.secret",
                "spec.dnsControllerGossipConfig.secondary.seed",
            ]),
        Row(
            empty, when: .object([:]),
            [
                "spec.iam", "spec.api", "spec.api.loadBalancer", "spec.authorization", "spec.networking", "spec.topology",
                "spec.topology.dns", "spec.topology.bastion", "spec.cloudConfig", "spec.cloudControllerManager", "spec.kubeAPIServer",
                "spec.kubeControllerManager", "spec.kubeScheduler", "spec.kubeProxy", "spec.kubeDNS",
                "spec.externalPolicies", "spec.docker", "spec.target", "spec.target.terraform", "spec.configStore", "spec.gossipConfig",
                "spec.gossipConfig.secondary", "spec.dnsControllerGossipConfig", "spec.dnsControllerGossipConfig.secondary",
            ]),
        Row(
            off, when: .bool(false),
            [
                "spec.iam.legacy", "spec.iam.allowContainerRegistry", "spec.iam.useServiceAccountExternalPermissions",
                "spec.encryptionConfig", "spec.certManager.enabled", "spec.isolateMasters",
                "spec.clusterAutoscaler.enabled", "spec.karpenter.enabled", "spec.nodeTerminationHandler.enabled",
                "spec.awsLoadBalancerController.enabled", "spec.podIdentityWebhook.enabled", "spec.nodeProblemDetector.enabled",
                "spec.kubeDNS.nodeLocalDNS.enabled",
            ]),
        // Behavior that Slipway has by default.
        Row(.carried("cloud.provider"), when: .string("aws"), ["spec.cloudProvider", "spec.cloudControllerManager.cloudProvider"]),
        Row(.carried("cloud.provider"), when: .object([:]), ["spec.cloudProvider.aws"]),
        Row(.carried("the API authorizes by RBAC"), when: .object([:]), ["spec.authorization.rbac"]),
        Row(.carried("the runtime is containerd"), when: .string("containerd"), ["spec.containerRuntime"]),
        Row(.carried("the API is behind a network load balancer"), when: .string("Network"), ["spec.api.loadBalancer.class"]),
        Row(.carried("the Service domain is cluster.local"), when: .string("cluster.local"), ["spec.clusterDNSDomain"]),
        Row(.carried("the add-on dns, which create installs"), when: .string("CoreDNS"), ["spec.kubeDNS.provider"]),
        Row(.carried("the add-on metrics, which create installs"), when: .bool(true), ["spec.metricsServer.enabled"]),
        Row(.carried("the add-on snapshots, which create installs"), when: .bool(true), ["spec.snapshotController.enabled"]),
        Row(.carried("the add-on storage, which create installs"), when: .bool(true), ["spec.cloudConfig.awsEBSCSIDriver.enabled"]),
        // Behavior that differs in Slipway.
        Row(.changed("Secrets are encrypted in etcd with the new cluster's key, not yours"), when: .bool(true), ["spec.encryptionConfig"]),
        Row(
            .changed("create installs this add-on anyway: to do without it, list the others in addons"), when: .bool(false),
            ["spec.metricsServer.enabled", "spec.snapshotController.enabled"]),
        Row(.changed("the API has no internal DNS name: clients in the VPC use a load balancer's name"), ["spec.masterInternalName"]),
        Row(
            .changed("the API is behind a network load balancer, and machines use an internal one"),
            [
                "spec.api.dns", "spec.api.loadBalancer.class", "spec.api.loadBalancer.useForInternalApi",
                "spec.api.loadBalancer.crossZoneLoadBalancing", "spec.api.loadBalancer.idleTimeoutSeconds",
                "spec.api.loadBalancer.subnets.*.name",
            ]),
        Row(
            .changed("the API has its load balancer's name, and no DNS record until you set aws.dnsName"),
            ["spec.dnsZone", "spec.topology.dns.type"]),
        Row(.changed("the runtime is containerd: pods cannot use Docker's socket"), ["spec.containerRuntime"]),
        Row(
            .changed("one etcd, of the release that fits Kubernetes, runs on the control plane's encrypted root volumes"),
            [
                "spec.etcdClusters.*.version", "spec.etcdClusters.*.image", "spec.etcdClusters.*.cpuRequest",
                "spec.etcdClusters.*.memoryRequest", "spec.etcdClusters.*.manager.image",
                "spec.etcdClusters.*.etcdMembers.*.encryptedVolume", "spec.etcdClusters.*.etcdMembers.*.volumeSize",
                "spec.etcdClusters.*.etcdMembers.*.volumeType", "spec.etcdClusters.*.etcdMembers.*.volumeIops",
                "spec.etcdClusters.*.etcdMembers.*.volumeIOPS", "spec.etcdClusters.*.etcdMembers.*.volumeThroughput",
            ]),
        Row(
            snapshots,
            [
                "spec.etcdClusters.*.backups", "spec.etcdClusters.*.manager.backupInterval",
                "spec.etcdClusters.*.manager.backupRetentionDays",
            ]),
        Row(
            .changed("slipway-spot-notice drains spot machines that AWS reclaims. Nothing drains a node before scheduled maintenance"),
            when: .bool(true), ["spec.nodeTerminationHandler.enabled"]),
        Row(
            .carried("slipway-spot-notice, on each spot machine"), when: .bool(true),
            below("spec.nodeTerminationHandler", "enableSpotInterruptionDraining excludeFromLoadBalancers")),
        Row(
            off, when: .bool(false),
            below(
                "spec.nodeTerminationHandler",
                "enableScheduledEventDraining enableRebalanceMonitoring enableRebalanceDraining enableOutOfServiceTaint prometheusEnable")),
        Row(
            .ignored("it configures the handler, which slipway-spot-notice replaces"),
            below(
                "spec.nodeTerminationHandler",
                "enableSQSTerminationDraining deleteSQSMsgIfNodeNotFound managedASGTag cpuRequest memoryRequest memoryLimit version")),
        Row(
            .changed("Slipway's add-ons use the control plane's role, from the host's network"), when: .bool(true),
            ["spec.iam.useServiceAccountExternalPermissions"]),
        Row(
            .changed("kube-proxy runs on every node, and serves Services and node ports"), when: .bool(true),
            ["spec.networking.cilium.enableNodePort"]),
        Row(
            .ignored("it configures Cilium's own pods, which are not installed"),
            below(
                "spec.networking.cilium",
                "version registry cpuRequest memoryRequest debug agentPodAnnotations operatorPodAnnotations etcdManaged")),
        // Features that Slipway lacks.
        Row(.lost("the runtime is containerd, without Docker's settings: check whether you depend on this one"), ["spec.docker"]),
        Row(.lost("the control plane can reach the pods: check whether you depend on its isolation"), ["spec.isolateMasters"]),
        Row(
            .lost("with aws.issuerStore, slipway export trust-policy prints what a role and its pods need: set both up yourself"),
            [
                "spec.iam.serviceAccountExternalPermissions", "spec.serviceAccountIssuerDiscovery", "spec.podIdentityWebhook",
            ]),
        Row(policies, ["spec.additionalPolicies", "spec.iam.legacy"]),
        Row(.lost("only the roles of the control plane and of nodes take policies: check whether you need it"), ["spec.externalPolicies"]),
        Row(scaling, ["spec.clusterAutoscaler", "spec.karpenter"]),
        Row(
            .lost("slipway-spot-notice only drains on a spot interruption: for more, run the handler yourself, on the host's network"),
            ["spec.nodeTerminationHandler"]),
        Row(
            .lost("add it to manifests, with a role through aws.issuerStore"),
            ["spec.externalDns"]),
        Row(.lost("the add-on load-balancer-controller has no settings: check whether you need it"), ["spec.awsLoadBalancerController"]),
        Row(.lost("it is not installed: add its objects to manifests"), ["spec.nodeProblemDetector", "spec.kubeDNS.nodeLocalDNS"]),
        Row(.lost("a kops channel cannot be applied: add the files that it lists to manifests"), ["spec.addons"]),
        Row(
            .lost("add-ons and built-in manifests have no settings: to customize one, add your own copy to manifests"),
            ["spec.metricsServer", "spec.snapshotController", "spec.certManager", "spec.kubeDNS", "spec.cloudConfig.awsEBSCSIDriver"]),
        Row(
            .lost("the network's settings are not imported: to customize it, add your own copy of it to manifests"),
            [
                "spec.networking.calico", "spec.networking.canal", "spec.networking.flannel", "spec.networking.cilium",
                "spec.networking.amazonvpc", "spec.networking.kuberouter", "spec.networking.weave", "spec.networking.kindnet",
                "spec.networking.kopeio",
            ]),
        Row(
            .lost("the API's load balancer has no custom certificate, log, fixed addresses or security groups: use access.api"),
            [
                "spec.api.loadBalancer.sslCertificate", "spec.api.loadBalancer.sslPolicy", "spec.api.loadBalancer.accessLog",
                "spec.api.loadBalancer.additionalSecurityGroups", "spec.api.loadBalancer.securityGroupOverride",
                "spec.api.loadBalancer.subnets",
            ]),
        Row(.lost("the API's certificate can have one custom name: aws.dnsName"), ["spec.additionalSans"]),
        Row(.lost("the bastion has no load balancer and no name: slipway ssh finds it"), ["spec.topology.bastion"]),
        Row(.lost("the API always authorizes by RBAC: write roles for what your pods do"), ["spec.authorization.alwaysAllow"]),
        Row(.lost("users log in with certificates or OIDC: list them in access.people, or set access.oidc"), ["spec.authentication"]),
        Row(.lost("EC2 key pairs are not used: add the public key to access.sshPublicKeys"), ["spec.sshKeyName"]),
        Row(
            .lost("node ports are not opened: use a Service of type LoadBalancer, or a group in aws.nodeSecurityGroups"),
            ["spec.nodePortAccess"]),
        Row(.lost("machines and pods have only IPv4: clients must use that"), ["spec.subnets.*.ipv6CIDR"]),
        Row(.lost("custom routes are not created: add them to the new route tables"), ["spec.subnets.*.additionalRoutes"]),
        Row(.lost("set proxy.http and proxy.noProxy"), ["spec.egressProxy"]),
        Row(.lost("set mirrors in registries and assets.source"), ["spec.assets"]),
        Row(.lost("the Service domain is cluster.local: change names that use another one"), ["spec.clusterDNSDomain"]),
        Row(.lost("there is no etcd-manager: for etcd itself, set components.etcd.flags"), ["spec.etcdClusters.*.manager.env"]),
        Row(
            .lost("etcd is on the root volumes, and has no key of its own: aws.volumeKey names one for all volumes"),
            ["spec.etcdClusters.*.etcdMembers.*.kmsKeyId", "spec.etcdClusters.*.etcdMembers.*.kmsKeyID"]),
        Row(
            .lost("the add-on load-balancer has no settings: check whether you depend on this one"),
            ["spec.cloudControllerManager", "spec.cloudConfig"]),
        Row(setting, componentSections.map { FieldPattern(stringLiteral: $0) }),
        Row(
            unread,
            [
                "spec.kubernetesVersion", "spec.kubernetesApiAccess", "spec.sshAccess", "spec.masterPublicName", "spec.networkID",
                "spec.networkCIDR", "spec.additionalNetworkCIDRs", "spec.nonMasqueradeCIDR", "spec.podCIDR", "spec.serviceClusterIPRange",
                "spec.api.loadBalancer.type", "spec.subnets.*.cidr", "spec.subnets.*.id", "spec.subnets.*.egress", "spec.subnets.*.zone",
                "spec.iam.permissionsBoundary", "spec.iam.allowContainerRegistry",
            ]),
    ]

    private static let group: [Row] = [
        Row(own, ["spec.compressUserData"]),
        Row(own, when: .string("CloudGroup"), ["spec.manager"]),
        Row(empty, when: .object([:]), ["spec.nodeLabels", "spec.instanceMetadata"]),
        Row(off, when: .bool(false), ["spec.autoscale", "spec.detailedInstanceMonitoring", "spec.instanceProtection"]),
        Row(off, when: .string("0"), ["spec.maxInstanceLifetime"]),
        Row(.carried("root volumes are encrypted"), when: .bool(true), ["spec.rootVolumeEncryption"]),
        Row(.carried("root volumes are of type gp3"), when: .string("gp3"), ["spec.rootVolumeType"]),
        Row(.carried("the metadata service needs a token"), when: .string("required"), ["spec.instanceMetadata.httpTokens"]),
        Row(
            .carried("only the host's network reaches the metadata service"), when: .int(1),
            ["spec.instanceMetadata.httpPutResponseHopLimit"]),
        Row(
            .changed("root volumes are encrypted, and of type gp3"),
            ["spec.rootVolumeEncryption", "spec.rootVolumeType", "spec.rootVolumeOptimization"]),
        Row(.lost("machines have only a root volume: raise volumeSize, or use claims"), ["spec.volumes", "spec.volumeMounts"]),
        Row(
            .lost("pods cannot reach the metadata service: give them roles of their own through aws.issuerStore"), ["spec.instanceMetadata"]
        ),
        Row(policies, ["spec.iam"]),
        Row(scaling, ["spec.autoscale", "spec.autoscalePriority", "spec.manager"]),
        Row(
            .lost("machines are in Slipway's security groups: add others in aws.nodeSecurityGroups or aws.controlPlaneSecurityGroups"),
            ["spec.additionalSecurityGroups", "spec.securityGroupOverride"]),
        Row(
            .lost("machines are not registered with external load balancers: use a Service of type LoadBalancer"),
            ["spec.externalLoadBalancers"]),
        Row(
            .lost("a pool is all spot, with types tried in their order, or all on demand, of one type: split it into several pools"),
            ["spec.mixedInstancesPolicy"]),
        Row(
            .lost("there is no Auto Scaling group, and instances have AWS's defaults: check whether you need this"),
            [
                "spec.suspendProcesses", "spec.instanceProtection", "spec.maxInstanceLifetime", "spec.capacityRebalance", "spec.cpuCredits",
                "spec.detailedInstanceMonitoring", "spec.tenancy", "spec.spotDurationInMinutes", "spec.instanceInterruptionBehavior",
            ]),
        Row(.lost("only pools have labels and spot instances: run what needs them in a pool"), ["spec.nodeLabels", "spec.maxPrice"]),
        Row(.lost("add-ons might not tolerate it: if they do, list it in controlPlane.taints, beside the default"), ["spec.taints"]),
        Row(
            unread,
            [
                "spec.machineType", "spec.image", "spec.minSize", "spec.maxSize", "spec.rootVolumeSize", "spec.subnets", "spec.zones",
                "spec.associatePublicIp", "spec.rootVolumeEncryptionKey", "spec.rootVolumeIops", "spec.rootVolumeThroughput",
            ]),
    ]
}
