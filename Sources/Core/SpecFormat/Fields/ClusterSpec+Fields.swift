import Addons
import ClusterModel

/// The fields of `spec`, in output order.
extension ClusterSpec {
    static let fields: [SpecField<ClusterSpec>] = [
        SpecField(
            "kubernetesVersion", \.kubernetesVersion, .version, without: "the newest of the asset source, resolved at create", isKept: true,
            "For example \(SupportedVersions.example). Absent: the newest of the asset source, resolved once at create."),
        SpecField(
            "allowUntestedVersion", \.allowUntestedVersion, .flag,
            "Whether kubernetesVersion may be newer than \(SupportedVersions.newestKnown.title), the newest release that Slipway knows."),
        SpecField("components", \.components, blank: ComponentsSpec(), ComponentsSpec.fields, example: "{runc: {version: 1.4.3}}"),
        SpecField("cloud", \.cloud, CloudSpec.fields, required: "cloud: {provider: local}", example: "{provider: local}"),
        SpecField("access", \.access, AccessSpec.fields, example: "{api: [10.0.0.0/8]}"),
        SpecField("nodeDefaults", \.nodeDefaults, blank: NodeDefaults(), NodeDefaults.settingsFields, example: "{kubelet: {maxPods: 200}}"),
        SpecField("controlPlane", \.controlPlane, ControlPlaneSpec.fields, example: "{count: 1}"),
        SpecField(
            "pools", listOf: \.pools, blank: PoolSpec.blank, PoolSpec.fields, name: \.name, summary: { $0.summary },
            example: "{name: nodes, count: 2}"),
        SpecField("network", \.network, NetworkSpec.fields, example: "{podCIDR: 10.244.0.0/16}"),
        SpecField(
            "addons", listOf: \.addons, blank: AddonSpec(name: ""), AddonSpec.fields, name: \.name, summary: { _ in "installed" },
            example: "{name: dns}", without: "the add-ons whose images the asset source has, resolved at create"),
        SpecField(
            "manifests", listOf: \.manifests, blank: ManifestSpec(name: ""), ManifestSpec.fields, name: \.name,
            summary: { $0.summary }, example: "{name: shop, files: [shop.yaml]}", without: nil),
        SpecField(
            "helmReleases", listOf: \.helmReleases, blank: ManifestSpec(name: ""), ManifestSpec.releaseFields, name: \.name,
            summary: { $0.summary }, example: "{name: shop, chart: charts/shop}", without: nil),
        SpecField(
            "allowDataLoss", \.allowDataLoss, .lines,
            "An object of manifests or helmReleases whose data a plan may delete or overwrite, as the plan names it."),
        SpecField(
            "registries", listOf: \.registries, blank: RegistrySpec(name: ""), RegistrySpec.fields, name: \.name,
            summary: { "\(TerminalText.counted($0.mirrors.count, "mirror"))" },
            example: "{name: docker.io, mirrors: [https://mirror.example.com]}",
            without: nil),
        SpecField(
            "images", listOf: \.images, blank: ImageSpec(name: ""), ImageSpec.fields, name: \.name,
            summary: { "of archive \($0.sha256.prefix(12))" },
            example: "{name: docker.io/library/web:1, sha256: DIGEST}", without: nil),
        SpecField("proxy", \.proxy, blank: ProxySpec(), ProxySpec.fields, example: "{http: 'http://proxy.example.com:3128'}"),
        SpecField("assets", \.assets, AssetsSpec.fields, example: "{source: official}"),
        SpecField("backups", \.backups, blank: BackupSpec(), BackupSpec.fields, example: "{every: 1h, keep: 24}"),
        SpecField("keeper", \.keeper, blank: KeeperSpec(), KeeperSpec.fields, example: "{store: s3://BUCKET}"),
        SpecField("repair", \.repair, blank: RepairSpec(), RepairSpec.fields, example: "{wait: 10m}"),
        SpecField("monitoring", \.monitoring, blank: MonitoringSpec(), MonitoringSpec.fields, example: "{controlPlane: true}"),
        SpecField(
            "podSecurity", \.podSecurity, .choice("Pod Security level"),
            "The Pod Security level of namespaces without one of their own. Absent: they accept privileged pods."),
        SpecField("deletionProtection", \.deletionProtection, .flag, "While true, delete refuses."),
    ]
}

extension MonitoringSpec {
    fileprivate static let fields: [SpecField<MonitoringSpec>] = [
        SpecField(
            "controlPlane", \.controlPlane, .flag,
            "Whether pods can scrape etcd, the scheduler, the controller manager and kube-proxy. Default: false.")
    ]
}

