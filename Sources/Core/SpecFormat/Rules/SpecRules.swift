import Addons
import ClusterModel

/// The validation rules for a spec. Each topic has its own file. Cloud-specific parts are in `CloudTraits` and `CloudFormat`.
struct SpecRules {
    let cluster: Cluster
    let cloud: CloudTraits
    /// The valid instance types. Empty if only the cloud knows them.
    let instanceTypes: [InstanceType]
    /// Whether the user set a field. A problem with a default is reported at the field that the default derives from.
    let isWritten: (FieldPath) -> Bool
    private(set) var findings: [Finding] = []

    init(_ cluster: Cluster, instanceTypes: [InstanceType]?, isWritten: @escaping (FieldPath) -> Bool) {
        self.cluster = cluster
        self.isWritten = isWritten
        cloud = cluster.spec.cloud.provider.traits
        self.instanceTypes = instanceTypes ?? cloud.instanceTypes
    }

    var spec: ClusterSpec { cluster.spec }
    var format: any CloudFormat { spec.cloud.provider.format }
    /// Whether to look for the name that a typo stands for.
    var correctsTypos: Bool { findings.count < Suggestion.findingLimit }

    mutating func checkAll(expectedName: String?) {
        checkName(expectedName: expectedName)
        checkVersions()
        checkAccess()
        let format = format
        format.check(&self)
        if !cloud.listsHosts { refuseHostLists() }
        checkRequiredAccess()
        checkControlPlane()
        checkPools()
        checkSettings()
        checkRuntimes()
        if spec.exposesMetrics { refuseManifest(named: Addon.metricsTargetsName, usedFor: "monitoring") }
        checkMergedSettings()
        checkNetwork()
        checkAddons()
        checkManifests()
        checkHelmReleases()
        checkAllowedLosses()
        checkRegistries()
        checkImages()
        checkProxy()
        checkAssets()
        checkBackups()
        checkKeeper()
    }

    mutating func error(
        _ path: FieldPath, _ message: String, _ suggestion: Advice? = nil, related: [FieldPath] = [], hidesSource: Bool = false
    ) {
        findings.append(Finding(path: path, message: message, suggestion: suggestion, related: related, hidesSource: hidesSource))
    }

    mutating func warning(_ path: FieldPath, _ message: String, _ suggestion: Advice? = nil, related: [FieldPath] = []) {
        findings.append(Finding(severity: .warning, path: path, message: message, suggestion: suggestion, related: related))
    }

    mutating func error(_ path: FieldPath, _ problem: SpecTextProblem?, isAboutKey: Bool = false) {
        guard let problem else { return }
        findings.append(Finding(path: path, message: problem.message, suggestion: problem.suggestion, isAboutKey: isAboutKey))
    }

    mutating func add(_ finding: Finding) { findings.append(finding) }

    // MARK: Other rules

    private mutating func checkAddons() {
        let provider = spec.cloud.provider
        let known = Addon.all(on: provider).map(\.name)
        var seen: Set<String> = []
        for (index, addon) in (spec.addons ?? []).enumerated() {
            let path = FieldPath.addons.index(index).field("name")
            if !known.contains(addon.name) {
                let suggestion: Advice =
                    Suggestion.nearest(to: addon.name, among: known).map { "did you mean '\($0)'?" } ?? "\(Suggestion.choice(known))"
                let place = !Addon.isOwn(addon.name) ? "" : " for the cloud \(provider.rawValue)"
                error(path, "there is no add-on \(TerminalText.quoted(addon.name))\(place)", suggestion)
            } else if !seen.insert(addon.name).inserted {
                error(path, "the add-on \(TerminalText.quoted(addon.name)) is named twice", "name each once")
            } else if let minor = Addon.named(addon.name, on: provider)?.oldestMinor, let version = spec.kubernetesVersion,
                version.minor < minor
            {
                error(
                    path, "the add-on \(TerminalText.quoted(addon.name)) needs Kubernetes 1.\(minor) or later", "leave it out",
                    related: [.kubernetesVersion])
            } else if addon.name == AddonSpec.networkPolicies, spec.manifests?.contains(where: { $0.name == "calico" }) == true {
                error(path, "calico enforces network policies itself", "leave \(addon.name) out", related: [.manifests])
            }
        }
    }

