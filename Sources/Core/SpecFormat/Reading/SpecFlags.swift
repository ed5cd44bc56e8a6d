public import ClusterModel

/// A spec given by command-line flags. It produces the same cluster as the equivalent file.
public struct SpecFlags: Sendable, Equatable {
    public var name: String
    /// `--cloud`. Defaults to the local cloud.
    public var cloud: String?
    /// `--zones`: the zones of both the control plane and the pool.
    public var zones: [String]?
    /// `--control-plane-count`
    public var controlPlaneCount: Int?
    /// `--control-plane-size`
    public var controlPlaneSize: String?
    /// `--node-count`
    public var nodeCount: Int?
    /// `--node-size`
    public var nodeSize: String?
    /// `--kubernetes-version`
    public var kubernetesVersion: String?
    /// `--access`: ranges that may reach both API and SSH.
    public var access: [String]?
    /// `--open-to-simulator`: access from everywhere.
    public var openToWorld: Bool
    /// `--assets`
    public var assets: String?
    /// `--pod-cidr`
    public var podCIDR: String?
    /// `--service-cidr`
    public var serviceCIDR: String?
    /// `--local-cidr`: the machines' range on the local cloud.
    public var localCIDR: String?
    /// `--topology`: public or private subnets on AWS.
    public var topology: String?
    /// `--bastion`: adds a bastion of the default size.
    public var bastion: Bool

    public init(
        name: String, cloud: String? = nil, zones: [String]? = nil, controlPlaneCount: Int? = nil, controlPlaneSize: String? = nil,
        nodeCount: Int? = nil, nodeSize: String? = nil, kubernetesVersion: String? = nil, access: [String]? = nil,
        openToWorld: Bool = false, assets: String? = nil, podCIDR: String? = nil,
        serviceCIDR: String? = nil, localCIDR: String? = nil, topology: String? = nil, bastion: Bool = false
    ) {
        self.name = name
        self.cloud = cloud
        self.zones = zones
        self.controlPlaneCount = controlPlaneCount
        self.controlPlaneSize = controlPlaneSize
        self.nodeCount = nodeCount
        self.nodeSize = nodeSize
        self.kubernetesVersion = kubernetesVersion
        self.access = access
        self.openToWorld = openToWorld
        self.assets = assets
        self.podCIDR = podCIDR
        self.serviceCIDR = serviceCIDR
        self.localCIDR = localCIDR
        self.topology = topology
        self.bastion = bastion
    }

    /// Returns the cluster with all defaults filled in, or all errors in the flags.
    /// - Parameter instanceTypes: the types that the cloud offers, or nil for the built-in list.
    public func read(instanceTypes: [InstanceType]? = nil) -> Result<ValidatedSpec, SpecDiagnostics> {
        guard cloud.flatMap({ CloudProvider(rawValue: $0) })?.traits.listsHosts != true else {
            let refusal = Diagnostic(
                .error, path: FieldPath.provider.description, message: "flags cannot describe a cluster on hosts",
                suggestion: "use -f FILE with a spec that lists the hosts", flag: "--cloud")
            return .failure(SpecDiagnostics([refusal]))
        }
        var reader = FlagReader()
        let draft = reader.draft(self)
        return SpecAssembly(
            draft: draft, findings: reader.findings, unreadable: reader.unreadable, locator: FindingLocator(flags: reader.flags)
        ).result(expectedName: nil, instanceTypes: instanceTypes)
    }
}

/// Builds a draft from flags, and records which flag each field came from.
private struct FlagReader {
    private(set) var findings: [Finding] = []
    private(set) var unreadable: [FieldPath] = []
    private(set) var flags: [FieldPath: String] = [.name: "NAME"]
    private var draft = ClusterDraft()