extension FieldPath {
    static let monitoring = spec.field("monitoring").field("controlPlane")
    static let kubernetesVersion = spec.field("kubernetesVersion")
    static let addons = spec.field("addons")
    static let manifests = spec.field("manifests")
    static let helmReleases = spec.field("helmReleases")
    static let allowDataLoss = spec.field("allowDataLoss")
    static let registries = spec.field("registries")
    static let images = spec.field("images")
    static let podSecurity = spec.field("podSecurity")
}

// MARK: Clouds

extension CloudSpec {
    private static let providerField = SpecField<CloudSpec>(
        "provider", \.provider, .cloud, required: "provider: local", "Where machines come from.")
    fileprivate static let fields: [SpecField<CloudSpec>] = [providerField] + CloudProvider.offered.map { $0.format.field }
}

extension SpecValueFormat where Value == CloudProvider {
    fileprivate static let cloud = SpecValueFormat(
        read: { reader, entry in reader.value(entry, parse: { CloudProvider(rawValue: $0) }, explain: SpecTextProblem.provider) },
        write: { .plain($0.rawValue) }, schema: { SchemaBuilder.choice(CloudProvider.offered.map(\.rawValue), $0) })
}

extension FieldPath {
    static let cloud = spec.field("cloud")
    static let provider = cloud.field("provider")
}

// MARK: Machines

extension ControlPlaneSpec {
    fileprivate static let fields = ownFields + groupFields

    private static let ownFields: [SpecField<ControlPlaneSpec>] = [
        SpecField<ControlPlaneSpec>("count", \.count, .integer(from: 1), "Machines of the control plane, an odd number.")
            .implied(where: { $0.count == $0.hosts?.count }),
        SpecField("zones", \.zones, .names, where: { !$1.traits.listsHosts }, "A zone."),
        SpecField("instanceType", \.instanceType, .text, where: { !$1.traits.listsHosts }, "Size of the machines."),
        SpecField(
            "update", \.self,
            [
                SpecField(
                    "strategy", \.givenStrategy, .choice("update strategy"),
                    "How machines that differ from the spec are updated. Absent: in place while there is only one.")
            ], example: "{strategy: replace}"),
        SpecField(
            "taints", listOf: \.taints, blank: Taint(key: "", effect: .noSchedule), Taint.fields,
            example: "{key: dedicated, value: system, effect: NoSchedule}"),
        SpecField<ControlPlaneSpec>.hosts(\.hosts),
    ]

    private var givenStrategy: UpdateStrategy? {
        get { update?.strategy }
        set { update = newValue.map(ControlPlaneUpdateSpec.init) }
    }
}

extension PoolSpec {
    /// The initial value of a pool before its fields are read. `ClusterDraft` derives the remaining defaults.
    static let blank = PoolSpec(name: SpecDefaults.poolName, zones: [], count: 0, instanceType: "")

    fileprivate static let fields = ownFields + groupFields

    private static let ownFields: [SpecField<PoolSpec>] = [
        SpecField("name", \.name, .name, "The pool's name, part of its machines' names."),
        SpecField("zones", \.zones, .names, where: { !$1.traits.listsHosts }, "A zone."),
        SpecField<PoolSpec>("count", \.count, .integer(from: 0), "Total number of machines, spread over the zones.")
            .implied(where: { $0.count == $0.hosts?.count || $0.count == $0.minimum }),
        SpecField("min", \.minimum, .integer(from: 0), "With max: the fewest machines that the pool has. Default: count."),
        SpecField("max", \.maximum, .integer(from: 1), "The most machines that cluster-autoscaler gets from slipway serve."),
        SpecField("instanceType", \.instanceType, .text, where: { !$1.traits.listsHosts }, "Size of the machines."),
        SpecField("labels", \.labels, .labels, "Labels of the nodes."),
        SpecField(
            "taints", listOf: \.taints, blank: Taint(key: "", effect: .noSchedule), Taint.fields,
            example: "{key: dedicated, value: gpu, effect: NoSchedule}"),
        SpecField(
            "spot", \.spot, .flag, where: { $0 || $1.traits.hasSpotInstances },
            "On AWS: spot instances, which are cheaper, but which AWS can reclaim. Default: \(SpecDefaults.spot)."),
        SpecField(
            "otherInstanceTypes", \.otherInstanceTypes, .lines,
            "On AWS and Hetzner: a fallback type, used when the earlier ones are sold out. Must have instanceType's architecture."
        ),
        SpecField(
            "onDemandFallback", \.onDemandFallback, .flag,
            "Whether a spot pool gets on-demand instances when no zone has spot capacity, until the next rolling update. Default: false."),
        SpecField("update", \.update, UpdateSpec.fields, example: "{maxSurge: 1}"),
        SpecField("repair", \.repair, .flag, "If false, keepers replace only machines that the cloud no longer has. Default: true."),
        SpecField<PoolSpec>.hosts(\.hosts),
    ]

