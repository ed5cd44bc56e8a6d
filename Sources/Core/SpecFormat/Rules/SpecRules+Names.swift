import ClusterModel

/// Validates the names of clusters, pools and zones. They become part of host names, link names and labels.
enum SpecName {
    static let maximumLength = 40
    static let maximumZoneLength = 20
    /// The limit for a host name.
    static let maximumMachineNameLength = 63
    /// The digits reserved for a machine's ordinal, which grows over time.
    static let ordinalDigits = 5

    /// Returns the problem with a name, or nil if it is valid. `what` describes the name, for example "a cluster's name".
    static func problem(_ name: String, what: String, maximum: Int = maximumLength) -> SpecTextProblem? {
        if name.isEmpty { return SpecTextProblem("\(what) is empty", "a name such as 'demo'") }
        let length = name.unicodeScalars.count
        if length > maximum {
            return SpecTextProblem("\(TerminalText.quoted(name)) has \(length) characters", "\(what) has at most \(maximum)")
        }
        guard !isLabel(name) else { return nil }
        let repaired = repair(name)
        return SpecTextProblem(
            "\(TerminalText.quoted(name)) is not \(what): lower-case letters, digits and '-', beginning with a letter",
            isLabel(repaired) ? "did you mean '\(repaired)'?" : nil)
    }

    /// Whether the name is an RFC 1035 DNS label, which unlike an RFC 1123 label must start with a letter.
    static func isLabel(_ name: String) -> Bool {
        let letters = UInt8(ascii: "a")...UInt8(ascii: "z")
        let digits = UInt8(ascii: "0")...UInt8(ascii: "9")
        guard let first = name.utf8.first, let last = name.utf8.last, letters.contains(first), last != UInt8(ascii: "-") else {
            return false
        }
        return name.utf8.allSatisfy { letters.contains($0) || digits.contains($0) || $0 == UInt8(ascii: "-") }
    }

    private static func repair(_ name: String) -> String {
        let mapped = name.lowercased().map { $0.isASCII && ($0.isLetter || $0.isNumber) ? $0 : "-" }
        var text = mapped[...].drop { !$0.isLetter }
        while text.last == "-" { text.removeLast() }
        return String(text)
    }
}

extension SpecRules {
    mutating func checkName(expectedName: String?) {
        error(.name, SpecName.problem(cluster.name, what: "a cluster's name"))
        if let expectedName, expectedName != cluster.name {
            error(
                .name,
                "the file is for cluster \(TerminalText.quoted(cluster.name)), but the command names \(TerminalText.quoted(expectedName))",
                "name the same cluster in both")
        }
    }

    /// Checks the zones of the control plane or a pool.
    mutating func checkZones(_ zones: [String], at path: FieldPath) {
        if zones.isEmpty {
            error(path, "no zone is named", "at least one, for example [\(cloud.zoneExample)]")
        }
        var seen: Set<String> = []
        for (index, zone) in zones.enumerated() {
            error(path.index(index), format.zoneProblem(zone, in: spec))
            if !seen.insert(zone).inserted {
                error(path.index(index), "the zone \(TerminalText.quoted(zone)) is named twice", "name each zone once")
            }
        }
    }

    /// Checks the length of machine names. They are CLUSTER-POOL-ZONE-ORDINAL, where ZONE is the last part of the zone's name.
    mutating func checkMachineNames(pool: String, zones: [String], at path: FieldPath) {
        // An overlong cluster or pool name has already been reported.
        guard cluster.name.count <= SpecName.maximumLength, pool.count <= SpecName.maximumLength else { return }
        let zone = zones.map { ($0.split(separator: "-").last ?? $0[...]).count }.max() ?? 0
        let length = cluster.name.count + pool.count + zone + SpecName.ordinalDigits + 3
        if length > SpecName.maximumMachineNameLength {
            error(
                path, "names of machines of \(TerminalText.quoted(pool)) would have up to \(length) characters",
                "cluster and pool names that leave them at most \(SpecName.maximumMachineNameLength)", related: [.name])
        }
    }

    mutating func checkInstanceType(_ type: String, at path: FieldPath) {
        let names = instanceTypes.map(\.name)
        if names.isEmpty {
            // Only the cloud knows its types. They are checked against it before anything is created.
            error(path, format.instanceTypeProblem(type))
            return
        }
        guard !names.contains(type) else { return }
        let suggestion: Advice =
            Suggestion.nearest(to: type, among: names).map { "did you mean '\($0)'?" }
            ?? "the cloud offers \(names.joined(separator: ", "))"
        error(path, "unknown instance type \(TerminalText.quoted(type))", suggestion, related: [.provider])
    }
}
