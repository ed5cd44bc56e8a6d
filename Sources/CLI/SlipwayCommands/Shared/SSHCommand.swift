import ArgumentParser
import ClusterModel
import Glibc
import Operations

struct SSHCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "ssh",
        abstract: "Log in to a machine, or run a command on it.",
        usage: "slipway ssh <name> <machine> [options] [-- <command> ...]",
        discussion: """
            Uses the OpenSSH client with the cluster's key (held in memory by a dedicated agent) and the machine's pinned host key. Your \
            own SSH configuration is ignored. With the hosts provider it uses the spec's login instead, and runs commands with sudo.

            Examples:
              slipway ssh demo demo-nodes-a-1
              slipway ssh demo demo-nodes-a-1 -- journalctl -u kubelet -n 50
            """)

    @Argument(help: "The cluster's name.", completion: NameCompletion.clusters) var name: String
    @Argument(help: "The machine's name, as slipway get machines lists it.", completion: NameCompletion.machines) var machine: String
    @Argument(parsing: .postTerminator, help: "A command to run instead of a shell, after --.") var command: [String] = []
    @OptionGroup(title: StoreOptions.title) var store: StoreOptions

    func run() async throws {
        let route = try await CommandContext.with(store) { try await AdminAccess($0).login(name, machine: machine) }
        let status =
            if route.last?.endpoint.personal != nil {
                try HostShell(route: route.map(\.endpoint)).run(
                    command, hasTerminal: isatty(STDIN_FILENO) == 1 && isatty(STDOUT_FILENO) == 1)
            } else {
                try SSHSession(route)?.run(command) ?? 0
            }
        if status != 0 { throw SilentExit(code: status) }
    }
}