    fileprivate var summary: String {
        hosts == nil ? "\(TerminalText.counted(count, "machine")) of \(instanceType)" : TerminalText.counted(count, "host")
    }
}

extension Taint {
    fileprivate static let fields: [SpecField<Taint>] = [
        SpecField("key", \.key, .text, required: "key: dedicated", "For example dedicated."),
        SpecField("value", \.value, .nonEmptyText, "For example gpu."),
        SpecField(
            "effect", \.effect, .choice("taint effect"),
            required: "effect: \(Suggestion.choice(Taint.Effect.allCases.map(\.rawValue)))",
            "What happens to pods that do not tolerate it."),
    ]
}

extension UpdateSpec {
    fileprivate static let fields: [SpecField<UpdateSpec>] = [
        SpecField(
            "strategy", \.strategy, .choice("update strategy"),
            "How machines that differ from the spec are updated. Default: \(SpecDefaults.update.strategy.rawValue)."),
        SpecField(
            "maxSurge", \.maxSurge, .countOrPercent, where: { !$1.traits.listsHosts },
            "Machines created beyond the count while rolling."),
        SpecField("maxUnavailable", \.maxUnavailable, .countOrPercent, "Machines that may be missing while rolling."),
        SpecField("drainTimeout", \.drainTimeout, .duration, "How long a drain may take, for example 15m."),
        SpecField(
            "startFirst", \.startFirst, .flag,
            "Whether a Deployment with one replica starts a new pod before a drain ends it. Default: true."),
        SpecField("pullFirst", \.pullFirst, .flag, "Whether other nodes pull a single pod's images before it is evicted. Default: true."),
        SpecField("soak", \.soak, .duration, "How long moved applications must stay ready after each drain, for example 5m. Default: 0s."),
    ]
}

extension FieldPath {
    static let nodeDefaults = spec.field("nodeDefaults")
    static let controlPlane = spec.field("controlPlane")
    static let controlPlaneCount = controlPlane.field("count")
    static let controlPlaneZones = controlPlane.field("zones")
    static let controlPlaneInstanceType = controlPlane.field("instanceType")
    static let pools = spec.field("pools")
}

// MARK: Other fields

extension AccessSpec {
    fileprivate static let fields: [SpecField<AccessSpec>] = [
        SpecField("api", \.api, .ranges, "A range that may reach the Kubernetes API."),
        SpecField("ssh", \.ssh, .ranges, "A range that may reach the machines' SSH port."),
        SpecField("sshPublicKeys", \.sshPublicKeys, .lines, "A key that may log in to the machines, in authorized_keys form."),
        SpecField(
            "people", listOf: \.people, blank: UserSpec(name: ""), UserSpec.fields(of: "person", "ana"), name: \.name,
            summary: { $0.summary },
            example: "{name: ana, role: edit}", without: nil),
        SpecField(
            "groups", listOf: \.groups, blank: UserSpec(name: ""), UserSpec.fields(of: "group", "developers"), name: \.name,
            summary: { $0.summary }, example: "{name: developers, role: edit}", without: nil),
        SpecField(
            "oidc", \.oidc, blank: OIDCSpec(issuer: "", clientID: ""), OIDCSpec.fields,
            example: "{issuer: https://login.example.com, clientID: kubernetes}"),
    ]
}

extension UserSpec {
    fileprivate var summary: String { role.rawValue + (namespaces.map { " in \($0.joined(separator: ", "))" } ?? "") }

    fileprivate static func fields(of kind: String, _ example: Advice) -> [SpecField<UserSpec>] {
        [
            SpecField("name", \.name, .text, required: "name: \(example)", "The \(kind), as the API's audit log shows it."),
            SpecField("role", \.role, .choice("role"), "What they may do. Default: \(UserSpec(name: "").role.rawValue)."),
            SpecField("namespaces", \.namespaces, .lines, "The namespaces in which the role applies. Absent: the whole cluster."),
        ]
    }
}

extension OIDCSpec {
    fileprivate static let fields: [SpecField<OIDCSpec>] = [
        SpecField(
            "issuer", \.issuer, .text, required: "issuer: https://login.example.com", "The URL where users log in, as its tokens name it."),
        SpecField("clientID", \.clientID, .text, required: "clientID: kubernetes", "The client that its tokens are for."),
        SpecField("usernameClaim", \.usernameClaim, .text, "The claim with the user's name. Default: email."),
        SpecField("groupsClaim", \.groupsClaim, .text, "The claim with the user's groups. Default: groups."),
        SpecField("scopes", \.scopes, .lines, "The scopes that kubectl requests, besides openid. Default: [email]."),
        SpecField(
            "certificateAuthority", \.certificateAuthority, .nonEmptyText,
            "The issuer's certificate authority, in PEM. Absent: the certificate authorities that machines trust."),
    ]
}

