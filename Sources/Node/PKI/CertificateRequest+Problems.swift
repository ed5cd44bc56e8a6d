import ClusterModel

extension CertificateRequest {
    /// The reasons why this request must not be signed. Empty if it is safe.
    ///
    /// Names are checked here because peers trust what a certificate says, and different programs parse a name with a newline, a NUL or a
    /// comma differently.
    var problems: [String] {
        var problems: [String] = []
        if let problem = SubjectRules.problem(inName: commonName) {
            problems.append("the common name '\(printable(commonName))' \(problem)")
        }
        for organization in organizations {
            if let problem = SubjectRules.problem(inName: organization) {
                problems.append("the organization '\(printable(organization))' \(problem)")
            }
        }
        for name in dnsNames {
            if let problem = SubjectRules.problem(inDNSName: name) {
                problems.append("the DNS name '\(printable(name))' \(problem)")
            }
        }
        // No usage at all would mean every usage.
        if usages.isEmpty { problems.append("the request names no usage") }
        if usages.contains(.server), dnsNames.isEmpty, addresses.isEmpty {
            problems.append("a server certificate needs a DNS name or an address: clients do not look at its common name")
        }
        return problems
    }
}

/// The rules for names in a certificate.
enum SubjectRules {
    /// Returns the problem with a common name or organization, or nil if it is valid.
    ///
    /// X.520 limits a common name to 64 characters. But node names can have 63 plus a prefix, and Go and OpenSSL accept longer names, so
    /// this limit only rejects nonsense.
    static func problem(inName name: String) -> String? {
        if name.isEmpty { return "is empty" }
        if name.utf8.count > 256 { return "is longer than 256 bytes" }
        if name.unicodeScalars.contains(where: { $0.properties.generalCategory.isInvisible }) { return "holds control characters" }
        return nil
    }

    /// Returns the problem with a DNS name, or nil if it is valid. Labels have 1 to 63 letters, digits and hyphens (RFC 1123). Wildcards
    /// are rejected, because Slipway doesn't need them.
    static func problem(inDNSName name: String) -> String? {
        if name.isEmpty { return "is empty" }
        if name.utf8.count > 253 { return "is longer than 253 bytes" }
        if IPv4Address(name) != nil { return "is an address, not a name" }
        for label in name.split(separator: ".", omittingEmptySubsequences: false) {
            if label.isEmpty { return "has an empty label" }
            if label.utf8.count > 63 { return "has a label longer than 63 bytes" }
            if label.hasPrefix("-") || label.hasSuffix("-") { return "has a label that begins or ends with a hyphen" }
            guard label.unicodeScalars.allSatisfy({ $0.isASCII && ($0.properties.isAlphabetic || ("0"..."9").contains($0) || $0 == "-") })
            else { return "contains characters other than letters, digits, hyphens and dots" }
        }
        return nil
    }
}

extension Unicode.GeneralCategory {
    /// Whether the category covers control characters, line separators or marks that change the text direction.
    var isInvisible: Bool { [.control, .format, .lineSeparator, .paragraphSeparator, .surrogate, .unassigned].contains(self) }
}

/// Sanitizes untrusted text for an error message: truncates it, and replaces anything that could move the cursor or start a line.
func printable(_ text: String) -> String {
    let shown = text.unicodeScalars.prefix(80).map { $0.properties.generalCategory.isInvisible ? "?" : String($0) }.joined()
    return text.unicodeScalars.count > 80 ? shown + "..." : shown
}
