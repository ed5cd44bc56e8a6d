import ClusterModel

/// Rules for values that have the right type, but that the programs refuse.
extension SettingRules {
    private static let tlsVersions = ["VersionTLS10", "VersionTLS11", "VersionTLS12", "VersionTLS13"]

    private static let kubeletChoices = [
        "configMapAndSecretChangeDetectionStrategy": ["Get", "Cache", "Watch"], "cpuManagerPolicy": ["none", "static"],
        "hairpinMode": ["promiscuous-bridge", "hairpin-veth", "none"], "logging.format": ["text", "json"],
        "memoryManagerPolicy": ["None", "Static"], "memorySwap.swapBehavior": ["NoSwap", "LimitedSwap"], "tlsMinVersion": tlsVersions,
        "topologyManagerPolicy": ["none", "best-effort", "restricted", "single-numa-node"], "topologyManagerScope": ["container", "pod"],
    ]

    func problem(gate name: String) -> Problem? {
        guard let minor = release?.minor, minor >= RemovedGate.minor, let gate = RemovedGate(name) else { return nil }
        return Problem(message: "Kubernetes 1.\(minor) has no feature gate \(name): \(gate.outcome)", suggestion: "leave it out")
    }

    func problem(value: String, ofFlag name: String, of component: FlagComponent) -> Problem? {
        switch name {
        case "feature-gates" where component != .etcd:
            value.split(separator: ",").lazy.compactMap { problem(gate: String($0.prefix { $0 != "=" }.trimmingSpaces)) }.first
        case "tls-min-version", "tls-max-version":
            problem(choice: value, of: name, among: component == .etcd ? ["TLS1.2", "TLS1.3"] : Self.tlsVersions)
        default: nil
        }
    }

    func problem(value: JSONValue, ofKubeletField path: String) -> Problem? {
        if let choices = Self.kubeletChoices[path], let text = value.text { return problem(choice: text, of: path, among: choices) }
        func firstMember(_ suggestion: Advice, isValid: (String) -> Bool) -> Problem? {
            value.members.sorted { $0.key < $1.key }.first { !isValid($0.value.text ?? "") }
                .map { invalid($0.value.text ?? "", of: "\(path).\(TerminalText.clean($0.key))", suggestion) }
        }
        switch path {
        case "featureGates": return value.members.keys.sorted().lazy.compactMap { problem(gate: $0) }.first
        case "kubeReserved", "systemReserved":
            let resources = ["cpu", "memory", "ephemeral-storage", "pid"]
            if !acceptsUnknownNames, let other = value.members.keys.sorted().first(where: { !resources.contains($0) }) {
                return Problem(
                    message: "kubelet can't reserve \(TerminalText.quoted(other))", suggestion: "\(Suggestion.choice(resources))")
            }
            return firstMember("a quantity, such as 100m, 512Mi or 1G", isValid: Self.isQuantity)
        case "evictionHard", "evictionSoft", "evictionMinimumReclaim":
            return firstMember("a quantity or a percentage, such as 500Mi or 10%") { text in
                text.hasSuffix("%") ? Double(text.dropLast()).map { (0...100).contains($0) } == true : Self.isQuantity(text)
            }
        case "evictionSoftGracePeriod": return firstMember("a duration such as 30s") { Self.seconds($0) != nil }
        case "containerLogMaxSize":
            guard let text = value.text, !text.isEmpty, !Self.isQuantity(text) else { return nil }
            return invalid(text, of: path, "a quantity, such as 10Mi")
        case "containerLogMaxFiles": return value.number.flatMap { $0 < 2 ? invalid("\($0)", of: path, "2 or more") : nil }
        case "imageGCHighThresholdPercent", "imageGCLowThresholdPercent":
            return value.number.flatMap { (0...100).contains($0) ? nil : invalid("\($0)", of: path, "0 to 100") }
        default: return nil
        }
    }

    /// An empty value selects the program's default. A release that Slipway doesn't know may have more choices.
    private func problem(choice: String, of name: String, among choices: [String]) -> Problem? {
        guard !choice.isEmpty, !choices.contains(choice) else { return nil }
        if acceptsUnknownNames, !choices.contains(where: { $0.lowercased() == choice.lowercased() }) { return nil }
        return invalid(choice, of: name, "\(Suggestion.choice(choices))")
    }

    private func invalid(_ value: String, of name: String, _ suggestion: Advice) -> Problem {
        Problem(message: "\(TerminalText.quoted(value)) is not a valid value of \(name)", suggestion: suggestion)
    }

    private static func isQuantity(_ text: String) -> Bool {
        text.wholeMatch(of: /\+?([0-9]+\.?[0-9]*|\.[0-9]+)([numkMGTPE]|[KMGTPE]i|[eE][+-]?[0-9]+)?/) != nil
    }

    /// Parses a duration of Go that isn't negative, such as `1m30s`.
    static func seconds(_ text: String) -> Double? {
        if text == "0" { return 0 }
        let units: [Substring: Double] = ["ns": 1e-9, "us": 1e-6, "µs": 1e-6, "ms": 1e-3, "s": 1, "m": 60, "h": 3600]
        var total = 0.0
        var rest = text[...]
        repeat {
            let digits = rest.prefix { $0.isNumber || $0 == "." }
            let unit = rest.dropFirst(digits.count).prefix(while: \.isLetter)
            guard let number = Double(digits), let factor = units[unit] else { return nil }
            total += number * factor
            rest = rest.dropFirst(digits.count + unit.count)
        } while !rest.isEmpty
        return total
    }
}
