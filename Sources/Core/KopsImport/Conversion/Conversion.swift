import ClusterModel
import Foundation
import SpecFormat

/// Builds a spec from a kops cluster, and records each field that it uses. Each topic has its own file.
struct Conversion {
    let input: KopsInput
    var cluster = Conversion.smallest
    var aws = AWSCloudSpec(region: "")
    var ledger = Ledger()
    var notes: [String] = []

    init(_ input: KopsInput) { self.input = input }

    /// The `spec` of the kops cluster.
    var old: KopsValue { input.cluster.spec }

    var provider: CloudProvider { input.isOnHetzner ? .hetzner : .aws }

    mutating func run(name: String?, vpc: String?, now: Date) throws {
        try convertName(given: name)
        convertVersion(now: now)
        try convertGroups()
        if input.isOnHetzner { try convertHetznerCloud(vpc: vpc) } else { try convertAWSNetwork(vpc: vpc) }
        convertAccess()
        if !input.isOnHetzner { convertAWSAccount() }
        convertManifests()
        convertAutoscaler()
        if !input.isOnHetzner { convertAWSAddons() }
        convertPodNetwork()
        convertRegistries()
        convertProxy()
        convertMachineGroups()
        convertFlags()
        if !input.isOnHetzner { cluster.spec.cloud.aws = aws }
        try check()
    }

    private mutating func convertAWSNetwork(vpc: String?) throws {
        try convertVPC(given: vpc)
        convertRanges()
    }

    private mutating func convertAWSAccount() {
        convertTags()
        convertAccountResources()
        convertTokenIssuer()
    }

    /// Lists a value that the import chose in place of a field of the cluster's `spec`.
    mutating func choose(_ choice: String, for keys: String) { ledger.choose(choice, for: old[keys], of: input.cluster) }

    var report: ImportReport {
        let lists = ledger.entries(of: input.objects, isOnHetzner: input.isOnHetzner)
        return ImportReport(
            from: input.cluster.name, name: cluster.name, carried: lists[.carried] ?? [], changed: lists[.changed] ?? [],
            lost: lists[.lost] ?? [], ignored: lists[.ignored] ?? [], notes: notes)
    }

    // MARK: Validation

    /// A minimal valid spec, used as the starting point and to validate single values.
    private static let smallest = Cluster(
        name: "a",
        spec: ClusterSpec(
            kubernetesVersion: nil, cloud: CloudSpec(provider: .aws, aws: AWSCloudSpec(region: "us-east-1")),
            access: AccessSpec(api: [SpecDefaults.vpcCIDR], ssh: [SpecDefaults.vpcCIDR]),
            controlPlane: ControlPlaneSpec(count: 1, zones: ["us-east-1a"], instanceType: Conversion.defaultType),
            pools: [PoolSpec(name: "a", zones: ["us-east-1a"], count: 1, instanceType: Conversion.defaultType)],
            network: NetworkSpec(podCIDR: SpecDefaults.podCIDR, serviceCIDR: SpecDefaults.serviceCIDR), assets: AssetsSpec(),
            deletionProtection: SpecDefaults.deletionProtection))

    static let defaultType: String = CloudProvider.aws.traits.defaultInstanceType

    /// Returns the validation error that a change would cause, or nil if it is valid. This avoids duplicating the validation rules.
    static func validationError(to change: (inout Cluster) -> Void) -> String? {
        var trial = smallest
        change(&trial)
        return SpecValidation.diagnostics(for: trial).first { $0.severity == .error }.map(text)
    }

    /// Like `validationError(to:)`, for settings whose validity depends on the release, the pod network or OIDC.
    func settingError(to change: (inout Cluster) -> Void) -> String? {
        Self.validationError { trial in
            trial.spec.kubernetesVersion = cluster.spec.kubernetesVersion ?? SupportedVersions.example
            trial.spec.network.provider = cluster.spec.network.provider
            trial.spec.network.kubeProxy = cluster.spec.network.kubeProxy
            trial.spec.access.oidc = cluster.spec.access.oidc
            change(&trial)
        }
    }

    private static func text(_ diagnostic: Diagnostic) -> String {
        diagnostic.suggestion.map { "\(diagnostic.message) (\($0.text))" } ?? diagnostic.message
    }

    private mutating func check() throws {
        var checked = cluster
        // Built-in manifests get their objects when the spec is read.
        checked.spec.manifests = cluster.spec.manifests?.filter { !$0.content.isEmpty }
        for diagnostic in SpecValidation.diagnostics(for: checked) {
            guard diagnostic.severity == .warning else {
                throw ImportError(
                    .refused, "the spec would be invalid: \(diagnostic.path): \(Self.text(diagnostic))",
                    hint: "change that in a copy of the kops files, and import the copy")
            }
            // The pod network seems to be missing if it is among the manifests that were left out above.
            if diagnostic.path == "spec.network.provider", cluster.spec.manifests?.isEmpty == false { continue }
            notes.append("\(diagnostic.path): \(Self.text(diagnostic))")
        }
    }

    // MARK: Version

    /// The first minor release with volumes and load balancers on a cloud.
    private static let oldestMinor = 33

    private mutating func convertVersion(now: Date) {
        let field = old["kubernetesVersion"]
        // kops also accepts release candidates and build URLs.
        guard let text = field.text, let match = text.firstMatch(of: /(?:^|v)1\.([0-9]+)/), let minor = Int(match.1) else {
            choose("kubernetesVersion is left out, and create uses the newest", for: "kubernetesVersion")
            return
        }
        if minor >= Self.oldestMinor, let version = KubernetesVersion(text), SupportedVersions.release(of: version) != nil {
            cluster.spec.kubernetesVersion = version
            ledger.record(field, .carried("kubernetesVersion"))
            if let warning = Self.endOfSupport(of: version, now: now) { notes.append(warning) }
            return
        }
        let wanted = max(minor, Self.oldestMinor)
        let version = (SupportedVersions.known.first { $0.minor >= wanted } ?? SupportedVersions.newestKnown).version
        cluster.spec.kubernetesVersion = version
        var caveat = ""
        if version.minor > minor { caveat = ": check your manifests for APIs that were removed since 1.\(minor)" }
        if version.minor < minor { caveat = ": this is a downgrade; to keep 1.\(minor), set it again with spec.allowUntestedVersion: true" }
        if let warning = Self.endOfSupport(of: version, now: now) { caveat += ". \(warning)" }
        ledger.record(
            field, .changed("\(version), the nearest release that Slipway installs on \(input.isOnHetzner ? "Hetzner" : "AWS")\(caveat)"))
    }

    /// Returns a warning if the release gets no more fixes.
    private static func endOfSupport(of version: KubernetesVersion, now: Date) -> String? {
        guard let release = SupportedVersions.release(of: version), !release.getsFixes(on: now) else { return nil }
        let next = SupportedVersions.known.first { $0.getsFixes(on: now) }
        let advice = next.map { "set kubernetesVersion to \($0.version) or later" } ?? "update Slipway for a newer release"
        return "Kubernetes \(release.title) has had no fixes since \(release.supportedUntil): \(advice)"
    }
}
