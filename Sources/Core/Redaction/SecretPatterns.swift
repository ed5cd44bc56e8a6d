import Foundation

/// Recognizes secrets by their format, or by the name that they are assigned to.
struct SecretPatterns: Sendable {
    /// The last capture group of the pattern is the secret.
    private struct Rule: Sendable {
        let pattern: TextPattern
        let isHarmless: @Sendable ([String]) -> Bool

        init(_ pattern: String, unless isHarmless: @escaping @Sendable ([String]) -> Bool = { _ in false }) throws {
            self.pattern = try TextPattern(pattern)
            self.isHarmless = isHarmless
        }
    }

    /// Matches the endings of field, flag and variable names that hold a secret.
    private static let nameEnding =
        #"(?i:password|passwd|passphrase|[_-]pass|[_-]pwd|secret|token|credentials?|signature|"#
        + #"(?:api|access|secret|private|client|account|encryption|license)[_-]?key(?:[_-]?data)?)"#

    private let secretName: TextPattern
    private let privateKeyMarker: TextPattern
    private let privateKeyRules: [Rule]
    private let rules: [Rule]

    init() throws {
        secretName = try TextPattern("\(Self.nameEnding)\\z")
        privateKeyMarker = try TextPattern("PRIVATE KEY")
        privateKeyRules = try Self.makePrivateKeyRules()
        rules = try Self.makeFormatRules() + Self.makeAssignmentRules()
    }

    func redact(_ text: String) -> String {
        let applicable = privateKeyMarker.isFound(in: text) ? privateKeyRules + rules : rules
        return applicable.reduce(text) { text, rule in
            rule.pattern.replacingLastGroup(in: text, with: Redactor.marker, unless: rule.isHarmless)
        }
    }

    /// Whether a field with this name and value holds a secret.
    func isSecret(name: String, value: String) -> Bool { secretName.isFound(in: name) && !Self.isSetting(value) }

    // MARK: Rules

