public import ClusterModel

/// Rules for settings that are valid alone, but that a program refuses together with other settings, including Slipway's own.
extension SettingRules {
    public struct Conflict: Sendable {
        /// The flag or field to correct. It is always one that the user set.
        public var name: String
        public var message: String
        public var suggestion: Advice
    }

    // MARK: Kubelet

    /// Returns the conflicts in kubelet's configuration once the fields are merged into Slipway's. Returns none while a field is invalid.
    public func conflicts(inKubelet fields: [String: JSONValue], on provider: CloudProvider) -> [Conflict] {
        guard fields.allSatisfy({ problem(kubeletField: $0.key, value: $0.value) == nil }) else { return [] }
        let merged = OwnSettings.kubeletDefaults(on: provider, release: release).merging(fields) { $1 }
        var found = Findings(given: Set(fields.keys), values: merged.compactMapValues { $0.text ?? $0.number.map { "\($0)" } })
        found.values["imageMinimumGCAge"] = found.values["imageMinimumGCAge"] ?? "2m"
        found.values["shutdownGracePeriod"] = found.values["shutdownGracePeriod"] ?? "0s"

        found.require("shutdownGracePeriodCriticalPods", "at most", "shutdownGracePeriod", parse: Self.seconds, <=)
        found.require("imageGCLowThresholdPercent", "less than", "imageGCHighThresholdPercent", parse: { Double($0) }, <)
        found.require("imageMinimumGCAge", "less than", "imageMaximumGCAge", parse: Self.seconds) { $1 == 0 || $0 < $1 }
        if merged["shutdownGracePeriodByPodPriority"]?.elements.isEmpty == false,
            let total = found.values["shutdownGracePeriod"], Self.seconds(total) != 0
        {
            found.add(
                "shutdownGracePeriodByPodPriority", "can't be combined with \(found.described("shutdownGracePeriod"))",
                "set shutdownGracePeriod and shutdownGracePeriodCriticalPods to 0s")
        }
        // Kubelet ignores thresholds of 0% and 100%.
        let soft = (merged["evictionSoft"]?.members ?? [:]).filter { $0.value != "0%" && $0.value != "100%" }
        if let signal = soft.keys.sorted().first(where: { merged["evictionSoftGracePeriod"]?[$0] == nil }) {
            found.add("evictionSoft", "has no grace period for \(signal)", "add evictionSoftGracePeriod: {\(signal): 1m}")
        }
        if merged["serializeImagePulls"] == true, merged["maxParallelImagePulls"]?.number ?? 1 > 1 {
            found.add("maxParallelImagePulls", "can't be more than 1 with serializeImagePulls", "leave one of them out")
        }
        if merged["memoryManagerPolicy"] == "Static", merged["reservedMemory"]?.elements.isEmpty != false {
            found.add("memoryManagerPolicy", "Static needs reservedMemory", "add reservedMemory for each NUMA node")
        }
        for (scope, cgroup) in [("kube-reserved", "kubeReservedCgroup"), ("system-reserved", "systemReservedCgroup")]
        where merged["enforceNodeAllocatable"]?.elements.contains(.string(scope)) == true && merged[cgroup]?.text?.isEmpty != false {
            found.add("enforceNodeAllocatable", "has \(scope), which needs \(cgroup)", "set \(cgroup), or take \(scope) off the list")
        }
        if let scopes = merged["enforceNodeAllocatable"]?.elements, scopes.count > 1, scopes.contains(.string("none")) {
            found.add("enforceNodeAllocatable", "can't combine none with other values", "write [none], or take none off the list")
        }
        if merged["reservedSystemCPUs"]?.text?.isEmpty == false,
            let cgroup = ["kubeReservedCgroup", "systemReservedCgroup"].first(where: { merged[$0]?.text?.isEmpty == false })
        {
            found.add("reservedSystemCPUs", "can't be combined with \(cgroup)", "leave one of them out")
        }
        if merged["cpuManagerPolicyOptions"]?.members.isEmpty == false, merged["cpuManagerPolicy"]?.text != "static" {
            found.add("cpuManagerPolicyOptions", "needs the static policy", "set cpuManagerPolicy: static, or leave the options out")
        }
        return found.conflicts
    }

    // MARK: Flags

    /// The programs' own defaults for the flags that are compared.
    private static let flagDefaults = [
        "election-timeout": "1000", "heartbeat-interval": "100", "leader-elect-lease-duration": "15s",
        "leader-elect-renew-deadline": "10s", "leader-elect-retry-period": "2s",
    ]

    /// Returns the conflicts on a component's command line once the flags are merged into Slipway's.
    public static func conflicts(inFlags flags: [String: String], of component: FlagComponent) -> [Conflict] {
        var found = Findings(given: Set(flags.keys), values: flagDefaults.merging(flags) { $1 })
        switch component {
        case .etcd:
            found.require("heartbeat-interval", "at most a fifth of", "election-timeout", parse: { Double($0) }) { 5 * $0 <= $1 }
            if flags["tls-min-version"] == "TLS1.3" {
                found.add(
                    "tls-min-version", "TLS1.3 can't be combined with cipher-suites, which Slipway sets",
                    "leave it out: the API server and the other members already use TLS 1.3")
            }
        case .controllerManager, .scheduler:
            found.require("leader-elect-renew-deadline", "less than", "leader-elect-lease-duration", parse: seconds, <)
            found.require("leader-elect-retry-period", "less than 5/6 of", "leader-elect-renew-deadline", parse: seconds) { 1.2 * $0 < $1 }
        case .apiServer:
            let disabled = flags["disable-admission-plugins"]?.split(separator: ",") ?? []
            if let plugin = flags["enable-admission-plugins"]?.split(separator: ",").first(where: disabled.contains) {
                found.add(
                    "disable-admission-plugins", "and enable-admission-plugins both have \(TerminalText.quoted(String(plugin)))",
                    "keep it on one of the lists")
            }
        case .kubeProxy: break
        }
        return found.conflicts
    }

    /// Whether the flag's value is a file without which the program doesn't start.
    public static func readsFile(flag name: String) -> Bool {
        name.hasSuffix("-file") && name != "log-file" || ["authentication-config", "config", "leader-migration-config"].contains(name)
    }

    private struct Findings {
        let given: Set<String>
        var values: [String: String]
        var conflicts: [Conflict] = []

        func described(_ name: String) -> String { "\(name) (\(values[name] ?? "")\(given.contains(name) ? "" : " by default"))" }

        mutating func add(_ name: String, _ predicate: String, _ suggestion: Advice) {
            conflicts.append(Conflict(name: name, message: "\(name) \(predicate)", suggestion: suggestion))
        }

        /// Compares two settings, unless one is missing or can't be parsed.
        mutating func require(
            _ lower: String, _ relation: String, _ upper: String, parse: (String) -> Double?, _ holds: (Double, Double) -> Bool
        ) {
            guard let name = [lower, upper].first(where: given.contains), let low = values[lower].flatMap(parse),
                let high = values[upper].flatMap(parse), !holds(low, high)
            else { return }
            conflicts.append(
                Conflict(
                    name: name, message: "\(described(lower)) must be \(relation) \(described(upper))",
                    suggestion: "lower \(lower), or raise \(upper)"))
        }
    }
}
