import ClusterModel
import SpecFormat

/// Converts the settings of the Kubernetes components and of etcd to flags.
extension Conversion {
    static let schedulerConfiguration = "KubeSchedulerConfiguration"

    private static let sections: [(key: String, component: FlagComponent)] = [
        ("kubeAPIServer", .apiServer), ("kubeControllerManager", .controllerManager), ("kubeScheduler", .scheduler),
        ("kubeProxy", .kubeProxy),
    ]

    /// The fields whose flag isn't their name in lower case with dashes.
    private static let flagNames = [
        "allocateNodeCIDRs": "allocate-node-cidrs", "apiServerCount": "apiserver-count",
        "appendAdmissionPlugins": "enable-admission-plugins", "auditLogMaxAge": "audit-log-maxage",
        "auditLogMaxBackups": "audit-log-maxbackup", "auditLogMaxSize": "audit-log-maxsize",
        "authenticationConfigFile": "authentication-config", "burst": "kube-api-burst", "compactionInterval": "etcd-compaction-interval",
        "concurrentHorizontalPodAustoscalerSyncs": "concurrent-horizontal-pod-autoscaler-syncs",
        "enableContentionProfiling": "contention-profiling", "enableProfiling": "profiling",
        "endpointSliceUpdatesBatchPeriod": "endpointslice-updates-batch-period", "etcdCaFile": "etcd-cafile",
        "etcdCertFile": "etcd-certfile", "etcdKeyFile": "etcd-keyfile", "experimentalClusterSigningDuration": "cluster-signing-duration",
        "kubeAPIQPS": "kube-api-qps", "leaderElectRenewDeadlineDuration": "leader-elect-renew-deadline", "logFormat": "logging-format",
        "logLevel": "v", "qps": "kube-api-qps",
    ]

    mutating func convertFlags() {
        for (key, component) in Self.sections {
            let fields = old[key].children.flatMap { $0.key == "leaderElection" ? $0.children : [$0] }
            for field in fields where FieldTable.isSetting(field, of: .cluster) && !ledger.hasVerdict(on: field) {
                convertFlag(field, of: component)
            }
            dropConflicts(of: component, sources: fields.map { (Self.flagName(of: $0), $0) })
        }
        convertEtcdVariables()
        for object in input.all(.other) where object.value["kind"]?.text == Self.schedulerConfiguration { convertScheduler(object) }
    }

    private static func flagName(of field: KopsValue) -> String { flagNames[field.key] ?? dashed(field.key) }

    /// Removes the flags that the component refuses together with the others, and marks their sources as lost.
    private mutating func dropConflicts(of component: FlagComponent, sources: [(flag: String, value: KopsValue)]) {
        while let flags = cluster.spec.components?[keyPath: component.path]?.flags,
            let conflict = SettingRules.conflicts(inFlags: flags, of: component).first
        {
            let rest = flags.filter { $0.key != conflict.name }
            cluster.spec.components?[keyPath: component.path] = rest.isEmpty ? nil : ComponentSpec(flags: rest)
            for source in sources where source.flag == conflict.name { ledger.record(all: source.value, .lost(conflict)) }
        }
        if cluster.spec.components == ComponentsSpec() { cluster.spec.components = nil }
    }

    private mutating func convertFlag(_ field: KopsValue, of component: FlagComponent) {
        let name = Self.flagName(of: field)
        if field.isBlank {
            ledger.record(field, FieldTable.empty)
        } else if name == "feature-gates" {
            for gate in field.children {
                guard let (isOn, verdict) = convertGate(gate, to: Self.place(of: component)) else { continue }
                ledger.record(gate, add(name, "\(gate.key)=\(isOn)", to: component, isItem: true, as: verdict))
            }
        } else if name == "oidc-required-claim" {
            // This flag is repeated for each claim, and a spec has one value for each flag.
            guard cluster.spec.access.oidc != nil, let first = field.children.first, let claim = Self.item(first) else { return }
            for other in field.children.dropFirst() { ledger.lose(all: other, "only the first claim is checked, so more users can log in") }
            ledger.record(first, add(name, claim, to: component))
        } else if let text = field.text {
            ledger.record(field, add(name, Self.plain(text, of: name), to: component))
        } else {
            for child in field.children {
                if let item = Self.item(child) { ledger.record(child, add(name, item, to: component, isItem: true)) }
            }
        }
    }

