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

    static func verdict(on field: KopsField, of kind: KopsObject.Kind) -> Verdict {
        guard let row = rows(of: kind).first(where: { $0.fits(field) }) else {
            guard let pasted = PastedCharacter(in: field.path.joined()) else { return unknown }
            return .lost("the key holds \(pasted.title): type a plain character in its place")
        }
        // An empty mapping doesn't count as empty, because kops uses it to enable features.
        let nothing: [JSONValue] = [.null, .string(""), .array([])]
        // Below a row's path an empty string is meaningful: it is a tag, a label, or a flag that overrides its default.
        let isExactMatch = row.places.contains { $0.matchesExactly(of: field.path) }
        return isExactMatch && nothing.contains(field.value) ? empty : row.verdict
    }

    static func rows(of kind: KopsObject.Kind) -> [Row] {
        switch kind {
        case .cluster: common + cluster
        case .group: common + group
        case .sshKey, .other: common
        }
    }

    static let unknown = Verdict.lost("Slipway does not know this field: look up what it does in kops")
    static let scaling = Verdict.lost(
        "Slipway installs no autoscaler: run cluster-autoscaler beside slipway serve, for the pools that have min and max")
    private static let unread = Verdict.lost("the value cannot be used: check what the spec has in its place")
    private static let flags = Verdict.lost("Kubernetes components use Slipway's settings: check whether you depend on this one")
    private static let policies = Verdict.lost(
        "machines have Slipway's IAM roles: list managed policies for them in aws.nodePolicies and aws.controlPlanePolicies")
    private static let own = Verdict.ignored("it only concerns kops")
    private static let empty = Verdict.ignored("it is empty")
    private static let off = Verdict.ignored("it is switched off")

    private static let common: [Row] = [
        Row(
            own,
            [
                "apiVersion", "kind", "metadata.name", "metadata.creationTimestamp", "metadata.generation", "metadata.resourceVersion",
                "metadata.uid", "metadata.annotations",
            ]),
        Row(own, [FieldPattern(keys: ["metadata", "labels", KopsInput.ownerLabel])]),
        Row(empty, when: .object([:]), ["metadata.labels", "spec.kubelet", "spec.containerd", "spec.rollingUpdate", "spec.cloudLabels"]),
        Row(.lost("labels on kops objects are not imported: check whether any of your tools reads this one"), ["metadata.labels"]),
        Row(
            .carried("kubelets refuse anonymous requests"), when: .bool(false),
            ["spec.kubelet.anonymousAuth", "spec.masterKubelet.anonymousAuth"]),
        Row(.carried("kubelets check access with the API server"), when: .bool(true), ["spec.kubelet.authenticationTokenWebhook"]),
        Row(.carried("kubelets check access with the API server"), when: .string("Webhook"), ["spec.kubelet.authorizationMode"]),
        Row(flags, ["spec.kubelet"]),
        Row(
            .lost("custom files, units and packages are not installed: put them in your own image, or use a DaemonSet"),
            ["spec.fileAssets", "spec.hooks", "spec.packages", "spec.additionalUserData", "spec.sysctlParameters", "spec.ntp"]),
        Row(unread, ["spec.cloudLabels"]),
        Row(.lost("pools have no warm instances: give them a count with room to spare"), ["spec.warmPool"]),
        Row(
            .lost("containerd is installed and configured by Slipway: of its settings, only registries can be chosen"),
            ["spec.containerd"]),
        Row(
            .lost("pools[].update has only maxSurge, maxUnavailable and drainTimeout, and the control plane is updated one node at a time"),
            ["spec.rollingUpdate"]),
        Row(
            .changed("Slipway does not manage updates of the operating system: slipway rolling-update with --all takes the newest image"),
            ["spec.updatePolicy"]),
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
                "spec.kubeControllerManager", "spec.kubeScheduler", "spec.kubeProxy", "spec.kubeDNS", "spec.masterKubelet",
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
        Row(.carried("kube-proxy runs on every node"), when: .bool(true), ["spec.kubeProxy.enabled"]),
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
            .changed("snapshots of etcd are taken hourly and stay on the machines: set backups.store and backups.keep"),
            [
                "spec.etcdClusters.*.backups", "spec.etcdClusters.*.manager.backupInterval",
                "spec.etcdClusters.*.manager.backupRetentionDays",
            ]),
        // Features that Slipway lacks.
        Row(.lost("the runtime is containerd, without Docker's settings: check whether you depend on this one"), ["spec.docker"]),
        Row(.lost("the control plane can reach the pods: check whether you depend on its isolation"), ["spec.isolateMasters"]),
        Row(
            .lost("claims are not checked, so every user of the issuer can log in: bind roles only to named users and groups"),
            ["spec.kubeAPIServer.oidcRequiredClaim"]),
        Row(
            .lost("with aws.issuerStore, slipway export trust-policy prints what a role and its pods need: set both up yourself"),
            [
                "spec.iam.serviceAccountExternalPermissions", "spec.iam.useServiceAccountExternalPermissions",
                "spec.serviceAccountIssuerDiscovery", "spec.podIdentityWebhook",
            ]),
        Row(policies, ["spec.additionalPolicies", "spec.iam.legacy"]),
        Row(.lost("only the roles of the control plane and of nodes take policies: check whether you need it"), ["spec.externalPolicies"]),
        Row(scaling, ["spec.clusterAutoscaler", "spec.karpenter"]),
        Row(
            .lost("nothing drains nodes that AWS reclaims: run the handler yourself, on the host's network"),
            ["spec.nodeTerminationHandler"]),
        Row(
            .lost("it needs AWS permissions: install it with credentials in a Secret. Services of type LoadBalancer work without it"),
            ["spec.awsLoadBalancerController", "spec.externalDns"]),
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
        Row(.lost("node ports are not opened to any range: use a Service of type LoadBalancer"), ["spec.nodePortAccess"]),
        Row(.lost("machines and pods have only IPv4: clients must use that"), ["spec.subnets.*.ipv6CIDR"]),
        Row(.lost("custom routes are not created: add them to the new route tables"), ["spec.subnets.*.additionalRoutes"]),
        Row(.lost("machines use no proxy: set mirrors in registries and assets.source"), ["spec.egressProxy", "spec.assets"]),
        Row(.lost("the Service domain is cluster.local: change names that use another one"), ["spec.clusterDNSDomain"]),
        Row(.lost("etcd has no settings: check whether you need them"), ["spec.etcdClusters.*.manager.env"]),
        Row(
            .lost("etcd is on the root volumes, and has no key of its own: aws.volumeKey names one for all volumes"),
            ["spec.etcdClusters.*.etcdMembers.*.kmsKeyId", "spec.etcdClusters.*.etcdMembers.*.kmsKeyID"]),
        Row(
            flags,
            [
                "spec.kubeAPIServer", "spec.kubeControllerManager", "spec.kubeScheduler", "spec.kubeProxy", "spec.masterKubelet",
                "spec.cloudControllerManager", "spec.cloudConfig",
            ]),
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
        Row(.carried("root volumes are encrypted"), when: .bool(true), ["spec.rootVolumeEncryption"]),
        Row(.carried("root volumes are of type gp3"), when: .string("gp3"), ["spec.rootVolumeType"]),
        Row(.carried("the metadata service needs a token"), when: .string("required"), ["spec.instanceMetadata.httpTokens"]),
        Row(
            .carried("only the host's network reaches the metadata service"), when: .int(1),
            ["spec.instanceMetadata.httpPutResponseHopLimit"]),
        Row(
            .changed("root volumes are encrypted, and of type gp3"),
            ["spec.rootVolumeEncryption", "spec.rootVolumeType", "spec.rootVolumeOptimization"]),
        Row(
            .lost("root volumes have gp3's base performance: use claims for data that needs more"),
            ["spec.rootVolumeIops", "spec.rootVolumeThroughput"]),
        Row(.lost("machines have only a root volume: raise aws.volumeSize, or use claims"), ["spec.volumes", "spec.volumeMounts"]),
        Row(.lost("pods cannot reach the metadata service: give them credentials in a Secret"), ["spec.instanceMetadata"]),
        Row(policies, ["spec.iam"]),
        Row(scaling, ["spec.autoscale", "spec.autoscalePriority", "spec.manager"]),
        Row(
            .lost("machines are in Slipway's security groups, and only nodes can have extra ones: see aws.nodeSecurityGroups"),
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
        Row(
            .lost("only pools have labels, taints and spot instances: run what needs them in a pool"),
            ["spec.nodeLabels", "spec.taints", "spec.maxPrice"]),
        Row(
            unread,
            [
                "spec.machineType", "spec.image", "spec.minSize", "spec.maxSize", "spec.rootVolumeSize", "spec.subnets", "spec.zones",
                "spec.associatePublicIp", "spec.rootVolumeEncryptionKey",
            ]),
    ]
}
