import ArgumentParser
import ClusterModel

struct Completion: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "completion",
        abstract: "Print a shell completion script for commands, clusters and machines.",
        usage: "slipway completion <bash|zsh|fish>",
        discussion: """
            Install it once; names of clusters, machines and pools are read from the state store each time.

              slipway completion bash > ~/.local/share/bash-completion/completions/slipway
              slipway completion zsh > "${fpath[1]}/_slipway"
              slipway completion fish > ~/.config/fish/completions/slipway.fish

            Create the folder first if it does not exist, then open a new shell. For this shell only:

              source <(slipway completion bash)
            """)

    enum Shell: String, ExpressibleByArgument, CaseIterable {
        case bash, zsh, fish
    }

    @Argument(help: "The shell.") var shell: Shell

    func run() async throws {
        guard let known = CompletionShell(rawValue: shell.rawValue) else {
            throw SlipwayError(.bug, doing: "generating the script", cause: "\(shell.rawValue) is not known")
        }
        Console.current.printUnfiltered(Slipway.completionScript(for: known))
    }
}
