import ClusterModel

/// The reason why a text is not a valid value, and a suggested fix.
struct SpecTextProblem: Sendable {
    var message: String
    var suggestion: Advice?

    init(_ message: String, _ suggestion: Advice? = nil) {
        self.message = message
        self.suggestion = suggestion
    }

    static func range(_ text: String) -> SpecTextProblem {
        let quoted = TerminalText.quoted(text)
        if text.contains(":") {
            return SpecTextProblem("\(quoted) is not an IPv4 range; IPv6 is not supported yet", "for example 10.0.0.0/8")
        }
        if let address = IPv4Address(text.trimmingSpaces) {
            return SpecTextProblem("\(quoted) is an address without a prefix length", "did you mean \(address)/32?")
        }
        let parts = text.trimmingSpaces.split(separator: "/", omittingEmptySubsequences: false)
        if parts.count == 2, let address = IPv4Address(parts[0]), !parts[1].isEmpty, parts[1].utf8.allSatisfy({ (48...57).contains($0) }) {
            guard let prefix = Int(parts[1]), prefix <= 32 else {
                return SpecTextProblem("\(quoted) has a prefix longer than an address", "0 to 32, for example \(address)/32")
            }
            let base = IPv4Address(rawValue: address.rawValue & IPv4CIDR.mask(prefix))
            if base != address {
                return SpecTextProblem("\(quoted) has bits set beyond its prefix", "did you mean \(base)/\(prefix)?")
            }
            return SpecTextProblem("\(quoted) is not a range", "did you mean \(base)/\(prefix)?")
        }
        return SpecTextProblem("\(quoted) is not a range of IPv4 addresses", "for example 10.0.0.0/8")
    }

    static func version(_ text: String) -> SpecTextProblem {
        let quoted = TerminalText.quoted(text)
        let example = SupportedVersions.example
        let parts = (text.hasPrefix("v") ? text.dropFirst() : text[...]).split(separator: ".", omittingEmptySubsequences: false)
        let isNumeric = parts.allSatisfy { !$0.isEmpty && $0.utf8.allSatisfy { (48...57).contains($0) } }
        if isNumeric, parts.count == 2 {
            let example = KubernetesVersion(text + ".0").flatMap(SupportedVersions.release)?.version ?? example
            return SpecTextProblem(
                "\(quoted) names a minor release only (and to YAML it is a number: 1.20 would be 1.2)",
                "write the patch release, for example \(example)")
        }
        if ["latest", "stable", "newest", "default"].contains(text.lowercased()) {
            return SpecTextProblem("\(quoted) is not a release", "leave the field out for the newest release, or write \(example)")
        }
        if text.contains("-") || text.contains("+") {
            return SpecTextProblem("\(quoted) is not a plain release; pre-releases and builds are not supported", "for example \(example)")
        }
        return SpecTextProblem("\(quoted) is not a Kubernetes release", "three numbers, for example \(example)")
    }

    static func duration(_ text: String) -> SpecTextProblem {
        let quoted = TerminalText.quoted(text)
        if let number = Int(text), number >= 0 { return SpecTextProblem("\(quoted) has no unit", "did you mean \(number)m or \(number)s?") }
        return SpecTextProblem("\(quoted) is not a duration", "for example 15m, 90s or 1h30m")
    }

    static func countOrPercent(_ text: String) -> SpecTextProblem {
        let quoted = TerminalText.quoted(text)
        let isPercent = text.hasSuffix("%")
        if let number = Int(isPercent ? String(text.dropLast()) : text) {
            return SpecTextProblem(
                "\(quoted) is out of range", isPercent ? "0% to 100%" : number < 0 ? "0 or more" : "digits only, for example \(number)")
        }
        return SpecTextProblem("\(quoted) is neither a number of machines nor a percentage", "for example 1 or 10%")
    }

    static func provider(_ text: String) -> SpecTextProblem {
        let known = CloudProvider.offered.map(\.rawValue)
        let quoted = TerminalText.quoted(text)
        if let near = Suggestion.nearest(to: text, among: known) {
            return SpecTextProblem("unknown cloud \(quoted)", "did you mean '\(near)'?")
        }
        return SpecTextProblem("the cloud \(quoted) is not supported", "supported: \(known.joined(separator: ", "))")
    }

    /// - Parameter what: the name for messages, for example "topology".
    static func choice(_ what: String, _ text: String, _ known: [String]) -> SpecTextProblem {
        let quoted = TerminalText.quoted(text)
        if let near = Suggestion.nearest(to: text, among: known) {
            return SpecTextProblem("unknown \(what) \(quoted)", "did you mean '\(near)'?")
        }
        return SpecTextProblem("unknown \(what) \(quoted)", "\(Suggestion.choice(known))")
    }
}