extension NetworkSpec {
    fileprivate static let fields: [SpecField<NetworkSpec>] = [
        SpecField("podCIDR", \.podCIDR, .range, "The pods' range. Default: \(NetworkSpec.defaultPodCIDR)."),
        SpecField("serviceCIDR", \.serviceCIDR, .range, "The services' range. Default: \(NetworkSpec.defaultServiceCIDR)."),
        SpecField(
            "provider", \.provider, .choice("network"),
            "The pod network: bridge for Slipway's own, or none for one that you install. Default: bridge."),
        SpecField(
            "egress", \.egress, .flag, without: "true if the cloud supports it, resolved at create", isKept: true,
            "Whether machines and pods can reach outside the cluster. Absent: true if the cloud supports it, resolved once at create."),
        SpecField("kubeProxy", \.kubeProxy, .flag, "Whether nodes run kube-proxy. Only provider none can do without. Default: true."),
    ]
}

extension AddonSpec {
    fileprivate static let fields: [SpecField<AddonSpec>] = [
        SpecField("name", \.name, .text, required: "name: dns", "One of \(Suggestion.choice(Addon.names))."),
        SpecField("flags", \.flags, .flags, "For autoscaler: flags of cluster-autoscaler, by name without the leading dashes."),
    ]
}

extension RegistrySpec {
    fileprivate static let fields: [SpecField<RegistrySpec>] = [
        SpecField(
            "name", \.name, .text, required: "name: docker.io",
            "The registry as images name it, with its port where it has one. *: all that have no entry. localhost:PORT: one on the host "
                + "of local machines."),
        SpecField("mirrors", \.mirrors, .lines, "Mirror URLs that are tried first, in this order."),
        SpecField(
            "certificateAuthority", \.certificateAuthority, .nonEmptyText,
            "The certificate authority of the registry and its mirrors, in PEM. Absent: the authorities that machines trust."),
        SpecField(
            "login", \.login, .nonEmptyText,
            "The user and password that slipway login registry has put among the cluster's secrets. Absent: as before. "
                + "\(RegistrySpec.noLogin): none."),
    ]
}

extension ImageSpec {
    fileprivate static let fields: [SpecField<ImageSpec>] = [
        SpecField("name", \.name, .text, required: "name: docker.io/library/web:1", "An image that slipway load image has loaded."),
        SpecField(
            "sha256", \.sha256, .text(like: "^[0-9a-f]{64}$"), required: "sha256: DIGEST", "Digest of its archive in the state store."),
    ]
}

extension BackupSpec {
    fileprivate static let fields: [SpecField<BackupSpec>] = [
        SpecField("every", \.every, .duration, "The interval between etcd snapshots. Default: \(BackupSpec().every)."),
        SpecField(
            "keep", \.keep, .integer(from: 1), "How many etcd snapshots each control plane machine keeps. Default: \(BackupSpec().keep)."),
        SpecField(
            "store", \.store, .text, "A folder of a bucket that the control plane sends its snapshots to, for example s3://BUCKET/PREFIX."),
        SpecField(
            "endpoint", \.endpoint, .text, "The URL of the S3-compatible server that has the bucket. Absent: AWS, with the machines' role."),
        SpecField("region", \.region, .text, "The region that the endpoint expects. Default: \(BackupSpec.defaultRegion)."),
        SpecField(
            "login", \.login, .nonEmptyText,
            "The access key that slipway login backups has put among the cluster's secrets. Absent: as before. "
                + "\(RegistrySpec.noLogin): none."),
    ]
}

extension AssetsSpec {
    fileprivate static let fields: [SpecField<AssetsSpec>] = [
        SpecField("source", \.source, .text, "official, or a mirror: a folder or a URL. Default: \(SpecDefaults.assetsSource).")
    ]
}

extension FieldPath {
    static let access = spec.field("access")
    static let accessAPI = access.field("api")
    static let accessSSH = access.field("ssh")
    static let sshPublicKeys = access.field("sshPublicKeys")
    static let people = access.field("people")
    static let groups = access.field("groups")
    static let oidc = access.field("oidc")
    static let network = spec.field("network")
    static let podCIDR = network.field("podCIDR")
    static let egress = network.field("egress")
    static let serviceCIDR = network.field("serviceCIDR")
    static let backups = spec.field("backups")
    static let assetsSource = spec.field("assets").field("source")
}