    private static func makePrivateKeyRules() throws -> [Rule] {
        let label = "[A-Z0-9 ]{0,30}PRIVATE KEY(?: BLOCK)?-----"
        let begin = "-----BEGIN \(label)"
        let end = "-----END \(label)"
        let base64 = "[A-Za-z0-9+/=]"
        // In a journal, each line of a key follows a time stamp and a unit name.
        let prefix = #"(?:.*\h)?"#
        return [
            try Rule(#"(\#(begin)(?:(?!-----BEGIN)[\s\S]){0,32768}?\#(end))"#),
            // Truncated logs can hold only the start of a key, or only its end.
            try Rule(#"(\#(begin)(?:(?:\\+[rn]|\h)*+\#(base64){16,}+)*+(?:\r?\n\#(prefix)\#(base64){16,}+\r?$)*+)"#),
            try Rule(#"^((?:\#(prefix)\#(base64){40,}+\r?\n){0,128}\#(prefix)\#(base64)++\r?\n\#(prefix)\#(end))"#),
        ]
    }

    private static func makeFormatRules() throws -> [Rule] {
        [
            // A PEM file in base64, as in a kubeconfig. Certificates are public.
            try Rule("(LS0tLS1CRUdJTi[A-Za-z0-9+/]++=*+)") { groups in
                let whole = groups[0].prefix(groups[0].count / 4 * 4)
                return Data(base64Encoded: String(whole)).map { $0.range(of: Data("PRIVATE KEY".utf8)) == nil } ?? false
            },
            // A JSON Web Token, such as that of a service account.
            try Rule(#"(eyJ[A-Za-z0-9_-]{8,}+\.[A-Za-z0-9_-]{8,}+(?:\.[A-Za-z0-9_-]*+)?)"#),
            // A Kubernetes bootstrap token. The names of Events look similar, but follow a slash or a hyphen.
            try Rule(#"(?<![\w./-])([a-z0-9]{6}\.[a-z0-9]{16})(?![\w-]|\.\w)"#),
            try Rule("((?:AKIA|ASIA)[A-Z0-9]{16})"),
            try Rule(#"(?:AKIA|ASIA|\[redacted\])[:,\h]\h*+([A-Za-z0-9+/]{40})(?![A-Za-z0-9+/])"#),
            try Rule(#"(?<![A-Za-z0-9])((?:gh[pousr]_|github_pat_|glpat-|xox[abprs]-|dckr_pat_|hvs\.|k8s-aws-v1\.)[\w-]{16,}+)"#),
            try Rule(#"(?i:bearer)\h++([\w.~+/=-]{8,}+)"#) { isWord($0[0]) },
            try Rule(#"(?i:authorization)[\\"':=\[\h]++(?i:basic|token)\h++([\w.~+/=-]++)"#),
            // A registry login in a Docker or containerd configuration.
            try Rule(#"(?<![\w-])auth\\*+"?\h*+[:=]\h*+\\*+["']([A-Za-z0-9+/]{8,}+=*+)"#),
            // Kubelet logs the whole spec of a container that fails to start.
            try Rule(#"EnvVar\{Name:[^,\n]*+,Value:(?!,ValueFrom:)(.+?),ValueFrom:"#),
            try Rule(#",Command:(\[.*?\]),WorkingDir:"#),
            // The runtime quotes a command that it can't find, which may be a value of a release that has left the spec.
            try Rule(#"exec: \\*+"(?!/)(.+?)\\*+": "#),
            // A password in a URL. The second form allows a slash, but excludes `host:443/image@digest`.
            try Rule(#"://[^\s/:"\[]*+:(?:([^\s/"]+)|(?!\d++[/,])([^\s"@]{1,256}+))@"#),
            try Rule(#"://([\w-]{20,}+)@"#),
        ]
    }

    private static func makeAssignmentRules() throws -> [Rule] {
        let name = "(\(nameEnding))"
        let quoted = #"(?:"((?:[^"\\\n]++|\\.)*+)"?|\\++"(.*?)(?:\\{1,8}+"|$)|'([^'\n]*+))"#
        let unquoted = #"(?![,;"']|\\++")(\S+?)(?=[,;]?(?:\s|$)|&[\w-]++=|\\{0,8}+["'](?:[\s,\]}]|$))"#
        let isHarmless: @Sendable ([String]) -> Bool = { isSetting($0[1]) || $0[0] == "secret" && isObjectName($0[1]) }
        return [
            try Rule(#"\#(name)(?:\\*+["'])?(?:=|\h++=\h*+|\h*+:\h*+)\#(quoted)"#, unless: isHarmless),
            // Nothing is skipped after a bare `=`, so an empty value can't swallow the next word.
            try Rule(#"\#(name)(?:=|\h++=\h*+(?![\w-]++\h++=))\#(unquoted)"#, unless: isHarmless),
            // In YAML, a value runs to the end of its line.
            try Rule(#"^[\h-]*+[\w.]*(?:-[\w.]*){0,8}?\#(name):\h++(?!["'])(\S.*)"#, unless: isHarmless),
            // In a message such as "failed to get token: connection refused", the colon introduces a cause.
            try Rule(#"\#(name):\h++\#(unquoted)"#) { isHarmless($0) || isWord($0[1]) && !$0[0].lowercased().contains("pass") },
            // Go prints the fields of a struct without a space after the colon.
            try Rule(#"([Pp]assword|Token|AccessKey):\#(unquoted)"#, unless: isHarmless),
            try Rule(#"--[\w-]{0,40}?\#(name)\h++(?!-)(?:\#(quoted)|\#(unquoted))"#) { groups in
                isHarmless(groups) || ["is", "flag", "must", "and", "or"].contains(groups[1])
            },
        ]
    }

    // MARK: Harmless values

    private static let settings: Set<String> = [
        "", "true", "false", "null", "nil", "<nil>", "none", "{", "{}", "[", "[]", "|", "|-", ">", ">-", "<secret>",
    ]
    private static let systemFolders = [
        "/etc/", "/var/", "/run/", "/usr/", "/opt/", "/home/", "/root/", "/tmp/", "/srv/", "/mnt/", "/dev/",
    ]

    /// Returns whether the value is a switch, empty, a file path, or already redacted.
    private static func isSetting(_ value: String) -> Bool {
        settings.contains(value.lowercased()) || value == Redactor.marker || systemFolders.contains { value.hasPrefix($0) }
    }

    private static func isWord(_ value: String) -> Bool {
        let letters = value.hasSuffix(":") ? value.dropLast() : value[...]
        return letters.count <= 15 && letters.first?.isLetter == true && letters.dropFirst().allSatisfy(\.isLowercase)
    }

    /// Returns whether the value has the form `namespace/name`, which is how the kubelet refers to a Secret.
    private static func isObjectName(_ value: String) -> Bool {
        value.split(separator: "/").count == 2 && value.allSatisfy { $0.isLowercase || $0.isNumber || "-./".contains($0) }
    }
}
