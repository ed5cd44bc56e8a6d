import ClusterModel

/// Rules for how Slipway logs in to hosts and jump hosts.
extension SpecRules {
    /// - Parameter path: the path of the mapping that contains the login's fields.
    mutating func checkLogin(_ login: HostLogin, at path: FieldPath) {
        if let user = login.user, !Self.isUserName(user) {
            error(
                path.field("user"), "\(TerminalText.quoted(user)) is not a plain user name",
                "letters, digits, '.', '_', '@' and '-', not beginning with '-'")
        }
        if let port = login.port { checkPort(port, at: path.field("port")) }
        // Don't quote the value: users sometimes paste the key itself.
        if let identity = login.identity, !identity.hasPrefix("/"), !identity.hasPrefix("~/") {
            error(
                path.field("identity"), "an identity is the path of a private key, absolute or beginning with ~/",
                "for example ~/.ssh/id_ed25519", hidesSource: identity.contains("PRIVATE KEY"))
        }
        for (index, jump) in (login.via ?? []).enumerated() {
            let place = path.field("via").index(index)
            if !HostName.isSSHName(jump.address) { checkAddressOrName(jump.address, at: place.field("address")) }
            checkLogin(HostLogin(user: jump.user, port: jump.port, identity: jump.identity), at: place)
            if let key = jump.hostKey { checkHostKey(key, at: place.field("hostKey")) }
        }
    }

    mutating func checkPort(_ port: Int, at path: FieldPath) {
        if !(1...65_535).contains(port) { error(path, "the port \(port) is out of range", "1 to 65535") }
    }

    mutating func checkAddressOrName(_ text: String, at path: FieldPath) {
        if let address = IPv4Address(text) {
            error(path, SpecTextProblem.unreachable(address))
        } else if !HostName.isDNSName(text) {
            error(path, "\(TerminalText.quoted(text)) is neither an IPv4 address nor a DNS name", "for example 10.0.0.1 or a.example.com")
        }
    }

    mutating func checkHostKey(_ key: String, at path: FieldPath) {
        let prefix = "SHA256:"
        let digest = key.dropFirst(prefix.count)
        if key.hasPrefix(prefix), digest.utf8.count == 43, Self.consists(digest, ofLettersDigitsAnd: "+/") { return }
        error(
            path, "a host key is given by its fingerprint: SHA256: and 43 characters of base64",
            "as ssh-keygen -lf /etc/ssh/ssh_host_ed25519_key.pub prints it on the host", hidesSource: key.contains("PRIVATE KEY"))
    }

    /// Rejects a leading hyphen, which ssh would read as an option.
    private static func isUserName(_ text: String) -> Bool {
        !text.isEmpty && !text.hasPrefix("-") && consists(text[...], ofLettersDigitsAnd: "._@-")
    }

    private static func consists(_ text: Substring, ofLettersDigitsAnd more: String) -> Bool {
        text.allSatisfy { (character: Character) -> Bool in
            character.isASCII && (character.isLetter || character.isNumber || more.contains(character))
        }
    }
}
