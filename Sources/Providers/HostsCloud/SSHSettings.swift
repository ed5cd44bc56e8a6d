import ClusterModel

/// The output of `ssh -G` for one host.
struct SSHSettings: Sendable {
    /// The name that was looked up.
    let name: String
    var hostName: String
    var user: String?
    /// Whether `user` is merely the local user's name, because nothing sets it.
    var hasDefaultUser = false
    private let lines: HostLines

    init(_ output: String, name: String) {
        self.name = name
        lines = HostLines(output)
        hostName = lines.first("hostname") ?? name
        user = lines.first("user")
    }

    var port: Int { lines.number("port") ?? HostLogin.defaultPort }
    /// Whether `HostName` points somewhere else. Otherwise `ssh` prints the name itself, in lower case.
    var isAlias: Bool { hostName.lowercased() != name.lowercased() }

    func all(_ key: Substring) -> [String] { lines.all(key) }
    func value(_ key: Substring) -> String? { lines.first(key).flatMap { $0 == "none" ? nil : $0 } }
    func files(_ key: Substring) -> [String] { (lines.rows(key).first ?? []).filter { !["none", "/dev/null"].contains($0) } }

    /// Replaces tokens such as `%h`, which `ssh -G` leaves as they are.
    func expandingTokens(in text: String, more: [Character: String] = [:]) -> String {
        let own: [Character: String] = [
            "%": "%", "h": hostName, "n": name, "p": "\(port)", "r": user ?? "", "k": value("hostkeyalias") ?? name,
        ]
        return text.replacing(/%(.)/) { match in match.1.first.flatMap { more[$0] ?? own[$0] } ?? String(match.0) }
    }
}
