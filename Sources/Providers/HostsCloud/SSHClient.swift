import ClusterModel
import Subprocess

/// The user's OpenSSH client. Slipway asks it for each host's settings instead of parsing its configuration.
public struct SSHClient: Sendable {
    /// The environment variable that names another configuration file, or `none`.
    public static let configurationVariable = "SLIPWAY_SSH_CONFIG"

    private let environment: [String: String]
    private let localName: String
    private var file: String? { environment[Self.configurationVariable].flatMap { $0.isEmpty ? nil : $0 } }
    private var fileArguments: [String] { file.map { ["-F", $0] } ?? [] }

    /// - Parameter localName: The name of the user who runs Slipway.
    public init(environment: [String: String], localName: String) {
        self.environment = environment
        self.localName = localName
    }

    /// Returns the settings that `ssh` would use, or nil if `ssh` isn't installed or doesn't run for this user.
    /// - Throws: `.failed` if the configuration has an error.
    func settings(for name: String, user: String?, port: Int?) async throws -> SSHSettings? {
        let given = (user.map { ["-l", $0] } ?? []) + (port.map { ["-p", "\($0)"] } ?? [])
        guard var settings = try await query(fileArguments + given, name) else { return nil }
        if user == nil, settings.user == localName, localName != HostLogin.defaultUser {
            // ssh prints the local name as the default, too. The first value wins, so a last one shows if there was an earlier one.
            let files =
                file.map { $0 == "none" ? [] : [$0.hasPrefix("/") ? $0 : "/proc/self/cwd/\($0)"] } ?? [
                    "~/.ssh/config", "/etc/ssh/ssh_config",
                ]
            let probe = files.map { "Include \"\($0)\"\n" }.joined() + "Match all\nUser unset-\(localName)\n"
            settings.hasDefaultUser = try await query(["-F", "/dev/stdin"] + given, name, input: probe)?.user != localName
        } else {
            settings.hasDefaultUser = user == nil && settings.user == localName
        }
        return settings
    }

    /// Returns the program that the settings route the connection through, if any.
    func proxy(in settings: SSHSettings) -> UserLogin.Proxy? {
        if let command = settings.value("proxycommand") {
            let arguments = [environment["SHELL"] ?? "/bin/sh", "-c", "exec " + settings.expandingTokens(in: command)]
            return UserLogin.Proxy(setting: "its ProxyCommand", arguments: arguments, environment: environment)
        }
        guard let jumps = settings.value("proxyjump") else { return nil }
        var hops = jumps.split(separator: ",")
        guard let last = hops.popLast()?.wholeMatch(of: /(?:(.*)@)?\[?(.*?)\]?(?::(\d+))?/) else { return nil }
        var arguments = ["ssh"] + fileArguments + ["-o", "BatchMode=yes", "-o", "ServerAliveInterval=15"]
        if !hops.isEmpty { arguments += ["-J", hops.joined(separator: ",")] }
        if let user = last.1 { arguments += ["-l", String(user)] }
        if let port = last.3 { arguments += ["-p", String(port)] }
        arguments += ["-W", "[\(settings.hostName)]:\(settings.port)", "--", String(last.2)]
        return UserLogin.Proxy(setting: "ProxyJump \(jumps)", arguments: arguments, environment: environment)
    }

    /// Expands a path from the settings as `ssh` would.
    func path(_ text: String, in settings: SSHSettings, home: String?) -> String {
        let tokens: [Character: String] = ["d": home ?? "", "u": localName]
        let expanded = settings.expandingTokens(in: text, more: tokens).replacing(/\$\{(\w+)\}/) { environment[String($0.1)] ?? "" }
        return expanded.hasPrefix("~/") ? (home ?? "~") + expanded.dropFirst() : expanded
    }

    /// Returns the agent's socket according to `IdentityAgent`.
    func agent(in settings: SSHSettings, usual: String?, home: String?) -> String? {
        guard let value = settings.all("identityagent").first, value != "SSH_AUTH_SOCK" else { return usual }
        if let variable = value.wholeMatch(of: /\$(\w+)/) { return environment[String(variable.1)] }
        return value == "none" ? nil : path(value, in: settings, home: home)
    }

    private func query(_ options: [String], _ name: String, input: String = "") async throws -> SSHSettings? {
        let variables = environment.reduce(into: [Environment.Key: String]()) { all, entry in
            if let key = Environment.Key(rawValue: entry.key) { all[key] = entry.value }
        }
        let result = try? await run(
            .name("ssh"), arguments: Arguments(["-G", "-T"] + options + ["--", name]), environment: .custom(variables),
            input: .string(input),
            output: .string(limit: 1 << 20), error: .string(limit: 1 << 16))
        try Task.checkCancellation()
        guard let result else { return nil }
        if result.terminationStatus.isSuccess { return SSHSettings(result.standardOutput, name: name) }
        // Containers often run with a user ID that has no account.
        guard !result.standardError.contains("No user exists for uid") else { return nil }
        throw SlipwayError(
            .failed, doing: "reading the SSH configuration for \(name)",
            cause: TerminalText.clean(result.standardError.split(whereSeparator: \.isNewline).prefix(2).joined(separator: "; ")),
            hint: "fix the configuration, or ignore it with \(Self.configurationVariable)=none")
    }
}
