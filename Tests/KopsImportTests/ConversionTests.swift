import ClusterModel
import KopsImport
import TestSupport
import TestTiers
import Testing

@Suite(.tier(.sampled)) struct ConversionTests {
    @Test func plainClusterLosesNothing() throws {
        let new = try Sample().imported()
        #expect(new.report.lost.isEmpty)
        #expect(new.cluster.name == "old-example-com")
        #expect(new.aws.region == "us-east-1")
        var controlPlane = ControlPlaneSpec(count: 1, zones: ["us-east-1a"], instanceType: "t3.medium")
        var pool = PoolSpec(name: "nodes", zones: ["us-east-1a"], count: 3, instanceType: "m5.large")
        (controlPlane.volumeSize, pool.volumeSize) = (64, 128)
        #expect(new.spec.controlPlane == controlPlane && new.spec.pools == [pool])
    }

    @Test(arguments: [("prod", "prod-new"), ("123.Example.com", "cluster-123-example-com")])
    func nameBecomesALabelThatDiffersFromTheOldName(_ old: String, _ wanted: String) throws {
        #expect(try Sample(name: old).imported().cluster.name == wanted)
    }

    @Test func explicitNameIsValidated() throws {
        #expect(try Sample().imported(name: "demo").cluster.name == "demo")
        let wrong = refusal { try Sample().imported(name: "De_mo") }
        #expect(wrong?.code == .usage)
        let same = refusal { try Sample(name: "prod").imported(name: "prod") }
        #expect(same?.code == .refused)
    }

    @Test func poolNamesAreShortenedAndUnique() throws {
        let more = ["nodes.us-east-1a", "nodes.us-east-1b", "bastion"].map { Sample.group($0, "role: Node") }
        let new = try Sample(more: more).imported(name: String(repeating: "a", count: 40))
        #expect(new.spec.pools.map(\.name) == ["nodes", "nodes-us-east", "nodes-us-ea-2", "bastion-2"])
        #expect(new.list("metadata.name", of: "InstanceGroup/bastion") == .changed)
    }

    @Test(arguments: [
        ("v1.34.2", "1.34.2"), ("1.20.2", "1.33.13"), ("1.32.4", "1.33.13"), ("1.37.1", "1.37.1"), ("1.99.0", "1.37.3"),
        ("1.35.0-rc.1", "1.35.6"),
    ])
    func nearestSupportedReleaseIsChosen(_ old: String, _ wanted: String) throws {
        let new = try Sample(cluster: "kubernetesVersion: \(old)").imported()
        let outcome: ImportReport.Outcome = old.hasSuffix(wanted) ? .carried : .changed
        #expect(new.spec.kubernetesVersion == KubernetesVersion(wanted))
        #expect(new.list("spec.kubernetesVersion") == outcome)
    }

    // MARK: Access

    @Test func apiDNSNameStaysWithTheOldCluster() throws {
        let new = try Sample(cluster: "masterPublicName: api.old.example.com, api: {loadBalancer: {type: Internal}}").imported()
        #expect(new.aws.dnsName == nil)
        #expect(new.list("spec.masterPublicName") == .changed)
        #expect(new.aws.apiExposure == .internal)
    }

    @Test func onlyIPv4RangesAreImported() throws {
        let new = try Sample(cluster: "kubernetesApiAccess: [0.0.0.0/0, '::/0', pl-1234], sshAccess: [pl-1234]").imported()
        #expect(new.spec.access.api == [IPv4CIDR.everywhere])
        #expect(new.spec.access.ssh == [new.aws.vpcCIDR])
        #expect(new.list("spec.kubernetesApiAccess[0]") == .carried)
        #expect(new.list("spec.kubernetesApiAccess[1]") == .changed)
        #expect(new.list("spec.kubernetesApiAccess[2]") == .lost)
        #expect(new.notes("--open-to-world"))
    }

    @Test func prefixListsDoNotWidenAccess() throws {
        let new = try Sample(cluster: "kubernetesApiAccess: [pl-0000aaaa, 10.1.0.0/16, pl-0000aaaa], sshAccess: [pl-0000bbbb]").imported()
        #expect(new.aws.apiPrefixLists == ["pl-0000aaaa"])
        #expect(new.aws.sshPrefixLists == ["pl-0000bbbb"])
        #expect(new.spec.access.api.count == 1)
        #expect(new.spec.access.ssh.isEmpty)
        #expect(new.report.lost.isEmpty)
    }

    @Test func rangesOverTheSecurityGroupLimitAreLost() throws {
        let ranges = (0..<50).map { "10.9.\($0).0/24" }.joined(separator: ", ")
        #expect(try Sample(cluster: "kubernetesApiAccess: [\(ranges)]").imported().report.lost.count == 3)
    }

    @Test func sshKeysAreImportedUnlessDamaged() throws {
        let keys: [(String, String)] = [("good", Sample.key), ("old", "ssh-rsa AAAA")]
        let more: [String] = keys.map { name, key in
            "{apiVersion: kops.k8s.io/v1alpha2, kind: SSHCredential, metadata: {name: \(name)}, spec: {publicKey: \"\(key)\\n\"}}"
        }
        let new = try Sample(more: more).imported()
        #expect(new.spec.access.sshPublicKeys == [Sample.key])
        #expect(new.list("spec.publicKey", of: "SSHCredential/old") == .lost)
    }

    @Test func oidcKeepsItsUsernameClaim() throws {
        let flags = "oidcIssuerURL: 'https://id.example.com', oidcClientID: k8s, oidcGroupsPrefix: sso, oidcRequiredClaim: [a=b, c=d]"
        let new = try Sample(cluster: "kubeAPIServer: {\(flags)}").imported()
        #expect(new.spec.access.oidc == OIDCSpec(issuer: "https://id.example.com", clientID: "k8s", usernameClaim: "sub"))
        #expect(new.list("spec.kubeAPIServer.oidcGroupsPrefix") == .changed)
        #expect(new.spec.components?.apiServer?.flags == ["oidc-required-claim": "a=b"])
        #expect(new.list("spec.kubeAPIServer.oidcRequiredClaim[1]") == .lost)
    }

    // MARK: The VPC

    @Test func newVPCDoesNotOverlapTheOldOne() throws {
        let new = try Sample().imported()
        #expect(new.aws.vpcID == nil)
        #expect(new.aws.vpcCIDR == IPv4CIDR("172.21.0.0/16"))
        #expect(new.notes("--vpc"))
    }

    @Test func sharedVPCUsesItsLargestFreeRange() throws {
        let new = try Sample().imported(vpc: "vpc-0000aaaa")
        #expect(new.aws.vpcID == "vpc-0000aaaa")
        #expect(new.aws.vpcCIDR == IPv4CIDR("172.20.128.0/17"))
        #expect(new.notes("from owned to shared"))
        let malformed = refusal { try Sample().imported(vpc: "0000aaaa") }
        #expect(malformed?.code == .usage)
        let other = refusal { try Sample(cluster: "networkID: vpc-0000bbbb").imported(vpc: "vpc-0000aaaa") }
        #expect(other?.code == .usage)
    }

    @Test func fullVPCIsReportedAsLost() throws {
        let new = try Sample(cluster: "networkID: vpc-0000aaaa, networkCIDR: 172.20.32.0/19").imported()
        #expect(new.aws.vpcID == nil)
        #expect(new.list("spec.networkID") == .lost)
    }

    @Test func subnetsWithIDsAreSharedAndKeepTheirEgress() throws {
        let subnets = Sample.privateSubnets("id: subnet-0000aaaa, egress: nat-1", "id: subnet-0000bbbb")
        let bastion = Sample.group("bastions", "role: Bastion, machineType: t3.nano, subnets: [u]")
        let new = try Sample(cluster: "networkID: vpc-0000aaaa, \(subnets)", more: [bastion]).imported()
        #expect(new.aws.isPrivate)
        #expect(new.aws.subnets == ["us-east-1a": "subnet-0000aaaa"])
        #expect(new.aws.publicSubnets == ["us-east-1a": "subnet-0000bbbb"])
        #expect(new.aws.vpcCIDR == IPv4CIDR("172.20.0.0/16"))
        #expect(new.aws.bastionType == "t3.nano")
        #expect(new.notes("kubernetes.io/cluster/old-example-com=shared"))
        #expect(new.report.lost.isEmpty)
    }

    @Test func podRangeAvoidsTheOldOneInSharedSubnets() throws {
        let shared = "networkID: vpc-0000aaaa, " + Sample.privateSubnets("id: subnet-0000aaaa", "id: subnet-0000bbbb")
        let small = try Sample(cluster: "\(shared), podCIDR: 10.244.0.0/16").imported()
        #expect(small.spec.network.podCIDR == IPv4CIDR("100.96.0.0/11"))
        let large = try Sample(cluster: shared, nodes: "minSize: 300").imported()
        #expect(large.spec.network.podCIDR == IPv4CIDR("10.224.0.0/11"))
    }

    @Test func privateAPIStaysInternal() throws {
        let hidden = try Sample(cluster: "api: {dns: {}}, \(Sample.privateSubnets())").imported()
        #expect(hidden.aws.apiExposure == .internal)
        let reachable = try Sample(cluster: "api: {dns: {}}").imported()
        #expect(reachable.aws.apiExposure == .internetFacing)
    }

    @Test func subnetsAreNotSharedIfKopsOwnsOne() throws {
        let subnets = Sample.privateSubnets("id: subnet-0000aaaa, egress: nat-1")
        let new = try Sample(cluster: "networkID: vpc-0000aaaa, \(subnets)").imported()
        #expect(new.aws.subnets == nil)
        #expect(new.list("spec.subnets[0].id") == .lost)
        #expect(new.list("spec.subnets[0].egress") == .lost)
    }

    @Test func mixedTopologyBecomesPrivate() throws {
        let new = try Sample(cluster: Sample.privateSubnets(), nodes: "subnets: [u]").imported()
        #expect(new.aws.isPrivate)
        #expect(new.list(nodeRoles: "spec.subnets[0]") == .lost)
    }

    @Test func podAndServiceRangesAvoidTheVPCAndAreLargeEnough() throws {
        let new = try Sample(cluster: "additionalNetworkCIDRs: [10.0.0.0/8], nonMasqueradeCIDR: 100.64.0.0/10").imported()
        #expect(new.spec.network.podCIDR == IPv4CIDR("100.96.0.0/11"))
        #expect(new.spec.network.serviceCIDR == IPv4CIDR("100.64.0.0/16"))
        #expect(new.list("spec.nonMasqueradeCIDR") == .changed)
        #expect(try Sample(nodes: "minSize: 300").imported().spec.network.podCIDR.prefix == 11)
    }

    private static let networks: [(String, ImportReport.Outcome, String)] = [
        ("cni", .changed, ""), ("calico", .carried, "none calico"), ("flannel", .carried, "none flannel"), ("kubenet", .changed, ""),
        ("kopeio", .changed, ""), ("kindnet", .changed, ""), ("weave", .changed, ""), ("cilium", .changed, ""), ("amazonvpc", .lost, ""),
    ]

    @Test func eachNetworkPluginIsMapped() throws {
        for (key, outcome, wanted) in Self.networks {
            let new = try Sample(cluster: "networking: {\(key): {}}").imported()
            #expect(!new.notes("until you install a pod network"), "\(key)")
            var words: [String] = new.spec.network.connectsPods ? [] : ["none"]
            for manifest in new.spec.manifests ?? [] { words.append(manifest.name) }
            #expect(words.joined(separator: " ") == wanted, "\(key)")
            #expect(new.list("spec.networking.\(key)") == outcome, "\(key)")
        }
    }

    @Test func networkWithSettingsIsListedItself() throws {
        let new = try Sample(cluster: "networking: {cilium: {enableNodePort: true, version: v1.16.0, enableEncryption: true}}").imported()
        #expect(new.spec.network.connectsPods)
        #expect(new.note("spec.networking.cilium").contains("no CiliumNetworkPolicy"))
        #expect(new.report.lost.map(\.field) == ["spec.networking.cilium.enableEncryption"])
        #expect(try Sample(cluster: "networking: {amazonvpc: {imageName: a}}").imported().list("spec.networking.amazonvpc") == .lost)
    }

    @Test func ownNetworkIsKeptIfTheInputHasIt() throws {
        let pod = "{spec: {containers: [{name: a, image: a}], volumes: [{name: a, hostPath: {path: /etc/cni/net.d}}]}}"
        let network = "{apiVersion: apps/v1, kind: DaemonSet, metadata: {name: net, namespace: kube-system}, spec: {template: \(pod)}}"
        let new = try Sample(cluster: "networking: {cni: {}}", more: [network]).imported()
        #expect(!new.spec.network.connectsPods && new.list("spec.networking.cni") == .carried)
        #expect(new.spec.network.kubeProxy == nil)

        let off = "kubeProxy: {enabled: false, conntrackMaxPerCore: 1024}"
        let replacing = try Sample(cluster: "networking: {cni: {}}, \(off)", more: [network]).imported()
        #expect(replacing.spec.network.kubeProxy == false && replacing.list("spec.kubeProxy.conntrackMaxPerCore") == .lost)
        let cilium = try Sample(cluster: "networking: {cilium: {}}, \(off)").imported()
        #expect(cilium.spec.network.runsKubeProxy && cilium.note("spec.networking.cilium").contains("networking.md#cilium"))
    }

    @Test func existingSubnetWithoutAZoneGetsTheOneInItsName() throws {
        let machines = "{name: a, zone: us-east-1a, type: Private, cidr: 172.20.32.0/19, id: subnet-0000aaaa}"
        let utility = "{name: utility-us-east-1a, type: Utility, cidr: 172.20.0.0/22, id: subnet-0000bbbb}"
        let new = try Sample(cluster: "networkID: vpc-0000aaaa, subnets: [\(machines), \(utility)]").imported()
        #expect(new.aws.publicSubnets == ["us-east-1a": "subnet-0000bbbb"])
        #expect(new.list("spec.subnets[1].zone") == .changed)
    }

    // MARK: Machines

    @Test func chosenValuesAreListedAsChanged() throws {
        let new = try Sample(cluster: "kubernetesVersion: null, sshAccess: []", more: [Sample.group("auto", "role: Node")]).imported()
        let ofGroup = ["machineType": "t3.medium", "minSize": "2 machines", "rootVolumeSize": "128", "image": "Debian", "subnets": "zones"]
        let ofCluster = [
            "kubernetesVersion": "newest", "sshAccess": "172.21.0.0/16", "nonMasqueradeCIDR": "10.244.0.0/16", "networking": "own network",
            "etcdClusters": "count is 1", "api.loadBalancer.type": "internetFacing",
        ]
        for (object, choices) in ["InstanceGroup/auto": ofGroup, "Cluster/old.example.com": ofCluster] {
            for (key, value) in choices {
                #expect(new.list("spec.\(key)", of: object) == .changed && new.note("spec.\(key)", of: object).contains(value), "\(key)")
            }
        }
    }

    @Test func releaseWithoutFixesIsNamed() throws {
        let warning = "1.33 has had no fixes since 2026-06-28: set kubernetesVersion to 1.34"
        #expect(try Sample(cluster: "kubernetesVersion: 1.30.1").imported().note("spec.kubernetesVersion").contains(warning))
        #expect(try Sample(cluster: "kubernetesVersion: 1.33.1").imported().notes(warning))
        #expect(try !Sample().imported().notes("no fixes"))
    }

    @Test func moreMetadataHopsAreKeptOnlyOnWorkers() throws {
        let hops = "instanceMetadata: {httpPutResponseHopLimit: 3}"
        let field = "spec.instanceMetadata.httpPutResponseHopLimit"
        let plain = try Sample(master: "\(hops), nodeLabels: {kops.k8s.io/instancegroup: master}", nodes: hops).imported()
        #expect(plain.report.lost.isEmpty && plain.spec.pools[0].metadataHopLimit == 3 && plain.spec.controlPlane.metadataHopLimit == nil)
        let granted = try Sample(cluster: "additionalPolicies: {master: a}", master: hops).imported()
        #expect(granted.list(field, of: "InstanceGroup/master") == .lost)
    }

    @Test func controlPlaneUsesEtcdMemberCountAndLargestType() throws {
        let etcd = "etcdClusters: [{name: main, etcdMembers: [{instanceGroup: master}, {instanceGroup: b}, {instanceGroup: c}]}]"
        let more = [
            Sample.group("b", "role: Master, machineType: m5.12xlarge"), Sample.group("c", "role: Master, machineType: m5.4xlarge"),
        ]
        let new = try Sample(cluster: etcd, more: more).imported()
        #expect(new.spec.controlPlane.count == 3)
        #expect(new.spec.controlPlane.instanceType == "m5.12xlarge")
        #expect(new.list("spec.machineType", of: "InstanceGroup/c") == .changed)
    }

    @Test func autoscaledGroupKeepsItsLimits() throws {
        let enabled = "clusterAutoscaler: {enabled: true}"
        let new = try Sample(cluster: enabled, nodes: "maxSize: 300, autoscale: true").imported()
        #expect(new.spec.pools[0].minimum == 3 && new.spec.pools[0].maximum == 300)
        #expect(new.list(nodeRoles: "spec.maxSize") == .carried && new.list(nodeRoles: "spec.autoscale") == .carried)
        #expect(new.spec.network.podCIDR.prefix == 11)
        for nodes in ["maxSize: 3", "maxSize: 9, autoscale: false", "maxSize: 9, manager: Karpenter", "maxSize: 9999999999"] {
            let pool = try Sample(cluster: enabled, nodes: nodes).imported().spec.pools[0]
            #expect(pool.count == 3 && pool.minimum == nil && pool.maximum == nil, "\(nodes)")
        }
        let other = Sample.group("other", "role: Node, machineType: m5.large, minSize: 0, maxSize: 2, subnets: [a]")
        let empty = try Sample(cluster: enabled, nodes: "minSize: 0", more: [other]).imported()
        let minima: [Int] = empty.spec.pools.compactMap(\.minimum)
        #expect(minima.sorted() == [0, 1])
        let tainted = try Sample(cluster: enabled, nodes: "minSize: 0, taints: ['gpu=yes:NoSchedule']", more: [other]).imported()
        let kept: [String] = tainted.spec.pools.filter { $0.count > 0 }.map(\.name)
        #expect(kept == ["other"])
    }

    @Test func groupWithoutAutoscalerGetsItsMinimumSize() throws {
        let new = try Sample(nodes: "maxSize: 10", more: [Sample.group("api", "role: APIServer")]).imported()
        #expect(new.spec.pools.map(\.count) == [3])
        #expect(new.list(nodeRoles: "spec.maxSize") == .lost)
        #expect(new.list("spec.role", of: "InstanceGroup/api") == .lost)
    }

    @Test(arguments: [("onDemandAboveBase: 0", true), ("onDemandAboveBase: 0, onDemandBase: 1", false), ("", false)])
    func poolIsSpotIfNothingIsOnDemand(_ shares: String, _ isSpot: Bool) throws {
        let new = try Sample(nodes: "mixedInstancesPolicy: {instances: [c5.large, c4.large], \(shares)}").imported()
        #expect(new.spec.pools[0].spot == isSpot)
        #expect(new.spec.pools[0].instanceType == "c5.large")
        #expect(new.spec.pools[0].instanceTypes == ["c5.large", "c4.large"])
        #expect(new.list(nodeRoles: "spec.mixedInstancesPolicy.instances[1]") != .lost)
    }

    @Test func maxPriceMeansSpot() throws {
        let new = try Sample(nodes: "maxPrice: '0.1'").imported()
        #expect(new.spec.pools[0].spot)
        #expect(new.list(nodeRoles: "spec.maxPrice") == .lost)
    }

    @Test func labelsAndTaintsAreImportedIndividually() throws {
        let labels = "nodeLabels: {tier: web, kops.k8s.io/instancegroup: nodes, kubernetes.io/os: linux}"
        let new = try Sample(nodes: "\(labels), taints: ['a=b:NoSchedule', 'c:NoExecute', 'a=b:c', 'a=d:NoSchedule']").imported()
        #expect(new.spec.pools[0].labels == ["tier": "web", "kops.k8s.io/instancegroup": "nodes"])
        #expect(new.spec.pools[0].taints == [Taint(key: "a", value: "b", effect: .noSchedule), Taint(key: "c", effect: .noExecute)])
        let lost = ["spec.nodeLabels[kubernetes.io/os]", "spec.taints[2]", "spec.taints[3]"]
        #expect(new.report.lost.map(\.field) == lost)
    }

    @Test func eachGroupKeepsItsImageAndVolumeSize() throws {
        let same = try Sample(master: "image: ami-1, rootVolumeSize: 50", nodes: "image: ami-1, rootVolumeSize: 50").imported()
        #expect(same.aws.image == AWSImage("ami-1") && same.aws.volumeSize == 50)
        #expect(same.spec.pools[0].image == nil && same.spec.pools[0].volumeSize == nil)
        let large = Sample.group("db", "role: Node, rootVolumeSize: 2000, image: 123456789012/ubuntu-db")
        let mixed = try Sample(master: "image: ubuntu/noble", nodes: "image: ami-1", more: [large]).imported()
        #expect(mixed.aws.image == nil && mixed.spec.controlPlane.image == nil)
        #expect(mixed.spec.pools.map(\.image) == [AWSImage("ami-1"), AWSImage("123456789012/ubuntu-db")])
        #expect(mixed.spec.controlPlane.volumeSize == 64 && mixed.spec.pools.map(\.volumeSize) == [128, 2000])
        #expect(mixed.report.lost.isEmpty)
    }

    @Test func customImageNameIsLost() throws {
        let new = try Sample(nodes: "image: 123456789012/hardened").imported()
        #expect(new.list(nodeRoles: "spec.image") == .lost)
        #expect(new.report.lost.first?.note.contains("Debian 13") == true)
        #expect(!new.notes("GovCloud"))
        let government = try Sample(cluster: "subnets: [{name: a, zone: us-gov-west-1a, type: Public}]").imported()
        #expect(government.notes("set aws.image"))
    }

    @Test func maxUnavailablePercentageBecomesAtLeastOne() throws {
        let new = try Sample(nodes: "rollingUpdate: {maxSurge: 0, maxUnavailable: '10%'}").imported()
        #expect(new.spec.pools[0].update == UpdateSpec(maxSurge: .count(0), maxUnavailable: .count(1)))
        #expect(new.report.lost.isEmpty)
    }

    @Test func groupRollingUpdateOverridesTheClusterSetting() throws {
        let new = try Sample(cluster: "rollingUpdate: {maxSurge: 2, maxUnavailable: 1}", nodes: "rollingUpdate: {maxSurge: '50%'}")
            .imported()
        #expect(new.spec.pools[0].update == UpdateSpec(maxSurge: .percent(50), maxUnavailable: .count(1)))
        #expect(new.list("spec.rollingUpdate.maxSurge") == .ignored)
        let stuck = try Sample(nodes: "rollingUpdate: {maxSurge: 0, maxUnavailable: 0}").imported()
        #expect(stuck.spec.pools[0].update == UpdateSpec())
        #expect(stuck.report.lost.count == 2)
    }

    // MARK: Workloads

    @Test func otherObjectsBecomeManifestsExceptForSecrets() throws {
        let more = [
            "{apiVersion: v1, kind: Namespace, metadata: {name: shop}}",
            "{apiVersion: v1, kind: Secret, metadata: {name: db}, stringData: {password: hunter2}}",
            "{apiVersion: kops.k8s.io/v1alpha2, kind: Keyset, metadata: {name: ca}, spec: {keys: [{privateMaterial: hunter2}]}}",
        ]
        let mirrors = "containerd: {registryMirrors: {docker.io: ['https://m.example.com', 'https://me:hunter2@n.example.com']}}"
        let new = try Sample(cluster: mirrors, more: more).imported()
        #expect(new.list("", of: "Namespace/shop") == .carried)
        #expect(new.yaml.contains("\"shop\""))
        #expect(new.spec.registries == [RegistrySpec(name: "docker.io", mirrors: ["https://m.example.com"])])
        #expect(new.report.lost.count == 3)
        let printed = "\(new.yaml) \(new.report)"
        #expect(!printed.contains("hunter2"))
    }

    @Test(arguments: ["me:hunter2@m.example.com", "https://m.example.com/?token=hunter2", "https://me:hunter2/x@m.example.com"])
    func rejectedMirrorURLIsNotPrinted(_ mirror: String) throws {
        let new = try Sample(cluster: "containerd: {registryMirrors: {docker.io: ['\(mirror)']}}").imported()
        #expect(new.report.lost.count == 1)
        let printed = "\(new.yaml) \(new.report)"
        #expect(!printed.contains("hunter2"))
    }

    @Test func certManagerIsABuiltInManifest() throws {
        #expect(try Sample(cluster: "certManager: {enabled: true}").imported().spec.manifests == [ManifestSpec(name: "cert-manager")])
        #expect(try Sample(cluster: "certManager: {enabled: true, managed: false}").imported().spec.manifests == nil)
    }

    // MARK: Random input

    /// `imported` checks that each field is listed once and that the spec is valid.
    @Test(arguments: TestDepth.sample(Array(UInt64(1)...40), oneIn: 2)) func randomInputGivesAValidSpecAndListsEachFieldOnce(_ seed: UInt64)
        throws
    {
        var random = SeededGenerator(seed: seed)
        let shared = Sample.privateSubnets("id: subnet-0000aaaa", "id: subnet-0000bbbb")
        let ofCluster: [String: [String]] = [
            "kubernetesVersion": ["1.12.1", "v1.36.0"], "networkID": ["vpc-0000aaaa"], "sshAccess": ["['::/0', 10.0.0.5/8]"],
            "networkCIDR": ["172.16.0.0/12", "10.0.0.0/8", "172.20.0.0/25"], "networking": ["{calico: {mtu: 1}}", "{weave: {}}"],
            "api": ["{loadBalancer: {type: Internal}}", "{dns: {}}"], "rollingUpdate": ["{maxSurge: 0}", "{maxSurge: 9999}"],
            "etcdClusters": ["[{etcdMembers: [{name: a}, {name: b}]}]"], "containerd": ["{registryMirrors: {'*': ['http://m', m]}}"],
            "future": ["{a: 1}"], "kubeAPIServer": ["{eventTTL: 2h, anonymousAuth: true, future: [a], runtimeConfig: {a/b: true}}"],
            "kubeProxy": ["{conntrackMin: x, featureGates: {a: 1, Gate: true}}"], "masterKubelet": ["{maxPods: 999, evictionHard: a}"],
            "fileAssets": ["[{name: a, content: b, roles: [Node]}, {path: /proc/a}, {path: /a/b, future: 1}]"],
            "sysctlParameters": ["[a=1]"],
        ]
        let ofGroups: [String: [String]] = [
            "minSize": ["0", "-1", "400", "9999999999"], "maxSize": ["9"], "rootVolumeSize": ["1", "99999"], "image": ["ami-1", "ami-"],
            "taints": ["[':NoSchedule', 'a:NoExecute']"], "nodeLabels": ["{a: 1, 'b c': d, e: ''}"], "maxPrice": ["0.5"],
            "rollingUpdate": ["{maxUnavailable: '10%'}"], "associatePublicIp": ["true", "false"], "cloudLabels": ["{a: b, Name: c}"],
            "kubelet": ["{maxPods: 50, kubeReserved: {cpu: 1}}", "{logging: 1, logLevel: 2, future: {a: b}}"],
            "fileAssets": ["[{path: /a, content: b, mode: rw}]", "[{path: /a, content: '/w', isBase64: true}]", "[{path: /a}]"],
            "hooks": ["[{manifest: a}, {name: 'a b', disabled: true}]"],
            "additionalUserData": ["[{type: text/x-shellscript, content: '#!a'}]"],
        ]
        let subnets = random.pick(["channel: stable", shared, Sample.privateSubnets()])
        var sample = Sample(name: random.pick(["a", "9.k8s.local", String(repeating: "long.", count: 20) + "com"]))
        sample.cluster = subnets + ", " + Self.fields(of: ofCluster, &random)
        sample.master = Self.fields(of: ofGroups, &random)
        sample.nodes = Self.fields(of: ofGroups, &random)
        for name in ["control-plane", "nodes.a", "nodes-a", String(repeating: "x", count: 60)] where random.chance(40) {
            let role = random.pick(["Node", "Node", "Master", "Bastion", "APIServer"])
            sample.more.append(Sample.group(name, "role: \(role), \(Self.fields(of: ofGroups, &random))"))
        }
        let new = try sample.imported()
        for entry in new.report.carried + new.report.changed + new.report.ignored { #expect(!entry.field.hasPrefix("spec.future")) }
        #expect(new.spec.network.connectsPods || new.spec.manifests != nil)
    }

    /// Returns about half of the fields, some with a value of the wrong type.
    private static func fields(of choices: [String: [String]], _ random: inout SeededGenerator) -> String {
        let junk = ["null", "7", "x", "[]", "{}", "[[1]]", "{a: {b: true}}"]
        var pairs: [String] = []
        for key in choices.keys.sorted() where random.chance(50) {
            let values = random.chance(20) ? junk : choices[key] ?? junk
            pairs.append("\(key): \(random.pick(values))")
        }
        return pairs.joined(separator: ", ")
    }
}
