import ClusterModel

/// Rules for access to the cluster.
extension SpecRules {
    private mutating func checkUsers() {
        var seen: Set<String> = []
        for (index, user) in (spec.access.people ?? []).enumerated() {
            let path = FieldPath.people.index(index).field("name")
            if !Self.isValidUserName(user.name) {
                error(
                    path, "\(TerminalText.quoted(user.name)) is not a valid user name",
                    "printable characters without a colon, 128 at most"
                )
            } else if !seen.insert(user.name).inserted {
                error(path, "\(TerminalText.quoted(user.name)) is named twice", "name each user once")
            }
            checkNamespaces(of: user, at: FieldPath.people.index(index))
        }
    }

    private mutating func checkNamespaces(of user: UserSpec, at entry: FieldPath) {
        guard let namespaces = user.namespaces else { return }
        let path = entry.field("namespaces")
        if namespaces.isEmpty { error(path, "the list is empty", "name a namespace, or remove the field to allow the whole cluster") }
        var seen: Set<String> = []
        for (index, name) in namespaces.enumerated() {
            error(path.index(index), SpecName.problem(name, what: "a namespace", maximum: 63))
            if !seen.insert(name).inserted {
                error(path.index(index), "\(TerminalText.quoted(name)) is named twice", "name each namespace once")
            } else if name == "kube-system", user.role != .view {
                warning(path.index(index), "a user who can edit kube-system can become the cluster's admin", "use role: view")
            }
        }
    }

    /// Whether certificates, roles and logs accept the name unchanged. Colons are reserved for Kubernetes' own users and for OIDC users.
    private static func isValidUserName(_ name: String) -> Bool {
        !name.isEmpty && name.utf8.count <= 128 && name.first != " " && name.last != " "
            && name.unicodeScalars.allSatisfy { scalar in
                scalar == " " || scalar != ":" && !scalar.properties.isWhitespace && !TerminalText.isControlCharacter(scalar)
            }
    }

    /// Checks the OIDC issuer and its groups.
    private mutating func checkIssuer() {
        var seen: Set<String> = []
        for (index, group) in (spec.access.groups ?? []).enumerated() {
            let path = FieldPath.groups.index(index).field("name")
            if !Self.isPlain(group.name, besides: " ") {
                error(
                    path, "\(TerminalText.quoted(group.name)) is not a valid group name",
                    "printable characters without quotes and backslashes"
                )
            } else if !seen.insert(group.name).inserted {
                error(path, "\(TerminalText.quoted(group.name)) is named twice", "name each group once")
            }
            checkNamespaces(of: group, at: FieldPath.groups.index(index))
        }
        guard let oidc = spec.access.oidc else {
            if !seen.isEmpty { error(.groups, "groups require an OIDC issuer", "configure one in access.oidc, or list users") }
            return
        }
        if !Self.isIssuer(oidc.issuer) {
            error(
                FieldPath.oidc.field("issuer"), "\(TerminalText.quoted(oidc.issuer)) is not a valid issuer URL",
                "for example https://login.example.com",
                hidesSource: oidc.issuer.contains("@"))
        }
        for (key, value) in [("clientID", oidc.clientID), ("usernameClaim", oidc.usernameClaim), ("groupsClaim", oidc.groupsClaim)]
        where !Self.isPlain(value) {
            error(FieldPath.oidc.field(key), "\(TerminalText.quoted(value)) is not a valid \(key)", "one word, as the issuer has it")
        }
        for (index, scope) in oidc.scopes.enumerated() where !Self.isPlain(scope) {
            error(
                FieldPath.oidc.field("scopes").index(index), "\(TerminalText.quoted(scope)) is not a valid scope",
                "one word, as the issuer has it")
        }
        checkCertificate(oidc.certificateAuthority, at: FieldPath.oidc.field("certificateAuthority"))
    }

    /// Whether the API server accepts the URL. It parses the URL at startup, and exits if that fails.
    private static func isIssuer(_ text: String) -> Bool {
        let scheme = "https://"
        guard text.hasPrefix(scheme), isPlain(text), !text.contains(where: { "?#@".contains($0) }) else { return false }
        let authority = text.dropFirst(scheme.count).prefix { $0 != "/" }
        // An IPv6 address has colons of its own, in brackets.
        let host = authority.hasPrefix("[") ? authority.prefix { $0 != "]" } + "]" : authority.prefix { $0 != ":" }
        let port = authority.dropFirst(host.count)
        let hasPort = port.isEmpty || port.first == ":" && port.dropFirst().utf8.allSatisfy { (48...57).contains($0) } && port.count <= 6
        // A percent sign must be followed by two hexadecimal digits.
        let isDecoded = text.split(separator: "%", omittingEmptySubsequences: false).dropFirst().allSatisfy { part in
            part.count >= 2 && part.prefix(2).allSatisfy { $0.isASCII && $0.isHexDigit }
        }
        return !host.isEmpty && authority.hasPrefix(host) && !host.contains { "%|^{}`<>".contains($0) } && hasPort && isDecoded
    }

    /// Whether the text has no whitespace, quotes or control characters that a parser could misinterpret.
    private static func isPlain(_ text: String, besides more: String = "") -> Bool {
        !text.isEmpty && text.utf8.count <= 256
            && text.unicodeScalars.allSatisfy { scalar in
                more.unicodeScalars.contains(scalar)
                    || !scalar.properties.isWhitespace && scalar.value >= 0x20 && !(0x7F...0x9F).contains(scalar.value)
                        && !"\"'\\".unicodeScalars.contains(scalar)
            }
    }

    mutating func checkAccess() {
        let access = spec.access
        if let note = cloud.accessWarning {
            if !access.api.isEmpty, !cloud.listsHosts { warning(.accessAPI, note) }
            if !access.ssh.isEmpty { warning(.accessSSH, note) }
        }
        var seen: Set<String> = []
        for (index, key) in access.sshPublicKeys.enumerated() {
            let path = FieldPath.sshPublicKeys.index(index)
            if let problem = SSHPublicKey.problem(key) {
                error(path, problem.message, problem.suggestion, hidesSource: SSHPublicKey.mayHoldSecret(key))
            } else if !seen.insert(SSHPublicKey.withoutComment(key)).inserted {
                warning(path, "the same key is given twice", "keep one of them")
            }
        }
        checkUsers()
        checkIssuer()
    }
}