    private mutating func checkRegistries() {
        var seen: Set<String> = []
        for (index, registry) in (spec.registries ?? []).enumerated() {
            let path = FieldPath.registries.index(index)
            if let problem = RegistryText.problem(name: registry.name) {
                error(path.field("name"), problem)
            } else if !seen.insert(registry.name).inserted {
                error(path.field("name"), "the registry \(TerminalText.quoted(registry.name)) is named twice", "one entry with all mirrors")
            }
            checkMirrors(registry.mirrors, at: path.field("mirrors"))
            checkMirrorUse(of: registry, at: path)
            checkCertificate(registry.certificateAuthority, at: path.field("certificateAuthority"))
            if let login = registry.login, !RegistrySpec.isLogin(login) {
                error(
                    path.field("login"), "this does not name a login, and a password does not belong in a spec",
                    "take it out, and run \(slipway: "login registry \(cluster.name) \(registry.name)")", hidesSource: true)
            }
            let isBesideMachines = registry.portOnHost != nil && spec.cloud.provider.traits.sharesHost
            if registry.isEmpty, !registry.name.isEmpty, !isBesideMachines {
                error(
                    path, "the registry \(TerminalText.quoted(registry.name)) has no settings",
                    "mirrors, or a certificateAuthority; for a password: \(slipway: "login registry")")
            }
        }
    }

    private mutating func checkMirrors(_ mirrors: [String], at path: FieldPath) {
        var seen: Set<RegistryMirror> = []
        for (position, text) in mirrors.enumerated() {
            let place = path.index(position)
            if let problem = RegistryText.problem(mirror: text) {
                error(place, problem.message, problem.suggestion, hidesSource: AssetSourceText.mayHoldSecret(text))
            } else if let mirror = RegistryMirror(text), !seen.insert(mirror).inserted {
                warning(place, "the mirror \(TerminalText.quoted(text)) is named twice", "name each once")
            } else if let mirror = RegistryMirror(text), mirror.host == "0.0.0.0" || UInt16(mirror.port ?? "443") ?? 0 == 0 {
                warning(place, "no machine can connect to \(TerminalText.quoted(text))", "the mirror's own address, and a port up to 65535")
            } else if RegistryMirror(text)?.isLoopback == true, !cloud.sharesHost {
                warning(
                    place, "\(TerminalText.quoted(text)) points each machine to itself", "an address at which all machines reach the mirror"
                )
            }
        }
    }

    mutating func checkCertificate(_ text: String?, at path: FieldPath) {
        guard let text, let problem = CertificateText.problem(text) else { return }
        error(path, problem.message, problem.suggestion, hidesSource: text.contains("PRIVATE KEY"))
    }

    private mutating func checkImages() {
        var seen: Set<String> = []
        for (index, image) in (spec.images ?? []).enumerated() {
            let path = FieldPath.images.index(index)
            if ContainerImage(image.name).map({ "\($0)" }) != image.name {
                error(
                    path.field("name"), "\(TerminalText.quoted(image.name)) is not a fully qualified image name",
                    "for example docker.io/library/web:1")
            } else if !seen.insert(image.name).inserted {
                error(path.field("name"), "the image \(TerminalText.quoted(image.name)) is named twice", "name each once")
            }
            if image.sha256.count != 64 || !image.sha256.allSatisfy({ $0.isASCII && $0.isHexDigit && !$0.isUppercase }) {
                error(path.field("sha256"), "this is not a valid archive digest", "what slipway load image wrote; load the image again")
            }
        }
    }

    private mutating func checkAssets() {
        let source = spec.assets.source
        if let problem = AssetSourceText.problem(source) {
            error(.assetsSource, problem.message, problem.suggestion, hidesSource: AssetSourceText.mayHoldSecret(source))
        }
    }
}