    /// Sets a flag if it is valid, and returns the verdict.
    /// - Parameter isItem: Whether the value is appended to the flag's list.
    private mutating func add(
        _ name: String, _ value: String, to component: FlagComponent, isItem: Bool = false, as verdict: Verdict? = nil
    ) -> Verdict {
        var components = cluster.spec.components ?? ComponentsSpec()
        var flags = components[keyPath: component.path]?.flags ?? [:]
        if let known = flags[name], !isItem, known != value { return .lost("another field sets the flag \(name) to another value") }
        let known = isItem ? flags[name] : nil
        flags[name] = known.map { "\($0),\(value)" } ?? value
        components[keyPath: component.path] = ComponentSpec(flags: flags)
        let files = cluster.spec.controlPlane.files
        // Only the imported files are known to be on the new machines, whatever kops had at that path.
        if SettingRules.readsFile(flag: name), files?.contains(where: { $0.path == value }) != true,
            SettingRules(release: cluster.spec.kubernetesVersion).problem(flag: name, value: value, of: component) == nil
        {
            return .lost("the file is not among the imported ones: add it to controlPlane.files, and set the flag \(name)")
        }
        // Another flag may resolve a conflict, so `dropConflicts` judges those.
        let own = flags.filter { $0.key == name }
        if SettingRules.conflicts(inFlags: own, of: component).isEmpty {
            let reason = settingError { trial in
                trial.spec.components = ComponentsSpec()
                trial.spec.components?[keyPath: component.path] = ComponentSpec(flags: own)
                trial.spec.controlPlane.files = files
            }
            if let reason { return .lost(reason) }
        }
        cluster.spec.components = components
        return verdict ?? .carried(Self.place(of: component))
    }

    private static func place(of component: FlagComponent) -> String { "components.\(component.rawValue).flags" }

    /// Returns an item of a list as it is, and a member of a mapping as `KEY=VALUE`.
    private static func item(_ child: KopsValue) -> String? { child.text.map { child.key.hasPrefix("[") ? $0 : "\(child.key)=\($0)" } }

    /// kops prints fractions as Kubernetes quantities, such as `3140m`.
    private static func plain(_ text: String, of name: String) -> String {
        guard name.hasSuffix("-qps") || name.hasSuffix("-tolerance"), text.hasSuffix("m"), let thousandths = Double(text.dropLast()) else {
            return text
        }
        return "\(thousandths / 1000)"
    }

    /// Turns `eventTTL` into `event-ttl`, and `nodeCIDRMaskSize` into `node-cidr-mask-size`.
    private static func dashed(_ key: String) -> String {
        key.matches(of: /[A-Z]+(?![a-z])|[A-Z]?[^A-Z]+/).map { $0.output.lowercased() }.joined(separator: "-")
    }

    // MARK: etcd

    /// Converts etcd-manager's environment, from which it passes the variables that start with `ETCD_` to etcd.
    private mutating func convertEtcdVariables() {
        var sources: [(flag: String, value: KopsValue)] = []
        for etcd in old["etcdClusters"].children {
            for variable in etcd["manager.env"].children {
                guard let name = variable["name"].text, name.hasPrefix("ETCD_"), let value = variable["value"].text else { continue }
                let verdict: Verdict
                if name.hasPrefix("ETCD_MANAGER_") {
                    guard name.hasSuffix("_BACKUPS_RETENTION") else { continue }
                    verdict = FieldTable.snapshots
                } else if etcd["name"].text == "main" {
                    let flag = name.dropFirst("ETCD_".count).lowercased().replacing("_", with: "-")
                    verdict = add(flag, value, to: .etcd)
                    sources.append((flag, variable))
                } else {
                    verdict = .lost("there is one etcd, which has the settings of main: add this one to components.etcd.flags")
                }
                for key in ["name", "value"] { ledger.record(variable[key], verdict) }
            }
        }
        dropConflicts(of: .etcd, sources: sources)
    }

    // MARK: The scheduler's configuration

    /// Converts a configuration that only sets request rates, for which the scheduler also has flags.
    private mutating func convertScheduler(_ object: KopsObject) {
        let keys = Set(object.value.members.keys).subtracting(["apiVersion", "kind", "metadata"])
        let rates = (object.value["clientConnection"]?.members ?? [:]).sorted { $0.key < $1.key }
        guard keys == ["clientConnection"], !rates.isEmpty, rates.allSatisfy({ ["qps", "burst"].contains($0.key) }) else {
            ledger.lose(
                all: object.root, "put it in controlPlane.files with the scheduler's kubeconfig, and set the scheduler's flag config")
            return
        }
        for (key, value) in rates {
            let verdict = value.scalarText.map { add("kube-api-\(key)", $0, to: .scheduler) }
            ledger.record(object.root, verdict ?? .lost("\(key) is not a number"))
        }
    }
}

extension Verdict {
    static func lost(_ conflict: SettingRules.Conflict) -> Verdict { .lost("\(conflict.message) (\(conflict.suggestion.text))") }
}