    mutating func draft(_ given: SpecFlags) -> ClusterDraft {
        draft.cluster.metadata.name = given.name
        parse(
            given.cloud ?? CloudProvider.byDefault.rawValue, .provider, "--cloud", { CloudProvider(rawValue: $0) }, SpecTextProblem.provider
        ) { $0.cloud.provider = $1 }
        parse(
            given.kubernetesVersion, .kubernetesVersion, "--kubernetes-version", { KubernetesVersion($0) }, SpecTextProblem.version
        ) { $0.kubernetesVersion = $1 }
        parse(range: given.localCIDR, .localCIDR, "--local-cidr") { $0.cloud.local = LocalCloudSpec(cidr: $1) }
        readAccess(given)
        readTopology(given)
        take(given.zones, .controlPlaneZones, "--zones") { $0.controlPlane.zones = $1 }
        take(given.controlPlaneCount, .controlPlaneCount, "--control-plane-count") { $0.controlPlane.count = $1 }
        take(given.controlPlaneSize, .controlPlaneInstanceType, "--control-plane-size") { $0.controlPlane.instanceType = $1 }
        let pool = FieldPath.pools.index(0)
        take(given.nodeCount, pool.field("count"), "--node-count") { $0.pools[0].count = $1 }
        take(given.nodeSize, pool.field("instanceType"), "--node-size") { $0.pools[0].instanceType = $1 }
        parse(range: given.podCIDR, .podCIDR, "--pod-cidr") { $0.network.podCIDR = $1 }
        parse(range: given.serviceCIDR, .serviceCIDR, "--service-cidr") { $0.network.serviceCIDR = $1 }
        take(given.assets, .assetsSource, "--assets") { $0.assets.source = $1 }
        return draft
    }

    private mutating func readAccess(_ given: SpecFlags) {
        // Allow `--access 0.0.0.0/0` together with `--open-to-simulator`, because an error message asks for that flag.
        let isAgreed = given.access?.contains("0.0.0.0/0") == true
        let texts = given.openToWorld && !isAgreed ? ["0.0.0.0/0"] : given.access
        guard let texts else { return }
        flags[.access] = given.openToWorld ? "--open-to-world" : "--access"
        if given.openToWorld, given.access != nil, !isAgreed {
            reportUnreadable(.access, SpecTextProblem("--open-to-world and --access contradict each other", "one of them"))
        }
        var ranges: [IPv4CIDR] = []
        for (index, text) in texts.enumerated() {
            if let range = IPv4CIDR(text) {
                ranges.append(range)
            } else {
                reportUnreadable(.accessAPI.index(index), SpecTextProblem.range(text))
            }
        }
        draft.cluster.spec.access.api = ranges
        draft.cluster.spec.access.ssh = ranges
    }

    private mutating func readTopology(_ given: SpecFlags) {
        guard given.topology != nil || given.bastion else { return }
        var aws = AWSCloudSpec(region: "")
        if let text = given.topology {
            flags[.topology] = "--topology"
            aws.topology = AWSTopology(rawValue: text)
            if aws.topology == nil { reportUnreadable(.topology, .choice("topology", text, AWSTopology.allCases.map(\.rawValue))) }
        }
        if given.bastion {
            flags[.bastionType] = "--bastion"
            aws.bastionType = SpecDefaults.bastionType
        }
        draft.cluster.spec.cloud.aws = aws
        guard draft.given.contains(.provider), !draft.cluster.spec.cloud.provider.traits.hasSubnetTopology else { return }
        let path = given.topology == nil ? FieldPath.bastionType : .topology
        reportUnreadable(path, SpecTextProblem("public and private subnets are only available on AWS", "--cloud aws, or leave it out"))
    }

    private mutating func take<Value>(_ value: Value?, _ path: FieldPath, _ flag: String, _ set: (inout ClusterSpec, Value) -> Void) {
        guard let value else { return }
        flags[path] = flag
        set(&draft.cluster.spec, value)
        draft.given.insert(path)
    }

    private mutating func parse<Value>(
        _ text: String?, _ path: FieldPath, _ flag: String, _ parse: (String) -> Value?, _ explain: (String) -> SpecTextProblem,
        _ set: (inout ClusterSpec, Value) -> Void
    ) {
        guard let text else { return }
        flags[path] = flag
        guard let value = parse(text) else { return reportUnreadable(path, explain(text)) }
        take(value, path, flag, set)
    }

    private mutating func parse(range text: String?, _ path: FieldPath, _ flag: String, _ set: (inout ClusterSpec, IPv4CIDR) -> Void) {
        parse(text, path, flag, { IPv4CIDR($0) }, SpecTextProblem.range, set)
    }

    private mutating func reportUnreadable(_ path: FieldPath, _ problem: SpecTextProblem) {
        findings.append(Finding(path: path, message: problem.message, suggestion: problem.suggestion))
        unreadable.append(path)
    }
}
