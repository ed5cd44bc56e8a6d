import ClusterModel
import Foundation
import HostsCloud
import StateStore

extension Operator {
    /// Creates the operator for the current user, with OpenSSH's default files.
    init(_ commandEnvironment: CommandEnvironment) {
        let home = commandEnvironment.variable("HOME")
        self.init(
            home: home, agent: commandEnvironment.variable("SSH_AUTH_SOCK"),
            knownHosts: [home.map { "\($0)/.ssh/known_hosts" }, "/etc/ssh/ssh_known_hosts"].compactMap(\.self),
            readKey: { try PrivateKeyFile.read($0) }, sudoPassword: { try await Self.sudoPassword(commandEnvironment) })
        client = SSHClient(environment: CommandEnvironment.forChildProcesses(commandEnvironment.environment), localName: NSUserName())
        sendsPasswordToNewHosts = !commandEnvironment.console.invocation.isPreview
        user = commandEnvironment.variable("SLIPWAY_SSH_USER")
        identity = commandEnvironment.variable("SLIPWAY_SSH_IDENTITY")
    }

    private static func sudoPassword(_ commandEnvironment: CommandEnvironment) async throws -> Secret? {
        guard let path = commandEnvironment.variable(sudoPasswordVariable) else {
            // Prompt on a dedicated thread, because work on other hosts continues meanwhile.
            return try await withCheckedThrowingContinuation { continuation in
                Thread.detachNewThread {
                    continuation.resume(
                        with: Result { try commandEnvironment.promptSecret("Password for sudo on the hosts: ").map { Secret($0) } })
                }
            }
        }
        let doing = "reading $\(sudoPasswordVariable)"
        guard let bytes = try PrivateFile.contents(at: path, refuse: { throw SlipwayError(.refused, doing: doing, cause: $0, hint: $1) })
        else {
            throw SlipwayError(
                .notFound, doing: doing, cause: "there is no file \(path)", hint: "specify a file whose first line is the password")
        }
        let line = TextFile.body(bytes).prefix { $0 != UInt8(ascii: "\n") && $0 != UInt8(ascii: "\r") }
        return commandEnvironment.console.filter.adding(Secret(Array(line)))
    }
}
