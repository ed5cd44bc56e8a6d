import ClusterModel

/// Rules for the user's flags, kubelet settings and files.
extension SpecRules {
    /// The most that a pool's files and setup script may hold together. They are stored in the state and in each recovery bundle.
    private static let maximumBytes = 1 << 20
    /// A node's /24 has 253 addresses for pods, and a pod that is terminating still holds its address.
    private static let maximumPods = 250

    /// The control plane and the pools, with their paths.
    var groups: [(group: any MachineGroupSpec, path: FieldPath)] {
        [(spec.controlPlane, .controlPlane)] + spec.pools.enumerated().map { ($1, FieldPath.pools.index($0)) }
    }

    private var rules: SettingRules {
        var rules = SettingRules(release: spec.kubernetesVersion)
        rules.correctsTypos = correctsTypos
        return rules
    }

    mutating func checkSettings() {
        for name in (spec.components?.featureGates ?? [:]).keys.sorted() where name.wholeMatch(of: /[A-Z][A-Za-z0-9]*/) == nil {
            let problem = SpecTextProblem("\(TerminalText.quoted(name)) is not the name of a feature gate", "for example ImageVolume")
            error(FieldPath.components.field("featureGates").key(name), problem, isAboutKey: true)
        }
        for component in FlagComponent.allCases { checkFlags(of: component) }
        for (group, path) in groups {
            checkKubelet(group.kubelet ?? [:], at: path.field("kubelet"))
            checkFiles(of: group, at: path)
            guard !cloud.hasPoolLaunchSettings else { continue }
            let awsFields: [(String, Any?)] = [
                ("image", group.image), ("volumeSize", group.volumeSize), ("volumeIOPS", group.volumeIOPS),
                ("volumeThroughput", group.volumeThroughput), ("metadataHopLimit", group.metadataHopLimit), ("tags", group.tags),
            ]
            for (name, value) in awsFields where value != nil {
                error(
                    path.field(name), "the cloud is \(spec.cloud.provider.rawValue): \(name) applies only on AWS", "leave it out",
                    related: [.provider])
            }
        }
    }

    private mutating func checkFlags(of component: FlagComponent) {
        for (name, value) in (spec.components?[keyPath: component.path]?.flags ?? [:]).sorted(by: { $0.key < $1.key }) {
            let path = FieldPath.components.field(component.rawValue).field("flags").key(name)
            if let problem = rules.problem(flag: name, value: value, of: component) {
                report(problem, at: path)
            } else if component == .kubeProxy, name.hasPrefix("conntrack-"), cloud.sharesHost {
                error(
                    path, "\(name) would change the kernel that local machines share with this host", "leave it out", related: [.provider])
            } else if name == "authentication-config", spec.access.oidc != nil {
                error(path, "the API server takes either \(name) or OIDC flags", "remove it or access.oidc", related: [.oidc])
            } else if spec.podSecurity != nil, name == "admission-control-config-file" {
                error(
                    path, "\(name) replaces the file that holds podSecurity",
                    "remove podSecurity, and configure the plugin PodSecurity in your file", related: [.podSecurity])
            } else if spec.podSecurity != nil, name == "disable-admission-plugins", value.split(separator: ",").contains("PodSecurity") {
                error(
                    path, "podSecurity has no effect without the plugin PodSecurity",
                    "remove podSecurity, or take the plugin off this list",
                    related: [.podSecurity])
            }
        }
    }

    private mutating func checkKubelet(_ fields: [String: JSONValue], at path: FieldPath) {
        for (name, value) in fields.sorted(by: { $0.key < $1.key }) {
            if name.contains(".") {
                error(path.key(name), "\(TerminalText.quoted(name)) is not the name of a field", "nest the fields instead of using dots")
            } else {
                report(rules.problem(kubeletField: name, value: value), at: path.key(name))
            }
        }
        if let pods = fields["maxPods"] {
            let most = spec.network.connectsPods ? Self.maximumPods : Int(Int32.max)
            if !(1...most).contains(pods.number ?? 0) {
                error(path.key("maxPods"), "maxPods must be a number that fits the node's pod addresses", "1 to \(most), without quotes")
            }
        }
        if fields["systemReserved"] != nil, cloud.sharesHost || spec.kubernetesVersion?.usesSystemPackages == true {
            error(path.key("systemReserved"), "Slipway computes systemReserved on these machines", "set kubeReserved")
        }
    }

    private mutating func checkFiles(of group: any MachineGroupSpec, at path: FieldPath) {
        let files = group.files ?? []
        let all = Set(files.map(\.path))
        var seen: Set<String> = []
        for (index, file) in files.enumerated() {
            let item = path.field("files").index(index)
            let folders = file.path.indices.lazy.filter { file.path[$0] == "/" }.map { String(file.path[..<$0]) }
            if let problem = SettingRules.problem(filePath: file.path) {
                error(item.field("path"), problem.message, problem.suggestion)
            } else if !seen.insert(file.path).inserted {
                error(item.field("path"), "the file \(file.path) is listed twice", "keep one of them")
            } else if let folder = folders.first(where: { !$0.isEmpty && all.contains($0) }) {
                error(item.field("path"), "\(folder) is listed as a file, so it can't contain \(file.path)", "keep one of them")
            }
            if file.content.contains("PRIVATE KEY-----") {
                add(
                    Finding(
                        severity: .warning, path: item.field("content"),
                        message: "the spec is stored unencrypted, and this is a private key",
                        suggestion: "add secret: true to the file", hidesSource: true))
            }
            if file.permissions == nil {
                error(item.field("mode"), "\(TerminalText.quoted(file.mode ?? "")) is not a valid mode", "octal, for example 0600 or 0755")
            }
        }
        if let script = group.setupScript {
            if script.utf8.starts(with: [0xEF, 0xBB, 0xBF]) {
                warning(
                    path.field("setupScript"), "the script starts with a byte order mark, which breaks its first line",
                    "save it as UTF-8 without a byte order mark")
            }
            if script.contains(where: { $0 == "\r\n" }) {
                warning(
                    path.field("setupScript"), "the script has Windows line endings, which a shell can't run", "save it with LF endings")
            }
        }
        let bytes = files.reduce(group.setupScript?.utf8.count ?? 0) { $0 + $1.content.utf8.count }
        if bytes > Self.maximumBytes {
            error(
                path.field(files.isEmpty ? "setupScript" : "files"), "the files and the setup script hold more than 1 MiB",
                "download large files in setupScript", hidesSource: true)
        }
    }

    private mutating func report(_ problem: SettingRules.Problem?, at path: FieldPath) {
        error(path, problem.map { SpecTextProblem($0.message, $0.suggestion) }, isAboutKey: true)
    }
}
